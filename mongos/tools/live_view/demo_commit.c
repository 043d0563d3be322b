// The transaction of the step-through: it inserts one order on each of two shards.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/tools/live_view/narration.h"

enum { RETRY_MS = 500, RETRIES = 120 };

// The router treats a command without a connection as a part of another statement. A transaction must therefore arrive
// over the network, as a client's transaction does.
[[nodiscard]] static bool run_statement(struct operation *op, struct view *v, const char *db, bson_t *body,
                                        const uint8_t session[16], struct error *err) {
  const bson_t *reply;
  BCON_APPEND(body, "lsid", "{", "id", BCON_UUID(session), "}");
  BCON_APPEND(body, "txnNumber", BCON_INT64(1), "autocommit", BCON_BOOL(false));
  const char *host = arena_printf(op->arena, "127.0.0.1:%d", server_port(v->rt->server));
  return remote_call(op, v->rt->remotes, host, &(struct remote_command){.db = db, .body = body}, &reply, err);
}

[[nodiscard]] static bool insert(struct operation *op, struct view *v, int64_t id, int customer, bool first,
                                 const uint8_t session[16], struct error *err) {
  bson_t *body = ARENA_BCON(op->arena, "insert", "orders", "documents", "[", "{", "_id", BCON_INT64(id), "customerId",
                            BCON_INT32(customer), "}", "]");
  if (first) BSON_APPEND_BOOL(body, "startTransaction", true);
  return run_statement(op, v, VIEW_DB, body, session, err);
}

// Retries while the outcome is unknown, as a driver does.
[[nodiscard]] static bool commit(struct operation *op, struct view *v, const uint8_t session[16], struct error *err) {
  for (int i = 0;; i++) {
    bson_t *body = doc_of_int32(op->arena, "commitTransaction", 1);
    if (run_statement(op, v, "admin", body, session, err)) return true;
    if (i == RETRIES || !error_is_retriable(err->code) || !op_sleep(op, RETRY_MS, err)) return false;
  }
}

const char *demo_commit(struct operation *op, struct view *v, const struct walk *walk) {
  uint8_t session[16];
  struct error err = {0}, count_err;
  const bson_t *reply;
  int64_t id = -(clock_wall_ms() << 1); // the other orders have positive IDs
  uuid_new(session);
  bool ok = insert(op, v, id, walk->customers[0], true, session, &err) &&
            insert(op, v, id + 1, walk->customers[1], false, session, &err) && commit(op, v, session, &err);
  const char *outcome =
      ok ? "The transaction committed." : arena_printf(op->arena, "The client received an error (%s).", err.message);
  int found = 0;
  for (int i = 0; i < 2; i++) {
    if (!demo_command(op, v, VIEW_DB, &reply, &count_err, "{'count':'orders','query':{'_id':%lld,'customerId':%d}}",
                      (long long)id + i, walk->customers[i]))
      return outcome;
    bool stored = doc_i64(reply, "n", 0) > 0;
    found += stored;
    narration_note(v, i ? walk->to : walk->from, NULL, stored,
                   arena_printf(op->arena, "The transaction’s order for customer %d is %s", walk->customers[i],
                                stored ? "stored" : "absent"));
  }
  return arena_printf(op->arena, "%s A query finds %d of its 2 documents.", outcome, found);
}
