#include "deploy/cli/plan/reasons.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/shape.h"
#include "common/workload/statements.h"
#include "deploy/cli/plan/verdict.h"
#include "deploy/cli/plan/warnings.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

static const double VISIBLE_GAIN = 0.05; // in the share of the work

static void add_figures(struct arena *a, const char **text, const struct collection_plan *c,
                        const struct candidate *x) {
  const struct layout *l = &x->layouts[0];
  const char *targeted = arena_printf(a, ", and %s of the queries go to one shard", percent_text(a, l->targeted));
  if (x->problems[PROBLEM_ARRAY_KEY]) return;
  add_sentence(a, text, "With %s, the busiest of %zu shards gets %s of the %s%s.", x->text, l->shards,
               percent_text(a, l->load), c->queries ? "operations" : "inserts", c->queries ? targeted : "");
}

// Returns the explanation of the problem that counts most against a key, or NULL.
static const char *main_problem(const struct candidate *x) {
  static const enum problem_kind order[] = {PROBLEM_ARRAY_KEY,     PROBLEM_UNIQUE_INDEX,  PROBLEM_REJECTED,
                                            PROBLEM_MONOTONIC_KEY, PROBLEM_UNKNOWN_ORDER, PROBLEM_HOT_SHARD,
                                            PROBLEM_BROADCASTS};
  if (x->flaws) return x->problems[__builtin_ctz(x->flaws)];
  for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
    if (x->problems[order[i]]) return x->problems[order[i]];
  }
  return NULL;
}

static void add_assessment(struct arena *a, const char **text, const struct collection_plan *c,
                           const struct candidate *x) {
  add_figures(a, text, c, x);
  if (main_problem(x)) add_sentence(a, text, "%s", main_problem(x));
}

// A reader who sees a better figure in the table needs to know why that key lost.
static void explain_lighter_key(struct arena *a, const char **text, const struct collection_plan *c) {
  for (const struct candidate *x = c->candidates; x < c->candidates + c->n_candidates; x++) {
    bool is_lighter = c->recommended->layouts[0].load - x->layouts[0].load >= VISIBLE_GAIN;
    if (!is_lighter || x == c->current || (!x->flaws && !x->concentrates_inserts)) continue;
    add_sentence(a, text, "%s has less work, but it is ruled out. %s", x->text, main_problem(x));
    return;
  }
}

static void explain_recommendation(struct arena *a, const char **text, const struct collection_plan *c) {
  add_assessment(a, text, c, c->recommended);
  if (!c->queries)
    add_sentence(a, text, "The input has only inserts, so this holds only if the collection is rarely read.");
  else if (c->recommended->problems[PROBLEM_BROADCASTS])
    add_sentence(a, text, "That is tolerable only because most logged operations are inserts.");
  explain_lighter_key(a, text, c);
}

static void explain_choice(struct arena *a, const char **text, const struct collection_plan *c) {
  const struct candidate *first = c->choices[0], *second = c->choices[1];
  add_figures(a, text, c, first);
  if (!second->concentrates_inserts) {
    add_figures(a, text, c, second);
    add_sentence(a, text,
                 "Each key broadcasts queries that the other one targets. Choose the key whose queries matter more.");
    return;
  }
  add_assessment(a, text, c, second);
  add_sentence(a, text, "Choose %s only if one shard can take all inserts. Otherwise choose %s, which spreads them.",
               second->text, first->text);
  if (!c->inserts) add_sentence(a, text, "The input does not show how frequent inserts are.");
}

static void explain_rejection(struct arena *a, const char **text, const struct collection_plan *c) {
  add_sentence(a, text,
               "MongoDB rejects every candidate. A shard key must be a prefix of each unique index and must "
               "contain no array.");
  for (bson_iter_t it = doc_iter(c->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_bool(spec, "unique", false))
      add_sentence(a, text, "The index %s is unique%s.", pattern_text(a, part_at(a, spec, "key")),
                   is_collated(spec, NULL) ? " and has a collation" : "");
  }
}

// Describes the key that ranks first, and also the key that the queries suggest if that is another one.
static void explain_lack_of_key(struct arena *a, const char **text, const struct collection_plan *c) {
  const struct candidate *first = c->candidates, *most_queried = first;
  if (!c->n_candidates || first->is_rejected) {
    explain_rejection(a, text, c);
    return;
  }
  for (const struct candidate *x = first; x < first + c->n_candidates; x++) {
    if (!x->is_rejected && x->broadcast_share < most_queried->broadcast_share) most_queried = x;
  }
  add_assessment(a, text, c, first);
  if (most_queried != first) add_assessment(a, text, c, most_queried);
}

static void explain_lack_of_evidence(struct arena *a, const char **text, const struct collection_plan *c) {
  static const char *const biases[BIASES] = {
      [BIAS_SLOW] = "Slow queries say little about the frequent ones, so they cannot justify a key.",
      [BIAS_FILTER] = "The queries that a profiler filter selects cannot justify a key.",
      [BIAS_SHARD] = "A shard sees every broadcast, but only its part of the targeted queries.",
      [BIAS_SECONDARY] = "The reads of a secondary cannot justify a key. Add a sample from the primary."};
  if (c->evidence.bias)
    add_sentence(a, text, "%s", biases[c->evidence.bias]);
  else if (!has_enough_operations(c))
    add_sentence(a, text, "%s has %s on it, and a verdict needs %d.",
                 c->evidence.ignored_slow ? "The fair sample" : "The input", queries_text(a, c->queries),
                 ENOUGH_OPERATIONS);
  if (!c->has_data)
    add_sentence(a, text, "Its size, its values and its indexes are unknown. Pass a dump of it with --dump.");
  else if (c->documents < ENOUGH_SAMPLES)
    add_sentence(a, text, "The dump has only %s, and a verdict needs %d.", text_count(a, c->documents, "document"),
                 ENOUGH_SAMPLES);
  if (c->should_shard) add_sentence(a, text, "So far, %s ranks first.", c->candidates[0].text);
}

static const char *reason_to_leave(const struct collection_plan *c) {
  if (c->is_capped) return "Leave it unsharded, because a capped collection cannot be sharded.";
  return c->current_key ? "It fits into a few chunks, so its key hardly matters."
                        : "Leave it unsharded, because it fits into a few chunks.";
}

static void compare_with_current(struct arena *a, const char **text, const struct collection_plan *c) {
  if (c->current && c->current == c->recommended) {
    add_sentence(a, text, "No other key gains enough to justify resharding.");
    return;
  }
  add_sentence(a, text, "The current key is %s.", pattern_text(a, c->current_key));
  if (c->verdict == VERDICT_LEAVE_UNSHARDED || c->verdict == VERDICT_NOT_ENOUGH_EVIDENCE) return;
  if (!c->current)
    add_sentence(a, text, "It was not evaluated. To compare it, pass it with --shardKey.");
  else if (c->current != c->candidates && c->current != c->choices[1])
    add_assessment(a, text, c, c->current);
}

// --- the remedy ---

#define SAMPLE_SETTINGS "slowms: 0, sampleRate: 0.01"
#define AFTERWARDS                                                                                                     \
  "After a period of typical work, pass the logs with --queries, and restore the slowms and sampleRate of the "        \
  "command's reply. If the server has little traffic, use a higher sampleRate."

static const struct remedy *remedy_for(struct arena *a, const struct collection_plan *c) {
  static const struct remedy
      anywhere =
          {"To record a fair sample, run the following command on each router or, if there is none, on each member "
           "that serves queries. " AFTERWARDS,
           "db.setProfilingLevel(0, {" SAMPLE_SETTINGS "})"},
      at_router = {"Pass an export of $listSampledQueries, or the log of each router (mongos). To record a fair sample "
                   "there, run the following command on each router. " AFTERWARDS,
                   "db.setProfilingLevel(0, {" SAMPLE_SETTINGS "})"};
  if (c->evidence.bias != BIAS_FILTER) return c->current_key || c->evidence.bias == BIAS_SHARD ? &at_router : &anywhere;
  __attribute__((cleanup(buf_cleanup))) struct buf db = {0};
  struct remedy *r = arena_memdup(a, &anywhere, sizeof anywhere);
  text_add_quoted(&db, arena_strndup(a, c->evidence.ns, strcspn(c->evidence.ns, ".")));
  r->command = arena_printf(a, "db.getSiblingDB(%s).setProfilingLevel(0, {" SAMPLE_SETTINGS ", filter: \"unset\"})",
                            buf_str(&db));
  return r;
}

static void keep_warnings(struct arena *a, const struct plan *p, struct collection_plan *c) {
  struct warnings w = warnings_of_verdict(a, p, c);
  const char *text = NULL, *labels = NULL;
  for (size_t i = 0; i < w.n; i++) {
    const char *label = w.all[i].label;
    add_sentence(a, &text, "%s", w.all[i].text);
    if (label && !(labels && strstr(labels, label))) labels = labels ? arena_printf(a, "%s, %s", labels, label) : label;
  }
  c->warning = text ? arena_strdup(p->arena, text) : NULL;
  c->warning_labels = labels ? arena_strdup(p->arena, labels) : NULL;
}

void explain_verdict(const struct plan *p, struct collection_plan *c) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *reason = NULL;
  switch (c->verdict) {
  case VERDICT_RECOMMENDED: explain_recommendation(a, &reason, c); break;
  case VERDICT_CHOICE: explain_choice(a, &reason, c); break;
  case VERDICT_NO_GOOD_KEY: explain_lack_of_key(a, &reason, c); break;
  case VERDICT_NOT_ENOUGH_EVIDENCE: explain_lack_of_evidence(a, &reason, c); break;
  default: reason = reason_to_leave(c);
  }
  if (c->current_key) compare_with_current(a, &reason, c);
  if (c->blocked) {
    if (!c->n_candidates || c->candidates[0].is_rejected || c->candidates[0].position != c->blocked->position) {
      add_sentence(a, &reason, "A better key needs a change first.");
      add_figures(a, &reason, c, c->blocked);
    }
    add_sentence(a, &reason, "%s", c->blocked->change);
  }
  c->reason = arena_strdup(p->arena, reason);
  if (c->verdict == VERDICT_NOT_ENOUGH_EVIDENCE && (c->evidence.bias || !has_enough_operations(c)))
    c->remedy = remedy_for(p->arena, c);
  keep_warnings(a, p, c);
}
