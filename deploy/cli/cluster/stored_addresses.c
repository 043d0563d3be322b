#include "deploy/cli/cluster/stored_addresses.h"

#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set.h"
#include "deploy/cli/cluster/primary_call.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"

enum { CALL_MS = 30000, READ_MS = 2000, RETRY_MS = 20 };

// Returns whether all hosts of a connection string are current members of the set.
static bool names_members(struct arena *a, const char *address, const struct set *set) {
  const char *name, **hosts;
  size_t n;
  bson_t row;
  struct error ignored;
  if (!set->config || !replica_set_parse(a, address, &name, &hosts, &n, &ignored)) return false;
  for (size_t i = 0; i < n; i++)
    if (!array_find_doc(set->config, "members", "host", hosts[i], &row)) return false;
  return true;
}

// Returns true if the launcher's members of `store` have only current addresses of `set` in a field of a collection.
static bool stores_current(struct operation *op, struct set *store, const char *db, const char *collection,
                           const char *field, const struct set *set) {
  bson_t *find = arena_bson(op->arena), row;
  bool any = false;
  BCON_APPEND(find, "find", BCON_UTF8(collection), "filter", "{", BCON_UTF8(field),
              BCON_REGEX(arena_printf(op->arena, "^%s/", set->name), ""), "}", "$readPreference", "{", "mode",
              "secondaryPreferred", "}");
  for (struct member *m = NULL; (m = fleet_next(store->fleet, m, store));) {
    const bson_t *reply;
    struct error ignored;
    if (m->removed || !member_reachable(m) || !member_call(op, m, db, find, READ_MS, &reply, &ignored)) continue;
    for (struct array_reader rows = array_at(reply, "cursor.firstBatch"); array_next_doc(&rows, &row);)
      if (!names_members(op->arena, doc_str(&row, field, ""), set)) return false;
    any = true;
  }
  return any;
}

// Reads the timestamp of the member's last applied write. Unlike a write concern, this also works for an arbiter. A
// delayed member counts as having applied everything, because its delay may last for hours.
[[nodiscard]] static bool read_applied(struct operation *op, const struct member *m, uint64_t *ts, struct error *err) {
  const bson_t *hello;
  bson_iter_t top, found;
  uint32_t seconds = 0, increment = 0;
  if (!member_ask(op, m, "hello", CALL_MS, &hello, err)) return false;
  if (bson_iter_init(&top, hello) && bson_iter_find_descendant(&top, "lastWrite.opTime.ts", &found))
    bson_iter_timestamp(&found, &seconds, &increment);
  *ts = doc_has(hello, "secondaryDelaySecs") ? UINT64_MAX : (uint64_t)seconds << 32 | increment;
  return true;
}

// A member without data will copy the current identity. A member that has copied the data since the survey has the former one.
static bool has_identity(struct operation *op, struct member *m) {
  return !m->empty || !member_is_unready(m, member_state(op, m));
}

// A member contacts the stored config servers as soon as it starts.
[[nodiscard]] static bool await_applied(struct operation *op, const struct member *primary, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + CALL_MS;
  uint64_t wanted, applied;
  if (!read_applied(op, primary, &wanted, err)) return false;
  for (struct member *m = NULL; (m = fleet_next(primary->set->fleet, m, primary->set));) {
    while (!m->removed && member_reachable(m) && has_identity(op, m)) {
      if (!read_applied(op, m, &applied, err)) return false;
      if (applied >= wanted) break;
      if (loop_now_ms(op->loop) > until)
        return error_set(err, ERR_ExceededTimeLimit, "%s has not caught up with its primary.", m->name);
      if (!op_sleep(op, RETRY_MS, err)) return false;
    }
  }
  return true;
}

bool stored_update_identity(struct operation *op, struct set *shard, struct error *err) {
  static const char field[] = "configsvrConnectionString";
  const struct set *config = shard->fleet->sets;
  bson_t *update =
      ARENA_BCON(op->arena, "update", "system.version", "updates", "[", "{", "q", "{", "_id", "shardIdentity", "}", "u",
                 "{", "$set", "{", BCON_UTF8(field), BCON_UTF8(membership_address(op->arena, config)), "}", "}", "}",
                 "]", "writeConcern", "{", "w", BCON_INT32(1), "}");
  struct primary_call call = {.body = update, .timeout_ms = CALL_MS};
  if (primary_call_run(op, shard, &call, err)) return await_applied(op, call.primary, err);
  return stores_current(op, shard, "admin", "system.version", field, config);
}

bool stored_update_shard(struct operation *op, struct set *shard, struct error *err) {
  struct set *config = shard->fleet->sets;
  bson_t *command = ARENA_BCON(op->arena, "_configsvrSetShardHosts", BCON_UTF8(shard->name), "host",
                               BCON_UTF8(membership_address(op->arena, shard)));
  // ShardNotFound means that the shard was removed, or that it has not been added yet.
  return primary_call_run(op, config, &(struct primary_call){.body = command, .timeout_ms = CALL_MS}, err) ||
         err->code == ERR_ShardNotFound || stores_current(op, config, "config", "shards", "host", shard);
}
