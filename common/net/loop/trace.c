#include "common/net/loop/trace.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/loop/trace_internal.h"
#include "common/net/loop/trace_notices.h"

static const struct {
  const char *name;
  bool remarkable;
} kinds[] = {
#define X(name, remarkable) {#name, remarkable},
    WAIT_KINDS(X)
#undef X
};

bool wait_kind_is_remarkable(enum wait_kind kind) {
  return kinds[kind].remarkable;
}

static const char *or_empty(const char *text) {
  return text ? text : "";
}

// --- steps ---

static bool is_same_wait(const struct trace_step *a, const struct trace_step *b) {
  return a->kind == b->kind && !strcmp(a->on, b->on) && !strcmp(a->by, b->by);
}

static bool failure_lies_between(const struct trace_steps *all, int64_t from_us, int64_t to_us) {
  for (const struct trace_step *s = all->at; s < all->at + all->n; s++)
    if (s->error && from_us < s->start_us + s->us && s->start_us + s->us <= to_us) return true;
  return false;
}

// While there is room, a long step and a retry stay by themselves, because their place in the order explains the request.
static bool merges(const struct trace_steps *all, const struct trace_step *into, const struct trace_step *s) {
  if (s->running || into->running || into->error != s->error || into->unsent != s->unsent || into->lost != s->lost ||
      into->depth != s->depth || into->distance_ms != s->distance_ms || !is_same_wait(into, s) ||
      strcmp(into->detail, s->detail) != 0)
    return false;
  bool are_short = s->us < TRACE_SLOW_US && into->us < (int64_t)TRACE_SLOW_US * into->count;
  return all->n == TRACE_STEPS || (are_short && (s->error || !failure_lies_between(all, into->start_us, s->start_us)));
}

// Orders the steps by how much a reader would miss them.
static int64_t weight(const struct trace_step *s) {
  return s->us + (s->error || s->running || kinds[s->kind].remarkable ? INT64_MAX / 2 : 0);
}

static const char *keep(struct trace *owner, const char *text) {
  return *text ? arena_strdup(owner->arena, text) : "";
}

void trace_steps_add(struct trace_steps *all, const struct trace_step *step, struct trace *owner) {
  bool is_full = all->n == TRACE_STEPS;
  struct trace_step *place = NULL;
  if (owner) owner->remarkable |= step->error || kinds[step->kind].remarkable;
  if (owner) owner->distant |= step->distance_ms > 0;
  for (struct trace_step *s = all->at; s < all->at + all->n; s++) {
    if (merges(all, s, step)) {
      s->count += BSON_MIN(step->count, INT32_MAX - s->count);
      s->us += step->us;
      s->harmless &= step->harmless;
      return;
    }
    if (!place || weight(s) < weight(place)) place = s;
  }
  all->omitted += is_full;
  if (!is_full) place = &all->at[all->n++];
  if (is_full && weight(step) <= weight(place)) return;
  *place = *step;
  if (!owner) return;
  place->on = keep(owner, step->on);
  place->by = keep(owner, step->by);
  place->detail = keep(owner, step->detail);
}

static int64_t read_us(const bson_t *doc, const char *field) {
  double ms = doc_double(doc, field, 0);
  return ms > 0 && ms < 1e12 ? (int64_t)(ms * 1000) : 0;
}

// Reads a step that append_step() has written. Its strings point into `doc`.
static struct trace_step parse_step(const bson_t *doc, int64_t zero_us) {
  struct trace_step s = {doc_str(doc, "on", ""),
                         doc_str(doc, "detail", ""),
                         doc_str(doc, "by", ""),
                         .start_us = zero_us + read_us(doc, "start"),
                         .us = read_us(doc, "ms"),
                         .count = BSON_MAX((int32_t)doc_i64(doc, "count", 1), 1),
                         .error = (int32_t)doc_i64(doc, "error", 0),
                         .distance_ms = (int32_t)doc_i64(doc, "distanceMs", 0),
                         .depth = (uint8_t)doc_i64(doc, "depth", 0),
                         .running = doc_has(doc, "running"),
                         .unsent = doc_has(doc, "unsent"),
                         .lost = doc_has(doc, "lost"),
                         .harmless = doc_has(doc, "harmless")};
  const char *name = doc_str(doc, "for", "");
  for (int kind = 0; kind < WAIT_KIND_COUNT && !s.kind; kind++) // A later release's kind stays `other`.
    if (!strcmp(kinds[kind].name, name)) s.kind = (uint8_t)kind;
  return s;
}

static void add_reported_steps(const struct traced_call *call, const struct trace_step *step, bool is_current,
                               struct trace_steps *all, struct trace *owner) {
  bson_t list;
  bson_iter_t it;
  if (!call->notice || !doc_doc(call->notice, "steps", &list) || !bson_iter_init(&it, &list)) return;
  // The notice has spent some time in transit, so the member's times are a little late.
  int64_t member_us = BSON_MAX(doc_i64(call->notice, "us", 0), 0);
  int64_t zero_us = call->notice_us - BSON_MIN(member_us, call->notice_us - step->start_us);
  while (bson_iter_next(&it)) {
    const bson_t *doc = ITER_DOC(&it);
    struct trace_step reported = parse_step(doc, zero_us);
    if (!*reported.by) reported.by = step->on;
    reported.depth = (uint8_t)BSON_MIN(reported.depth + step->depth + 1, INT8_MAX);
    reported.running &= is_current;
    trace_steps_add(all, &reported, owner);
  }
}

// Adds the step of a call, its silence, and the steps that the member has reported.
static void add_call(const struct traced_call *call, struct trace_step *step, struct trace_steps *all,
                     struct trace *owner) {
  struct trace_step silence = *step;
  int64_t quiet_us = call->expects_messages ? step->start_us + step->us - call->heard_us : 0;
  step->error = call->error;
  step->unsent = call->unsent;
  step->lost = call->lost;
  step->harmless = call->harmless;
  trace_steps_add(all, step, owner);
  silence.kind = WAITS_silence;
  silence.depth++;
  silence.distance_ms = 0;
  if (quiet_us >= SILENCE_US) {
    silence.start_us = call->heard_us;
    silence.us = quiet_us;
    trace_steps_add(all, &silence, owner);
  }
  if (call->gap_us >= SILENCE_US) {
    silence.start_us = call->gap_start_us;
    silence.us = call->gap_us;
    silence.running = false;
    trace_steps_add(all, &silence, owner);
  }
  add_reported_steps(call, step, step->running && quiet_us < SILENCE_US, all, owner);
}

// A job's calls and short waits are its ordinary work. The request's own trace already has this process's standstills.
static bool explains_job(const struct trace_step *s) {
  if (s->kind == WAITS_other || s->kind == WAITS_reply) return false;
  if (s->kind == WAITS_stoodStill && !*s->by) return false;
  return s->us >= (int64_t)TRACE_SLOW_US * (kinds[s->kind].remarkable ? 1 : s->count);
}

// Adds what the job has waited for since the request began to await it.
static void add_job_steps(const struct trace *job, const struct trace_step *awaiting, struct trace_steps *all,
                          struct trace *owner) {
  struct trace_steps steps;
  trace_snapshot(job, awaiting->start_us + awaiting->us, &steps);
  for (struct trace_step *s = steps.at; s < steps.at + steps.n; s++) {
    int64_t earlier_us = BSON_MAX(awaiting->start_us - s->start_us, 0);
    s->start_us += earlier_us;
    s->us -= earlier_us;
    s->depth = (uint8_t)BSON_MIN(s->depth + awaiting->depth + 1, INT8_MAX);
    s->running &= awaiting->running;
    if (explains_job(s)) trace_steps_add(all, s, owner);
  }
}

static void add_scope(struct trace_steps *all, const struct wait_scope *s, int64_t now_us, struct trace *owner) {
  struct trace_step step = {or_empty(s->on),          or_empty(s->detail),        "",
                            .start_us = s->start_us,  .us = now_us - s->start_us, .count = 1,
                            .kind = (uint8_t)s->kind, .depth = s->depth,          .running = !owner};
  step.distance_ms = (int32_t)s->distance_ms;
  if (s->call)
    add_call(s->call, &step, all, owner);
  else
    trace_steps_add(all, &step, owner);
  // Only a request looks into a job, because two jobs could await each other.
  if (s->job && !s->trace->is_job) add_job_steps(s->job, &step, all, owner);
}

void trace_snapshot(const struct trace *t, int64_t now_us, struct trace_steps *out) {
  memcpy(out, &t->done, offsetof(struct trace_steps, at) + t->done.n * sizeof *out->at);
  for (const struct wait_scope *s = t->open; s; s = s->next) add_scope(out, s, now_us, NULL);
}

// Ranks the steps as causes of a delay. A pause of this process ranks first, because a paused process cannot judge the
// others. A silence ranks above the steps that a member has reported, because its last report does not explain that
// silence.
static int precedence(const struct trace_step *s) {
  enum { LEVEL = UINT8_MAX + 1 };
  return s->kind == WAITS_stoodStill ? 3 * LEVEL - s->depth : s->kind == WAITS_silence ? LEVEL + s->depth : s->depth;
}

const struct trace_step *trace_cause(const struct trace_steps *steps, int64_t request_us) {
  const struct trace_step *cause = NULL, *end = steps->at + (request_us < TRACE_SLOW_US ? 0 : steps->n);
  for (const struct trace_step *s = steps->at; s < end; s++) {
    if (s->kind == WAITS_newData || (s->kind == WAITS_reply && !s->error && !s->running)) continue;
    int64_t us = 0;
    for (const struct trace_step *other = steps->at; other < end; other++) us += is_same_wait(other, s) ? other->us : 0;
    int order = cause ? precedence(s) - precedence(cause) : 1;
    if (2 * us >= request_us && (order > 0 || (order == 0 && s->us > cause->us))) cause = s;
  }
  return cause;
}

void trace_explain_refusal(struct operation *op, const char *host, int32_t code, const bson_t *fields) {
  struct trace *t = operation_trace(op);
  for (size_t i = t ? t->done.n : 0; i-- > 0;) {
    struct trace_step *s = &t->done.at[i];
    if (s->kind != WAITS_reply || s->error != code || s->stale || *s->by || strcmp(s->on, host) != 0) continue;
    s->stale = doc_copy(t->arena, fields);
    return;
  }
}

void trace_give_up(struct operation *op, const char *why) {
  struct trace *t = operation_trace(op);
  if (t && !t->gave_up) t->gave_up = why;
}

void trace_note_repeat(struct operation *op) {
  struct trace *t = operation_trace(op);
  if (!t || t->repeated) return;
  t->repeated = true;
  struct trace_step step = {"", "", "", .start_us = clock_mono_us(), .count = 1, .kind = WAITS_repeat};
  trace_steps_add(&t->done, &step, t);
}

void trace_doubt_commit(struct operation *op) {
  struct trace *t = operation_trace(op);
  if (t) t->in_doubt = true;
}

// --- steps as BSON ---

enum { TEXT_BYTES = 255 };

void trace_step_append_name(const struct trace_step *s, bson_t *to) {
  BSON_APPEND_UTF8(to, "for", kinds[s->kind].name);
  doc_append_text(to, "on", s->on, TEXT_BYTES);
  doc_append_text(to, "by", s->by, TEXT_BYTES);
}

static void append_step(const struct trace_step *s, int64_t zero_us, bson_t *to) {
  trace_step_append_name(s, to);
  BSON_APPEND_DOUBLE(to, "start", (double)(s->start_us - zero_us) / 1000);
  BSON_APPEND_DOUBLE(to, "ms", (double)s->us / 1000);
  BSON_APPEND_INT32(to, "depth", s->depth);
  if (s->count > 1) BSON_APPEND_INT32(to, "count", s->count);
  if (s->distance_ms) BSON_APPEND_INT32(to, "distanceMs", s->distance_ms);
  if (s->error) BSON_APPEND_INT32(to, "error", s->error);
  if (s->error && s->unsent) BSON_APPEND_BOOL(to, "unsent", true);
  if (s->error && s->lost) BSON_APPEND_BOOL(to, "lost", true);
  if (s->error && s->harmless) BSON_APPEND_BOOL(to, "harmless", true);
  if (s->running) BSON_APPEND_BOOL(to, "running", true);
  doc_append_text(to, "detail", s->detail, TEXT_BYTES);
  if (s->stale) BSON_APPEND_DOCUMENT(to, "stale", s->stale);
}

static int compare_starts(const void *left, const void *right) {
  const struct trace_step *a = left, *b = right;
  return a->start_us != b->start_us ? (a->start_us < b->start_us ? -1 : 1) : a->depth - b->depth;
}

void trace_steps_append(struct trace_steps *steps, int64_t zero_us, size_t max_bytes, bson_t *to) {
  size_t bytes = to->len;
  qsort(steps->at, steps->n, sizeof *steps->at, compare_starts);
  struct bson_array list = BSON_ARRAY_BEGIN(to, "steps");
  for (const struct trace_step *s = steps->at; s < steps->at + steps->n; s++) {
    uint8_t overhead = sizeof "00" + 1;
    bson_t doc = BSON_INITIALIZER;
    append_step(s, zero_us, &doc);
    if (bytes + overhead + doc.len <= max_bytes) {
      bytes += overhead + doc.len;
      bson_array_add(&list, &doc);
    } else {
      steps->omitted++;
    }
    bson_destroy(&doc);
  }
  bson_array_end(to, &list);
  if (steps->omitted) BSON_APPEND_INT64(to, "omittedSteps", steps->omitted);
}

// --- scopes ---

static void start_clock(struct trace_clock *c, int64_t now_us) {
  if (c->open++ == 0) c->since_us = now_us;
}

static void stop_clock(struct trace_clock *c, int64_t now_us) {
  if (--c->open == 0) c->us += now_us - c->since_us;
}

int64_t trace_clock_read(const struct trace_clock *c, int64_t now_us) {
  return c->us + (c->open ? now_us - c->since_us : 0);
}

void wait_scope_enter(struct wait_scope *s, struct operation *op) {
  struct wait_scope **innermost = operation_scope(op);
  s->op = op;
  s->outer = *innermost;
  s->depth = s->outer ? (uint8_t)BSON_MIN(s->outer->depth + 1, INT8_MAX) : 0;
  *innermost = s;
}

static void begin_with_outer(struct wait_scope *s, struct trace *t, int64_t now_us) {
  if (s->outer && !s->outer->trace) begin_with_outer(s->outer, t, now_us);
  s->trace = t;
  s->start_us = now_us;
  DL_PREPEND(t->open, s);
  start_clock(&t->waited, now_us);
  if (s->kind == WAITS_reply) start_clock(&t->remote, now_us);
}

void wait_scope_begin(struct wait_scope *s) {
  struct trace *t = s->trace ? NULL : operation_trace(s->op);
  if (t) begin_with_outer(s, t, clock_mono_us());
}

void wait_scope_leave(struct wait_scope *s) {
  struct wait_scope **innermost = operation_scope(s->op);
  struct trace *t = s->trace;
  INVARIANT(*innermost == s);
  *innermost = s->outer;
  if (!t) return;
  int64_t now_us = clock_mono_us();
  DL_DELETE(t->open, s);
  stop_clock(&t->waited, now_us);
  if (s->kind == WAITS_reply) stop_clock(&t->remote, now_us);
  add_scope(&t->done, s, now_us, t);
}

// --- timeouts ---

const char *wait_scope_text(const struct wait_scope *s, char *text, size_t size) {
  size_t len = 0;
  for (const char *rest = s->condition ? s->condition : "an unnamed condition"; *rest && len < size - 1;) {
    bool is_on = !strncmp(rest, "{on}", strlen("{on}"));
    if (is_on || !strncmp(rest, "{detail}", strlen("{detail}"))) {
      len += (size_t)snprintf(text + len, size - len, "%s", or_empty(is_on ? s->on : s->detail));
      rest = strchr(rest, '}') + 1;
    } else {
      text[len++] = *rest++;
    }
  }
  text[utf8_prefix_length(text, BSON_MIN(len, size - 1))] = 0;
  return text;
}

bool wait_name_timeout(struct operation *op, struct error *err) {
  static const char prefix[] = " while waiting for ";
  int32_t code = err ? err->code : 0;
  if (code != ERR_MaxTimeMSExpired && code != ERR_ExceededTimeLimit && code != ERR_NetworkTimeout) return false;
  const struct wait_scope *s = *operation_scope(op);
  size_t len = strlen(err->message);
  if (s && s->condition && !strstr(err->message, prefix) && len + sizeof prefix < sizeof err->message) {
    memcpy(err->message + len, prefix, sizeof prefix);
    len += sizeof prefix - 1;
    (void)wait_scope_text(s, err->message + len, sizeof err->message - len);
  }
  const char *reason = strstr(err->message, prefix);
  for (; reason && op && op->deadline_ms <= loop_now_ms(op->loop); op = op->parent)
    operation_keep_wait_reason(op, reason);
  return false;
}
