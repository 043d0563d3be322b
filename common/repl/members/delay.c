// See delay.h.
#include "common/repl/members/delay.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/repl_internal.h"
#include "common/store/files/format.h"

enum { ASK_MS = 2000 };

// --- the configuration ---

int64_t delay_of_member(const struct repl *r, const char *host) {
  struct config_member m;
  return config_find_member(r->config, host, &m) ? m.delay_s : 0;
}

static bool has_delayed(const bson_t *config, bool only_voters) {
  struct config_walk walk = {0};
  struct config_member m;
  while (config && config_next_member(config, &walk, &m))
    if (m.delay_s && (m.votes || !only_voters)) return true;
  return false;
}

bool delay_is_configured(const bson_t *config) {
  return has_delayed(config, false);
}

void delay_prepare_directory(struct repl *r, const bson_t *config) {
  if (delay_is_configured(config)) store_raise_format(r->store, STORE_FORMAT_WITH_DELAY);
}

void delay_follow_config(struct repl *r) {
  struct config_member m;
  r->delay.has_voter = has_delayed(r->config, true);
  // A removed member keeps its delay, because the user may have removed it to save its old data.
  if (!r->config || !config_find_member(r->config, r->self, &m) || m.delay_s == r->delay.seconds) return;
  r->delay.seconds = m.delay_s;
  log_info("REPL", "Changed the replication delay of this member", "secondaryDelaySecs:l", m.delay_s);
}

// --- members of earlier releases ---

struct survey {
  struct repl *r;
  const char **hosts;
  const char *unsupported; // a host that would ignore the delay, or NULL
};

static void ask_member(struct operation *op, size_t i, void *ctx) {
  struct survey *s = ctx;
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT32(body, "_isSelf", 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  const bson_t *reply;
  struct error ignored; // the transport warns if a silent member later connects without the support
  if (remote_call(op, s->r->remotes, s->hosts[i], &cmd, &reply, &ignored) &&
      !doc_bool(reply, SUPPORTS_DELAY_FIELD, false))
    s->unsupported = s->hosts[i];
}

bool delay_check_members(struct operation *op, struct repl *r, const bson_t *config, struct error *err) {
  if (!r->remotes || !delay_is_configured(config)) return true;
  struct survey s = {.r = r, .hosts = arena_alloc(op->arena, config_members(config) * sizeof *s.hosts)};
  struct config_walk walk = {0};
  struct config_member m;
  size_t n = 0;
  while (config_next_member(config, &walk, &m))
    if (strcmp(m.host, r->self) != 0) s.hosts[n++] = m.host;
  if (n) op_parallel(op, n, ask_member, &s);
  if (!s.unsupported) return op_check(op, err);
  return error_set(err, ERR_InvalidReplicaSetConfig,
                   "secondaryDelaySecs needs shardlet 0.10.0 or later on all members, but %s runs an earlier release. "
                   "Upgrade that member first",
                   s.unsupported);
}
