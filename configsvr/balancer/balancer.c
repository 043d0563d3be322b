// The main thread's side of the balancer. It posts orders to the balancer's thread, and keeps that thread's last
// report.
#include "configsvr/balancer/balancer.h"

#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/net/loop/trace.h"
#include "common/net/security/security.h"
#include "common/service/faults/faults.h"
#include "configsvr/balancer/balancer_thread.h"

struct balancer {
  struct loop *loop;
  struct balancer_thread *thread;
  struct balancer_report last;
  uint64_t asked; // the number of the last ORDER_WHERE, which requests a report
  struct event changed;
  bool drained; // the thread has exited, and its last message has been handled
};

static struct balancer_order *order(struct balancer *b, enum balancer_order_kind what) {
  struct balancer_order *o = object_new(sizeof *o);
  o->to = b->thread;
  o->what = what;
  return o;
}

static void post(struct balancer *b, struct balancer_order *o) {
  loop_post(b->thread->loop, balancer_obey, o);
}

static void apply_report(void *report) {
  struct balancer_report *r = report;
  struct balancer *b = r->to;
  bson_destroy(b->last.obstacles);
  b->last = *r;
  free(r);
  event_signal(&b->changed);
}

static void question_free(struct balancer_question *q) {
  bson_destroy(q->forecast);
  free(q);
}

static void take_answer(void *question) {
  struct balancer_question *q = question;
  if (q->abandoned) {
    question_free(q);
    return;
  }
  q->answered = true;
  event_signal(&q->asker->changed);
}

static void append_obstacles(void *balancer, bson_t *reply) {
  const struct balancer *b = balancer;
  if (b->last.obstacles) BSON_APPEND_ARRAY(reply, "balancerObstacles", b->last.obstacles);
}

struct balancer *balancer_new(struct loop *l) {
  struct balancer *b = object_new(sizeof *b);
  struct balancer_thread *t = b->thread = object_new(sizeof *t);
  b->loop = l;
  t->loop = loop_new();
  loop_secure(t->loop, loop_security(l));
  t->daemon_loop = l;
  t->apply_report = apply_report;
  t->take_answer = take_answer;
  t->report.to = b;
  if (uv_thread_create(&t->id, balancer_thread_run, t) != 0)
    log_fatal("BALANCER", "The balancer's thread could not be started", NULL);
  faults_extend_state(append_obstacles, b);
  return b;
}

static void join(void *arg) {
  uv_thread_join(arg);
}

static void mark_drained(void *arg) {
  struct balancer *b = arg;
  b->drained = true;
  event_signal(&b->changed);
}

void balancer_free(struct operation *op, struct balancer *b) {
  if (!b) return;
  faults_extend_state(NULL, NULL);
  post(b, order(b, ORDER_QUIT));
  op_run_in_pool(op, join, &b->thread->id);
  loop_post(b->loop, mark_drained, b); // runs after all messages that the thread has posted
  struct error err = {0};
  while (!b->drained && event_wait(op, &b->changed, &err)) {
  }
  if (!b->drained) return; // the wait was interrupted, and pending messages still need the memory
  loop_free(b->thread->loop);
  free(b->thread);
  free(b);
}

void balancer_start(struct balancer *b, int64_t term, const char *config_string) {
  if (!b) return;
  log_info("BALANCER", "Balancer command scheduler start requested", "term:l", term);
  struct balancer_order *o = order(b, ORDER_START);
  o->term = term;
  o->config = string_new("%s", config_string);
  post(b, o);
}

void balancer_stop(struct balancer *b) {
  if (b) post(b, order(b, ORDER_STOP));
}

void balancer_wake(struct balancer *b) {
  if (b) post(b, order(b, ORDER_WAKE));
}

struct balancer_state balancer_state(const struct balancer *b) {
  return b ? b->last.state : (struct balancer_state){0};
}

[[nodiscard]] static bool refuse_shutdown(struct error *err) {
  return error_set(err, ERR_ShutdownInProgress, "The config server is shutting down");
}

bool balancer_wait_for_round(struct operation *op, struct balancer *b, struct error *err) {
  if (!b) return refuse_shutdown(err);
  struct balancer_order *o = order(b, ORDER_WHERE);
  uint64_t number = o->number = ++b->asked;
  post(b, o);
  WAITING(op, work, "{detail}", .detail = "the end of the balancer's round");
  while (b->last.answered < number) { // the thread replies in its next turn, so the wait is short
    if (!event_wait(op, &b->changed, err)) return false;
  }
  uint64_t round = b->last.round;
  while (b->last.state.in_round && b->last.round == round) {
    if (!event_wait(op, &b->changed, err)) return false;
  }
  return true;
}

// Waits for the answer. The caller frees the question only if this function succeeds.
[[nodiscard]] static bool put_question(struct operation *op, struct balancer *b, struct balancer_question *q,
                                       struct error *err) {
  q->asker = b;
  struct balancer_order *o = order(b, ORDER_ASK);
  o->question = q;
  post(b, o);
  while (!q->answered) {
    if (event_wait(op, &b->changed, err)) continue;
    if (q->answered) break;
    q->abandoned = true; // take_answer() frees it when the answer arrives
    return false;
  }
  if (q->ok) return true;
  *err = q->err;
  question_free(q);
  return false;
}

bool balancer_ask(struct operation *op, struct balancer *b, const char *ns, struct collection_balance *out,
                  struct error *err) {
  if (!b) return refuse_shutdown(err);
  struct balancer_question *q = object_new(sizeof *q);
  (void)snprintf(q->ns, sizeof q->ns, "%s", ns);
  if (!put_question(op, b, q, err)) return false;
  *out = q->answer;
  question_free(q);
  return true;
}

bool balancer_forecast(struct operation *op, struct balancer *b, const char *first, const char *last, bson_t *reply,
                       struct error *err) {
  if (!b) return refuse_shutdown(err);
  struct balancer_question *q = object_new(sizeof *q);
  (void)snprintf(q->ns, sizeof q->ns, "%s", first);
  (void)snprintf(q->last_ns, sizeof q->last_ns, "%s", last);
  q->forecast = bson_new();
  if (!put_question(op, b, q, err)) return false;
  (void)bson_concat(reply, q->forecast);
  question_free(q);
  return true;
}
