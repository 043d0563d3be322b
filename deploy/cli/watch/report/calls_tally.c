#include "deploy/cli/watch/report/calls_tally.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/fast_hash.h"
#include "common/net/loop/trace.h"

enum { MAX_CELLS = 1 << 18, RECENT_CELLS = 1 << 14, MAX_GAPS = 4096, SAME_GAP_MS = 1000 };
enum {
  UNSEEN_TICKS = 3, // a process can live this long after its last reply
  RETRY_MS = 1000,  // a retry can come this long after the application's other calls
};

static void free_tally(void *tally) {
  struct call_tally *t = tally;
  for (size_t i = 0; i < t->n_applications; i++) free(t->applications[i].completions);
  free(t->cells);
}

struct call_tally *call_tally_new(struct arena *a, int64_t start_ms, int64_t start_us) {
  struct call_tally *t = arena_alloc(a, sizeof *t);
  *t = (struct call_tally){a, start_ms, start_us, .point_ticks = 1, .grains = {1, 1}};
  t->recent = arena_zalloc(a, RECENT_CELLS * sizeof *t->recent);
  arena_on_free(a, free_tally, t);
  return t;
}

uint8_t call_tally_application(struct call_tally *t, const char *name) {
  size_t named = 0;
  if (!name) name = CALLS_FURTHER_APPLICATIONS;
  for (size_t i = 0; i < t->n_applications; i++) {
    if (!strcmp(t->applications[i].name, name)) return (uint8_t)i;
    named += strcmp(t->applications[i].name, CALLS_FURTHER_APPLICATIONS) != 0;
  }
  if (named == CALLS_MAX_APPLICATIONS && strcmp(name, CALLS_FURTHER_APPLICATIONS) != 0)
    return call_tally_application(t, NULL);
  t->applications[t->n_applications] =
      (struct tally_application){arena_strdup(t->arena, name), .first_ticks = {-1, -1, -1, -1}};
  return (uint8_t)t->n_applications++;
}

static int64_t wall_ms(const struct call_tally *t, int64_t us) {
  return t->start_ms + (us - t->start_us) / 1000;
}

static uint32_t tick_of(const struct call_tally *t, int64_t us) {
  return (uint32_t)(BSON_MAX(us - t->start_us, 0) / (TICK_MS * 1000L));
}

void call_tally_gap(struct call_tally *t, int64_t start_us, int64_t end_us, const char *text) {
  struct call_gap gap = {BSON_MAX(wall_ms(t, start_us), t->start_ms), wall_ms(t, end_us)};
  for (size_t i = t->n_gaps; i-- > 0;) {
    struct call_gap *g = &t->gaps[i];
    if (strcmp(g->text, text) != 0) continue;
    gap.text = g->text;
    if (g->end_ms + SAME_GAP_MS < gap.start_ms && t->n_gaps < MAX_GAPS) break;
    *g = (struct call_gap){BSON_MIN(g->start_ms, gap.start_ms), BSON_MAX(g->end_ms, gap.end_ms), g->text};
    return;
  }
  if (!gap.text) gap.text = arena_strdup(t->arena, text);
  ARENA_PUSH(t->arena, t->gaps, t->n_gaps, t->gaps_capacity, gap);
}

void call_tally_gap_of(struct call_tally *t, uint8_t application, int64_t start_us, int64_t end_us,
                       const char *predicate) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  call_tally_gap(t, start_us, end_us,
                 arena_printf(a, "%s %s", application_name(t->applications[application].name), predicate));
}

void call_tally_unobserved(struct call_tally *t, int64_t start_us, int64_t end_us) {
  struct call_span span = {wall_ms(t, start_us), wall_ms(t, end_us)};
  if (t->n_unobserved == MAX_GAPS) {
    struct call_span last = t->unobserved[--t->n_unobserved];
    span = (struct call_span){BSON_MIN(last.start_ms, span.start_ms), BSON_MAX(last.end_ms, span.end_ms)};
  }
  ARENA_PUSH(t->arena, t->unobserved, t->n_unobserved, t->unobserved_capacity, span);
}

// --- cells ---

static bool is_troubled(const struct cell_key *k) {
  return k->trouble || k->outcome > CALL_OWN_ERROR;
}

// Moves the ticks to the middle of their intervals, so that the errors at the two ends of a span cancel out.
static void round_ticks(const struct call_tally *t, struct cell_key *k) {
  uint32_t grain = t->grains[is_troubled(k)];
  k->first_tick = (k->first_tick & ~(grain - 1)) + grain / 2;
  k->last_tick = (k->last_tick & ~(grain - 1)) + grain / 2;
}

static void add_cell(struct call_cell *to, const struct call_cell *from) {
  uint32_t calls = to->calls + from->calls, joined = to->joined + from->joined;
  if (from->longest_ms > to->longest_ms) *to = *from;
  to->calls = calls;
  to->joined = joined;
}

static int compare_keys(const void *left, const void *right) {
  return memcmp(left, right, sizeof(struct cell_key));
}

// Returns the number of troubled cells.
static size_t merge_cells(struct call_tally *t) {
  size_t n = 0, troubled = 0;
  for (size_t i = 0; i < t->n_cells; i++) round_ticks(t, &t->cells[i].key);
  qsort(t->cells, t->n_cells, sizeof *t->cells, compare_keys);
  for (size_t i = 0; i < t->n_cells; i++) {
    if (n && !compare_keys(&t->cells[n - 1], &t->cells[i])) {
      add_cell(&t->cells[n - 1], &t->cells[i]);
    } else {
      troubled += is_troubled(&t->cells[i].key);
      t->cells[n++] = t->cells[i];
    }
  }
  t->n_cells = n;
  return troubled;
}

// An application can make the server return any error code. If the codes alone fill the cells, they are given up.
static void make_room(struct call_tally *t) {
  enum { MAX_GRAIN = 1 << 12 };
  for (size_t troubled = merge_cells(t); t->n_cells > (size_t)MAX_CELLS / 4 * 3; troubled = merge_cells(t)) {
    uint32_t *grain = &t->grains[troubled > MAX_CELLS / 2];
    for (size_t i = 0; *grain >= MAX_GRAIN && i < t->n_cells; i++)
      if (t->cells[i].key.code) t->cells[i].key.code = ERR_UnknownError;
    *grain *= 2;
  }
}

static void count_in_cell(struct call_tally *t, const struct joined_call *call) {
  int64_t us = call->end_us - call->start_us;
  uint8_t trouble = (us >= TRACE_SLOW_US ? TROUBLE_SLOW : 0) | (call->attempts > 1 ? TROUBLE_RETRIED : 0);
  struct call_cell cell = {{tick_of(t, call->start_us), tick_of(t, call->end_us), call->code, call->application,
                            call->outcome, call->in_doubt, trouble},
                           call->count,
                           1,
                           (uint32_t)((us + 999) / 1000),
                           call->attempts,
                           wall_ms(t, call->start_us),
                           call->example};
  uint64_t words[2];
  static_assert(sizeof words == sizeof cell.key);
  if (t->n_cells == MAX_CELLS) make_room(t);
  round_ticks(t, &cell.key);
  memcpy(words, &cell.key, sizeof words);
  uint32_t *recent = &t->recent[hash_mix(hash_mix(words[0]) ^ words[1]) % RECENT_CELLS];
  if (*recent < t->n_cells && !compare_keys(&t->cells[*recent], &cell)) {
    add_cell(&t->cells[*recent], &cell);
  } else {
    *recent = (uint32_t)t->n_cells;
    ARRAY_PUSH(t->cells, t->n_cells, t->cells_capacity, cell);
  }
}

// --- time series ---

void tally_point_add(struct tally_point *to, const struct tally_point *from) {
  to->completed += from->completed;
  to->failed += from->failed;
  to->longest_us = BSON_MAX(to->longest_us, from->longest_us);
  for (size_t i = 0; i < DURATION_BINS; i++) to->bins[i] += from->bins[i];
}

static void halve_series(struct call_tally *t) {
  t->point_ticks *= 2;
  for (const struct tally_application *app = t->applications; app < t->applications + t->n_applications; app++) {
    for (size_t i = 1; app->points && i < SERIES_POINTS; i++) {
      tally_point_add(&app->points[i / 2], &app->points[i]);
      app->points[i] = (struct tally_point){};
    }
  }
}

static void count_in_series(struct call_tally *t, struct tally_application *app, const struct joined_call *call) {
  uint32_t tick = tick_of(t, call->end_us);
  int64_t us = call->end_us - call->start_us;
  while (tick / t->point_ticks >= SERIES_POINTS) halve_series(t);
  struct tally_point *p = &app->points[tick / t->point_ticks];
  if (call->outcome <= CALL_OWN_ERROR) p->completed += call->count;
  p->failed += call->outcome == CALL_FAILED || call->outcome == CALL_LOST;
  p->longest_us = BSON_MAX(p->longest_us, us);
  p->bins[BSON_MIN(64 - __builtin_clzg((uint64_t)us / DURATION_BIN_US, 64), DURATION_BINS - 1)]++;
}

// --- a call ---

static void note_start(struct tally_application *app, enum call_kind kind, uint32_t tick) {
  if (app->first_ticks[kind] < 0 || tick < app->first_ticks[kind]) app->first_ticks[kind] = tick;
}

static void count_call(struct call_tally *t, const struct joined_call *call) {
  struct tally_application *app = &t->applications[call->application];
  uint32_t first_tick = tick_of(t, call->start_us), last_tick = tick_of(t, call->end_us);
  if (!app->points) app->points = arena_zalloc(t->arena, SERIES_POINTS * sizeof *app->points);
  note_start(app, call->kind, first_tick);
  note_start(app, CALL_ANY, first_tick);
  app->last_start_tick = BSON_MAX(app->last_start_tick, first_tick);
  if (call->has_result) {
    app->completions = array_grow(app->completions, &app->capacity, last_tick + 1, 1);
    app->completions[last_tick] |= (uint8_t)(1 << call->kind | 1 << CALL_ANY);
  }
  // A stream that has returned no event shows only that it exists, unless the reply was late.
  if (!call->count && call->end_us - call->start_us < TRACE_SLOW_US) return;
  count_in_cell(t, call);
  count_in_series(t, app, call);
}

void call_tally_add(void *tally, const struct joined_call *call) {
  struct call_tally *t = tally;
  if (call->may_hide_failure)
    call_tally_gap_of(
        t, call->application, call->start_us, call->end_us,
        call->kind == CALL_READS
            ? "repeated a read after an error, so a failure is missing if it has retryReads=false."
            : "sent a transaction that may have been a retry or a new call, so a failure may be missing.");
  if (call->may_have_retry)
    call_tally_gap_of(t, call->application, call->start_us, call->end_us,
                      "has a call that counts as failed, although its session's next call may have been a retry.");
  if (call->outcome == CALL_LOST && call->is_retryable)
    ARENA_PUSH(t->arena, t->lost, t->n_lost, t->lost_capacity, *call);
  else
    count_call(t, call);
}

// A driver retries as soon as it has a server. The retry is therefore certain not to have come if the application has been served
// again, and all daemons were observed until shortly after that.
static bool has_missed_its_retry(const struct call_tally *t, const struct joined_call *call) {
  const struct tally_application *app = &t->applications[call->application];
  size_t tick = tick_of(t, call->end_us) + UNSEEN_TICKS;
  while (tick < app->capacity && !(app->completions[tick] & 1 << call->kind)) tick++;
  int64_t lost_ms = wall_ms(t, call->end_us), due_ms = t->start_ms + (int64_t)tick * TICK_MS + RETRY_MS;
  for (size_t i = 0; i < t->n_unobserved; i++)
    if (t->unobserved[i].start_ms <= due_ms && t->unobserved[i].end_ms >= lost_ms) return false;
  return tick < app->capacity && due_ms < t->end_ms;
}

void call_tally_finish(struct call_tally *t, int64_t end_ms, struct call_span active) {
  t->end_ms = end_ms;
  t->active = active;
  for (size_t i = 0; i < t->n_lost; i++) {
    if (!has_missed_its_retry(t, &t->lost[i])) t->lost[i].outcome = CALL_UNFINISHED;
    count_call(t, &t->lost[i]);
  }
}
