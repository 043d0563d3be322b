#include "deploy/cli/cluster/daemon_command.h"

#include <string.h>

#include "common/base/buf.h"
#include "common/base/tunables.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/member_region.h"

struct words {
  struct arena *arena;
  const char **items;
  size_t n, capacity;
};

static void add_word(struct words *w, const char *word) {
  ARENA_PUSH(w->arena, w->items, w->n, w->capacity, word);
}

static void add_option(struct words *w, const char *name, const char *value) {
  add_word(w, name);
  add_word(w, value);
}

static bool serves_clients(const struct member *m) {
  return m->set == m->set->fleet->entry;
}

// The members of a plain set reach each other at 127.0.0.1, so they listen there even if --bind omits it.
static const char *bind_addresses(struct arena *a, const struct settings *s, const struct member *m) {
  static const char *const covering[] = {"127.0.0.1", "localhost", "0.0.0.0", "*"};
  if (!serves_clients(m)) return "127.0.0.1";
  bool complete = is_router(m);
  char *rest = arena_strdup(a, s->bind);
  for (const char *address; (address = strsep(&rest, ", \t"));)
    for (size_t i = 0; i < sizeof covering / sizeof *covering; i++) complete |= !strcmp(address, covering[i]);
  return complete ? s->bind : arena_printf(a, "127.0.0.1,%s", s->bind);
}

static void add_limits(struct words *w, const struct settings *s, const struct member *m) {
  if (s->max_connections && serves_clients(m)) {
    add_option(w, "--maxConns", arena_printf(w->arena, "%d", s->max_connections));
    add_option(w, "--setParameter", "exemptInternalConnections=true");
  }
  if (!s->oplog_mb || is_router(m)) return;
  // Only a snapshot shortens the log, so a small log needs more frequent snapshots.
  int snapshot_kb = BSON_MIN(s->oplog_mb * 1024 / 2, (int)LOG_KB_DEFAULT);
  add_option(w, "--oplogSize", arena_printf(w->arena, "%d", s->oplog_mb));
  add_option(w, "--setParameter", arena_printf(w->arena, "logSizeKB=%d", snapshot_kb));
}

// Adds the security settings and the server parameters.
static void add_settings(struct words *w, const struct settings *s, const struct member *m, const char *program) {
  // Temporary data does not outlive the machine. The user's parameters come later and take precedence.
  if (s->temporary && !is_router(m)) add_option(w, "--setParameter", "syncFiles=false");
  if (s->long_periods && !is_router(m)) add_option(w, "--setParameter", "minBackgroundPeriodMillis=500");
  if (s->failover_ms)
    add_option(w, "--setParameter", arena_printf(w->arena, "failoverTimeMillis=%lld", (long long)s->failover_ms));
  if (s->realistic) add_option(w, "--setParameter", "realisticFailures=true");
  if (s->rollbacks) add_option(w, "--setParameter", "rollbacks=true");
  if (s->noscripting) add_word(w, "--noscripting");
  add_limits(w, s, m);
  for (const char *const *p = server_parameters_of(&s->parameters, program); *p; p++)
    add_option(w, "--setParameter", *p);
  if (!s->access.config_file) return;
  add_option(w, "--config", s->access.config_file);
  // A shard never gets a user of its own here, so its localhost exception would never end.
  if (!serves_clients(m) || s->access.root_name) add_option(w, "--setParameter", "enableLocalhostAuthBypass=false");
}

static void add_plain_options(struct words *w, const struct settings *s) {
  add_word(w, "--mongod");
}

static void add_member_options(struct words *w, struct fleet *f, const struct member *m) {
  add_option(w, "--replSet", m->set->name);
  add_option(w, "--dbpath", arena_printf(w->arena, "%s/%s", f->settings.data, m->name));
  if (!f->checking) add_option(w, "--initiate", set_own_hosts(w->arena, m->set));
  if (!f->checking && f->settings.regions) add_option(w, "--regions", f->settings.regions);
  if (m->set->isolated) add_option(w, "--setParameter", "skipShardingConfigurationChecks=true");
}

static void add_router_options(struct words *w, struct fleet *f, const struct member *m) {
  add_option(w, "--configdb", membership_address(w->arena, f->config));
  // A router does not listen until it has added the shards, which requires a primary of the config servers.
  if (m == fleet_router(f) && !f->config_is_read_only) {
    const char *shards = "";
    // The shards of add-shard come after the routers, and that command adds them itself.
    for (struct set *set = f->sets + 1; set < m->set; set++)
      shards = arena_printf(w->arena, "%s%s%s", shards, *shards ? ";" : "", membership_address(w->arena, set));
    add_option(w, "--addShards", shards);
  }
  if (f->settings.regions) add_option(w, "--region", member_dealt_region(w->arena, m));
  if (f->settings.view_forwarded) add_word(w, "--liveViewForwarded");
}

const char *const *daemon_command(struct arena *a, struct member *m) {
  struct fleet *f = m->set->fleet;
  const struct settings *s = &f->settings;
  const char *program = is_router(m) ? "mongos" : m->set == f->config ? "configsvr" : "shardd";
  struct words w = {.arena = a};
  add_word(&w, arena_printf(a, "%s/%s", s->programs, program));
  add_option(&w, "--port", arena_printf(a, "%d", m->port));
  add_option(&w, "--bind_ip", bind_addresses(a, s, m));
  add_option(&w, "--logpath", arena_printf(a, "%s/%s.log", s->data, m->name));
  add_word(&w, "--logappend");
  add_option(&w, "--pidfilepath", arena_printf(a, "%s/%s.pid", s->data, m->name));
  if (m->set->kind == SET_PLAIN) add_plain_options(&w, s);
  add_settings(&w, s, m, program);
  if (is_router(m))
    add_router_options(&w, f, m);
  else
    add_member_options(&w, f, m);
  add_word(&w, NULL);
  return w.items;
}

void daemon_command_write(struct arena *a, const struct member *m, const char *const *argv) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  for (const char *const *word = argv; *word; word++) {
    buf_printf(&text, "'");
    for (const char *c = *word; *c; c++) buf_printf(&text, *c == '\'' ? "'\\'%c" : "%c", *c);
    buf_printf(&text, "' ");
  }
  // The file serves only to start the daemon by hand, and a cluster must start on a full disk too.
  (void)file_replace(arena_printf(a, "%s.command", m->name), text.data, text.len, false);
}
