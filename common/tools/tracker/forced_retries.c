#include "common/tools/tracker/forced_retries.h"

#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/observation.h"

// The faults in a row that a survey aims at one transaction. An application may limit its own retries.
enum { CALLBACK_FAULTS = 10, OTHER_FAULTS = 1 };

// A retry can make a test fail although the daemon sees no mistake, for example if the callback counts its calls.
void suspect_retry(const struct request *r) {
  const struct attempt *x = current_attempt(r);
  if (x && x->victim.finding.ns) victim_note_suspect(process_tracker, &x->victim, "retry");
}

// --- choosing a request ---

static bool commit_is_due(struct injector *in, const struct request *r, const struct attempt *x) {
  if (!injector_has(in, FAULT_RETRY) || !is_command(r, "commitTransaction")) return false;
  if (x->victim.origin.by_hand && x->statement_faults) return false;
  if (!process_tracker->settings.record) in->history.chances.kinds[CHANCE_UNRECORDED] |= 1U << FAULT_RETRY;
  // The retry of a failed commit has no shape, because it must commit to show whether it has lost a write.
  uint64_t shape = testing_transaction_shape(r);
  if (!shape || !injector_is_first(in, FAULT_RETRY, shape)) return false;
  if (x->first_write) (void)map_put(in->committers, &x->first_write, sizeof x->first_write, in);
  return true;
}

// An application that starts its transactions by hand may allow only one retry. Its first transaction of a shape
// therefore fails at the commit, and the next one gets the conflict.
static bool conflict_is_due(struct injector *in, const struct request *r, struct attempt *x) {
  if (!injector_has(in, FAULT_CONFLICT) || x->first_write || !command_is(r->command, TRAIT_WRITES_DOCUMENTS))
    return false;
  struct victim write = victim_of_request(r);
  x->first_write = victim_hash(victim_hash(0, &x->victim), &write);
  if (x->statement_faults || x->before) return false;
  if (x->victim.origin.by_hand && injector_has(in, FAULT_RETRY) &&
      !map_get(in->committers, &x->first_write, sizeof x->first_write)) {
    fault_chances_note(&in->history.chances, 1U << FAULT_CONFLICT, false);
    return false;
  }
  return injector_is_first(in, FAULT_CONFLICT, x->first_write);
}

static bool survey_is_due(struct injector *in, const struct request *r, const struct attempt *x) {
  if (is_command(r, "abortTransaction") || is_command(r, "killCursors")) return false;
  if (x->statement_faults >= (x->victim.origin.in_callback ? CALLBACK_FAULTS : OTHER_FAULTS)) return false;
  struct victim statement = victim_of_request(r);
  uint64_t shape = hash_bytes(hash_bytes(0, x->victim.token, TOKEN_BYTES), statement.token, TOKEN_BYTES);
  return injector_is_first(in, FAULT_RETRY, hash_bytes(shape, &statement.origin.line, sizeof statement.origin.line));
}

// --- aborting its transaction ---

// The recorder never sees the failed write, but the retry must send it again.
static bool add_failed_write(void *request, const struct statement *s) {
  bson_t shape = BSON_INITIALIZER;
  if (s->method != METHOD_INSERT) tracker_build_shape(process_tracker, s, NULL, &shape);
  attempts_note_statement(request, s, &shape, true);
  return false;
}

// May yield, and the attempt may then be freed.
static void abort_attempt(struct injector *in, struct request *r, struct attempt *x, enum fault_kind kind) {
  struct arena *a = r->op->arena;
  struct fault_event e = {.kind = kind, .moment = IN_TRANSACTION, .target = "a transaction"};
  bool commits = is_command(r, "commitTransaction"), is_compared = x->failed;
  int64_t event = injector_note_fault(in, r, &e);
  suspect_retry(r);
  if (is_compared) attempt_judge_retry(r, x);
  // The error of any other statement aborts the transaction itself.
  if (commits && process_tracker->host.transaction_is_open(r)) process_tracker->host.abort_transaction(r);
  x = current_attempt(r);
  bool other_routers = !is_compared || (x && attempt_share(r, x)); // a survey of statements does not find out
  const char *moment = commits ? "its commit" : kind == FAULT_CONFLICT ? "its first write" : "a statement";
  bson_t *labels = ARENA_BCON(a, "errorLabels", "[", "TransientTransactionError", "]");
  aborted_add(&in->aborted, r, labels, arena_printf(a, "%s at %s", moment, time_of_day(a, e.at_ms)), event);
  if (other_routers) aborted_share(&in->aborted, r);
}

bool force_retry(struct injector *in, struct request *r, struct error *err) {
  struct attempt *x = current_attempt(r);
  if (!x || !x->victim.finding.ns || !testing_is_application(r) || !process_tracker->host.transaction_is_open(r))
    return false;
  if (process_tracker->settings.survey == SURVEY_STATEMENTS) {
    if (!survey_is_due(in, r, x)) return false;
    x->statement_faults++;
    error_set(err, ERR_NoSuchTransaction, "The transaction was aborted and must be retried. " INJECTED_BY_CHAOS);
  } else if (commit_is_due(in, r, x)) {
    x->failed = true;
    error_set(err, ERR_NoSuchTransaction,
              "The transaction was aborted at its commit and must be retried. " INJECTED_BY_CHAOS);
  } else if (conflict_is_due(in, r, x)) {
    x->statement_faults++;
    x->failed = x->conflicted = true;
    if (process_tracker->settings.record) (void)statements_each(r, add_failed_write, r);
    error_set(err, ERR_WriteConflict,
              "Write conflict with another operation. The transaction must be retried. " INJECTED_BY_CHAOS);
  } else {
    return false;
  }
  abort_attempt(in, r, x, x->conflicted ? FAULT_CONFLICT : FAULT_RETRY);
  return true;
}
