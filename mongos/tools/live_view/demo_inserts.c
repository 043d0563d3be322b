// Inserts orders with increasing customer IDs, to compare a ranged shard key with a hashed one.
#include <stdint.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/tools/live_view/internal.h"

enum { INSERTS = 400, INTERVAL_MS = 15, FIRST_CUSTOMER = 601, RETRY_MS = 200, PATIENCE_MS = 60000 };

[[nodiscard]] static bool next_customer(struct operation *op, struct view *v, const char *collection, int64_t *next,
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
static const bson_t *insert_command(struct arena *a, const char *collection, int64_t customer,
                                    const uint8_t session[16]) {
  bson_t *body = arena_bson(a);
  BCON_APPEND(body, "insert", BCON_UTF8(collection), "documents", "[", "{", "customerId", BCON_INT32((int32_t)customer),
              "}", "]", "comment", BCON_UTF8(arena_printf(a, "live view: insert %lld", (long long)customer)),
              "txnNumber", BCON_INT64(customer));
  BCON_APPEND(body, "lsid", "{", "id", BCON_UUID(session), "}");
  return body;
}

[[nodiscard]] static bool try_insert(struct operation *op, struct view *v, const bson_t *command, struct error *err) {
  bson_t *reply = arena_bson(op->arena), failure;
  if (!dispatch_local(v->rt->dispatcher, op, VIEW_DB, command, reply, err)) return false;
  struct array_reader failures = array_at(reply, "writeErrors");
  return !array_next_doc(&failures, &failure) || error_set(err, (int32_t)doc_i64(&failure, "code", ERR_OperationFailed),
                                                           "An insert failed: %s", doc_str(&failure, "errmsg", ""));
}

// Repeats the retryable write after a failover, because the user can kill a primary during the demonstration.
[[nodiscard]] static bool insert(struct operation *op, struct view *v, const bson_t *command, struct error *err) {
  int64_t until_ms = loop_now_ms(op->loop) + PATIENCE_MS;
  while (!try_insert(op, v, command, err))
    if (!error_is_retriable(err->code) || loop_now_ms(op->loop) >= until_ms || !op_sleep(op, RETRY_MS, err))
      return false;
  return true;
}

bool demo_inserts(struct operation *op, struct view *v, const char *collection, struct error *err) {
  int64_t first;
  if (!next_customer(op, v, collection, &first, err)) return false;
  int64_t began_ms = loop_now_ms(op->loop);
  bool ok = true;
  uint8_t session[16];
  uuid_new(session);
  writer_suspend(v->writer, true);
  for (int64_t i = 0; ok && i < INSERTS; i++) {
    int64_t early_ms = began_ms + i * INTERVAL_MS - loop_now_ms(op->loop);
    ok = (early_ms <= 0 || op_sleep(op, early_ms, err)) &&
         insert(op, v, insert_command(op->arena, collection, first + i, session), err);
  }
  writer_suspend(v->writer, false);
  return ok;
}
