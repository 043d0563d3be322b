// A find on the config server: the first batch and its getMores.
//
// A failed find is retried on the next primary, because it only reads. A failed getMore is not retried, because its
// cursor was lost with the primary. The whole scan then fails with that error, and the caller starts again.
#include "common/sharding/catalog_scan.h"

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/replica_set_status.h"

struct scan {
  struct replica_set *config;
  const struct catalog_query *q;
  bool (*fn)(void *ctx, const bson_t *doc, struct error *err);
  void *ctx;
  int64_t cursor_id;     // 0 before the find and after the last batch
  const char *secondary; // the member to read from, or NULL for the primary
  bool found;            // a document was passed to fn
  bool is_unconfirmed;   // the primary has not confirmed its majority, so it may be as stale as a secondary
};

// Calls fn for each document of a reply's batch.
[[nodiscard]] static bool each_of_batch(struct operation *op, struct scan *s, const bson_t *reply,
                                        const char *batch_name, struct error *err) {
  bson_iter_t it, batch;
  if (!doc_get(reply, "cursor", &it) || !bson_iter_recurse(&it, &batch)) {
    return error_set(err, ERR_CommandResultSchemaViolation, "The config server's reply has no cursor");
  }
  s->cursor_id = 0;
  while (bson_iter_next(&batch)) {
    if (strcmp(bson_iter_key(&batch), "id") == 0) s->cursor_id = bson_iter_as_int64(&batch);
    bson_iter_t doc_it;
    if (strcmp(bson_iter_key(&batch), batch_name) != 0 || !bson_iter_recurse(&batch, &doc_it)) continue;
    while (bson_iter_next(&doc_it)) {
      if (!BSON_ITER_HOLDS_DOCUMENT(&doc_it)) {
        return error_set(err, ERR_CommandResultSchemaViolation,
                         "The config server's batch contains an element that is not a document");
      }
      const bson_t *doc = ITER_DOC(&doc_it);
      s->found = true;
      if (!s->fn(s->ctx, doc, err) || !op_yield_if_due(op, err)) return false;
    }
  }
  return true;
}

static void build_find(bson_t *find, const struct catalog_query *q, const char *level) {
  bson_append_utf8(find, "find", -1, q->collection, -1);
  bson_append_document(find, "filter", -1, q->filter);
  if (q->sort) bson_append_document(find, "sort", -1, q->sort);
  if (q->limit > 0) bson_append_int64(find, "limit", -1, q->limit);
  bson_append_int32(find, "batchSize", -1, (int32_t)tunables.catalog_batch_documents);
  BCON_APPEND(find, "readConcern", "{", "level", BCON_UTF8(level), "}");
}

[[nodiscard]] static bool call(struct operation *op, const struct scan *s, bson_t *body, bool first,
                               const bson_t **reply, struct error *err) {
  if (!s->secondary) return replica_set_call_primary(op, s->config, "config", body, 0, first, reply, err);
  BCON_APPEND(body, "$readPreference", "{", "mode", "nearest", "}");
  struct remote_command cmd = {.db = "config", .body = body, .movable = true};
  return replica_set_call_host(op, s->config, s->secondary, &cmd, reply, err);
}

// Reads one batch. The first call sends the find, and each later call sends a getMore.
[[nodiscard]] static bool scan_batch(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct scan *s = ctx;
  bson_t *body = arena_bson(op->arena);
  bool first = s->cursor_id == 0;
  if (first) {
    // A daemon's local read sees only committed data too, but the primary serves it without a confirmation.
    build_find(body, s->q, s->is_unconfirmed ? "local" : "majority");
  } else {
    bson_append_int64(body, "getMore", -1, s->cursor_id);
    bson_append_utf8(body, "collection", -1, s->q->collection, -1);
    bson_append_int32(body, "batchSize", -1, (int32_t)tunables.catalog_batch_documents);
  }
  const bson_t *reply;
  if (!call(op, s, body, first, &reply, err) || !each_of_batch(op, s, reply, first ? "firstBatch" : "nextBatch", err))
    return false;
  *more = s->cursor_id != 0;
  return true;
}

// Sends a majority read to the primary. Sets *reply to NULL if the primary does not confirm its majority in time.
[[nodiscard]] static bool find_briefly(struct operation *op, struct replica_set *config, const struct catalog_query *q,
                                       bool accepts_lease, const bson_t **reply, struct error *err) {
  enum { CONFIRMATION_MS = 500 };
  const bson_t no_client = BSON_INITIALIZER;
  bson_t *find = arena_bson(op->arena);
  build_find(find, q, "majority");
  BSON_APPEND_INT32(find, "maxTimeMS", (int32_t)with_round_trips(CONFIRMATION_MS, 2));
  if (accepts_lease) BSON_APPEND_BINARY(find, "$client", BSON_SUBTYPE_BINARY, bson_get_data(&no_client), no_client.len);
  struct error failure = {0};
  if (replica_set_call_primary(op, config, "config", find, 0, true, reply, &failure)) return true;
  *reply = NULL;
  if (failure.code == ERR_MaxTimeMSExpired && op_check(op, NULL)) return true;
  *err = failure;
  return false;
}

bool catalog_has_majority(struct operation *op, struct replica_set *config) {
  const struct catalog_query q = {.collection = "version", .filter = arena_bson(op->arena), .limit = 1};
  const bson_t *reply;
  struct error ignored;
  return replica_set_primary(config) && find_briefly(op, config, &q, false, &reply, &ignored) && reply != NULL;
}

// Closes the reply's cursor if it has more batches, because they would inherit the time limit.
static bool is_only_batch(struct operation *op, const struct scan *s, const bson_t *reply) {
  bson_t cursor, *kill = arena_bson(op->arena);
  struct error ignored; // the cursor then expires
  int64_t id = doc_doc(reply, "cursor", &cursor) ? doc_i64(&cursor, "id", 0) : 0;
  if (id == 0) return true;
  BCON_APPEND(kill, "killCursors", BCON_UTF8(s->q->collection), "cursors", "[", BCON_INT64(id), "]");
  (void)call(op, s, kill, false, NULL, &ignored);
  return false;
}

bool catalog_scan(struct operation *op, struct replica_set *config, const struct catalog_query *q,
                  bool (*fn)(void *ctx, const bson_t *doc, struct error *err), void *ctx, struct error *err) {
  struct scan s = {.config = config, .q = q, .fn = fn, .ctx = ctx};
  if (!replica_set_select_fallback(op, config, &s.secondary, err)) return false;
  bool confirmed = !s.secondary;
  if (confirmed && replica_set_allows_fallback(config)) {
    const bson_t *reply;
    // A lookup may rely on a distant primary's lease, as a client's read does (common/repl/distance.h). A list may not, because
    // a change stream would miss the events of a shard that the list lacks.
    if (!find_briefly(op, config, q, q->limit == 1, &reply, err)) return false;
    confirmed = reply != NULL;
    if (confirmed && is_only_batch(op, &s, reply)) return each_of_batch(op, &s, reply, "firstBatch", err);
  }
  s.is_unconfirmed = !confirmed && !s.secondary;
  bool ok = op_in_batches(op, scan_batch, &s, err); // in batches, because a table can have a million chunks
  if (confirmed || s.found || (ok && !q->confirm_empty)) return ok;
  // The member failed before it returned a document, or its empty result is not sufficient.
  s = (struct scan){.config = config, .q = q, .fn = fn, .ctx = ctx};
  return op_in_batches(op, scan_batch, &s, err);
}
