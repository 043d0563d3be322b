// Finds a decision that the donor has not delivered. A donor stops sending it if either shard is removed from the cluster,
// and an adopted range would then wait forever.
//
// The recipient relies on the config server only if no commit of this migration can still succeed. That holds if the donor
// has forgotten the migration, which follows its decision. It also holds for a removed donor, which owns no chunks.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "shardd/migration/recipient.h"
#include "shardd/peer.h"
#include "shardd/ranges/range_deleter.h"

enum { ASK_TIMEOUT_MS = 5000 };

[[nodiscard]] static bool donor_is_shard(struct operation *op, const struct migration_recipient *r, bool *is,
                                         struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (!catalog_load_shards(op, r->sh->config, &shards, &n, err)) return false;
  *is = false;
  for (size_t i = 0; i < n; i++) *is |= !strcmp(shards[i].name, r->from_shard);
  return true;
}

// Sets *abandoned if the donor will never send the decision.
[[nodiscard]] static bool ask_donor(struct operation *op, struct migration_recipient *r, bool *abandoned,
                                    struct error *err) {
  const bson_t *reply;
  bson_t *cmd = ARENA_BCON(op->arena, "_shardsvrMigrationDecision", BCON_UTF8(r->ns), "uuid", BCON_UUID(r->id));
  *abandoned = false;
  if (!peer_call(op, r->sh, r->from_shard, "admin", cmd, ASK_TIMEOUT_MS, true, &reply, err)) {
    bool is_shard;
    if (!donor_is_shard(op, r, &is_shard, err)) return false;
    *abandoned = !is_shard;
    return true;
  }
  const char *decision_name = doc_str(reply, "decision", "");
  if (!strcmp(decision_name, "committed")) r->decision = DECISION_COMMITTED;
  if (!strcmp(decision_name, "aborted")) r->decision = DECISION_ABORTED;
  *abandoned = !strcmp(decision_name, "forgotten");
  return true;
}

[[nodiscard]] static bool ask_config(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct range_deletion_doc task;
  struct routing *routing;
  bool incremental;
  if (!catalog_load_routing(op, r->sh->config, r->ns, NULL, &routing, &incremental, err)) return false;
  bool same = range_deleter_task(r->sh->deleter, op->arena, r->id, &task) && routing->tracked &&
              !memcmp(task.collection, routing->collection.uuid, 16);
  bool ours = same && chunk_map_owned_by(routing->chunks, bound_point(op->arena, r->min), r->sh->name);
  routing_unref(routing);
  if (r->decision != DECISION_NONE) return true; // the donor's decision has arrived meanwhile
  r->decision = ours ? DECISION_COMMITTED : DECISION_ABORTED;
  log_info("MIGRATE", "The donor has no record of the migration; reading the range's owner from the config server",
           "namespace:s migrationId:s range:s fromShard:s decision:s", r->ns, r->id_text,
           range_text(op->arena, r->min, r->max), r->from_shard, ours ? "committed" : "aborted");
  return true;
}

[[nodiscard]] static bool seek(struct operation *op, void *recipient, bool *more, struct error *err) {
  struct migration_recipient *r = recipient;
  bool abandoned;
  *more = false;
  return ask_donor(op, r, &abandoned, err) && (!abandoned || ask_config(op, r, err));
}

void recipient_seek_decision(struct operation *op, struct migration_recipient *r) {
  struct error err = {0};
  if (!op_in_batches(op, seek, r, &err))
    log_debug("MIGRATE", "The donor's decision is not known yet", "namespace:s migrationId:s error:e", r->ns,
              r->id_text, &err);
}
