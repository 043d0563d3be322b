// Each sentence states only what the record proves. For example, a router cannot tell a pause from a cut, so a member
// "sent nothing", and a router that is cut off "found no primary" in a set that may well have one.
#include "common/tools/observer/request_text.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/tools/control/duration.h"

enum { LONG_WAIT_MS = 100, MAX_NAMED_MEMBERS = 4 };

// In these sentences, $b is the daemon that waited, $o what it waited for, $t the time and $d the step's detail. $h is
// "has " while the wait lasts. A part in brackets is left out if one of its values is missing, as $t is in a heading.
static const struct wording {
  const char *kind, *text;
} waits[] = {
    {"silence", "$o $hsent nothing[ for $t]."},
    {"stoodStill", "$b itself stood still[ for $t], like a paused or overloaded process."},
    {"primary", "$b $hfound no primary in $o[ for $t]."},
    {"handover", "$b $hheld the request[ for $t] during a change of primaries."}, // a member's own step `primary`
    {"member", "$b $hfound no suitable member[ in $o][ for $t]."},
    {"criticalSection",
     "$b $hheld the request[ for $t] in the critical section[ of $o], during a migration or a DDL command."},
    {"prepared", "$b $hwaited[ $t] for the outcome of a prepared transaction[ that $d coordinates]."},
    {"hold", "$b $hheld the request[ for $t] at a hold or a fail point[ ($d)]."},
    {"stall", "$b $hheld the request[ for $t] because of 'shardlet stall'."},
    {"delay", "$b $hheld the request[ for $t] because of an injected delay."},
    {"cut",
     "$b $hheld the request or its reply[ for $t], because 'shardlet cut' had silenced the client's connection."},
    {"ddl", "$b $hwaited[ $t] for a DDL operation[ on $o]."},
    {"diskSpace", "$b $hwaited[ $t] for free disk space."},
    {"fsyncLock", "$b $hwaited[ $t] for fsyncUnlock."},
    {"idleShard", "$b $hheld a change event[ for $t], because an earlier event could still have arrived[ from $o]."},
    {"replication", "$b $hwaited[ $t] for replication[ to satisfy the $d]."},
    {"catchUp", "$b $hwaited[ $t] for its data to become as recent as the read requires."},
    {"lock", "$b $hwaited[ $t] for a lock[ that $d holds]."},
    {"session", "$b $hwaited[ $t] for another command of the same session."},
    {"work", "$b $hwaited[ $t] for $d[ on $o]."},
    {"reply", "$b $hwaited for $o."}, // only in a heading
    {"refresh", "$b $hwaited[ $t] for routing metadata[ of $o][ ($d)]."},
    {"secondaryRefresh",
     "The secondary $b $hwaited[ $t] for the routing metadata[ of $o], which it can get only from its "
     "primary."},
    {NULL, "$b $hwaited[ $t] for a reason that the record does not name."},
};

struct step {
  const bson_t *doc;
  const char *kind, *on, *by, *set; // "" if they are missing
  double start, ms;
  int64_t depth;
  int32_t error;
  bool explained;
};

struct explanation {
  struct arena *arena;
  const bson_t *request;
  struct step *steps, *end;
  struct buf text;
  size_t opening; // the length of the text before the first step
  const char *server, *command;
  double ms;
  bool on_router, running;
  bool time_is_explained; // a sentence accounts for the request's time
  int32_t answered;       // the last error that a sentence has named as a member's answer, or 0
};

bool error_is_of_cluster(int32_t code) {
  return error_is_retriable(code) || error_is_stale(code) || error_is_interruption(code) ||
         code == ERR_FailedToSatisfyReadPreference || code == ERR_NoSuchTransaction || code == ERR_OutOfDiskSpace;
}

static bool is(const char *text, const char *wanted) {
  return !strcmp(text, wanted);
}

static bool flag(const struct explanation *x, const char *field) {
  return doc_bool(x->request, field, false);
}

static bool has_mark(const bson_t *request) {
  return !strncmp(doc_str(request, "comment", ""), "shardlet", strlen("shardlet"));
}

static const char *time_text(const struct explanation *x, double ms) {
  return ms < 1 ? arena_printf(x->arena, "%.1f ms", ms) : duration_text(x->arena, (int64_t)ms);
}

#define SAY(x, ...) (buf_printf(&(x)->text, "%s", (x)->text.len ? " " : ""), buf_printf(&(x)->text, __VA_ARGS__))

// --- waits ---

static const char *fill(struct arena *a, const char *form, const char *keys, const char *const *values) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t optional = 0;
  bool is_missing = false;
  for (const char *c = form; *c; c++) {
    if (*c == '[') {
      optional = text.len;
      is_missing = false;
    } else if (*c == ']') {
      if (is_missing) text.len = optional;
    } else if (*c == '$') {
      const char *value = values[strchr(keys, *++c) - keys];
      is_missing |= !*value;
      buf_printf(&text, "%s", value);
    } else {
      buf_add_byte(&text, (uint8_t)*c);
    }
  }
  return arena_strdup(a, buf_str(&text));
}

// `time` may be empty.
static const char *wait_text(struct arena *a, const bson_t *wait, const char *by, const char *time, bool running) {
  const char *kind = doc_str(wait, "for", ""), *on = doc_str(wait, "on", "");
  const char *detail = doc_str(wait, "detail", is(kind, "work") ? "internal work" : "");
  const struct wording *w = waits;
  if (is(kind, "primary") && !*on) kind = "handover";
  if (is(detail, REFRESH_FROM_PRIMARY)) kind = "secondaryRefresh";
  while (w->kind && !is(w->kind, kind)) w++;
  return fill(a, w->text, "botdh", (const char *[]){by, on, time, detail, running ? "has " : ""});
}

static bool is_own(const struct explanation *x, const struct step *s) {
  return is(s->by, x->server);
}

static bool is_like(const bson_t *wait, const struct step *s) {
  return is(doc_str(wait, "for", ""), s->kind) && is(doc_str(wait, "on", ""), s->on) &&
         is(doc_str(wait, "by", ""), s->by);
}

static bool is_cause(const struct explanation *x, const struct step *s) {
  bson_t cause;
  return doc_doc(x->request, "cause", &cause) && is_like(&cause, s);
}

static bool is_running(const struct explanation *x, const struct step *s) {
  return x->running && doc_bool(s->doc, "running", false);
}

static bool was_called(const struct explanation *x, const char *member) {
  for (const struct step *s = x->steps; s < x->end; s++)
    if (is_own(x, s) && is(s->kind, "reply") && is(s->on, member)) return true;
  return false;
}

// A member reports its waits only twice a second. If it has failed or fallen silent, a wait may have lasted longer.
static bool is_unfinished(const struct explanation *x, const struct step *s) {
  for (const struct step *call = x->steps; call < x->end && !is_own(x, s); call++) {
    bool lacks_report =
        is(call->kind, "reply") ? doc_bool(call->doc, "lost", false) : is(call->kind, "silence") && is_running(x, call);
    // The report of a member that the request has not called itself comes through another member.
    bool carries_report = is(call->on, s->by) || (is_own(x, call) && !was_called(x, s->by));
    if (lacks_report && carries_report && s->start <= call->start + call->ms &&
        call->start <= s->start + s->ms + LONG_WAIT_MS)
      return true;
  }
  return false;
}

// The detail of a hold or of internal work says what was awaited, so steps with different details need separate sentences.
static bool shares_sentence(const struct step *a, const struct step *b) {
  bool detail_matters = is(a->kind, "hold") || is(a->kind, "work");
  return is_like(a->doc, b) && (!detail_matters || is(doc_str(a->doc, "detail", ""), doc_str(b->doc, "detail", "")));
}

// Describes all steps like `s` in one sentence, if they have caused a noticeable part of the request's time.
static void explain_wait(struct explanation *x, struct step *s) {
  double ms = 0, until = 0;
  bool running = false, unfinished = false;
  if (s->explained || is(s->kind, "reply") || is(s->kind, "newData") || is(s->kind, "repeat")) return;
  for (const struct step *t = s; t < x->end; t++) {
    if (t->explained || !shares_sentence(s, t)) continue;
    // The steps of parallel calls overlap. A merged step has no end, because its time is a sum.
    ms += doc_has(t->doc, "count") ? t->ms : BSON_MAX(t->start + t->ms - BSON_MAX(t->start, until), 0);
    if (!doc_has(t->doc, "count")) until = BSON_MAX(until, t->start + t->ms);
    running |= is_running(x, t);
    unfinished |= is_unfinished(x, t);
  }
  bool is_fault = !strstr("other refresh replication catchUp lock session work", s->kind);
  bool is_long = ms >= LONG_WAIT_MS && ms >= x->ms / 10 && (is_fault || !flag(x, "awaits"));

  if (!is_long && !is_cause(x, s) && !(is_fault && (running || x->text.len == x->opening))) return;
  for (struct step *t = s; t < x->end; t++) t->explained |= shares_sentence(s, t);
  const char *by = x->on_router && is_own(x, s) && !is(s->kind, "stoodStill") ? "The router" : s->by;
  const char *time = arena_printf(x->arena, "%s%s", unfinished ? "at least " : "", time_text(x, ms));
  SAY(x, "%s", wait_text(x->arena, s->doc, by, time, running));
  if (is(s->kind, "replication") && doc_has(x->request, "w"))
    SAY(x, "The write concern was w: %lld.", (long long)doc_i64(x->request, "w", 0));
  x->time_is_explained |= ms >= x->ms / 3;
  x->answered = 0;
}

// --- calls ---

// The calls of a refresh are part of that step.
static bool is_call(const struct explanation *x, const struct step *s) {
  if (!is_own(x, s) || !is(s->kind, "reply")) return false;
  for (const struct step *t = x->steps; t < x->end; t++)
    if (is_own(x, t) && t->depth < s->depth && t->start <= s->start && s->start <= t->start + t->ms &&
        is(t->kind, "refresh"))
      return false;
  return true;
}

// Returns the call that repeated a failed one, or NULL. After a failure, a router also continues an unordered bulk on
// other shards, and aborts a transaction. These calls are no retries.
static struct step *retry_of(const struct explanation *x, struct step *failed) {
  bool stale = error_is_stale(failed->error),
       is_statement = flag(x, "transaction") && !strstr(x->command, "Transaction");
  bool is_unsafe = is(doc_str(x->request, "gaveUp", ""), "unsafe") && !doc_bool(failed->doc, "harmless", false);
  int32_t code = (int32_t)doc_i64(x->request, "code", -1);
  if (stale ? is_statement && error_is_stale(code)
            : !error_is_retriable(failed->error) || (is_statement && code) || is_unsafe)
    return NULL;
  struct step *retry = NULL;
  for (struct step *s = failed + 1; s < x->end && !(retry && retry->error); s++) {
    if (s->start + 0.01 < failed->start + failed->ms / (double)doc_i64(failed->doc, "count", 1)) continue;
    if (stale && is_statement && is_own(x, s) && is(s->kind, "refresh"))
      retry = NULL; // The earlier calls were an abort.
    if (!retry && is_call(x, s) && (stale ? !is(s->set, "config") : is(s->set, failed->set))) retry = s;
  }
  return retry;
}

static void explain_failure(struct explanation *x, const struct step *call, int64_t times, bool was_silent) {
  const char *name = doc_str(call->doc, "errorName", ""), *sent = NULL;
  const char *repeated = times > 1 ? arena_printf(x->arena, " %lld times", (long long)times) : "";
  bool lost = doc_bool(call->doc, "lost", false) || doc_bool(call->doc, "unsent", false);
  bson_t stale;
  if (doc_doc(call->doc, "stale", &stale)) sent = doc_str(&stale, "sent", NULL);
  x->answered = lost ? 0 : call->error;
  if (was_silent && doc_bool(call->doc, "unsent", false))
    SAY(x, "The request had not been sent to it, because no connection was ready.");
  if (lost && was_silent) return;
  if (lost && error_is_network(call->error) && doc_bool(call->doc, "unsent", false))
    SAY(x, "%s could not reach %s.", x->on_router ? "The router" : x->server, call->on);
  else if (lost && call->error == ERR_HostUnreachable && call->ms < LONG_WAIT_MS)
    SAY(x, "The connection to %s closed%s.", call->on, repeated);
  else if (lost && !x->time_is_explained)
    SAY(x, "%s had not replied after %s.%s", call->on, time_text(x, call->ms),
        call->error == ERR_HostUnreachable ? " Then the connection closed." : "");
  else if (lost && error_is_network(call->error))
    SAY(x, "The connection to %s closed.", call->on);
  else if (sent && strchr(sent, '|'))
    SAY(x, "%s refused version %s with %s%s.", call->on, sent, name, repeated);
  else if (error_is_stale(call->error))
    SAY(x, "%s refused the router's version with %s%s.", call->on, name, repeated);
  else if (!lost)
    SAY(x, "%s answered%s with %s%s.", call->on, is(x->command, "commitTransaction") ? " the commit" : "", name,
        repeated);
  x->time_is_explained |= lost && call->ms >= x->ms / 3;
}

// Adds up the router's own steps of one kind between two calls. Returns -1 if there is none.
static double take_between(struct explanation *x, struct step *failed, const struct step *retry, const char *kind) {
  double ms = -1;
  for (struct step *s = failed; s < retry; s++) {
    if (s->explained || !is_own(x, s) || !is(s->kind, kind) || s->error) continue;
    ms = BSON_MAX(ms, 0) + s->ms;
    s->explained = true;
  }
  x->time_is_explained |= ms >= x->ms / 3;
  return ms;
}

static void explain_failed_call(struct explanation *x, struct step *call) {
  struct step *retry = retry_of(x, call);
  int64_t times = doc_i64(call->doc, "count", 1);
  for (; retry && retry->error == call->error && is(retry->on, call->on); retry = retry_of(x, retry)) {
    times += doc_i64(retry->doc, "count", 1);
    retry->explained = true;
  }
  bool was_silent = false;
  for (struct step *s = x->steps; s < x->end && s->start <= call->start + call->ms; s++) {
    bool is_silence = is(s->kind, "silence") && is(s->on, call->on);
    bool came_with_answer = !is_own(x, s) && !doc_bool(call->doc, "lost", false) && !was_called(x, s->by);
    if (is_silence || came_with_answer || is(s->by, call->on) || is(s->kind, "stoodStill")) explain_wait(x, s);
    was_silent |= is_silence && s->explained && s->start >= call->start;
  }
  explain_failure(x, call, times, was_silent);
  if (!retry) return;
  double primary_ms = take_between(x, call, retry, "primary"), refresh_ms = take_between(x, call, retry, "refresh");
  SAY(x, "%s ", x->on_router ? "The router" : x->server);
  if (refresh_ms >= 0)
    buf_printf(&x->text, "refreshed its routing table in %s%s", time_text(x, refresh_ms),
               primary_ms >= 0 ? ", " : " and ");
  if (primary_ms >= 0) buf_printf(&x->text, "waited %s for a primary and ", time_text(x, primary_ms));
  buf_printf(&x->text, "retried on %s", retry->on);
  // With a new routing table, the request can go to several shards.
  for (const struct step *s = retry; error_is_stale(call->error) && s < x->end && !s->error; s++) {
    const struct step *first = retry;
    while (!is_like(first->doc, s)) first++;
    if (first == s && s > retry && is_call(x, s) && !is(s->set, "config")) buf_printf(&x->text, " and %s", s->on);
  }
  buf_printf(&x->text, ".");
  x->answered = 0;
}

// The successful calls to one member.
struct round_trips {
  const char *member, *set;
  int64_t calls;
  double ms, longest_ms;
  bool running;
};

// Adds up the calls that no sentence has named yet. Returns the number of members.
static size_t sum_round_trips(struct explanation *x, struct round_trips **all) {
  size_t n = 0;
  *all = arena_zalloc(x->arena, (size_t)(x->end - x->steps) * sizeof **all);
  for (const struct step *s = x->steps; s < x->end; s++) {
    if (s->explained || s->error || !is_call(x, s)) continue;
    struct round_trips *r = *all;
    int64_t calls = doc_i64(s->doc, "count", 1);
    while (r < *all + n && !is(r->member, s->on)) r++;
    n += r == *all + n;
    *r = (struct round_trips){s->on,
                              s->set,
                              r->calls + calls,
                              r->ms + s->ms,
                              BSON_MAX(r->longest_ms, s->ms / (double)calls),
                              r->running || is_running(x, s)};
  }
  return n;
}

// Returns false if the order is not to blame, because one call took most of the time.
static bool explain_order(struct explanation *x) {
  struct round_trips *all;
  size_t n = sum_round_trips(x, &all);
  const struct round_trips *slowest = NULL;
  size_t shards = 0;
  double ms = 0;
  for (const struct round_trips *r = all; r < all + n; r++) {
    if (is(r->set, "config")) continue;
    if (r->longest_ms > x->ms / 2) return false;
    const struct round_trips *first = all;
    while (!is(first->set, r->set)) first++;
    shards += first == r;
    ms += r->ms;
    if (!slowest || r->ms > slowest->ms) slowest = r;
  }
  if (!slowest || ms < x->ms / 3) return false;
  bool is_complete = !doc_has(x->request, "omittedSteps") && shards > 1;
  SAY(x, "The bulk is ordered, so the router %s for each shard before it %s the next. That %s %lld round trips to %s.",
      x->running ? "waits" : "waited", x->running ? "calls" : "called", x->running ? "has taken" : "took",
      (long long)doc_i64(x->request, "orderedRoundTrips", 0),
      is_complete ? arena_printf(x->arena, "%zu shards", shards) : "the shards");
  if (is_complete)
    SAY(x, "%s needed the most time, %s for %lld of them.", slowest->member, time_text(x, slowest->ms),
        (long long)slowest->calls);
  SAY(x, "If the order does not matter, pass ordered: false, and the router calls all shards at once.");
  // Every round trip of a write includes a short wait for replication.
  for (struct step *s = x->steps; s < x->end; s++)
    s->explained |= is(s->kind, "replication") && doc_has(s->doc, "count");
  return true;
}

// Lists the round trips to each member. It explains a request that has no failed call and no long wait.
static void explain_round_trips(struct explanation *x) {
  struct round_trips *all;
  size_t n = sum_round_trips(x, &all), named = n > MAX_NAMED_MEMBERS ? MAX_NAMED_MEMBERS - 1 : n;
  struct round_trips rest = {};
  for (const struct round_trips *r = all; r < all + n; r++) {
    if (r >= all + named)
      rest = (struct round_trips){.calls = rest.calls + r->calls, .ms = BSON_MAX(rest.ms, r->ms)};
    else if (r->calls > 1)
      SAY(x, "%lld round trips to %s took %s.", (long long)r->calls, r->member, time_text(x, r->ms));
    else
      SAY(x, r->running ? "%s has not replied for %s." : "%s replied after %s.", r->member, time_text(x, r->ms));
  }
  if (rest.calls)
    SAY(x, "%lld round trips went to %zu other members, and took up to %s for each member.", (long long)rest.calls,
        n - named, time_text(x, rest.ms));
  if (x->text.len == x->opening && x->ms >= LONG_WAIT_MS && !flag(x, "awaits"))
    SAY(x, "%s recorded no long wait.", x->server);
}

// --- distances ---

// Returns the time that an injected distance has surely added to a step, or 0. A step that has taken less than its round
// trips has not waited for them, as when the write was already committed.
static double distance_cost(const bson_t *step) {
  double ms = doc_double(step, "distanceMs", 0) * (double)doc_i64(step, "count", 1);
  return doc_double(step, "ms", 0) >= ms * 0.95 && !doc_has(step, "lost") ? ms : 0;
}

struct distance {
  const bson_t *step; // the first of its kind, or NULL
  double cost_ms;     // of all steps like it
};

// Returns the distance that has cost the most time among the request's own calls, the members' calls, or the waits for a
// majority. The costs of different daemons are not added, because their calls can overlap.
static struct distance longest_distance(struct arena *a, const bson_t *request, const char *kind, bool own) {
  struct distance longest = {};
  const bson_t **steps = array_docs(a, request, "steps", NULL);
  for (const bson_t **s = steps; *s; s++) {
    struct step like = {*s, kind, doc_str(*s, "on", ""), doc_str(*s, "by", "")};
    bool is_own_step = is(like.by, doc_str(request, "server", ""));
    if (!is_like(*s, &like) || distance_cost(*s) <= 0 || (is(kind, "reply") && is_own_step != own)) continue;
    struct distance d = {*s};
    for (const bson_t **t = s; *t; t++)
      if (is_like(*t, &like) && doc_i64(*t, "distanceMs", 0) == doc_i64(*s, "distanceMs", 0))
        d.cost_ms += distance_cost(*t);
    if (d.cost_ms > longest.cost_ms) longest = d;
  }
  return longest;
}

enum { DISTANCES = 3 };

static void find_distances(struct arena *a, const bson_t *request, struct distance found[DISTANCES]) {
  found[0] = longest_distance(a, request, "reply", true);
  found[1] = longest_distance(a, request, "reply", false);
  found[2] = longest_distance(a, request, "replication", false);
}

// `distance` is "far" or a time.
static const char *distance_text(struct arena *a, const bson_t *step, const char *distance) {
  return arena_printf(a, "%s was %s away from %s", doc_str(step, "on", "The nearest majority"), distance,
                      doc_str(step, "by", ""));
}

static void explain_distances(struct explanation *x) {
  struct distance found[DISTANCES];
  find_distances(x->arena, x->request, found);
  for (const struct distance *d = found; d < found + DISTANCES; d++) {
    if (!d->step || d->cost_ms < x->ms / 10) continue;
    double ms = doc_double(d->step, "distanceMs", 0);
    SAY(x, "%s because of 'shardlet delay'", distance_text(x->arena, d->step, time_text(x, ms)));
    if (d->cost_ms > ms) buf_printf(&x->text, ", and the request paid that round trip %.0f times", d->cost_ms / ms);
    buf_printf(&x->text, ".");
  }
}

// Returns NULL unless distances account for half of the request's time.
static const char *distance_heading(struct arena *a, const bson_t *request) {
  struct distance found[DISTANCES], longest = {};
  double total_ms = 0;
  find_distances(a, request, found);
  for (const struct distance *d = found; d < found + DISTANCES; d++) {
    total_ms += d->cost_ms;
    if (d->cost_ms > longest.cost_ms) longest = *d;
  }
  double sum_ms = 0;
  bson_t step;
  for (struct array_reader steps = array_at(request, "steps"); array_next_doc(&steps, &step);)
    sum_ms += distance_cost(&step);
  if (doc_has(request, "orderedRoundTrips")) total_ms = sum_ms; // The calls of an ordered bulk do not overlap.
  if (!longest.step || total_ms < doc_double(request, "ms", 0) / 2) return NULL;
  return arena_printf(a, "%s.", distance_text(a, longest.step, "far"));
}

// --- the end ---

static void explain_missing_retry(struct explanation *x) {
  const char *reason = doc_str(x->request, "gaveUp", "");
  if (is(reason, "cursor")) SAY(x, "The router did not retry, because a cursor cannot move to another member.");
  if (is(reason, "attempts")) SAY(x, "The router had used up its attempts.");
  if (is(reason, "time")) SAY(x, "The router had no time left for another attempt.");
  if (!is(reason, "unsafe")) return;
  SAY(x, "The router did not retry, because %s.",
      flag(x, "transaction")           ? "the request is part of a transaction"
      : flag(x, "multi")               ? "a write to many documents is not retryable"
      : doc_has(x->request, "applied") ? "the write is not retryable"
                                       : "the command is not safe to repeat");
}

static const char *meaning_of(const struct explanation *x, int32_t code) {
  // A commit can get NoSuchTransaction although its transaction has committed.
  bool is_in_doubt = is(doc_str(x->request, "applied", ""), "unknown");
  switch (code) {
  case ERR_MaxTimeMSExpired: return ", which means that its time limit ran out";
  case ERR_WriteConcernFailed: return ", which means that too few members had confirmed the write";
  case ERR_NoSuchTransaction:
    return is_in_doubt ? "" : ", which means that the transaction had been aborted, or had ended with its primary";
  case ERR_FailedToSatisfyReadPreference: return ", which means that no suitable member was found";
  case ERR_WriteConflict: return ", which means that it conflicted with another operation";
  case ERR_InterruptedDueToReplStateChange: return ", which means that the member's role changed";
  case ERR_NotWritablePrimary:
  case ERR_NotPrimaryNoSecondaryOk: return ", which means that the member was not the primary";
  default: return "";
  }
}

static void explain_result(struct explanation *x, int32_t code) {
  const char *time = time_text(x, x->ms);
  if (flag(x, "clientLeft"))
    SAY(x,
        x->running ? "Its client has already closed the connection."
                   : "The request ended after %s, but its connection had closed, so the client got no reply.",
        time);
  else if (code && flag(x, "unacknowledged"))
    SAY(x, "The request failed with %s, but the client had asked for no acknowledgment.",
        doc_str(x->request, "error", ""));
  else if (code)
    SAY(x, "The client got %s%s.", code == x->answered ? "that error" : doc_str(x->request, "error", ""),
        meaning_of(x, code));
  else if (!x->running)
    SAY(x, "The request succeeded after %s%s.", time, flag(x, "partial") ? ", but only with partial results" : "");
}

// Says what this one command did. Whether it is safe to repeat the application's call also depends on the commands
// that the driver sent before and after it, and those need not have records.
static const char *effect_text(const struct explanation *x, const char *applied, int32_t code) {
  if (is(x->command, "commitTransaction")) {
    if (is(applied, "yes")) return "The transaction was committed.";
    if (is(applied, "acknowledged"))
      return "The transaction was committed, but its write concern required no majority.";
    if (is(applied, "no")) return "The transaction was not applied.";
    return is(applied, "unknown") ? "The transaction may have been committed." : NULL;
  }
  if (is(applied, "yes") && doc_i64(x->request, "affected", 1) == 0) return "The write matched no document.";
  if (is(applied, "yes") && (is(x->command, "aggregate") || is(x->command, "mapReduce")))
    return "Its output was written, if it had any.";
  if (is(applied, "yes"))
    return flag(x, "repeated") ? "The write was applied once, because the member recognized it as a retry."
                               : "The write was applied.";
  if (is(applied, "acknowledged"))
    return "The write succeeded, but its write concern required no majority. With --rollbacks, a failover can undo it.";
  if (is(applied, "partly")) return "The write was applied at least in part.";
  if (is(applied, "no")) return flag(x, "retryable") ? "This attempt wrote nothing." : "This command wrote nothing.";
  if (is(applied, "unknown") && flag(x, "unwritten"))
    return "The command had written nothing when this list was made, but it can still take effect.";
  if (is(applied, "unknown"))
    return flag(x, "multi") ? "The write may have been applied to some or all documents."
                            : "The write may have been applied.";
  if (*applied)
    return code ? "A transaction changes nothing until it commits."
                : "The write takes effect only if its transaction commits.";
  if (x->running || flag(x, "transaction") || !(error_is_of_cluster(code) || flag(x, "clientLeft"))) return NULL;
  bool reads = strstr(" find aggregate count distinct getMore ", arena_printf(x->arena, " %s ", x->command));
  return reads ? NULL : "The record does not show whether the command took effect.";
}

static void explain_later(struct explanation *x, const bson_t *later) {
  const char *command = doc_str(later, "command", ""), *error = doc_str(later, "error", NULL);
  const char *result = error ? arena_printf(x->arena, "failed with %s", error) : "succeeded";
  if (!doc_has(later, "code")) result = doc_has(later, "running") ? "is still waiting" : "lost its connection";
  if (is(command, x->command))
    SAY(x, "The driver retried on %s, and that attempt %s.", doc_str(later, "server", ""), result);
  else
    SAY(x, "The commit %s.", result);
}

const char *request_sentences(struct arena *a, const bson_t *request, const bson_t *later, bool on_router) {
  size_t n;
  const bson_t **docs = array_docs(a, request, "steps", &n);
  struct explanation x = {a,
                          request,
                          .server = doc_str(request, "server", ""),
                          .command = doc_str(request, "command", ""),
                          .ms = doc_double(request, "ms", 0),
                          .on_router = on_router,
                          .running = doc_bool(request, "running", false)};
  x.end = x.steps = arena_alloc(a, n * sizeof *x.steps);
  for (const bson_t *d; (d = *docs++);)
    *x.end++ = (struct step){d,
                             doc_str(d, "for", ""),
                             doc_str(d, "on", ""),
                             doc_str(d, "by", ""),
                             doc_str(d, "set", ""),
                             doc_double(d, "start", 0),
                             doc_double(d, "ms", 0),
                             doc_i64(d, "depth", 0),
                             (int32_t)doc_i64(d, "error", 0)};
  bool is_waiting = false;
  for (const struct step *s = x.steps; s < x.end; s++) is_waiting |= is_running(&x, s);
  if (x.running) SAY(&x, "The request is still %s.", is_waiting ? "waiting" : "running");
  x.opening = x.text.len;
  bool is_marked = has_mark(request);
  bool is_slow = x.ms >= LONG_WAIT_MS && !flag(&x, "awaits");
  bool is_ordered = (is_marked || is_slow) && doc_has(request, "orderedRoundTrips") && explain_order(&x);
  for (struct step *s = x.steps; s < x.end; s++) {
    if (s->error && !s->explained && is_call(&x, s))
      explain_failed_call(&x, s);
    else
      explain_wait(&x, s);
  }
  if (!is_ordered && (is_marked || (is_slow && !x.time_is_explained))) explain_round_trips(&x);
  explain_distances(&x);
  if (doc_has(request, "omittedSteps")) SAY(&x, "Further steps were not recorded.");
  int32_t code = (int32_t)doc_i64(request, "code", 0);
  if (code) explain_missing_retry(&x);
  explain_result(&x, code);
  const char *effect = effect_text(&x, doc_str(request, "applied", ""), code);
  if (effect) SAY(&x, "%s", effect);
  if (later) explain_later(&x, later);
  if (!later && flag(&x, "retryable") && error_is_retriable(code))
    SAY(&x, "A driver can retry such a write, and a retry that succeeds quickly is not listed.");
  const char *text = arena_strdup(a, buf_str(&x.text));
  buf_free(&x.text);
  return text;
}

const char *request_heading(struct arena *a, const bson_t *r) {
  bool running = doc_bool(r, "running", false), has_left = doc_bool(r, "clientLeft", false);
  double ms = doc_double(r, "ms", 0);
  const char *slowest = NULL;
  bson_t wait;
  bool is_troubled = doc_i64(r, "code", 0) || has_left;
  for (struct array_reader steps = array_at(r, "steps"); array_next_doc(&steps, &wait);)
    is_troubled |= doc_has(&wait, "error");
  const char *distance = is_troubled ? NULL : distance_heading(a, r);
  if (distance) return distance;
  if (doc_doc(r, "cause", &wait)) return wait_text(a, &wait, doc_str(&wait, "by", ""), "", running);
  for (struct array_reader steps = array_at(r, "steps"); array_next_doc(&steps, &wait);) {
    if (error_is_stale((int32_t)doc_i64(&wait, "error", 0)))
      return arena_printf(a, "%s had a stale routing table.", doc_str(r, "server", ""));
    if (doc_i64(&wait, "error", 0) && doc_i64(&wait, "error", 0) != doc_i64(r, "code", 0))
      return arena_printf(a, "A call to %s failed.", doc_str(&wait, "on", "another daemon"));
    if (is(doc_str(&wait, "for", ""), "reply") && !doc_has(&wait, "count") &&
        doc_double(&wait, "ms", 0) > BSON_MAX(ms / 2, LONG_WAIT_MS))
      slowest = doc_str(&wait, "on", NULL);
  }
  if (doc_i64(r, "code", 0)) return arena_printf(a, "Failed with %s", doc_str(r, "error", "an error"));
  if (doc_bool(r, "repeated", false)) return "A retry of a write that was already applied";
  if (running) return "Still running";
  if (has_mark(r) && !has_left) return "Requested by a comment";
  if (slowest && !doc_bool(r, "awaits", false)) return arena_printf(a, "%s was slow to reply.", slowest);
  return has_left ? "The client left" : ms < LONG_WAIT_MS ? "A short wait or a retry" : "Slow, with no single cause";
}
