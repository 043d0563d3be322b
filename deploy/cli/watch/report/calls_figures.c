#include "deploy/cli/watch/report/calls_figures.h"

#include <stdlib.h>
#include <string.h>

enum {
  MAX_ERRORS = 10,
  ENDING_TICKS = 2, // the calls of an application that ends are canceled together
  GAP_MARGIN_MS = 1000,
};

struct measure {
  struct arena *arena;
  const struct call_tally *tally;
  const struct call_stories *stories;
  const struct call_span *spans;
  size_t n;
  // These have an element for each span, which `outside` and `total` follow.
  struct call_figures *figures;
  struct example_choice *choices;
  size_t positions[CALLS_MAX_APPLICATIONS + 1]; // of the tally's applications in the results
};

static int compare_names(const void *left, const void *right) {
  return strcmp((*(const struct tally_application *const *)left)->name,
                (*(const struct tally_application *const *)right)->name);
}

// Lists the applications that have had a call, and returns their number.
static size_t sort_applications(const struct call_tally *t, const struct tally_application **sorted) {
  size_t n = 0;
  for (size_t i = 0; i < t->n_applications; i++)
    if (t->applications[i].points) sorted[n++] = &t->applications[i];
  qsort(sorted, n, sizeof *sorted, compare_names);
  return n;
}

static bool overlap(struct call_span a, int64_t start_ms, int64_t end_ms) {
  return a.start_ms <= end_ms && start_ms <= a.end_ms;
}

static int64_t tick_ms(const struct call_tally *t, int64_t tick) {
  return t->start_ms + tick * TICK_MS;
}

// --- calls ---

static void add_name(struct arena *a, const char **names, int32_t code) {
  char unnamed[24];
  const char *name = code ? error_code_name(code, unnamed) : "connection closed";
  size_t i = 0;
  while (names[i] && strcmp(names[i], name) != 0) i++;
  if (!names[i] && i < MAX_ERRORS) names[i] = arena_strdup(a, name);
}

static struct call_span time_of(const struct call_tally *t, const struct call_cell *c) {
  return (struct call_span){tick_ms(t, c->key.first_tick), tick_ms(t, c->key.last_tick + 1L) - 1};
}

static bool may_count_twice(const struct call_tally *t, const struct call_cell *c) {
  for (size_t i = 0; c->key.outcome == CALL_ABANDONED && i < t->n_gaps; i++)
    if (overlap(time_of(t, c), t->gaps[i].start_ms - GAP_MARGIN_MS, t->gaps[i].end_ms + GAP_MARGIN_MS)) return true;
  return false;
}

static void add_cell(struct measure *m, size_t row, const struct call_cell *c) {
  struct application_figures *f = &m->figures[row].applications[m->positions[c->key.application]];
  bool is_uncertain = may_count_twice(m->tally, c);
  if (!is_uncertain || c->key.trouble & TROUBLE_SLOW) f->longest_ms = BSON_MAX(f->longest_ms, c->longest_ms);
  if (is_uncertain) return;
  f->calls += c->calls;
  if (c->key.trouble & TROUBLE_RETRIED) f->retried += c->joined;
  // A service that outlives the script is usually in the middle of a write when the observation ends.
  bool began_after_script = c->key.outcome == CALL_UNFINISHED && c->start_ms > m->tally->active.end_ms;
  if (c->key.in_doubt && !began_after_script) f->in_doubt += c->joined;
  switch (c->key.outcome) {
  case CALL_SUCCEEDED: f->waited += c->key.trouble ? BSON_MIN(c->joined, c->calls) : 0; break;
  case CALL_OWN_ERROR:
    f->own_errors += c->joined;
    add_name(m->arena, f->own_error_names, c->key.code);
    break;
  case CALL_FAILED:
  case CALL_LOST:
  case CALL_CANCELED:
    f->failed += c->joined;
    add_name(m->arena, f->errors, c->key.code);
    break;
  case CALL_UNFINISHED: f->unfinished += c->joined; break;
  case CALL_ABANDONED: return;
  }
  example_choice_offer(&m->choices[row], m->stories, c);
}

static bool ends_with_application(const struct call_tally *t, const struct call_cell *c) {
  return c->key.outcome == CALL_CANCELED &&
         c->key.last_tick + ENDING_TICKS >= t->applications[c->key.application].last_start_tick;
}

static void add_calls(struct measure *m) {
  const struct call_tally *t = m->tally;
  for (size_t i = 0; i < t->n_cells; i++) {
    const struct call_cell *c = &t->cells[i];
    struct call_span time = time_of(t, c);
    bool is_outside = true;
    if (ends_with_application(t, c)) continue;
    for (size_t row = 0; row < m->n; row++) {
      if (!overlap(m->spans[row], time.start_ms, time.end_ms)) continue;
      add_cell(m, row, c);
      is_outside = false;
    }
    if (is_outside) add_cell(m, m->n, c);
    add_cell(m, m->n + 1, c);
  }
}

// --- silences ---

// Returns the time until which a silence can count for a span.
static int64_t reach_of(const struct measure *m, const struct call_span *span) {
  int64_t until_ms = INT64_MAX;
  for (const struct call_span *other = m->spans; other < m->spans + m->n; other++)
    if (other->end_ms > span->end_ms) until_ms = BSON_MIN(until_ms, BSON_MAX(other->start_ms, span->end_ms));
  return until_ms;
}

struct silences {
  struct measure *measure;
  const int64_t *reaches; // for each span
  size_t position;
  enum call_kind kind;
};

static void note_silence(const struct silences *s, size_t row, int64_t ms) {
  int64_t *longest = &s->measure->figures[row].applications[s->position].silent_ms[s->kind];
  *longest = BSON_MAX(*longest, ms);
}

// `begun_ms` is the start of the application's first call of this kind.
static void add_silence(const struct silences *s, int64_t start_ms, int64_t end_ms, int64_t begun_ms) {
  const struct measure *m = s->measure;
  start_ms = BSON_MAX(start_ms, m->tally->active.start_ms);
  end_ms = BSON_MIN(end_ms, m->tally->active.end_ms);
  int64_t outside_until_ms = end_ms;
  if (start_ms >= end_ms) return;
  for (size_t row = 0; row < m->n; row++) {
    if (!overlap(m->spans[row], start_ms, end_ms)) continue;
    int64_t ms = BSON_MIN(end_ms, s->reaches[row]) - BSON_MAX(start_ms, m->spans[row].start_ms);
    note_silence(s, row, ms);
    note_silence(s, m->n + 1, ms);
    outside_until_ms = BSON_MIN(outside_until_ms, m->spans[row].start_ms);
  }
  note_silence(s, m->n, outside_until_ms - BSON_MAX(start_ms, begun_ms));
  note_silence(s, m->n + 1, end_ms - BSON_MAX(start_ms, begun_ms));
}

static void add_silences(const struct silences *s, const struct tally_application *app) {
  const struct call_tally *t = s->measure->tally;
  int64_t since_ms = t->start_ms, begun_ms = tick_ms(t, app->first_ticks[s->kind]);
  for (size_t tick = 0; tick < app->capacity; tick++) {
    if (!(app->completions[tick] & 1 << s->kind)) continue;
    add_silence(s, since_ms, tick_ms(t, (int64_t)tick), begun_ms);
    since_ms = tick_ms(t, (int64_t)tick + 1);
  }
  add_silence(s, since_ms, t->end_ms, begun_ms);
}

// --- gaps ---

static bool is_within_spans(const struct measure *m, const struct call_gap *g) {
  int64_t covered_ms = g->start_ms;
  for (size_t i = 0; i < m->n && covered_ms <= g->end_ms; i++) {
    if (m->spans[i].start_ms > covered_ms || m->spans[i].end_ms < covered_ms) continue;
    covered_ms = m->spans[i].end_ms + 1;
    i = SIZE_MAX; // The spans are not sorted, so the search begins again.
  }
  return covered_ms > g->end_ms;
}

static void add_gaps(struct measure *m, size_t row) {
  struct call_figures *f = &m->figures[row];
  size_t capacity = 0;
  for (size_t i = 0; i < m->tally->n_gaps; i++) {
    const struct call_gap *g = &m->tally->gaps[i];
    if (row < m->n ? overlap(m->spans[row], g->start_ms, g->end_ms) : row > m->n || !is_within_spans(m, g))
      ARENA_PUSH(m->arena, f->gaps, f->n_gaps, capacity, *g);
  }
}

// --- the results ---

static struct application_figures empty_figures(struct arena *a, const struct tally_application *app) {
  struct application_figures f = {app->name, .errors = arena_zalloc(a, (MAX_ERRORS + 1) * sizeof *f.errors),
                                  .own_error_names = arena_zalloc(a, (MAX_ERRORS + 1) * sizeof *f.errors)};
  for (size_t kind = 0; kind < CALL_KINDS; kind++) f.silent_ms[kind] = app->first_ticks[kind] < 0 ? -1 : 0;
  return f;
}

struct call_results call_tally_measure(struct arena *a, const struct call_tally *t, const struct call_stories *stories,
                                       const struct call_span *spans, size_t n) {
  struct measure m = {a, t, stories, spans, n};
  m.figures = arena_zalloc(a, (n + 2) * sizeof *m.figures);
  m.choices = arena_zalloc(a, (n + 2) * sizeof *m.choices);
  const struct tally_application *sorted[CALLS_MAX_APPLICATIONS + 1];
  size_t n_applications = sort_applications(t, sorted);
  int64_t *reaches = arena_alloc(a, n * sizeof *reaches);
  for (size_t row = 0; row < n; row++) reaches[row] = reach_of(&m, &spans[row]);
  for (struct call_figures *f = m.figures; f < m.figures + n + 2; f++) {
    f->applications = arena_alloc(a, n_applications * sizeof *f->applications);
    for (size_t i = 0; i < n_applications; i++) f->applications[f->n_applications++] = empty_figures(a, sorted[i]);
  }
  for (size_t i = 0; i < n_applications; i++) {
    m.positions[sorted[i] - t->applications] = i;
    for (enum call_kind kind = 0; kind < CALL_KINDS; kind++)
      if (sorted[i]->first_ticks[kind] >= 0) add_silences(&(struct silences){&m, reaches, i, kind}, sorted[i]);
  }
  add_calls(&m);
  for (size_t row = 0; row < n + 2; row++) {
    add_gaps(&m, row);
    example_choice_finish(a, &m.choices[row], stories, t, &m.figures[row]);
  }
  return (struct call_results){m.figures, m.figures[n], m.figures[n + 1]};
}

// --- time series ---

static double quantile_ms(const struct tally_point *p, double fraction) {
  int64_t total = 0, below = 0;
  size_t bin = 0;
  for (size_t i = 0; i < DURATION_BINS; i++) total += p->bins[i];
  while (bin < DURATION_BINS - 1 && (double)(below += p->bins[bin]) < fraction * (double)total) bin++;
  int64_t bound_us = bin < DURATION_BINS - 1 ? (int64_t)DURATION_BIN_US << bin : INT64_MAX;
  return (double)BSON_MIN(bound_us, p->longest_us) / 1000;
}

struct call_series call_tally_series(struct arena *a, const struct call_tally *t, size_t application,
                                     size_t max_points) {
  const struct tally_application *sorted[CALLS_MAX_APPLICATIONS + 1];
  size_t n_applications = sort_applications(t, sorted);
  int64_t point_ms = (int64_t)t->point_ticks * TICK_MS;
  size_t points = (size_t)((t->end_ms - t->start_ms) / point_ms) + 1, merged = (points + max_points - 1) / max_points;
  struct call_series s = {t->start_ms, point_ms * (int64_t)merged, .n = (points + merged - 1) / merged};
  s.points = arena_zalloc(a, s.n * sizeof *s.points);
  for (size_t i = 0; application < n_applications && i < s.n; i++) {
    struct tally_point sum = {};
    for (size_t k = i * merged; k < (i + 1) * merged && k < SERIES_POINTS; k++)
      tally_point_add(&sum, &sorted[application]->points[k]);
    s.points[i] = (struct call_point){sum.completed, sum.failed, quantile_ms(&sum, 0.5), quantile_ms(&sum, 0.99),
                                      (double)sum.longest_us / 1000};
  }
  return s;
}
