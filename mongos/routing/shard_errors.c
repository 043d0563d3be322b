// See shard_errors.h.
#include "mongos/routing/shard_errors.h"

#include "common/bson/doc.h"
#include "common/net/remote/realistic.h"

enum { MAX_ATTEMPTS = 4 };

static bool asks_for_retry(const struct remote_command *cmd, const bson_t *reply) {
  bson_t failure;
  int64_t code = doc_i64(reply, "code", 0);
  if (code != 0) return code == ERR_ExceededTimeLimit || code == ERR_ReadConcernMajorityNotAvailableYet;
  return doc_doc(reply, "writeConcernError", &failure) && doc_has(cmd->body, "writeConcern") &&
         error_is_retriable((int32_t)doc_i64(&failure, "code", 0));
}

// Marks a failed search as replica_set_outcome_is_unknown() expects.
static void mark_outcome_unknown(struct arena *a, struct error *err) {
  bson_t *extra = arena_bson(a);
  BSON_APPEND_BOOL(extra, OUTCOME_UNKNOWN_FIELD, true);
  err->extra = extra;
}

bool shard_call_with_retries(struct operation *op, struct replica_set *set, enum read_mode mode,
                             const bson_t *preference, const struct remote_command *cmd, const bson_t **reply,
                             const char **host, struct error *err) {
  for (int attempt = 1;; attempt++) {
    bool ok = replica_set_call(op, set, mode, preference, true, cmd, reply, host, err);
    if (!ok && attempt > 1 && err->code == ERR_FailedToSatisfyReadPreference) mark_outcome_unknown(op->arena, err);
    if (!cmd->for_client || attempt == MAX_ATTEMPTS || *reply == NULL || !asks_for_retry(cmd, *reply) ||
        !op_check(op, NULL))
      return ok;
  }
}

bool retry_label_is_withheld(int32_t code) {
  // These two codes mean this router's own shutdown, because call_error_for_client() hides that of a shard.
  return realistic_failures && error_is_retriable(code) && code != ERR_ShutdownInProgress &&
         code != ERR_InterruptedAtShutdown;
}
