#include "common/net/loop/trace_notices.h"

#include <string.h>
#include <utlist.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/loop/trace_internal.h"
#include "common/net/server/server.h"

enum {
  TICK_MS = NOTICE_PERIOD_MS / 2,
  // A shorter pause goes unnoticed, but it cannot make the gap between two notices look like a silence.
  STANDSTILL_US = SILENCE_US - NOTICE_PERIOD_MS * 1000,
  NOTICE_BYTES = 4096,
};

// --- pauses of this process ---

static void add_period(struct trace *t, enum wait_kind kind, int64_t from_us, int64_t to_us) {
  struct trace_step step = {"", "", "", .start_us = from_us, .us = to_us - from_us, .count = 1, .kind = (uint8_t)kind};
  trace_steps_add(&t->done, &step, t);
}

static void end_gap(struct traced_call *call, int64_t end_us) {
  if (!call->expects_messages || end_us - call->heard_us <= call->gap_us) return;
  call->gap_start_us = call->heard_us;
  call->gap_us = end_us - call->heard_us;
}

// Records a `stoodStill` step in all traces if the ticker is overdue, and returns the time. After a pause of the
// process, any function can run before the ticker does, so each one must get its time here.
static int64_t check_ticker(struct loop *l) {
  int64_t now_us = clock_mono_us(), due_us = l->traces.tick_us + (int64_t)TICK_MS * 1000;
  if (!l->traces.tick_us || now_us - l->traces.tick_us <= STANDSTILL_US) return now_us;
  for (struct trace *t = l->traces.first; t; t = t->notices.next) {
    add_period(t, WAITS_stoodStill, BSON_MAX(due_us, t->start_us), now_us);
    for (struct wait_scope *s = t->open; s; s = s->next) {
      if (!s->call) continue;
      end_gap(s->call, l->traces.tick_us);
      s->call->heard_us = now_us;
    }
  }
  l->traces.tick_us = now_us;
  l->traces.ask_until_us = now_us + TRACE_SLOW_US;
  return now_us;
}

// --- the member's side ---

void trace_send_notice(struct trace *t, int64_t now_us, bool harmless) {
  if (!t->notices.connection) return;
  struct trace_steps steps;
  bson_t notice = BSON_INITIALIZER;
  trace_snapshot(t, now_us, &steps);
  BSON_APPEND_INT64(&notice, "us", now_us - t->start_us);
  if (harmless) BSON_APPEND_BOOL(&notice, "harmless", true);
  if (t->uncommitted) BSON_APPEND_BOOL(&notice, "uncommitted", true);
  if (t->repeated) BSON_APPEND_BOOL(&notice, "repeated", true);
  if (t->in_doubt) BSON_APPEND_BOOL(&notice, "inDoubt", true);
  trace_steps_append(&steps, t->start_us, NOTICE_BYTES, &notice);
  connection_send_notice(t->notices.connection, t->notices.request_id, &notice);
  bson_destroy(&notice);
}

// All notices have the same period, so appending keeps the queue sorted.
static void enqueue(struct loop *l, struct trace *t, int64_t now_us) {
  t->notices.due_us = now_us + (int64_t)NOTICE_PERIOD_MS * 1000;
  DL_APPEND2(l->traces.first, t, notices.prev, notices.next);
}

// Ends when no request has run since the last tick, so that an idle daemon sleeps.
static void run_ticker(struct operation *op, void *arg) {
  struct loop *l = op->loop;
  for (bool goes_on = true; goes_on && (l->traces.first || l->traces.used);) {
    int64_t now_us = l->traces.tick_us = check_ticker(l);
    struct trace *t = l->traces.first;
    l->traces.used = false;
    if (t && t->notices.due_us <= now_us) {
      DL_DELETE2(l->traces.first, t, notices.prev, notices.next);
      enqueue(l, t, now_us);
      trace_send_notice(t, now_us, false);
      goes_on = op_yield_if_due(op, NULL);
    } else {
      goes_on = op_sleep(op, t ? BSON_MIN((t->notices.due_us - now_us) / 1000 + 1, TICK_MS) : TICK_MS, NULL);
    }
  }
  l->traces.tick_us = 0;
}

// Makes `t` the operation's trace, starts the ticker if necessary, and returns the time.
static int64_t attach(struct trace *t, struct operation *op, struct arena *a) {
  struct loop *l = op->loop;
  int64_t now_us = check_ticker(l);
  INVARIANT(!operation_trace(op) && !*operation_scope(op));
  t->op = op;
  t->arena = a;
  t->start_us = now_us;
  enqueue(l, t, now_us);
  operation_set_trace(op, t);
  l->traces.used = true;
  if (!l->traces.tick_us) {
    l->traces.tick_us = now_us;
    // The ticker was not running, so an earlier pause of the process would have gone unnoticed.
    l->traces.ask_until_us = now_us + TRACE_SLOW_US;
    (void)operation_start(l, "requestTicker", run_ticker, NULL);
  }
  return now_us;
}

void trace_begin_job(struct trace *t, struct operation *op, struct arena *a) {
  t->is_job = true;
  (void)attach(t, op, a);
}

void trace_begin(struct trace *t, struct operation *op, struct connection *conn, void *request) {
  memset(t, 0, offsetof(struct trace, done.at));
  t->request = request;
  int64_t now_us = attach(t, op, op->arena);
  bool was_cut = conn && connection_has_backlog(conn);
  if (!conn || (!was_cut && now_us >= op->loop->traces.ask_until_us)) return;
  int64_t unread_us = connection_silent_ms(conn) * 1000 - (was_cut ? 0 : now_us - operation_started_us(op));
  if (unread_us < TRACE_SLOW_US) return;
  t->start_us -= unread_us;
  add_period(t, was_cut ? WAITS_cut : WAITS_stoodStill, t->start_us, now_us);
}

void trace_start_notices(struct trace *t, struct connection *conn, int32_t request_id) {
  t->notices.connection = conn;
  t->notices.request_id = request_id;
}

int64_t trace_end(struct trace *t) {
  struct loop *l = t->op->loop;
  int64_t now_us = check_ticker(l);
  INVARIANT(!t->open);
  DL_DELETE2(l->traces.first, t, notices.prev, notices.next);
  operation_set_trace(t->op, NULL);
  return now_us;
}

struct trace *traces_running(struct loop *l) {
  (void)check_ticker(l);
  return l->traces.first;
}

// --- the caller's side ---

bool traced_call_begin(struct traced_call *call, struct wait_scope *scope, const bool *sent) {
  wait_scope_begin(scope);
  if (!scope->trace) return false;
  *call = (struct traced_call){.scope = scope, .expects_messages = true, .heard_us = scope->start_us, .sent = sent};
  scope->call = call;
  scope->trace->calls++;
  return true;
}

void traced_call_hear(struct traced_call *call, const bson_t *notice) {
  int64_t now_us = check_ticker(call->scope->op->loop);
  end_gap(call, now_us);
  call->heard_us = now_us;
  if (!notice) return;
  bson_destroy(call->notice);
  call->notice = bson_copy(notice);
  call->notice_us = now_us;
}

// A refresh writes no documents, even if it creates a database.
static bool is_part_of_refresh(const struct wait_scope *s) {
  while (s && s->kind != WAITS_refresh) s = s->outer;
  return s != NULL;
}

void traced_call_end(struct traced_call *call, int32_t code, bool has_reply) {
  bool sent = *call->sent;
  struct trace *t = call->scope->trace;
  const bson_t *last = has_reply ? call->notice : NULL;
  (void)check_ticker(call->scope->op->loop);
  call->error = code;
  call->unsent = !sent;
  call->lost = !has_reply;
  call->harmless = !sent || (last && doc_has(last, "harmless"));
  t->may_have_written |= !call->harmless && !call->wrote_nothing && !is_part_of_refresh(call->scope);
  t->uncommitted |= last && doc_has(last, "uncommitted");
  t->repeated |= last && doc_has(last, "repeated");
  t->in_doubt |= last && doc_has(last, "inDoubt");
}

void traced_call_free(struct traced_call *call) {
  bson_destroy(call->notice);
}

bool trace_is_unwritten(const struct trace *t) {
  for (const struct wait_scope *s = t->open; s; s = s->next)
    if (s->call && *s->call->sent && !is_part_of_refresh(s)) return false;
  return !t->may_have_written && !t->repeated;
}
