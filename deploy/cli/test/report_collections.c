// Puts the router's advice on shard keys into words.
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { NAMED_PLACES = 3 };

// Shows 0% only for none and 100% only for all.
static int percent(double share) {
  int rounded = (int)lround(share * 100);
  return rounded == 0 && share > 0 ? 1 : rounded == 100 && share < 1 ? 99 : rounded;
}

struct reader {
  struct arena *arena;
  const bson_t *doc, *best; // `best` is the first suggestion, or NULL
  struct collection_summary *c;
  struct sentences details, remaining;
};

// --- the operations that a key does not serve ---

static bool shares_line(struct arena *a, const bson_t *const *operations, const bson_t *operation) {
  const char *line = position_text(a, part_at(a, operation, "sites.0"));
  for (; *operations; operations++)
    if (*operations != operation && !strcmp(line, position_text(a, part_at(a, *operations, "sites.0")))) return true;
  return false;
}

// A place is a source line, or a query if its line is unknown. A wrapper's line is shown with its callers.
static const char *places_text(struct reader *x, const bson_t *const *operations, size_t *n) {
  struct arena *a = x->arena;
  struct sentences names = {0};
  struct map *seen = map_in_arena(a);
  for (const bson_t *const *all = operations; *operations; operations++) {
    struct sites sites = {0};
    sites_add(a, &sites, *operations);
    for (size_t i = 0; i < (sites.n ? sites.n : 1); i++) {
      const char *name = sites.n ? sites_text(a, &(struct sites){&sites.all[i], 1}, 1) : operation_text(a, *operations);
      const char *callers = sites.n && !i && shares_line(a, all, *operations) ? callers_text(a, *operations) : "";
      if (*callers) name = arena_printf(a, "%s (%s)", name, callers);
      const char *identity = sites.n ? name : finding_group(a, *operations);
      if (!map_puts(seen, identity, seen)) sentences_add(a, &names, name);
    }
  }
  const char *text = "";
  for (size_t i = 0; i < names.n && i < NAMED_PLACES; i++)
    text = arena_printf(a, "%s%s%s", text, i ? ", " : "", names.all[i]);
  *n = names.n;
  return names.n > NAMED_PLACES ? arena_printf(a, "%s, ...", text) : text;
}

static void read_broadcasts(struct reader *x, const bson_t *doc) {
  struct arena *a = x->arena;
  size_t n, places;
  const bson_t **all = array_docs(a, doc, "broadcasts", &n);
  if (!n) return;
  const char *text = places_text(x, all, &places);
  sentences_add(a, &x->details,
                arena_printf(a, "%s would still query every shard: %s", text_count(a, (int64_t)places, "place"), text));
  for (size_t i = 0; i < n; i++) {
    struct sites sites = {0};
    sites_add(a, &sites, all[i]);
    sentences_add(
        a, &x->remaining,
        arena_printf(a, "%s%s%s", sites_text(a, &sites, SIZE_MAX), sites.n ? ": " : "", operation_text(a, all[i])));
  }
}

// --- advice ---

static const char *benefit_text(const struct reader *x) {
  return arena_printf(x->arena, "%s would target %d%% of %s", shape_text(x->arena, part_at(x->arena, x->best, "key")),
                      percent(doc_double(x->best, "targetedShare", 0)),
                      text_count(x->arena, x->c->operations, "operation"));
}

static const char *targeting_text(const struct reader *x) {
  const struct collection_summary *c = x->c;
  const char *key = shape_text(x->arena, part_at(x->arena, x->doc, "key"));
  if (!c->operations) return arena_printf(x->arena, "%s has met no reads, updates or deletes.", key);
  return arena_printf(x->arena, "%s targets %d%% of %s.", key, percent((double)c->targeted / (double)c->operations),
                      text_count(x->arena, c->operations, "operation"));
}

static void advise_key(struct reader *x, bool is_blocked) {
  struct arena *a = x->arena;
  struct collection_summary *c = x->c;
  double one = doc_double(x->best, "targetedShare", 0), several = doc_double(x->best, "severalKeysShare", 0);
  int64_t shared_by = doc_i64(x->best, "sharedBy", 0);
  size_t n;
  c->advice = arena_printf(
      a, "%s.%s", benefit_text(x),
      shared_by > 1 ? arena_printf(a, " %s share this field.", text_count(a, shared_by, "collection")) : "");
  if (c->is_sharded && !c->is_probe)
    sentences_add(a, &x->details, arena_printf(a, "The current key %s", targeting_text(x)));
  c->targeted = lround(one * (double)c->operations);
  c->broadcast = c->operations - lround(fmin(one + several, 1) * (double)c->operations);
  c->has_better_key = true;
  if (is_blocked) {
    const char *places = places_text(x, array_docs(a, x->best, "blockedBy", &n), &n);
    sentences_add(
        a, &x->details,
        arena_printf(a, "First rewrite the updateMany that changes this key, because it would fail: %s", places));
  } else if (!doc_bool(x->best, "addsFindings", false)) {
    c->best_key = part_at(a, x->best, "key");
  }
  read_broadcasts(x, x->best);
  if (!is_blocked && !c->best_key)
    sentences_add(a, &x->details, "--saveKeys omits this key until those places use it.");
  if (!is_blocked) sentences_add_array(a, &x->details, x->best, "warnings");
}

// Mentions the unique indexes only if they are the sole obstacle to the candidate.
static void read_blocked_candidate(struct reader *x) {
  struct arena *a = x->arena;
  const bson_t *candidate = part_at(a, x->doc, "candidate");
  const char *indexes = "";
  size_t n;
  for (const bson_t **index = array_docs(a, candidate, "blockingIndexes", &n); *index; index++)
    indexes = arena_printf(a, "%s%s%s", indexes, *indexes ? " and " : "", shape_text(a, *index));
  if (!n || doc_has(candidate, "doubt")) return;
  sentences_add(a, &x->details,
                arena_printf(a, "%s would target %d%% of the operations, but the unique %s %s must start with the key.",
                             shape_text(a, part_at(a, candidate, "key")),
                             percent(doc_double(candidate, "targetedShare", 0)), n == 1 ? "index" : "indexes",
                             indexes));
}

static void read_doubted_candidate(struct reader *x) {
  struct arena *a = x->arena;
  const bson_t *candidate = part_at(a, x->doc, "candidate");
  if (!doc_has(candidate, "doubt")) return;
  sentences_add(a, &x->details,
                arena_printf(a, "%s would target %d%% of the operations, but %s.",
                             shape_text(a, part_at(a, candidate, "key")),
                             percent(doc_double(candidate, "targetedShare", 0)), doc_str(candidate, "doubt", "")));
}

static void withhold_key(struct reader *x) {
  x->c->best_key = NULL;
  x->c->advice =
      arena_printf(x->arena, "%s It gets no rule, because %s.", x->c->advice, doc_str(x->doc, "adviceReason", ""));
}

static void read_advice(struct reader *x) {
  struct arena *a = x->arena;
  struct collection_summary *c = x->c;
  const char *advice = doc_str(x->doc, "advice", "keep");
  bool keeps = !strcmp(advice, "keep"), is_blocked = !strcmp(advice, "shard-after-change");
  if (c->is_sharded && (keeps || !c->is_probe)) c->best_key = part_at(a, x->doc, "key");
  c->lacks_operations = !strcmp(advice, "too-few-operations");
  if (x->best && (is_blocked || !strcmp(advice, "shard"))) {
    advise_key(x, is_blocked);
  } else if (keeps) {
    c->advice = c->is_sharded ? targeting_text(x) : "It stays unsharded.";
    read_broadcasts(x, x->doc);
    if (doc_has(x->doc, "adviceReason")) withhold_key(x);
  } else if (!strcmp(advice, "leave-unsharded")) {
    c->advice = arena_printf(a, "Leave it unsharded, because %s.", doc_str(x->doc, "adviceReason", ""));
  } else if (c->lacks_operations) {
    c->advice = arena_printf(a, "It had %s besides inserts, which is too few for advice.",
                             text_count(a, c->operations, "operation"));
  } else {
    c->advice = arena_printf(a, "Its %s give no clear evidence for a key. If it grows large, use 'shardlet plan'.",
                             text_count(a, c->operations, "operation"));
    read_doubted_candidate(x);
  }
  read_blocked_candidate(x);
  if (c->best_key || c->keep_unsharded) return;
  c->evidence =
      x->best ? arena_printf(a, "%s, but %s.", benefit_text(x),
                             doc_str(x->best, "doubt", "sharding would add findings about the operations that lack it"))
              : c->advice;
}

// --- collections ---

static void read_collection(struct report *r, const bson_t *doc, struct collection_summary *c) {
  struct arena *a = r->arena;
  struct reader x = {.arena = a, .doc = doc, .best = array_docs(a, doc, "suggestions", NULL)[0], .c = c};
  const bson_t *counts = part_at(a, doc, "applicationOperations");
  const char *source = doc_str(doc, "keySource", ""), *reason = doc_str(doc, "reason", NULL);
  *c = (struct collection_summary){.ns = doc_str(doc, "ns", ""),
                                   .pattern = doc_str(doc, "pattern", NULL),
                                   .keep_unsharded = !strcmp(source, "unsharded"),
                                   .is_probe = !strcmp(source, "probe"),
                                   .has_no_rule = !strcmp(source, "none"),
                                   .is_sharded = !bson_empty(part_at(a, doc, "key")),
                                   .operations = doc_i64(counts, "all", 0),
                                   .targeted_now = doc_i64(counts, "targeted", 0),
                                   .broadcast_now = doc_i64(counts, "broadcast", 0)};
  c->targeted = c->targeted_now;
  c->broadcast = c->broadcast_now;
  if (!c->is_sharded) c->obstacle = !reason && c->has_no_rule ? "no rule matches it" : reason;
  c->sharding = c->is_sharded ? arena_printf(a, "sharded by %s", shape_text(a, part_at(a, doc, "key")))
                : c->obstacle ? arena_printf(a, "not sharded: %s", c->obstacle)
                              : "not sharded";
  read_advice(&x);
  c->details = sentences_finish(a, &x.details);
  c->remaining = sentences_finish(a, &x.remaining);
}

// The router gives the members of a family the same advice.
static const char *family_of(struct arena *a, const bson_t *doc) {
  return arena_printf(a, "%s %s %s", doc_str(doc, "pattern", doc_str(doc, "ns", "")), doc_str(doc, "keySource", ""),
                      shape_text(a, part_at(a, doc, "key")));
}

static int64_t operations_of(const bson_t *doc) {
  bson_t counts;
  return doc_doc(doc, "applicationOperations", &counts) ? doc_i64(&counts, "all", 0) : 0;
}

static int busiest_first(const void *left, const void *right) {
  const bson_t *x = *(const bson_t *const *)left, *y = *(const bson_t *const *)right;
  if (operations_of(x) != operations_of(y)) return operations_of(x) > operations_of(y) ? -1 : 1;
  return strcmp(doc_str(x, "ns", ""), doc_str(y, "ns", ""));
}

void read_collections(struct report *r) {
  struct arena *a = r->arena;
  struct map *families = map_in_arena(a);
  size_t n;
  const bson_t **all = array_docs(a, r->source, "collections", &n);
  qsort(all, n, sizeof(const bson_t *), busiest_first);
  r->collections = arena_zalloc(a, n * sizeof *r->collections);
  r->collection_of = map_in_arena(a);
  for (size_t i = 0; i < n; i++) {
    struct collection_summary *c = map_gets(families, family_of(a, all[i]));
    if (c && c->pattern) c->ns = c->pattern;
    if (!c) {
      read_collection(r, all[i], c = &r->collections[r->n_collections++]);
      c->key = part_at(a, all[i], "key");
      (void)map_puts(families, family_of(a, all[i]), c);
    }
    (void)map_puts(r->collection_of, doc_str(all[i], "ns", ""), c);
  }
}
