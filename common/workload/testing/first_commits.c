#include "common/workload/testing/first_commits.h"

#include <string.h>

#include "common/workload/testing/attempts.h"

// The faults in a row that a survey aims at one transaction. An application may limit its own retries.
enum { CALLBACK_FAULTS = 10, OTHER_FAULTS = 1 };

static bool is_due(struct injector *in, const struct request *r) {
  if (strcmp(r->command->name, "commitTransaction") != 0 || !process_tracker->host.transaction_is_open(r)) return false;
  // A retry has no shape, because it must commit to show whether it has lost a write.
  uint64_t shape = testing_transaction_shape(r);
  return shape && injector_is_first(in, FAULT_RETRY, shape);
}

static bool first_commits_abort(struct injector *in, struct request *r, bool *other_routers, struct error *err) {
  if (!is_due(in, r)) return false;
  current_attempt(r)->failed = true;
  process_tracker->host.abort_transaction(r);
  const struct attempt *x = current_attempt(r); // the abort may have yielded
  *other_routers = x && attempt_share(r, x);
  error_set(
      err, ERR_NoSuchTransaction,
      "The transaction was aborted at its commit and must be retried. This fault was injected by shardlet --chaos");
  return true;
}

static bool first_statements_abort(struct injector *in, struct request *r, struct error *err) {
  struct attempt *x = current_attempt(r);
  if (!x || !process_tracker->host.transaction_is_open(r) || is_command(r, "abortTransaction") ||
      is_command(r, "killCursors"))
    return false;
  if (x->survey_faults >= (x->victim.origin.in_callback ? CALLBACK_FAULTS : OTHER_FAULTS)) return false;
  struct victim statement = victim_of_request(r);
  uint64_t shape = hash_bytes(hash_bytes(0, x->victim.token, TOKEN_BYTES), statement.token, TOKEN_BYTES);
  if (!injector_is_first(in, FAULT_RETRY, hash_bytes(shape, &statement.origin.line, sizeof statement.origin.line)))
    return false;
  x->survey_faults++;
  // The error of any other statement aborts the transaction itself.
  if (r->command->flags & CMD_ENDS_TRANSACTION) process_tracker->host.abort_transaction(r);
  error_set(err, ERR_NoSuchTransaction,
            "The transaction was aborted and must be retried. This fault was injected by shardlet --chaos");
  return true;
}

// A retry can make a test fail although the router sees no mistake, for example if the callback counts its calls.
void suspect_retry(const struct request *r) {
  const struct attempt *x = current_attempt(r);
  if (x && x->victim.finding.ns) victim_note_suspect(process_tracker, &x->victim, "retry");
}

void follow_aborted(struct injector *in, const struct request *r, const bson_t *reply, const char *fault,
                    bool was_target, bool other_routers) {
  aborted_add(&in->aborted, r, reply, fault, other_routers || !was_target);
  if (other_routers) aborted_share(&in->aborted, r);
}

static void note_forced_retry(struct injector *in, const struct request *r, bool other_routers) {
  struct arena *a = r->op->arena;
  struct fault_event e = {.kind = FAULT_RETRY,
                          .moment = IN_TRANSACTION,

                          .target = "a transaction"};
  bson_t *labels = arena_bson(a);
  injector_note_fault(in, r, &e);
  suspect_retry(r);
  BCON_APPEND(labels, "errorLabels", "[", "TransientTransactionError", "]");
  const char *moment = is_command(r, "commitTransaction") ? "its commit" : "a statement";
  follow_aborted(in, r, labels, arena_printf(a, "%s at %s", moment, time_of_day(a, e.at_ms)), true, other_routers);
}

bool force_retry(struct injector *in, struct request *r, struct error *err) {
  bool other_routers = true; // a survey of statements does not find out
  if (!r->autocommit_given || !testing_is_application(r)) return false;
  bool aborted = process_tracker->settings.survey == SURVEY_STATEMENTS
                     ? first_statements_abort(in, r, err)
                     : in->kinds & 1u << FAULT_RETRY && first_commits_abort(in, r, &other_routers, err);
  if (aborted) note_forced_retry(in, r, other_routers);
  return aborted;
}
