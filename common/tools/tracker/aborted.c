#include "common/tools/tracker/aborted.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/tools/tracker/attempts.h"

enum { RETRY_MS = 5000 }; // withTransaction may back off before a retry

struct aborted {
  struct aborted *next;
  struct arena *arena; // holds this struct too
  uint8_t lsid[16];
  int64_t at_ms; // loop time
  struct victim victim;
  const char *explanation;
  int64_t event;
  bool at_commit;
  bool is_unshared;   // another router has not replied, so a retry could go unnoticed
  bool is_remote;     // another router follows the transaction, and has its victim and its statements
  int64_t txn_number; // only if it is remote
  int statement_faults;
  struct map *statements; // the set of the hashes of its steps, and of their namespaces
};

static struct aborted **find(struct aborted_transactions *all, const uint8_t lsid[16]) {
  struct aborted **link = &all->first;
  while (*link && memcmp((*link)->lsid, lsid, 16) != 0) link = &(*link)->next;
  return link;
}

static void unlink_and_free(struct aborted **link) {
  struct aborted *x = *link;
  *link = x->next;
  arena_free(x->arena);
}

void aborted_free(struct aborted_transactions *all) {
  while (all->first) unlink_and_free(&all->first);
  map_free(all->sessions, NULL);
  all->sessions = NULL;
}

// A retry has the same session and the same starting function as the aborted attempt, and a higher number.
static struct retry_mark mark_of(const struct request *r, const struct attempt *x, int64_t number) {
  const char *scope = x->victim.finding.scope ? x->victim.finding.scope : "";
  return (struct retry_mark){.key = hash_bytes(hash_bytes(0, r->lsid, sizeof r->lsid), scope, strlen(scope)),
                             .position = number};
}

// The first transaction of a session on a new primary may retry one that the previous primary has aborted.
static void see_transaction(struct aborted_transactions *all, const struct request *r) {
  const struct attempt *x = r->starts_transaction && !tracker_is_router(process_tracker) ? current_attempt(r) : NULL;
  if (!x) return;
  if (!all->sessions) all->sessions = map_new();
  if (map_count(all->sessions) == MAX_FAULT_EVENTS || map_put(all->sessions, r->lsid, sizeof r->lsid, all)) return;
  if (!x->victim.origin.in_next_test) fault_history_see_retry(all->history, mark_of(r, x, r->txn_number));
}

static void note_retry(struct aborted_transactions *all, struct aborted **link) {
  fault_history_resolve(all->history, (*link)->event, OUTCOME_RETRIED);
  unlink_and_free(link);
}

void aborted_note_retry(struct aborted_transactions *all, const uint8_t lsid[16]) {
  struct aborted **link = find(all, lsid);
  if (*link) note_retry(all, link);
}

static void aborted_forget(struct aborted_transactions *all, const uint8_t lsid[16]) {
  struct aborted **link = find(all, lsid);
  if (*link) unlink_and_free(link);
}

static bool is_transient(const bson_t *reply) {
  bson_t labels;
  return doc_doc(reply, "errorLabels", &labels) && !strcmp(doc_str(&labels, "0", ""), "TransientTransactionError");
}

void aborted_add(struct aborted_transactions *all, const struct request *r, const bson_t *reply, const char *fault,
                 int64_t event) {
  struct aborted **link = find(all, r->lsid);
  const struct attempt *attempt = current_attempt(r);
  if (*link || !attempt || !attempt->victim.finding.ns || !is_transient(reply) || is_command(r, "abortTransaction"))
    return;
  if (attempt->victim.origin.started_by_test) return; // the finding would blame code that cannot retry the transaction
  if (r->txn_number < INT64_MAX)
    fault_history_expect_retry(all->history, event, mark_of(r, attempt, r->txn_number + 1));
  struct arena *a = arena_new();
  struct aborted *x = *link = arena_zalloc(a, sizeof *x);
  *x = (struct aborted){.arena = a,
                        .at_ms = loop_now_ms(r->op->loop),
                        .victim = victim_copy(a, &attempt->victim),
                        .event = event,
                        .at_commit = is_command(r, "commitTransaction"),
                        .statement_faults = attempt->statement_faults,
                        .statements = map_in_arena(a)};
  x->explanation = arena_printf(
      a, "The transaction was aborted during %s, and its session sent no further attempt.%s", fault,
      x->victim.origin.by_hand ? "" : " Either the application gave up, or a callback ran again and sent nothing.");
  if (!x->victim.origin.by_hand)
    x->victim.finding.remedy =
        arena_printf(a, "%s Each run of the callback must start from the same state.", x->victim.finding.remedy);
  memcpy(x->lsid, r->lsid, sizeof x->lsid);
  for (size_t i = 0; i < attempt->n; i++) {
    map_put(x->statements, &attempt->steps[i].hash, sizeof(uint64_t), x);
    map_puts(x->statements, attempt->steps[i].ns, x);
  }
  // A callback that hides an error does so around the statement that has failed.
  struct origin statement = origin_of(r);
  if (!x->victim.origin.in_callback || x->at_commit || !statement.line || statement.is_test != x->victim.origin.is_test)
    return;
  x->victim.origin.file = statement.file;
  x->victim.origin.line = statement.line;
  memcpy(x->victim.origin.callers, statement.callers, sizeof statement.callers);
}

static bool run_had_crash(struct arena *a) {
  const char *run = getenv(RUN_VARIABLE);
  return run && access(arena_printf(a, "%s/" CRASH_FILE, run), F_OK) == 0;
}

// Returns the number of findings that it has recorded.
static int record(struct aborted_transactions *all, struct aborted **link) {
  // The error of a crash can end a correct program between an abort and its retry.
  if ((*link)->is_unshared || run_had_crash((*link)->arena)) {
    unlink_and_free(link);
    return 0;
  }
  bool is_own = !(*link)->is_remote, by_hand = (*link)->victim.origin.by_hand;
  fault_history_resolve(all->history, (*link)->event, by_hand ? OUTCOME_NOT_RETRIED : OUTCOME_UNFINISHED);
  all->history->unfinished += is_own && !by_hand;
  if (is_own) victim_note_error(process_tracker, &(*link)->victim, NULL, (*link)->explanation);
  unlink_and_free(link);
  return is_own;
}

// --- other routers ---

static bson_t *message_about(const struct request *r) {
  return doc_of_uuid(r->op->arena, "_shardletChaosAborted", r->lsid);
}

// Returns whether all other routers have replied.
static bool tell_others(const struct request *r, const bson_t *body) {
  struct peer_reply *replies;
  size_t n;
  if (!tracker_call_routers(r, body, &replies, &n)) return false;
  for (size_t i = 0; i < n; i++)
    if (!replies[i].reply) return false;
  return true;
}

void aborted_share(struct aborted_transactions *all, const struct request *r) {
  struct aborted *x = *find(all, r->lsid);
  if (!x || x->is_remote) return;
  bson_t *body = message_about(r);
  BCON_APPEND(body, "number", BCON_INT64(r->txn_number), "statementFaults", BCON_INT32(x->statement_faults));
  if (!tell_others(r, body) && (x = *find(all, r->lsid))) x->is_unshared = true;
}

static void announce_next(struct aborted **link, const struct request *r, struct attempt *next) {
  bson_t *body = message_about(r);
  BSON_APPEND_UTF8(body, "nextScope", next->victim.finding.scope ? next->victim.finding.scope : "");
  BSON_APPEND_BOOL(body, "inNextTest", next->victim.origin.in_next_test);
  if (r->txn_number - 1 == (*link)->txn_number) next->statement_faults = (*link)->statement_faults;
  unlink_and_free(link);
  (void)tell_others(r, body);
}

// A transaction on another router counts as the retry, unless another function or another test has started it.
static int see_announcement(struct aborted_transactions *all, struct aborted **link, const bson_t *body) {
  const struct aborted *x = *link;
  const char *scope = x->victim.finding.scope, *next_scope = doc_str(body, "nextScope", "");
  bool other_function = scope && *next_scope && strcmp(scope, next_scope) != 0;
  bool driver_retries = x->victim.origin.in_callback && x->at_commit;
  if (!driver_retries && (other_function || doc_bool(body, "inNextTest", false))) return record(all, link);
  note_retry(all, link);
  return 0;
}

int aborted_answer(struct aborted_transactions *all, const struct request *r) {
  uint8_t lsid[16];
  if (!doc_uuid(r->body, r->command->name, lsid)) return 0;
  if (doc_has(r->body, "nextScope")) return *find(all, lsid) ? see_announcement(all, find(all, lsid), r->body) : 0;
  aborted_forget(all, lsid);
  struct arena *a = arena_new();
  struct aborted *x = arena_alloc(a, sizeof *x);
  *x = (struct aborted){.arena = a,
                        .at_ms = loop_now_ms(r->op->loop),
                        .is_remote = true,
                        .txn_number = doc_i64(r->body, "number", 0),
                        .statement_faults = (int)doc_i64(r->body, "statementFaults", 0)};
  memcpy(x->lsid, lsid, sizeof lsid);
  *find(all, lsid) = x;
  return 0;
}

// --- the session's next request ---

static bool come_from_different_tests(const struct origin *left, const struct origin *right) {
  if (right->in_next_test) return true;
  if (left->is_test || !left->test.file || !right->test.file) return false;
  if (!left->test_awaits && right->test_awaits) return false; // a test may await its call on another line
  return left->test.file != right->test.file || left->test.line != right->test.line;
}

// If the application gives up, the driver's pool may lend the session to an unrelated transaction. A retry may also
// begin with another statement of the first attempt, or by reading its documents again.
static bool is_retried_by(const struct aborted *x, const struct request *r, const struct victim *next) {
  if (x->victim.origin.in_callback && x->at_commit) return true; // the driver has received the error itself
  if (come_from_different_tests(&x->victim.origin, &next->origin)) return false;
  if (x->victim.group == next->group) return true;
  const char *scope = x->victim.finding.scope;
  if (scope && next->finding.scope && strcmp(scope, next->finding.scope) != 0) return false;
  struct finding statement = describe_request(r, FINDING_RETRY_DIFFERS);
  uint64_t hash = finding_id(&statement);
  if (map_get(x->statements, &hash, sizeof hash)) return true;
  return !(r->command->flags & CMD_WRITE) && map_gets(x->statements, statement.ns);
}

// A client that closes gives up its transactions, so a report that follows at once can have their findings.
static int end_sessions(struct aborted_transactions *all, const struct request *r) {
  int n = 0;
  uint8_t lsid[16];
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "endSessions")); bson_iter_next(&it);) {
    const bson_t *session = ITER_DOC(&it);
    if (!doc_uuid(session, "id", lsid) || !*find(all, lsid)) continue;
    n += record(all, find(all, lsid));
  }
  return n;
}

int aborted_see_request(struct aborted_transactions *all, const struct request *r) {
  if (is_command(r, "endSessions")) return end_sessions(all, r);
  see_transaction(all, r);
  struct aborted **link = r->has_lsid ? find(all, r->lsid) : NULL;
  if (!link || !*link || (r->autocommit_given && !r->starts_transaction)) return 0;
  struct attempt *next = current_attempt(r);
  if ((*link)->is_remote) {
    if (next) announce_next(link, r, next);
    return 0;
  }
  if (next && is_retried_by(*link, r, &next->victim)) {
    next->statement_faults = (*link)->statement_faults;
    note_retry(all, link);
    return 0;
  }
  if (next) {
    attempt_free(next->before);
    next->before = NULL;
    next->interrupted = false;
  }
  return record(all, link);
}

int aborted_settle(struct aborted_transactions *all, struct loop *loop, bool final) {
  int n = 0;
  while (all->first && (final || loop_now_ms(loop) > all->first->at_ms + RETRY_MS)) n += record(all, &all->first);
  return n;
}
