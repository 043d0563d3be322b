// The router's transaction counters. See transaction_counts.h.
#include "mongos/transactions/transaction_counts.h"

#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/map.h"

void transaction_counts_free(struct transaction_counts *c) {
  map_free(c->abort_causes, free);
}

enum commit_type transaction_commit_type(const struct transaction *t) {
  size_t writers = transaction_writers(t);
  if (t->state == TRANSACTION_UNKNOWN) return COMMIT_RECOVER;
  if (t->n <= 1) return t->n == 0 ? COMMIT_NO_SHARDS : COMMIT_SINGLE_SHARD;
  return writers == 0 ? COMMIT_READ_ONLY : writers == 1 ? COMMIT_SINGLE_WRITE_SHARD : COMMIT_TWO_PHASE;
}

void transaction_count_statements(struct transaction_counts *c, struct transaction *t) {
  c->contacted += t->contacted;
  c->requests += t->requests;
  t->contacted = t->requests = 0;
}

void transaction_count_commit(struct transaction_counts *c, const struct transaction *t, enum commit_type type) {
  c->commits[type].initiated++;
  c->participants += (int64_t)t->n;
  size_t writers = transaction_writers(t); // only one of them gets the commit from the router
  c->requests += (int64_t)(t->n - writers) + (writers > 0 || type == COMMIT_RECOVER);
}

void transaction_count_committed(struct transaction_counts *c, enum commit_type type, int64_t us) {
  c->commits[type].successful++;
  c->commits[type].successful_us += us;
}

void transaction_count_aborted(struct transaction_counts *c, const char *cause) {
  if (c->abort_causes == NULL) c->abort_causes = map_new();
  int64_t *n = map_gets(c->abort_causes, cause);
  if (n == NULL) map_puts(c->abort_causes, cause, n = object_new(sizeof *n));
  ++*n;
}

static bool append_cause(void *ctx, const void *key, size_t len, void *value) {
  bson_append_int64(ctx, key, (int)len, *(const int64_t *)value);
  return true;
}

void transaction_counts_append(const struct transaction_counts *c, bson_t *out) {
  static const char *const types[COMMIT_TYPES] = {"noShards", "singleShard",    "singleWriteShard",
                                                  "readOnly", "twoPhaseCommit", "recoverWithToken"};
  bson_t causes, all, one;
  bson_append_int64(out, "totalStarted", -1, c->started);
  bson_append_int64(out, "totalCommitted", -1, c->committed);
  bson_append_int64(out, "totalAborted", -1, c->aborted);
  bson_append_document_begin(out, "abortCause", -1, &causes);
  if (c->abort_causes != NULL) map_each(c->abort_causes, append_cause, &causes);
  bson_append_document_end(out, &causes);
  bson_append_int64(out, "totalContactedParticipants", -1, c->contacted);
  bson_append_int64(out, "totalParticipantsAtCommit", -1, c->participants);
  bson_append_int64(out, "totalRequestsTargeted", -1, c->requests);
  bson_append_document_begin(out, "commitTypes", -1, &all);
  for (int i = 0; i < COMMIT_TYPES; i++) {
    bson_append_document_begin(&all, types[i], -1, &one);
    bson_append_int64(&one, "initiated", -1, c->commits[i].initiated);
    bson_append_int64(&one, "successful", -1, c->commits[i].successful);
    bson_append_int64(&one, "successfulDurationMicros", -1, c->commits[i].successful_us);
    bson_append_document_end(&all, &one);
  }
  bson_append_document_end(out, &all);
}
