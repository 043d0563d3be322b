// Transactions as a user of a driver runs them. See transaction.h.
#include "tests/chaos/transaction.h"

#include <stdarg.h>

enum { COMMIT_MS = 20000, COMMIT_PAUSE_MS = 50, PERCENT_ABORTED = 4, PERCENT_IGNORED_ERRORS = 50 };

static bool labelled(const bson_t *reply, const char *label) {
  return mongoc_error_has_label(reply, label);
}

static enum outcome commit(struct worker *w, bson_error_t *why) {
  int64_t end = now_ms() + COMMIT_MS;
  for (;;) {
    bson_t reply;
    bool ok = mongoc_client_session_commit_transaction(w->session, &reply, why);
    bool undone = labelled(&reply, "TransientTransactionError");
    bool unknown = labelled(&reply, "UnknownTransactionCommitResult");
    bson_destroy(&reply);
    if (ok) return OUTCOME_OK;
    if (undone) return OUTCOME_FAILED;
    if (!unknown || now_ms() > end || atomic_load(&w->run->stop)) return OUTCOME_UNKNOWN;
    wait_ms(COMMIT_PAUSE_MS);
  }
}

// Commits as an application does that has caught the error of a statement.
static void commit_after_error(struct worker *w, const bson_error_t *cause) {
  if (mongoc_client_session_commit_transaction(w->session, NULL, NULL))
    report_violation(&w->run->report, "T8: a transaction committed after error %u: %s", cause->code, cause->message);
}

static bool begin(struct worker *w, const char *concern, bson_error_t *why) {
  // One session for all: what it has seen acknowledged is in its next snapshot.
  if (!w->session) w->session = mongoc_client_start_session(w->client, NULL, why);
  if (!w->session) return false;
  mongoc_transaction_opt_t *opts = mongoc_transaction_opts_new();
  mongoc_read_concern_t *rc = mongoc_read_concern_new();
  if (concern) {
    (void)mongoc_read_concern_set_level(rc, concern);
    mongoc_transaction_opts_set_read_concern(opts, rc);
  }
  bool ok = mongoc_client_session_start_transaction(w->session, opts, why);
  mongoc_read_concern_destroy(rc);
  mongoc_transaction_opts_destroy(opts);
  return ok;
}

enum outcome transaction_run(struct worker *w, const char *kind, const char *concern, transaction_body *body,
                             void *ctx) {
  bson_error_t why = {0};
  enum outcome o = OUTCOME_FAILED;
  if (begin(w, concern, &why)) {
    if (body(w, ctx, &why) && !rng_chance(&w->rng, PERCENT_ABORTED))
      o = commit(w, &why);
    else if (why.domain == MONGOC_ERROR_SERVER && rng_chance(&w->rng, PERCENT_IGNORED_ERRORS))
      commit_after_error(w, &why);
    else
      (void)mongoc_client_session_abort_transaction(w->session, NULL);
  }
  report_count(&w->run->report, kind, o);
  if (o == OUTCOME_OK) {
    report_write_done(&w->run->report);
  } else if (why.code) {
    report_event(&w->run->report, "worker %d: %s: %s: %u %s", w->id, kind,
                 o == OUTCOME_FAILED ? "aborted" : "outcome unknown", why.code, why.message);
    wait_ms(rng_between(&w->rng, 5, 60));
  }
  return o;
}

bool transaction_update(struct worker *w, mongoc_collection_t *coll, int64_t key, bool upsert, bson_error_t *why,
                        const char *update, ...) {
  va_list ap;
  va_start(ap, update);
  bson_t *u = json_va(update, ap);
  va_end(ap);
  bson_t *filter = json("{'_id':{'$numberLong':'%lld'},'k':{'$numberLong':'%lld'}}", (long long)key, (long long)key);
  bson_t *opts = json("{'upsert':%s}", upsert ? "true" : "false"), reply;
  bool ok = mongoc_client_session_append(w->session, opts, why);
  ok = mongoc_collection_update_one(coll, filter, u, opts, &reply, why) && ok;
  if (ok && doc_number(&reply, "matchedCount") + doc_number(&reply, "upsertedCount") != 1)
    report_violation(&w->run->report, "a transaction's update of key %lld found no document", (long long)key);
  bson_destroy(&reply);
  bson_destroy(opts);
  bson_destroy(filter);
  bson_destroy(u);
  return ok;
}

bool transaction_insert(struct worker *w, mongoc_collection_t *coll, const bson_t *doc, bson_error_t *why) {
  bson_t opts = BSON_INITIALIZER;
  bool ok =
      mongoc_client_session_append(w->session, &opts, why) && mongoc_collection_insert_one(coll, doc, &opts, NULL, why);
  bson_destroy(&opts);
  return ok;
}
