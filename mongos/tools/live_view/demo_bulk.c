// Compares an unordered insert with an ordered one, without and with a slow shard.
//
// The delay briefly affects other clients too.
#include "common/bson/doc.h"
#include "mongos/tools/live_view/internal.h"

enum { DOCUMENTS = 30, DELAY_MS = 50 }; // a sample keeps the timing of only 32 calls

[[nodiscard]] static bool insert(struct operation *op, struct view *v, bool ordered, const char *comment,
                                 struct error *err) {
  struct buf documents __attribute__((cleanup(buf_cleanup))) = {0};
  for (int i = 0; i < DOCUMENTS; i++) buf_printf(&documents, "%s{'customerId':%d}", i ? "," : "", i);
  return demo_command(op, v, VIEW_DB, NULL, err, "{'insert':'hashed','documents':[%s],'ordered':%s,'comment':'%s'}",
                      buf_str(&documents), ordered ? "true" : "false", comment);
}

[[nodiscard]] static bool compare(struct operation *op, struct view *v, const char *suffix, struct error *err) {
  return insert(op, v, false, arena_printf(op->arena, "live view: bulk unordered%s", suffix), err) &&
         insert(op, v, true, arena_printf(op->arena, "live view: bulk ordered%s", suffix), err);
}

[[nodiscard]] static bool delay(struct operation *op, struct view *v, const char *shard, int ms, struct error *err) {
  bson_t *body = ARENA_BCON(op->arena, "shardletDelay", BCON_UTF8(shard), "millis", BCON_INT32(ms));
  return dispatch_local(v->rt->dispatcher, op, "admin", body, arena_bson(op->arena), err);
}

// The demonstration would replace a delay that the user has set, and then remove it.
static bool has_delay(struct arena *a, const struct view *v, const char *shard) {
  struct daemon_list members = roster_set(evidence_roster(a, v->stage.observer->evidence, shard), shard);
  for (size_t i = 0; i < members.n; i++)
    if (doc_has(members.items[i]->faults, "delayMs")) return true;
  return false;
}

bool demo_bulk(struct operation *op, struct view *v, struct error *err) {
  struct shard_type *shards;
  size_t n;
  struct error ignored;
  // The first insert loads the routing tables, which would distort the comparison.
  if (!insert(op, v, false, "", err) || !compare(op, v, "", err) ||
      !shard_registry_all(op, v->rt->shards, false, &shards, &n, err))
    return false;
  size_t i = 0;
  while (i < n && has_delay(op->arena, v, shards[i].name)) i++;
  if (i == n) return true;
  bool ok = delay(op, v, shards[i].name, DELAY_MS, err) && compare(op, v, " slow", err);
  return delay(op, v, shards[i].name, 0, ok ? err : &ignored) && ok;
}
