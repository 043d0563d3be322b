// The attempts of transactions, as attempts.c compares them and as attempts_peers.c exchanges them with other routers.
// Times are microseconds of the wall clock, so that the routers can compare them.
//
// The finding `retry-differs` compares the namespaces, methods and shapes of two attempts. It ignores the writes after
// a statement that may have seen another client's change. Routers do not see the deletions of a TTL index unless
// shardletExpire causes them, so such a deletion can cause a false finding.
#ifndef SHARDLET_WORKLOAD_TESTING_ATTEMPTS_H
#define SHARDLET_WORKLOAD_TESTING_ATTEMPTS_H

#include "common/tools/tracker/history.h"
#include "common/tools/tracker/occurrences.h"
#include "common/tools/tracker/sparing.h"

enum { MAX_STEPS = 1000 }; // of an attempt; longer attempts are not compared

// One statement of a transaction.
struct step {
  enum method method;
  const char *ns;
  const bson_t *shape;
  struct origin origin;
  uint64_t hash;   // of the namespace, the method and the shape
  bool had_effect; // it is a write that may have changed a document
  bool matched;    // a step of the other attempt corresponds to it
  bool saw_change; // a client of another router has changed its collection since the attempt began
};

// One attempt of a transaction.
struct attempt {
  struct arena *arena;
  int64_t number, last_used_ms;
  int64_t began_us;
  struct victim victim;          // has only its token if the attempt has run on another router
  int statement_faults;          // the preceding attempts that a survey or a conflict has aborted
  const struct request *running; // the statement that is running, or NULL
  struct step *steps;            // only while chaos is on
  size_t n, capacity;
  uint64_t first_write;   // the shape for the kind `conflicts`; 0 before the first write
  bool failed;            // chaos has failed its commit or its first write
  bool conflicted;        // chaos has failed its first write
  bool interrupted;       // it is a retry and has met a transient error, so the next attempt inherits `before`
  bool may_be_abandoned;  // one of its retries was interrupted, and the application may have given up
  struct attempt *before; // the failed attempt that it retries, or NULL
};

// attempts.c: only the first two functions may yield.
// Compares an attempt that is about to fail at its commit with its predecessor, if it has one. The attempt may be freed
// during the call.
void attempt_judge_retry(struct request *r, struct attempt *x);
void attempts_finish(struct request *r, const struct error *err);
void attempts_arrive(const struct request *r);
void attempts_note_statement(const struct request *r, const struct statement *s, const bson_t *shape, bool had_effect);
void attempts_note_empty_retry(struct tracker *t, const uint8_t lsid[16]);
// Returns whether a baseline or a comment has accepted the request's transaction, or a test file has started it
// without a retry callback.
bool attempt_is_spared(const struct request *r);
// Counts such a transaction once for the report.
void attempt_note_spared(const struct request *r, struct fault_history *h);
// Returns a hash of the namespaces, methods, shapes and sites of the writes of the request's transaction. Returns 0 if
// it has no writes, if it retries a failed commit, or if the chaos kind `retries` or recording is off. Never yields.
uint64_t testing_transaction_shape(const struct request *r);

// attempts_state.c: these functions do not yield.
void attempt_free(void *attempt); // accepts NULL
// Returns the attempt of the request's transaction, or NULL.
struct attempt *current_attempt(const struct request *r);
// Replaces the attempt of a session. The tracker owns the result.
struct attempt *attempts_begin(struct tracker *t, const uint8_t lsid[16], int64_t number, int64_t began_us);
// Calls attempts_begin() for the transaction that the request starts.
struct attempt *attempt_begin_now(const struct request *r);
// Appends a copy of the step's first four fields and of `had_effect`, unless the attempt has too many steps.
void attempt_add_step(struct attempt *x, const struct step *step);
// Returns the finding that reports the loss of the step's write.
struct finding describe_step(const struct step *s);
// Returns the namespace or the database whose documents a request outside a transaction may change. The empty name stands
// for all databases. Returns NULL if the request changes no documents.
const char *changed_name(const struct request *r);
// Notes that other clients can now see the request's writes to a name of that kind.
void note_change(const struct request *r, const char *name);
// Returns whether a write outside the session's transactions has reached the collection through this router, or is
// running.
bool was_changed_by_others(const struct tracker *t, const uint8_t lsid[16], const char *ns, int64_t since_us);

// attempts_peers.c: the first two functions yield on a router.
// Sends the request's failed attempt to the other routers. Returns false if there are none.
bool attempt_share(struct request *r, const struct attempt *x);
// Sets `saw_change` in the steps of an attempt of the request's session. The caller must own the attempt.
void attempt_query_changes(struct request *r, struct attempt *x);
[[nodiscard]] bool run_failed_attempt(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool run_changed_steps(struct request *r, bson_t *reply, struct error *err);

#endif
