#include "common/service/requests/unacknowledged.h"

#include "common/bson/doc.h"
#include "common/service/profiling/client.h"

// A router needs the errors of its shards, such as StaleConfig, whatever write concern it forwards.
static bool has_w_zero(const struct request *r) {
  bson_iter_t w;
  return r->has_write_concern && doc_get(&r->write_concern, "w", &w) && iter_is_number(&w) && iter_i64(&w) == 0 &&
         !r->has_shard_version && !client_is_daemon(r);
}

bool request_is_unacknowledged(const struct request *r) {
  return has_w_zero(r) && !doc_bool(&r->write_concern, "j", false) && !doc_bool(&r->write_concern, "fsync", false);
}

void unacknowledged_hide_results(const struct request *r, bool on_router, bson_t *reply) {
  if (!(on_router ? has_w_zero(r) : request_is_unacknowledged(r))) return;
  bool updates = command_counter(r->command) == COUNTER_UPDATE;
  if (!updates && command_counter(r->command) != COUNTER_INSERT && command_counter(r->command) != COUNTER_DELETE)
    return;
  if (bson_empty(reply)) return; // a fail point has closed the connection
  const bson_t *full = doc_copy(r->op->arena, reply);
  bson_reinit(reply);
  // MongoDB's members report zeros, and its routers omit the counts.
  if (!on_router) BSON_APPEND_INT32(reply, "n", 0);
  if (!on_router && updates) BSON_APPEND_INT32(reply, "nModified", 0);
  bson_copy_to_excluding_noinit(full, reply, "n", "nModified", "upserted", "writeErrors", "electionId", "opTime", NULL);
}
