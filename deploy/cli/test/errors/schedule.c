#include "deploy/cli/test/errors/schedule.h"

#include <string.h>

#include "common/bson/doc_array.h"

enum {
  ORDINARY_RUNS = 10, // these runs postpone nothing
  MAX_RUNS = 20,
  MAX_ATTEMPTS = 3,   // for an operation whose process ends before the error arrives
  GUESSED_STEPS = 10, // the first guess at the remaining length of a set-up
};

// The steps of one set-up usually agree in one of these properties. The most reliable one is first.
enum property { TEST_LINE, OUTERMOST_FILE, COMMAND_NAME, PROPERTIES };

// Consecutive operations that were due, but did not occur after the failure of their predecessor.
struct hidden_operations {
  const struct known_operation *predecessor;
  struct known_operation **all;
  size_t n;
};

bool operation_is_due(const struct known_operation *x) {
  return !x->is_tried && !x->has_failed && !x->is_postponed && x->attempts < MAX_ATTEMPTS;
}

size_t schedule_count_due(const struct schedule *s) {
  size_t n = 0;
  for (size_t i = 0; i < s->n; i++) n += operation_is_due(s->operations[i]);
  return n;
}

size_t schedule_count_remaining(const struct schedule *s) {
  size_t n = schedule_count_due(s);
  for (size_t i = 0; i < s->n; i++) n += s->operations[i]->is_postponed;
  return n;
}

static size_t remaining_runs(const struct schedule *s) {
  return (size_t)(MAX_RUNS - s->runs);
}

// Returns "" if the property is unknown.
static const char *property_of(struct arena *a, const struct known_operation *x, enum property p) {
  if (p != OUTERMOST_FILE) return doc_str(x->entry, p == TEST_LINE ? "test" : "command", "");
  size_t n;
  const bson_t **frames = array_docs(a, x->entry, "frames", &n);
  return n ? doc_str(frames[n - 1], "file", "") : "";
}

// Estimates how many of the hidden operations belong to the set-up. If a set-up is still in the way after a
// postponement, that estimate was too low, so the bounds double each time.
static size_t count_steps(struct arena *a, const struct hidden_operations *h, int postponements) {
  size_t factor = (size_t)1 << postponements;
  for (enum property p = 0; p < PROPERTIES; p++) {
    const char *value = property_of(a, h->predecessor, p);
    size_t n = 0;
    while (*value && n < h->n && !strcmp(property_of(a, h->all[n], p), value)) n++;
    if (n >= factor && n < h->n) return n;
  }
  return BSON_MIN(GUESSED_STEPS * factor, h->n / 2);
}

// If a failure hides only a few operations, the remaining runs reach all of them without help.
static void postpone_set_ups(struct arena *a, struct schedule *s) {
  struct hidden_operations h = {.all = arena_alloc(a, s->n * sizeof(struct known_operation *))};
  size_t postponed = 0;
  for (size_t i = 0; i < s->n; i++) {
    if (!s->operations[i]->has_failed) continue;
    h.predecessor = s->operations[i];
    h.n = 0;
    for (size_t k = i + 1; k < s->n && !s->operations[k]->has_failed; k++)
      if (operation_is_due(s->operations[k])) h.all[h.n++] = s->operations[k];
    size_t steps = h.n > remaining_runs(s) ? count_steps(a, &h, s->postponements) : 0;
    for (size_t k = 0; k < steps; k++) h.all[k]->is_postponed = true;
    postponed += steps;
  }
  if (!postponed) return;
  s->postponements++;
  s->last_postponed = postponed;
}

// The last operations return first, because they belong to the tests if an estimate was too high. Returns false if no
// operation is postponed.
static bool resume_postponed(struct schedule *s) {
  size_t limit = BSON_MAX(remaining_runs(s), s->last_postponed / 2), n = 0;
  for (size_t i = s->n; i > 0 && n < limit; i--) {
    n += s->operations[i - 1]->is_postponed;
    s->operations[i - 1]->is_postponed = false;
  }
  return n > 0;
}

void schedule_end_run(struct arena *a, struct schedule *s) {
  if (++s->runs >= ORDINARY_RUNS) postpone_set_ups(a, s);
  s->is_stuck = true;
  for (size_t i = 0; i < s->n; i++) {
    s->is_stuck &= !s->operations[i]->has_failed;
    s->operations[i]->has_failed = false;
  }
  if ((s->is_stuck || !schedule_count_due(s)) && resume_postponed(s)) s->is_stuck = false;
}

bool schedule_continues(const struct schedule *s) {
  return !s->is_stuck && remaining_runs(s) && schedule_count_due(s);
}
