// The router's side of the finding `stale-read`.
#include "common/net/loop/event_time.h"
#include "common/tools/tracker/stale_reads.h"
#include "mongos/rw_defaults.h"
#include "mongos/tools/testing/internal.h"

enum { CALL_MS = 3000 };

// Returns 0 if the member does not reply.
static int64_t count_configured(struct operation *op, struct router *rt, const char *host) {
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT32(body, "replSetGetConfig", 1);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = CALL_MS};
  const bson_t *reply;
  struct error ignored;
  if (!remote_call(op, rt->remotes, host, &command, &reply, &ignored)) return 0;
  return bson_count_keys(part_at(op->arena, part_at(op->arena, reply, "config"), "members"));
}

// A connection string omits the hidden and the delayed members. `with_hidden` asks each shard for them.
static bool has_small_shards(struct operation *op, struct router *rt, int64_t members, bool with_hidden) {
  struct shard_type *shards;
  size_t n_shards, n;
  const char *name, **hosts;
  struct error ignored;
  if (!shard_registry_all(op, rt->shards, false, &shards, &n_shards, &ignored)) return false;
  for (size_t i = 0; i < n_shards; i++) {
    if (!replica_set_parse(op->arena, shards[i].host, &name, &hosts, &n, &ignored) || (int64_t)n > members)
      return false;
    if (with_hidden && count_configured(op, rt, hosts[0]) > members) return false;
  }
  return n_shards > 0;
}

bool shards_have_at_most(struct operation *op, struct router *rt, int64_t members) {
  return has_small_shards(op, rt, members, true);
}

// The shards of a test often have one member, so the read preference decides, and not the member that has answered.
void secondaries_observe(struct request *r, const bson_t *reply) {
  bool writes = r->command->flags & (CMD_WRITE | CMD_ENDS_TRANSACTION);
  int64_t acknowledged = writes ? acknowledging_members(router_write_concern(r), reply) : 0;
  bool allows_lag = read_mode_allows_lag(r->read_mode);
  // The client learns the time of its own write. A shard on which nothing has changed may have reported a later time.
  uint64_t event_time = operation_event_time(r->op);
  struct served_request served = {.source = allows_lag ? SOURCE_SECONDARY : SOURCE_PRIMARY,
                                  .on_secondary = allows_lag && !has_small_shards(r->op, router_of(r), 1, false),
                                  .operation_time = event_time != 0 ? event_time : r->operation_time,
                                  .is_on_all_members =
                                      acknowledged > 0 && shards_have_at_most(r->op, router_of(r), acknowledged)};
  stale_reads_observe(r, reply, &served);
}
