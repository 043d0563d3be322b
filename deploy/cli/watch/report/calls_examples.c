#include "deploy/cli/watch/report/calls_examples.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/control/duration.h"
#include "common/tools/observer/request_text.h"
#include "deploy/cli/watch/requests.h"

enum {
  MAX_STORY_BYTES = 8 << 20,
  STORY_OVERHEAD_BYTES = 160,
  SAME_TIME_MS = 20,
  CLOCK_ERROR_MS = 1000,
};

struct story {
  int64_t start_ms, ms;
  bool is_running;
  size_t subject_bytes; // `text` has the subject, and then the sentences
  char text[];
};

struct call_stories {
  struct map *by_id;
  size_t bytes;
};

static void free_stories(void *by_id) {
  map_free(by_id, free);
}

struct call_stories *call_stories_new(struct arena *a) {
  struct call_stories *s = arena_alloc(a, sizeof *s);
  *s = (struct call_stories){map_new()};
  arena_on_free(a, free_stories, s->by_id);
  return s;
}

void call_stories_add(struct call_stories *s, uint64_t id, const bson_t *request, bool on_router) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct story *old = map_remove(s->by_id, &id, sizeof id);
  if (old) s->bytes -= strlen(old->text) + STORY_OVERHEAD_BYTES;
  free(old);
  // The repetitions of a story must leave room for the first records of later faults.
  if (s->bytes > (doc_has(request, "omitted") ? MAX_STORY_BYTES / 4 : MAX_STORY_BYTES)) return;
  // Without this field, the sentences do not speculate about a retry, whose outcome the call's own sentence gives.
  const char *sentences = request_sentences(a, DOC_WITHOUT(a, request, "retryable"), NULL, on_router);
  const char *subject = request_subject_text(a, request), *text = arena_printf(a, "%s: %s", subject, sentences);
  struct story *story = object_new(sizeof *story + strlen(text) + 1);
  *story = (struct story){doc_i64(request, "start", 0), doc_i64(request, "ms", 0), doc_has(request, "running"),
                          strlen(subject)};
  memcpy(story->text, text, strlen(text) + 1);
  s->bytes += strlen(text) + STORY_OVERHEAD_BYTES;
  (void)map_put(s->by_id, &id, sizeof id, story);
}

// A daemon that has restarted uses the same ids again.
static const struct story *story_of(const struct call_stories *s, const struct call_cell *c) {
  const struct story *story = map_get(s->by_id, &c->example, sizeof c->example);
  bool is_simultaneous = story && story->start_ms <= c->start_ms + c->longest_ms + CLOCK_ERROR_MS &&
                         c->start_ms <= story->start_ms + story->ms + CLOCK_ERROR_MS;
  return is_simultaneous ? story : NULL;
}

// --- choosing ---

static bool has_failed(const struct call_cell *c) {
  return c->key.outcome == CALL_FAILED || c->key.outcome == CALL_LOST || c->key.outcome == CALL_CANCELED;
}

static bool is_similar(const struct call_cell *a, const struct call_cell *b) {
  return a->key.application == b->key.application && a->key.outcome == b->key.outcome && a->key.code == b->key.code &&
         (a->attempts > 1) == (b->attempts > 1);
}

void example_choice_offer(struct example_choice *x, const struct call_stories *s, const struct call_cell *c) {
  if (!c->key.trouble && c->key.outcome <= CALL_OWN_ERROR) return;
  // An explanation makes up for a duration that is a little shorter.
  int64_t rank = ((int64_t)(has_failed(c) ? 2 : c->key.outcome == CALL_UNFINISHED) << 40) +
                 (c->longest_ms + 1L) * (story_of(s, c) ? 3 : 2);
  size_t slot = 0;
  for (size_t i = 0; i < MAX_CALL_EXAMPLES; i++) {
    bool replaces = x->cells[i] && is_similar(x->cells[i], c);
    if (replaces || x->ranks[i] < x->ranks[slot]) slot = i;
    if (replaces) break;
  }
  if (rank <= x->ranks[slot]) return;
  x->cells[slot] = c;
  x->ranks[slot] = rank;
}

// --- explaining ---

static const char *outcome_text(struct arena *a, const struct call_cell *c) {
  char unnamed[24];
  const char *error = error_code_name(c->key.code, unnamed);
  const char *time = duration_text(a, BSON_MAX(c->longest_ms, 1));
  if (c->attempts > 1) time = arena_printf(a, "%s and %u attempts", time, c->attempts);
  if (c->key.outcome == CALL_SUCCEEDED) return arena_printf(a, "The call succeeded after %s.", time);
  if (c->key.outcome == CALL_UNFINISHED)
    return arena_printf(a, "The call had no reply after %s, when it was last seen.", time);
  if (c->key.outcome == CALL_LOST)
    return arena_printf(a, "The call had no reply after %s, when its daemon was lost, and no retry followed.", time);
  if (!c->key.code)
    return arena_printf(a, "The call ended without a reply after %s, when its connection closed.", time);
  return arena_printf(a, "The call %s with %s after %s.", has_failed(c) ? "failed" : "ended", error, time);
}

static const char *example_text(struct arena *a, const struct story *story, const struct call_cell *c,
                                const char *app) {
  const char *outcome = outcome_text(a, c), *doubt = c->key.in_doubt ? " Its write may have been applied." : "";
  if (!story) return arena_printf(a, "A call%s%s: %s%s", *app ? " by " : "", app, outcome, doubt);
  bool is_single = c->attempts == 1;
  // The sentences about a running attempt are true only if nothing later is known.
  if (story->is_running && !(is_single && c->key.outcome == CALL_UNFINISHED))
    return arena_printf(a, "%.*s: %s%s", (int)story->subject_bytes, story->text, outcome, doubt);
  bool has_reply = c->key.code || c->key.outcome == CALL_SUCCEEDED;
  if (is_single && has_reply && c->longest_ms < story->ms + SAME_TIME_MS) return arena_strdup(a, story->text);
  return arena_printf(a, "%s %s%s%s", story->text,
                      is_single ? "" : "Its session repeated the command, which counts as a retry. ", outcome,
                      is_single ? "" : doubt);
}

void example_choice_finish(struct arena *a, struct example_choice *x, const struct call_stories *s,
                           const struct call_tally *t, struct call_figures *f) {
  f->examples = arena_alloc(a, MAX_CALL_EXAMPLES * sizeof *f->examples);
  for (;;) {
    size_t best = 0;
    for (size_t i = 1; i < MAX_CALL_EXAMPLES; i++)
      if (x->ranks[i] > x->ranks[best]) best = i;
    if (!x->ranks[best]) return;
    const struct call_cell *c = x->cells[best];
    const char *app = t->applications[c->key.application].name;
    f->examples[f->n_examples++] =
        (struct call_example){c->start_ms, c->longest_ms, app, example_text(a, story_of(s, c), c, app)};
    x->ranks[best] = 0;
  }
}
