#include "deploy/cli/watch/report/calls_join.h"

#include <string.h>
#include <utlist.h>

#include "common/base/arena_map.h"
#include "common/net/loop/trace.h"
#include "deploy/cli/watch/report/calls_habits.h"

enum {
  MAX_SESSIONS = 1 << 15,
  MAX_BROKEN_STREAMS = 1024,
  RETRY_US = 120000000,   // the time limit of withTransaction(), which also exceeds that of server selection
  AT_ONCE_US = 1000000,   // the time for a resumption that needs no search for a server
  LATE_TIMER_US = 250000, // a timer of a busy client or daemon can be this late
  NO_REPLY = ATTEMPT_LEFT | ATTEMPT_DROPPED | ATTEMPT_RUNNING | ATTEMPT_LOST,
  NETWORK_ERROR = ATTEMPT_LEFT | ATTEMPT_DROPPED | ATTEMPT_LOST,
};

// A call that a further attempt may continue. Even a success stays open, because its reply may not have arrived.
struct open_call {
  struct joined_call call;
  struct call_attempt first; // the latest attempt, or the first statement of the latest transaction
  struct call_attempt last;  // the attempt that decides the outcome
  bool is_applied, is_aborted;
  bool is_dirty; // an attempt has met a network error, after which a driver gives an implicit session to no other call
  bool has_unknown_end;
  bool is_followed;      // its session has begun another call
  bool has_cluster_time; // a reply has given its client an operationTime
  bool has_server;       // after its latest reply, including that to an abort, the driver need not look for a server
};

struct session {
  uint64_t key;
  struct open_call open;
  bool has_call, has_stream;
  struct session *prev, *next;
};

struct call_joiner {
  struct arena *arena;
  call_receiver *receive;
  void *ctx;
  struct map *by_key;
  struct session *sessions; // the least recently used one first
  struct open_call broken[MAX_BROKEN_STREAMS];
  size_t n_broken;
  bool lacks_deadline[CALLS_MAX_APPLICATIONS + 1]; // the application's latest write had no maxTimeMS
  struct habits transaction_habits[CALLS_MAX_APPLICATIONS + 1], read_habits[CALLS_MAX_APPLICATIONS + 1];
};

struct call_joiner *call_joiner_new(struct arena *a, call_receiver *receive, void *ctx) {
  struct call_joiner *j = arena_zalloc(a, sizeof *j);
  j->arena = a;
  j->receive = receive;
  j->ctx = ctx;
  j->by_key = map_in_arena(a);
  return j;
}

// --- attempts ---

bool attempt_has_failed(const struct call_attempt *a) {
  return a->code || a->flags & NO_REPLY;
}

static int64_t duration_us(const struct call_attempt *a) {
  return a->end_us - a->start_us;
}

// A busy daemon always has some short commands running. If it ends before the next fetch, it has most likely answered them.
static bool is_barely_seen(const struct call_attempt *a) {
  return (a->flags & NETWORK_ERROR) == ATTEMPT_LOST && duration_us(a) < TRACE_SLOW_US;
}

// With timeoutMS, a driver sends the remaining time as maxTimeMS, and it gives up for good when that has passed. A socket
// timeout can come at the same time, but the driver retries after it.
static bool has_used_up_its_time(const struct call_attempt *a) {
  return a->flags & ATTEMPT_LEFT && a->flags & ATTEMPT_HAS_DEADLINE && a->max_time_ms &&
         llabs(duration_us(a) - a->max_time_ms * 1000L) < LATE_TIMER_US;
}

static bool met_network_error(const struct call_attempt *a) {
  return a->flags & NETWORK_ERROR && !has_used_up_its_time(a);
}

static bool starts_server_search(int32_t code) {
  return error_is_not_primary(code) || code == ERR_ShutdownInProgress || code == ERR_InterruptedAtShutdown;
}

// --- calls ---

// A transaction counts as a write even if it ends before its first one. Otherwise its application would seem to have stopped reading.
static enum call_kind kind_of(const struct call_attempt *a) {
  if (a->flags & ATTEMPT_IN_TRANSACTION) return CALL_WRITES;
  if (a->flags & ATTEMPT_OF_STREAM) return CALL_EVENTS;
  if (a->kind == ATTEMPT_READ || a->kind == ATTEMPT_GET_MORE) return CALL_READS;
  return a->kind == ATTEMPT_WRITE ? CALL_WRITES : CALL_ANY;
}

static void extend(struct open_call *c, const struct call_attempt *a) {
  c->call.end_us = BSON_MAX(a->end_us, c->call.start_us);
  // After a timeout, the client may give up the abort too, just as its reply is sent.
  bool may_be_unread = a->kind == ATTEMPT_ABORT && c->last.flags & ATTEMPT_LEFT;
  c->has_cluster_time |= (!(a->flags & NO_REPLY) && !may_be_unread) || a->flags & ATTEMPT_RESUMES;
  c->has_server = !(a->flags & NO_REPLY) && !starts_server_search(a->code);
  bool is_troubled = attempt_has_failed(a) || duration_us(a) >= TRACE_SLOW_US;
  if (is_troubled && !c->call.example && a->kind != ATTEMPT_ABORT) c->call.example = a->id;
  c->is_applied |= (a->flags & ATTEMPT_APPLIED) != 0;
  c->call.in_doubt |= (a->flags & ATTEMPT_IN_DOUBT) != 0;
}

static void add_attempt(struct open_call *c, const struct call_attempt *a) {
  c->call.attempts++;
  c->first = c->last = *a;
  c->is_aborted = a->kind == ATTEMPT_ABORT;
  c->is_dirty |= (a->flags & NETWORK_ERROR) != 0;
  if (a->flags & ATTEMPT_STARTS_TRANSACTION) c->call.in_doubt = false;
  extend(c, a);
}

static void begin_call(struct open_call *c, const struct call_attempt *a) {
  *c = (struct open_call){
      {.start_us = a->start_us, .count = 1, .application = a->application, .kind = (uint8_t)kind_of(a)}};
  add_attempt(c, a);
}

// The reply may have left between the last fetch and the end of the process, unless the call had waited so long that the fetches
// were frequent. Most drivers use the session again only after a reply, but the Node.js driver can also do so after the loss.
static bool was_lost_with_daemon(const struct open_call *c) {
  return (c->last.flags & NO_REPLY) == ATTEMPT_LOST &&
         (!c->is_followed || c->is_aborted || duration_us(&c->last) >= LONG_WAIT_US);
}

static enum call_outcome outcome_of(const struct open_call *c) {
  const struct call_attempt *a = &c->last;
  bool is_brief = c->call.end_us - c->call.start_us < TRACE_SLOW_US && c->call.attempts == 1;
  if (a->kind == ATTEMPT_ABORT || is_barely_seen(a) || c->has_unknown_end) return CALL_ABANDONED;
  if (a->flags & ATTEMPT_LEFT) return is_brief ? CALL_CANCELED : CALL_FAILED;
  if (a->flags & ATTEMPT_DROPPED) return a->flags & ATTEMPT_LOST ? CALL_LOST : CALL_FAILED;
  if (a->flags & NO_REPLY) return is_brief ? CALL_ABANDONED : was_lost_with_daemon(c) ? CALL_LOST : CALL_UNFINISHED;
  if (a->code) return a->flags & ATTEMPT_OWN_ERROR ? CALL_OWN_ERROR : CALL_FAILED;
  return a->flags & ATTEMPT_IN_TRANSACTION && a->kind != ATTEMPT_COMMIT ? CALL_ABANDONED : CALL_SUCCEEDED;
}

static void close_call(struct call_joiner *j, struct open_call *c) {
  struct joined_call *call = &c->call;
  const struct call_attempt *a = &c->last;
  call->outcome = outcome_of(c);
  call->code = a->code;
  if (call->may_hide_failure) call->attempts = 1; // The number of retried calls must stay a lower bound.
  call->is_retryable =
      !c->is_aborted && (a->kind == ATTEMPT_READ || a->flags & (ATTEMPT_HAS_NUMBER | ATTEMPT_OF_STREAM));
  call->has_result = call->outcome == CALL_SUCCEEDED || call->outcome == CALL_OWN_ERROR;
  call->in_doubt &= !call->has_result && !c->is_applied && call->outcome != CALL_ABANDONED;
  if (call->outcome == CALL_SUCCEEDED && a->flags & (ATTEMPT_OF_STREAM | ATTEMPT_AWAITS)) {
    call->has_result = a->events > 0;
    call->count = BSON_MAX(a->events, a->kind == ATTEMPT_WATCH);
  }
  j->receive(j->ctx, call);
}

// --- retryable writes and reads, and transactions ---

static bool has_same_number(const struct open_call *c, const struct call_attempt *a) {
  return a->flags & c->last.flags & ATTEMPT_HAS_NUMBER && a->txn_number == c->last.txn_number;
}

static struct succession succession_of(const struct open_call *c, const struct call_attempt *a) {
  return (struct succession){.pause_us = a->start_us - c->call.end_us,
                             .attempts = c->call.attempts,
                             .is_identical = a->subject == c->first.subject,
                             .is_causal = (a->flags & ATTEMPT_RESUMES) != 0,
                             .has_cluster_time = c->has_cluster_time,
                             .has_server = c->has_server};
}

// A call with a later deadline is another call.
static bool repeats_command(const struct open_call *c, const struct call_attempt *a) {
  return a->subject == c->first.subject && a->start_us - c->call.end_us < RETRY_US &&
         a->max_time_ms <= c->first.max_time_ms;
}

// Returns true if the attempt shows that the driver retries more than once, as it does until a deadline.
static bool retries_again(const struct call_joiner *j, const struct open_call *c, const struct call_attempt *a) {
  const struct call_attempt *last = &c->last;
  bool is_prompt = a->start_us - last->end_us < LATE_TIMER_US;
  if (a->max_time_ms < last->max_time_ms) return true;
  if (!(last->flags & ATTEMPT_HAS_DEADLINE)) return false;
  if (last->max_time_ms) return is_prompt; // Both attempts were sent within a millisecond.
  // Such a read does not show its deadline, but the application's writes do.
  return c->is_dirty || (!j->lacks_deadline[a->application] && (is_prompt || starts_server_search(last->code)));
}

// The driver has given up while it was looking for a server, and the application has repeated the read.
static bool has_later_deadline(const struct call_attempt *last, const struct call_attempt *a) {
  return last->flags & ATTEMPT_HAS_DEADLINE && last->max_time_ms &&
         a->start_us + a->max_time_ms * 1000L > last->start_us + last->max_time_ms * 1000L + AT_ONCE_US;
}

static bool are_reads(const struct call_attempt *last, const struct call_attempt *a) {
  return a->kind == ATTEMPT_READ && last->kind == ATTEMPT_READ && !((a->flags | last->flags) & ATTEMPT_IN_TRANSACTION);
}

static bool retries_read(struct call_joiner *j, struct open_call *c, const struct call_attempt *a) {
  const struct call_attempt *last = &c->last;
  bool is_retriable = last->flags & ATTEMPT_RETRIABLE || (met_network_error(last) && !is_barely_seen(last));
  if (!are_reads(last, a) || !is_retriable || !repeats_command(c, a) || has_later_deadline(last, a)) return false;
  if (c->call.attempts > 1) return retries_again(j, c, a);
  if (last->flags & NETWORK_ERROR) return true; // A new call would not get this session from the driver's pool.
  enum successor successor = habits_judge_read(&j->read_habits[a->application], succession_of(c, a));
  c->call.may_hide_failure = successor == SUCCESSOR_AMBIGUOUS;
  c->call.may_have_retry = successor == SUCCESSOR_LIKELY_NEW_CALL;
  return successor == SUCCESSOR_RETRY || successor == SUCCESSOR_AMBIGUOUS;
}

// A driver adds the label to a network error itself, unless it has met that error in a commit. That includes a timeout, because
// PyMongo gives each statement a deadline of its own. If only the abort has arrived, the transaction's error is unknown.
static bool has_transient_error(const struct open_call *c) {
  const struct call_attempt *last = &c->last;
  if (!(last->flags & ATTEMPT_IN_TRANSACTION) || last->kind == ATTEMPT_ABORT) return false;
  return last->flags & ATTEMPT_TRANSIENT ||
         (last->kind != ATTEMPT_COMMIT && last->flags & NETWORK_ERROR && (c->is_aborted || !is_barely_seen(last)));
}

static bool begins_alike(const struct open_call *c, const struct call_attempt *a) {
  return (uint32_t)a->subject == (uint32_t)c->first.subject && a->start_us - c->call.end_us < RETRY_US;
}

static void learn_habits(struct call_joiner *j, const struct open_call *c, const struct call_attempt *a) {
  if (attempt_has_failed(&c->last)) return;
  if (a->flags & ATTEMPT_STARTS_TRANSACTION && c->last.kind == ATTEMPT_COMMIT)
    habits_learn(&j->transaction_habits[a->application], succession_of(c, a));
  else if (are_reads(&c->last, a) && a->subject == c->last.subject)
    habits_learn(&j->read_habits[a->application], succession_of(c, a));
}

// In two cases, nothing shows whether the driver has retried. The start of the next transaction may have reached no daemon. And
// if the daemon has closed the connection, the Node.js driver can omit the label and still use the session again. An
// identical command then shows a retry only if the application's new calls differ from each other.
static bool retries_transaction(struct habits *habits, struct open_call *c, const struct call_attempt *a) {
  if (!(a->flags & ATTEMPT_IN_TRANSACTION) || !has_transient_error(c)) return false;
  bool is_next = a->flags & ATTEMPT_STARTS_TRANSACTION && a->txn_number <= c->last.txn_number + 1;
  // If the run has begun during the transaction, its first command is unknown.
  if (is_next && !begins_alike(c, a) && c->first.flags & ATTEMPT_STARTS_TRANSACTION) return false;
  enum successor successor = is_next ? habits_judge_transaction(habits, succession_of(c, a)) : SUCCESSOR_UNDECIDED;
  c->call.may_have_retry = successor == SUCCESSOR_LIKELY_NEW_CALL && !(c->last.flags & ATTEMPT_OWN_ERROR);
  if (successor != SUCCESSOR_UNDECIDED && successor != SUCCESSOR_AMBIGUOUS) return successor == SUCCESSOR_RETRY;
  bool is_late = c->last.flags & ATTEMPT_LOST && a->start_us - c->call.end_us >= TRACE_SLOW_US;
  bool may_lack_label = c->last.flags & ATTEMPT_DROPPED && !c->has_cluster_time;
  bool is_ambiguous = successor == SUCCESSOR_AMBIGUOUS || (may_lack_label && habits->repeats);
  c->has_unknown_end = !is_next || is_late || (may_lack_label && a->subject != c->first.subject);
  c->call.may_hide_failure |= is_ambiguous && !c->has_unknown_end && !(c->last.flags & ATTEMPT_OWN_ERROR);
  return !c->has_unknown_end;
}

// The first error of a transaction is its cause, because the later commands fail only since it has been aborted.
static void continue_transaction(struct open_call *c, const struct call_attempt *a) {
  bool is_commit = a->kind == ATTEMPT_COMMIT,
       is_doomed = attempt_has_failed(&c->last) && c->last.kind != ATTEMPT_COMMIT;
  c->call.attempts += is_commit && c->last.kind == ATTEMPT_COMMIT;
  c->is_aborted |= a->kind == ATTEMPT_ABORT;
  extend(c, a);
  if (a->kind == ATTEMPT_ABORT) return;
  if (is_commit && a->code && !(a->flags & ATTEMPT_IN_DOUBT)) c->call.in_doubt = false;
  if (is_doomed && (!is_commit || attempt_has_failed(a)))
    c->last.flags |= a->flags & ATTEMPT_TRANSIENT;
  else
    c->last = *a;
}

// --- change streams ---

// An application that closes a stream ends its waiting getMore, with killCursors or by closing the connection.
static bool looks_closed(const struct call_attempt *a) {
  if (a->kind != ATTEMPT_GET_MORE || a->flags & ATTEMPT_DROPPED || duration_us(a) >= LATE_TIMER_US) return false;
  return a->flags & NO_REPLY || a->code == ERR_CursorNotFound || a->code == ERR_Interrupted;
}

static void close_stream_call(struct call_joiner *j, struct open_call *c) {
  if (!looks_closed(&c->last)) close_call(j, c);
}

static bool resumes(const struct open_call *c, const struct call_attempt *a) {
  const struct call_attempt *last = &c->last;
  bool is_retry = last->kind == ATTEMPT_WATCH && c->call.attempts == 1 && a->session == last->session;
  int64_t within_us = looks_closed(last) && !(last->flags & ATTEMPT_LOST) ? AT_ONCE_US : RETRY_US;
  return (a->flags & ATTEMPT_RESUMES || is_retry) && a->application == last->application &&
         a->subject == last->subject && a->start_us - last->end_us < within_us;
}

static struct open_call take_broken(struct call_joiner *j, size_t i) {
  struct open_call c = j->broken[i];
  memmove(&j->broken[i], &j->broken[i + 1], (--j->n_broken - i) * sizeof c);
  return c;
}

static void add_stream_attempt(struct call_joiner *j, const struct call_attempt *a) {
  struct open_call c;
  size_t i = a->kind == ATTEMPT_WATCH ? j->n_broken : 0;
  while (i && !resumes(&j->broken[i - 1], a)) i--;
  if (i) {
    c = take_broken(j, i - 1);
    add_attempt(&c, a);
    c.call.kind = CALL_EVENTS;
  } else {
    begin_call(&c, a);
  }
  if (!(a->flags & (ATTEMPT_RETRIABLE | NETWORK_ERROR)) && a->code != ERR_CursorNotFound) {
    close_stream_call(j, &c);
    return;
  }
  if (j->n_broken == MAX_BROKEN_STREAMS) {
    struct open_call oldest = take_broken(j, 0);
    close_stream_call(j, &oldest);
  }
  j->broken[j->n_broken++] = c;
}

// --- sessions ---

static void close_session_call(struct call_joiner *j, struct session *s, bool is_followed) {
  s->open.is_followed = is_followed && s->key;
  if (s->has_call) close_call(j, &s->open);
  s->has_call = false;
}

static struct session *session_of(struct call_joiner *j, uint64_t key) {
  struct session *s = map_get(j->by_key, &key, sizeof key);
  bool is_new = !s;
  if (is_new && map_count(j->by_key) == MAX_SESSIONS) {
    close_session_call(j, s = j->sessions, false);
    (void)map_remove(j->by_key, &s->key, sizeof s->key);
  }
  if (s)
    DL_DELETE(j->sessions, s);
  else
    s = arena_alloc(j->arena, sizeof *s);
  if (is_new) {
    *s = (struct session){key};
    (void)map_put(j->by_key, &key, sizeof key, s);
  }
  DL_APPEND(j->sessions, s);
  return s;
}

void call_joiner_add(struct call_joiner *j, const struct call_attempt *attempt) {
  struct session *s = session_of(j, attempt->session);
  struct open_call *c = &s->open;
  struct call_attempt a = *attempt;
  if (a.code && a.flags & ATTEMPT_LEFT) { // It corrects the attempt with the same id.
    if (c->last.id == a.id) c->last.flags |= ATTEMPT_LEFT;
    return;
  }
  // Only a successful reply shows that a getMore belongs to a change stream.
  if (a.kind == ATTEMPT_GET_MORE && attempt_has_failed(&a) && s->has_stream) a.flags |= ATTEMPT_OF_STREAM;
  s->has_stream = a.session && a.flags & ATTEMPT_OF_STREAM;
  if (a.kind == ATTEMPT_WRITE) j->lacks_deadline[a.application] = !a.max_time_ms;
  bool may_continue = a.session && s->has_call, has_number = may_continue && has_same_number(c, &a);
  struct habits *habits = &j->transaction_habits[a.application];
  if (may_continue) learn_habits(j, c, &a);
  if (a.flags & (ATTEMPT_OF_STREAM | ATTEMPT_AWAITS)) {
    close_session_call(j, s, true);
    add_stream_attempt(j, &a);
  } else if (has_number && a.flags & ATTEMPT_IN_TRANSACTION) {
    continue_transaction(c, &a);
  } else if (has_number || (may_continue && (retries_read(j, c, &a) || retries_transaction(habits, c, &a)))) {
    add_attempt(c, &a);
  } else {
    close_session_call(j, s, true);
    begin_call(c, &a);
    s->has_call = true;
  }
}

void call_joiner_finish(struct call_joiner *j) {
  for (struct session *s = j->sessions; s; s = s->next) close_session_call(j, s, false);
  for (size_t i = 0; i < j->n_broken; i++) close_stream_call(j, &j->broken[i]);
  j->n_broken = 0;
}
