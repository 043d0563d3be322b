// See delay.h.
#include "common/repl/members/delay.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/store/files/format.h"

enum { ASK_MS = 2000, READ_ENTRIES = 256, READ_BYTES = 1 << 20 };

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

// --- applying ---

// A founding member has no initial sync. Its delay begins when its data has the set's first configuration.
static bool has_stored_config(struct repl *r) {
  if (r->delay.has_stored_config) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  return r->delay.has_stored_config = config_load(r, a) != NULL;
}

bool delay_defers(struct repl *r, int64_t wall_ms) {
  // A caretaker is Raft's leader without role.leading, so it keeps its delay.
  if (!r->delay.seconds || r->role.leading || clock_wall_ms() >= wall_ms + r->delay.seconds * 1000) return false;
  // The index decides, because replay_target is cleared only after a whole batch of entries.
  return r->apply.index >= r->apply.replay_target && !initial_sync_under_way(r) && has_stored_config(r);
}

// Gets the next committed entries after r->delay.scanned. The caller releases them.
static size_t read_unscanned(struct operation *op, struct repl *r, uint64_t committed, struct entry **entries) {
  uint64_t first = r->delay.scanned + 1;
  entries[0] = raft_log_get(r->log, first);
  if (!entries[0])
    return raft_log_read(op, r->log, first, (size_t)BSON_MIN(committed - r->delay.scanned, READ_ENTRIES), READ_BYTES,
                         entries);
  (void)entry_ref(entries[0]);
  return 1;
}

void delay_adopt_configs(struct operation *op, struct repl *r, uint64_t committed) {
  struct entry *entries[READ_ENTRIES];
  r->delay.scanned = BSON_MAX(r->delay.scanned, r->apply.index);
  for (size_t n = 1; n && r->delay.scanned < committed && op_yield_if_due(op, NULL); r->delay.scanned += n) {
    n = read_unscanned(op, r, committed, entries);
    for (size_t i = 0; i < n; i++) {
      if (entries[i]->type == ENTRY_COMMAND) {
        bson_t doc;
        entry_doc(entries[i], &doc);
        config_adopt_early(r, &doc);
      }
      entry_unref(entries[i]);
    }
  }
}
