// See missing_database.h.
#include "mongos/writes/missing_database.h"

#include "common/bson/doc.h"
#include "mongos/routing/placement.h"

enum { ANSWER_MS = 10000 };

bool missing_database_create(struct request *r, const char *db, struct error *err) {
  struct placement ignored;
  return placement_get_database(r->op, router_of(r), db, true, &ignored, err);
}

bool missing_database_check_retry(struct request *r, const char *db, struct error *err) {
  struct operation *op = r->op;
  struct router *rt = router_of(r);
  struct shard_type *shards;
  size_t n;
  if (!r->has_txn_number || r->transaction != NULL) return true;
  if (!shard_registry_all(op, rt->shards, false, &shards, &n, err)) return false;
  bson_t *cmd = doc_of_int32(op->arena, "_shardsvrNewestTxnNumber", 1);
  doc_append_uuid(cmd, "session", r->lsid);
  for (size_t i = 0; i < n; i++) {
    struct error ignored;
    const bson_t *reply;
    struct replica_set *set = shard_registry_get(op, rt->shards, shards[i].name, &ignored);
    if (set == NULL || !replica_set_answers(op, set) ||
        !replica_set_call_primary(op, set, "admin", cmd, ANSWER_MS, true, &reply, &ignored))
      continue;
    return doc_i64(reply, "number", -1) != r->txn_number ||
           error_set(err, ERR_NamespaceNotFound,
                     "The first attempt of this write was executed, and the database %s has been dropped since", db);
  }
  return op_check(op, err);
}
