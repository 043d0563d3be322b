// The balancer's thread: its loop, the operation of a term, and the orders that the daemon posts.
//
// The operation of at most one term runs at a time. If an order to start a later term arrives while the earlier
// operation is still ending, the order is kept until that operation has ended.
#include "configsvr/balancer/balancer_thread.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "configsvr/balancer/failed_moves.h"
#include "configsvr/balancer/forecast.h"

enum { ASK_TIMEOUT_MS = 30000 };

static const char question_name[] = "BalancerStatus";

static void report(struct balancer_thread *t) {
  struct balancer_report *r = object_new(sizeof *r);
  *r = t->report;
  if (r->obstacles) r->obstacles = bson_copy(r->obstacles);
  loop_post(t->daemon_loop, t->apply_report, r);
}

static void report_obstacles(struct balancer_thread *t, const bson_t *obstacles) {
  bson_destroy(t->report.obstacles);
  t->report.obstacles = obstacles && !bson_empty(obstacles) ? bson_copy(obstacles) : NULL;
  report(t);
}

// --- A term, which its operation and the running questions refer to ---

static void routing_free(void *value) {
  routing_unref(value);
}

static void quit_when_idle(struct balancer_thread *t) {
  if (t->running || t->terms_alive > 0) return;
  remotes_close(t->remotes);
  loop_stop(t->loop);
}

static void balancer_term_unref(struct balancer_term *term) {
  if (--term->refs > 0) return;
  struct balancer_thread *t = term->thread;
  map_free(term->routings, routing_free);
  failed_moves_free(term->failures);
  shard_registry_free(term->shards);
  if (term->config) replica_set_unwatch(term->config);
  buf_free(&term->drained_ns);
  free(term);
  t->terms_alive--;
  if (t->quitting) quit_when_idle(t);
}

[[nodiscard]] static struct balancer_term *term_new(struct balancer_thread *t, struct error *err) {
  struct balancer_term *term = object_new(sizeof *term);
  *term = (struct balancer_term){.refs = 1, .thread = t, .number = t->wanted_term, .last_merge_ms = clock_mono_ms()};
  t->terms_alive++;
  term->routings = map_new();
  term->failures = failed_moves_new();
  term->report_obstacles = report_obstacles;
  term->config = replica_set_watch(t->loop, t->remotes, t->wanted_config, err);
  if (!term->config) {
    balancer_term_unref(term);
    return NULL;
  }
  term->shards = shard_registry_new(t->loop, t->remotes, term->config);
  return term;
}

// --- the term's operation ---

static void begin_round(struct balancer_thread *t) {
  t->woken = false;
  t->report.round++;
  t->report.state.in_round = true;
  report(t);
}

static void end_round(struct balancer_thread *t) {
  t->report.state.in_round = false;
  t->report.state.rounds++;
  report(t);
}

// Runs rounds until the operation is killed. The next round starts at once if the last one has made progress, and
// otherwise after the interval or a wake-up.
static void rounds(struct operation *op, struct balancer_thread *t) {
  struct arena *terms = op->arena;
  struct error err = {0};
  while (op_check(op, &err) && t->wanted_term == t->term->number) {
    int64_t interval_ms = 0;
    bool moved = false, timed_out;
    op->arena = arena_new(); // each round has its own arena
    begin_round(t);
    struct error why = {0};
    if (!balancer_round(op, t->term, &interval_ms, &moved, &why) && op_check(op, &err)) {
      log_warn("BALANCER", "Error during balancer round", "error:e", &why);
    }
    if (op->killed == ERR_BalancerInterrupted) op->killed = 0; // this code ends only the round, not the term
    arena_free(op->arena);
    op->arena = terms;
    end_round(t);
    if (!moved && !t->woken) (void)event_wait_for(op, &t->wake, interval_ms, &timed_out, &err);
  }
}

static void run_term(struct operation *op, void *arg);

static void start_term(struct balancer_thread *t) {
  struct error err = {0};
  t->term = term_new(t, &err);
  if (t->term) {
    t->running = operation_start(t->loop, "Balancer", run_term, t);
  } else {
    log_error("BALANCER", "The balancer could not start", "error:e", &err);
  }
}

static void run_term(struct operation *op, void *arg) {
  struct balancer_thread *t = arg;
  int64_t number = t->term->number;
  log_info("BALANCER", "CSRS balancer is starting", "term:l", number);
  t->report.state = (struct balancer_state){.term = number};
  report(t);
  log_info("BALANCER", "Balancer worker thread initialised. Entering main loop.", NULL);
  rounds(op, t);
  log_info("BALANCER", "CSRS balancer is now stopped", "term:l", number);
  t->report.state = (struct balancer_state){0};
  report_obstacles(t, NULL);
  struct balancer_term *ended = t->term;
  t->term = NULL;
  t->running = NULL;
  balancer_term_unref(ended);
  if (t->quitting) {
    quit_when_idle(t);
  } else if (t->wanted_term > number) {
    start_term(t);
  }
}

// --- questions ---

static void answer(struct operation *op, void *arg) {
  struct balancer_question *q = arg;
  struct balancer_term *term = q->term;
  struct balancer_thread *t = term->thread;
  op_deadline_in(op, ASK_TIMEOUT_MS, ERR_ExceededTimeLimit);
  q->ok = q->forecast ? forecast_append(op, term, q->ns, q->last_ns, q->forecast, &q->err)
                      : balancer_evaluate(op, term, q->ns, &q->answer, &q->err);
  q->err.extra = NULL; // it points into this thread's arena
  loop_post(t->daemon_loop, t->take_answer, q);
  balancer_term_unref(term);
}

static void ask(struct balancer_thread *t, struct balancer_question *q) {
  q->term = t->term;
  if (t->term) {
    t->term->refs++;
    operation_start(t->loop, question_name, answer, q);
    return;
  }
  error_set(&q->err, ERR_NotWritablePrimary, "The balancer is not running on this member");
  loop_post(t->daemon_loop, t->take_answer, q);
}

static bool is_question(void *ctx, const struct operation *op) {
  return strcmp(op->what, question_name) == 0;
}

// --- orders ---

// Answers ORDER_WHERE with a report of the current round. The sender is waiting for that round to end, so a round that
// is still selecting migrations is interrupted. It could otherwise wait long for a shard that is down.
static void tell_where(struct balancer_thread *t, uint64_t number) {
  if (t->running && t->term->selecting) {
    operation_kill(t->running, ERR_BalancerInterrupted);
    t->woken = true; // the interrupted round may not have read the new settings
  }
  t->report.answered = number;
  report(t);
}

static void wake(struct balancer_thread *t) {
  t->woken = true;
  event_signal(&t->wake);
}

static void start(struct balancer_thread *t, struct balancer_order *o) {
  free(t->wanted_config);
  t->wanted_config = o->config;
  t->wanted_term = o->term;
  if (!t->running) start_term(t);
}

static void stop(struct balancer_thread *t) {
  t->wanted_term = 0;
  if (t->running) operation_kill(t->running, ERR_InterruptedDueToReplStateChange);
  operations_kill(t->loop, ERR_InterruptedDueToReplStateChange, is_question, NULL);
}

void balancer_obey(void *order) {
  struct balancer_order *o = order;
  struct balancer_thread *t = o->to;
  switch (o->what) {
  case ORDER_START: start(t, o); break;
  case ORDER_STOP: stop(t); break;
  case ORDER_WAKE: wake(t); break;
  case ORDER_WHERE: tell_where(t, o->number); break;
  case ORDER_ASK: ask(t, o->question); break;
  case ORDER_QUIT:
    t->quitting = true;
    stop(t);
    quit_when_idle(t);
    break;
  }
  free(o);
}

void balancer_thread_run(void *arg) {
  struct balancer_thread *t = arg;
  log_set_context("Balancer");
  t->remotes = remotes_new(t->loop, "Balancer");
  loop_run(t->loop);
  free(t->wanted_config);
}
