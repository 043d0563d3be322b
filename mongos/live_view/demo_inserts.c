// Inserts orders with increasing customer IDs, to compare a ranged shard key with a hashed one.
#include <stdint.h>

#include "common/bson/doc_array.h"
#include "mongos/live_view/internal.h"

enum { INSERTS = 400, INTERVAL_MS = 15, FIRST_CUSTOMER = 601 };

static bool next_customer(struct operation *op, struct view *v, const char *collection, int64_t *next,
                          struct error *err) {
  const bson_t *reply;
  bson_t highest;
  if (!demo_command(op, v, VIEW_DB, &reply, err,
                    "{'find':'%s','filter':{'customerId':{'$gte':%d,'$lt':%d}},'sort':{'customerId':-1},'limit':1}",
                    collection, FIRST_CUSTOMER, INT32_MAX))
    return false;
  struct array_reader found = array_at(reply, "cursor.firstBatch");
  *next = array_next_doc(&found, &highest) ? doc_i64(&highest, "customerId", 0) + 1 : FIRST_CUSTOMER;
  return true;
}

// The comment makes the router report every insert with its shard, so the page's counts are exact.
static bool insert(struct operation *op, struct view *v, const char *collection, long long customer,
                   struct error *err) {
  const bson_t *reply;
  bson_t failure;
  if (!demo_command(op, v, VIEW_DB, &reply, err,
                    "{'insert':'%s','documents':[{'customerId':%lld}],'comment':'live view: insert %lld'}", collection,
                    customer, customer))
    return false;
  struct array_reader failures = array_at(reply, "writeErrors");
  return !array_next_doc(&failures, &failure) ||
         error_set(err, ERR_OperationFailed, "An insert failed: %s", doc_str(&failure, "errmsg", ""));
}

bool demo_inserts(struct operation *op, struct view *v, const char *collection, struct error *err) {
  int64_t first;
  if (!next_customer(op, v, collection, &first, err)) return false;
  int64_t began_ms = loop_now_ms(op->loop);
  bool ok = true;
  writer_suspend(v->writer, true);
  for (int64_t i = 0; ok && i < INSERTS; i++) {
    int64_t early_ms = began_ms + i * INTERVAL_MS - loop_now_ms(op->loop);
    ok = (early_ms <= 0 || op_sleep(op, early_ms, err)) && insert(op, v, collection, first + i, err);
  }
  writer_suspend(v->writer, false);
  return ok;
}
