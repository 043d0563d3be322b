// Reports transactions in serverStatus, in $currentOp and in the server log.
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/transactions/internal.h"

// --- one transaction ---

static void describe(const struct transaction *t, bson_t *doc) {
  transaction_append_parameters(doc, "parameters", t->txn_number, t->read_concern);
  doc_append_ts(doc, "readTimestamp", t->view ? view_time(t->view) : 0);
  transaction_times_append(&t->times, doc);
  if (t->state == TRANSACTION_PREPARED) {
    BSON_APPEND_BOOL(doc, "prepared", true); // a prepared transaction has no expiry time
    return;
  }
  int64_t lifetime_ms = t->node->own->transactions->lifetime_s * 1000;
  transaction_append_wall_time(doc, "expiryTime", t->times.began_wall_ms + lifetime_ms);
}

void transaction_describe(const struct request *r, bson_t *doc) {
  if (!r->transaction || !r->transaction->arena) return;
  bson_t *transaction = DOC_BEGIN(doc, "transaction");
  describe(r->transaction, transaction);
  bson_append_document_end(doc, transaction);
}

void transaction_log_end(const struct transaction *t, enum transaction_state state) {
  int64_t open = transaction_times_open_us(&t->times), active = transaction_times_active_us(&t->times);
  if (open < SLOW_TRANSACTION_MS * 1000) return;
  bson_t details = BSON_INITIALIZER;
  doc_append_uuid(&details, "lsid", t->lsid);
  transaction_append_parameters(&details, "parameters", t->txn_number, t->read_concern);
  const char *cause = state == TRANSACTION_COMMITTED ? "committed"
                      : state == TRANSACTION_ABORTED ? "aborted"
                                                     : "unknown";
  log_info("TXN", "transaction",
           "transaction:b terminationCause:s timeActiveMicros:l timeInactiveMicros:l wasPrepared:o durationMillis:l",
           &details, cause, active, open - active, t->prepared, open / 1000);
  bson_destroy(&details);
}

// --- all transactions ---

struct listing {
  const char *host;
  bson_t *array;
  uint32_t *n;
};

static bool append_idle(void *ctx, const void *key, size_t len, void *value) {
  const struct listing *l = ctx;
  const struct transaction *t = value;
  if (t->active_op || !t->arena) return true;
  bson_t lsid = BSON_INITIALIZER, details = BSON_INITIALIZER;
  doc_append_uuid(&lsid, "id", t->lsid);
  describe(t, &details);
  transaction_append_idle(l->array, l->n, l->host, &t->times, &lsid, &details);
  bson_destroy(&lsid);
  bson_destroy(&details);
  return true;
}

void transactions_append_idle(struct node *n, bson_t *array, uint32_t *at) {
  map_each(n->own->transactions->by_lsid, append_idle, &(struct listing){n->host_port, array, at});
}

struct counts {
  int64_t active, inactive, prepared;
};

static bool count_one(void *ctx, const void *key, size_t len, void *value) {
  struct counts *n = ctx;
  const struct transaction *t = value;
  if (!t->arena) return true;
  n->prepared += t->state == TRANSACTION_PREPARED;
  if (t->active_op)
    n->active++;
  else
    n->inactive++;
  return true;
}

void transactions_count_retry(struct node *n, uint32_t statements) {
  n->own->transactions->retried_commands++;
  n->own->transactions->retried_statements += statements;
}

void transactions_status(const struct node *n, bson_t *out) {
  const struct transactions *all = n->own->transactions;
  struct counts open = {0};
  map_each(all->by_lsid, count_one, &open);
  BSON_APPEND_INT64(out, "retriedCommandsCount", all->retried_commands);
  BSON_APPEND_INT64(out, "retriedStatementsCount", all->retried_statements);
  BSON_APPEND_INT64(out, "currentActive", open.active);
  BSON_APPEND_INT64(out, "currentInactive", open.inactive);
  BSON_APPEND_INT64(out, "currentOpen", open.active + open.inactive);
  BSON_APPEND_INT64(out, "totalAborted", all->aborted);
  BSON_APPEND_INT64(out, "totalCommitted", all->committed);
  BSON_APPEND_INT64(out, "totalStarted", all->started);
  BSON_APPEND_INT64(out, "totalPrepared", all->prepared);
  BSON_APPEND_INT64(out, "totalPreparedThenCommitted", all->prepared_committed);
  BSON_APPEND_INT64(out, "totalPreparedThenAborted", all->prepared_aborted);
  BSON_APPEND_INT64(out, "currentPrepared", open.prepared);
}
