// See throttle.h.
#include "shardd/migration/throttle.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/realistic.h"

enum { TIMEOUT_MS = 60000 }; // as in MongoDB

const bson_t *throttle_read(struct arena *a, const bson_t *request) {
  bson_t given;
  if (doc_doc(request, "secondaryThrottle", &given) && doc_has(&given, "w")) return doc_copy(a, &given);
  if (!doc_bool(request, "secondaryThrottle", false)) return NULL;
  return doc_of_int32(a, "w", 2);
}

// Copies only `w`, because the provenance of a daemon's own write concern would skip the wait for a majority.
[[nodiscard]] static bool await_concern(struct operation *op, struct repl *r, const bson_t *given, int64_t timeout_ms,
                                        struct error *err) {
  bson_t *concern = arena_bson(op->arena);
  bson_iter_t w;
  struct error why = {0};
  if (doc_get(given, "w", &w)) bson_append_iter(concern, NULL, 0, &w);
  BSON_APPEND_INT64(concern, "wtimeout", timeout_ms > 0 ? timeout_ms : TIMEOUT_MS);
  if (repl_wait_write_concern(op, r, repl_last_applied(r).index, concern, &why) ||
      why.code == ERR_UnsatisfiableWriteConcern || why.code == ERR_UnknownReplWriteConcern)
    return true;
  *err = why;
  return error_prefix(err, "Failed to replicate the copied documents with the write concern %s",
                      doc_text(op->arena, given));
}

bool throttle_await_batch(struct operation *op, struct repl *r, const bson_t *throttle, struct error *err) {
  if (!throttle || await_concern(op, r, throttle, doc_i64(throttle, "wtimeout", 0), err)) return true;
  if (err->code != ERR_WriteConcernFailed) return false;
  log_warn("MIGRATE", "Timed out waiting for the secondaries of a throttled migration; continuing", "error:e", err);
  *err = (struct error){0};
  return true;
}

bool throttle_await_copy(struct operation *op, struct repl *r, const bson_t *throttle, struct error *err) {
  bson_t *majority = doc_of_str(op->arena, "w", "majority");
  return (!throttle || await_concern(op, r, throttle, 0, err)) &&
         (!realistic_failures || await_concern(op, r, majority, 0, err));
}
