// Moves each condition of a $match as far forward as possible, where it can select an index or the shards.
//
// A condition passes a stage if it has the same result for a document and for everything that the stage makes of it.
// Otherwise it stays, and a weaker copy may continue. A condition that can fail passes no stage that drops documents.
#include "common/base/invariant.h"
#include "common/query/pipeline/rewrite/internal.h"

// Copies enlarge the command that the shards receive, so a pipeline gets them only up to this size.
enum { MAX_BYTES_WITH_COPIES = 12 << 20 };

struct moving {
  struct rewrite *rewrite;
  size_t first;              // the first stage that is not a $match
  size_t origin;             // the $match whose conditions are moving
  bool tests_id_exists;      // that $match has $exists on _id
  bool front_is_taken;       // a condition of an earlier $match has reached the front
  size_t bytes;              // the size of the stages and of the copies
  struct bson_array *before; // for each stage, the conditions that have stopped before it
  struct bson_array *inside; // for each stage, the conditions that have entered its sub-pipeline
  bool *gone;                // for each stage, whether its conditions in `before` replace it
};

static void collect(struct arena *a, struct bson_array *to, const struct condition *c) {
  if (!to->bson) to->bson = arena_bson(a);
  bson_t *filter = BSON_ARRAY_BEGIN_DOC(to);
  doc_append_value(filter, c->name, &c->operand);
  bson_array_end_doc(to, filter);
}

static bool spec_has(const bson_value_t *spec, const char *name) {
  return spec_field(spec, name).value_type != BSON_TYPE_EOD;
}

static bool has_room_inside(const struct rewrite_stage *s) {
  bson_value_t pipeline = spec_field(&s->spec, "pipeline");
  return spec_count(&pipeline) < REWRITE_MAX_STAGES;
}

// Returns the worst fate of the condition's fields in stage `at`. Sets *paths to their names before that stage.
static enum field_fate trace_condition(struct rewrite *r, const struct condition *c, size_t at, const char ***paths) {
  *paths = c->reads.paths;
  if (c->reads.unsteady) return FIELD_LOST;
  if (stage_effect(&r->stages[at]).keeps_documents) return FIELD_UNTOUCHED;
  if (c->reads.whole) return FIELD_LOST;
  enum field_fate worst = FIELD_UNTOUCHED;
  *paths = arena_memdup(r->arena, c->reads.paths, c->reads.n * sizeof **paths);
  for (size_t i = 0; i < c->reads.n && worst != FIELD_LOST; i++) {
    enum field_fate fate = stage_trace(r, at, &(*paths)[i]);
    if (fate < worst) worst = fate;
  }
  return worst;
}

// Arbitrary expressions and schemas name fields in too many ways to be renamed. MongoDB copies no $expr past $redact.
static enum field_fate required_fate(const struct condition *c) {
  if (c->may_fail || strcmp(c->name, "$jsonSchema") == 0) return FIELD_UNTOUCHED;
  if (c->kind != CONDITION_POSITIVE) return FIELD_EQUAL;
  return c->reads.evaluates ? FIELD_RESHAPED : FIELD_PRUNED;
}

// Returns the largest size that the condition can have with these paths, or 0 if they are its own.
static size_t renamed_bytes(const struct condition *c, const char **paths) {
  enum { MIN_FIELD_BYTES = 8 };
  size_t longest = 0;
  for (size_t i = 0; i < c->reads.n; i++) {
    if (strcmp(paths[i], c->reads.paths[i]) != 0) longest = BSON_MAX(longest, strlen(paths[i]));
  }
  return longest && c->name[0] == '$' ? spec_bytes(&c->operand) * (1 + longest / MIN_FIELD_BYTES) : longest;
}

// --- the limits of MongoDB's router ---
//
// The router makes one pass over a pipeline, and the shards continue with more passes. A condition that reaches the
// front only in these later passes selects an index, but no shards. The oracle's file rewrites.js has each case.

static size_t count_dots(const char *path) {
  size_t n = 0;
  for (; *path; path++) n += *path == '.';
  return n;
}

// `fate` and `paths` are the results of trace_condition().
static bool router_stops(const struct moving *m, const struct condition *c, size_t at, enum field_fate fate,
                         const char **paths) {
  const struct rewrite *r = m->rewrite;
  if (fate == FIELD_PRUNED) return at > 0 || m->front_is_taken;
  if (rewrite_is(r, at, "$skip")) return rewrite_is(r, at - 1, "$sort");
  if (stage_effect(&r->stages[at]).output == OUTPUT_GROUPS) return m->tests_id_exists;
  // A copy of a part of a group's key counts only for the $match directly after it.
  for (size_t i = 0; m->origin > at + 1 && i < c->reads.n; i++) {
    if (count_dots(paths[i]) > count_dots(c->reads.paths[i])) return true;
  }
  return false;
}

// Returns the stage before which a field of the condition stops it. The router's copies go no further.
static size_t reach_of_fields(const struct moving *m, struct condition c) {
  const char **paths;
  for (; c.before > m->first && trace_condition(m->rewrite, &c, c.before - 1, &paths) != FIELD_LOST; c.before--)
    c.reads.paths = paths;
  return c.before;
}

// --- moving ---

// Takes the condition past stage `at` if that keeps the results.
static bool pass(struct moving *m, struct condition *c, size_t at) {
  enum { STEP_WORK = 100 };
  struct rewrite *r = m->rewrite;
  enum stage_output output = stage_effect(&r->stages[at]).output;
  const char **paths;
  if (output == OUTPUT_DEPENDENT || (c->may_fail && output != OUTPUT_ONE) || !rewrite_spend(r, STEP_WORK)) return false;
  enum field_fate fate = trace_condition(r, c, at, &paths);
  if (fate < required_fate(c) || (r->selects_shards && router_stops(m, c, at, fate, paths))) return false;
  if (output == OUTPUT_GROUPS && !condition_fits_groups(r, c)) return false;
  if (output == OUTPUT_UNION) {
    if (!has_room_inside(&r->stages[at]) || !rewrite_spend(r, strlen(c->name) + spec_bytes(&c->operand))) return false;
    condition_rename(r, c, paths); // the sub-pipeline would have a later $$NOW
    collect(r->arena, &m->inside[at], c);
    return true;
  }
  size_t bytes = renamed_bytes(c, paths);
  if (!rewrite_spend(r, bytes)) return false;
  if (bytes) condition_rename(r, c, paths);
  return true;
}

// Returns the kind of copy that might pass stage `at`, at which the condition has stopped.
static enum condition_kind kind_to_pass(struct rewrite *r, const struct condition *c, size_t at) {
  const char **paths;
  if (stage_effect(&r->stages[at]).output == OUTPUT_DEPENDENT) return c->kind;
  if (c->kind == CONDITION_ORIGINAL && strcmp(c->name, "$expr") == 0) return CONDITION_SAFE;
  enum field_fate fate = trace_condition(r, c, at, &paths);
  if (fate == FIELD_LOST) return c->kind;
  return fate < FIELD_EQUAL ? CONDITION_POSITIVE : c->may_fail ? CONDITION_SAFE : c->kind;
}

static void advance(struct moving *m, struct condition *c, size_t from, size_t least);

static void advance_copies(struct moving *m, const struct condition *c, enum condition_kind kind, size_t least) {
  if (m->rewrite->selects_shards) {
    size_t reach = reach_of_fields(m, *c);
    least = BSON_MAX(least, reach);
  }
  const bson_t *weaker = condition_weaken(m->rewrite, c, kind);
  if (!weaker || m->bytes + weaker->len > MAX_BYTES_WITH_COPIES) return;
  m->bytes += weaker->len;
  bson_value_t filter = value_doc(weaker);
  struct conditions copies = {0};
  (void)conditions_split(m->rewrite, &filter, &copies); // any subset is implied too
  for (size_t i = 0; i < copies.n; i++) {
    struct condition *copy = &copies.list[i];
    copy->kind = kind;
    advance(m, copy, c->before, least);
    if (copy->before < c->before) collect(m->rewrite->arena, &m->before[copy->before], copy);
  }
}

// Moves the condition from before stage `from` to before stage `least` at best.
static void advance(struct moving *m, struct condition *c, size_t from, size_t least) {
  struct rewrite *r = m->rewrite;
  size_t at = c->before = from;
  INVARIANT(m->first <= least && least <= from);
  for (; at > least && pass(m, c, at - 1); at--) {
    if (!rewrite_is(r, at - 1, "$match") && !stage_unwinds_join(r, at - 1)) c->before = at - 1;
  }
  if (c->may_fail && at > m->first && m->gone[at - 1]) {
    // That $match may protect the condition. Without it, a shard could merge both into one filter and reorder them.
    m->gone[at - 1] = false;
    m->before[at - 1] = (struct bson_array){0};
  }
  enum condition_kind kind = at > m->first ? kind_to_pass(r, c, at - 1) : c->kind;
  if (kind > c->kind) advance_copies(m, c, kind, c->may_fail ? m->first : least);
}

// Distributes the conditions of the $match at `at`. Returns false if that stage must stay.
static bool dissolve(struct moving *m, size_t at) {
  struct conditions all = {0};
  const bson_value_t *filter = &m->rewrite->stages[at].spec;
  if (spec_is_guard(filter) || !rewrite_spend(m->rewrite, 0) || !conditions_split(m->rewrite, filter, &all))
    return false;
  size_t expressions = 0;
  m->origin = at;
  m->front_is_taken = m->before[0].n > 0;
  m->tests_id_exists = false;
  for (size_t i = 0; i < all.n; i++) {
    const struct condition *c = &all.list[i];
    expressions += c->reads.evaluates;
    m->tests_id_exists |= strcmp(c->name, "_id") == 0 && spec_has(&c->operand, "$exists");
  }
  // The other conditions may protect an expression that can fail, so that expression never overtakes them.
  size_t last = expressions > 1 ? at : m->first;
  bool moved = all.n == 0;
  for (int may_fail = 0; may_fail <= 1; may_fail++) {
    for (size_t i = 0; i < all.n; i++) {
      struct condition *c = &all.list[i];
      if (c->may_fail != may_fail) continue;
      advance(m, c, at, may_fail ? last : m->first);
      if (c->before > last) last = c->before;
      moved |= c->before < at;
    }
  }
  for (size_t i = 0; moved && i < all.n; i++) collect(m->rewrite->arena, &m->before[all.list[i].before], &all.list[i]);
  return moved;
}

void move_matches(struct rewrite *r) {
  struct moving m = {r};
  size_t end = r->n, length = r->n;
  while (rewrite_is(r, m.first, "$match")) m.first++;
  while (end > m.first && !rewrite_is(r, end - 1, "$match")) end--;
  if (end == m.first) return;
  m.before = arena_zalloc(r->arena, end * sizeof *m.before);
  m.inside = arena_zalloc(r->arena, end * sizeof *m.inside);
  m.gone = arena_zalloc(r->arena, end * sizeof *m.gone);
  for (size_t i = 0; i < r->n; i++) m.bytes += spec_bytes(&r->stages[i].spec);
  for (size_t i = m.first; i < end; i++) m.gone[i] = rewrite_is(r, i, "$match") && dissolve(&m, i);
  for (size_t i = m.first; i < end; i++) length = length + (m.before[i].n > 0) - m.gone[i];
  if (length > r->n && length > REWRITE_MAX_STAGES) return;
  for (size_t i = end; i-- > m.first;) {
    const bson_t *filter = spec_join(r->arena, "$and", &m.before[i]);
    r->stages[i].pushed = spec_join(r->arena, "$and", &m.inside[i]);
    if (m.gone[i]) (void)rewrite_remove(r, i);
    if (filter) rewrite_insert(r, i, (struct rewrite_stage){"$match", value_doc(filter)});
  }
}

// --- conditions on the results of a $lookup ---

// Makes the condition's paths relative to the joined document. Returns false if it reads anything else.
static bool enter_join(struct rewrite *r, struct condition *c, const char *as) {
  const char **paths = arena_alloc(r->arena, c->reads.n * sizeof *paths);
  size_t len = strlen(as);
  if (c->reads.whole || c->reads.evaluates || spec_has(&c->operand, "$elemMatch")) return false;
  for (size_t i = 0; i < c->reads.n; i++) {
    const char *path = c->reads.paths[i];
    if (!path_begins(path, as) || !path[len] || strchr("$.", path[len + 1])) return false;
    paths[i] = path + len + 1;
  }
  condition_rename(r, c, paths);
  return true;
}

static bool queries_for_each_document(const bson_value_t *lookup) {
  return spec_has(lookup, "pipeline") && (spec_has(lookup, "let") || spec_has(lookup, "localField"));
}

// As in MongoDB, the join gets the conditions after its $unwind only if all of them fit. They also stay in place, so that
// the specification of the $lookup need not change, and so that a long list can be left out of frequent queries.
static void fill_join(struct rewrite *r, size_t at) {
  enum { MAX_BYTES = 1 << 20, MAX_FREQUENT_BYTES = 1 << 10 }; // every query of the join parses the conditions
  size_t room = r->vars && queries_for_each_document(&r->stages[at].spec) ? MAX_FREQUENT_BYTES : MAX_BYTES;
  const char *as = spec_text(spec_field(&r->stages[at].spec, "as"));
  struct conditions all = {0};
  struct bson_array inside = {0};
  for (size_t i = at + 2, bytes = 0; rewrite_is(r, i, "$match"); i++) {
    bytes += spec_bytes(&r->stages[i].spec);
    if (bytes > MAX_BYTES || !conditions_split(r, &r->stages[i].spec, &all)) return;
  }
  for (size_t i = 0; i < all.n; i++) {
    if (!enter_join(r, &all.list[i], as)) return;
    size_t bytes = strlen(all.list[i].name) + spec_bytes(&all.list[i].operand);
    if (bytes > room) continue;
    room -= bytes;
    collect(r->arena, &inside, &all.list[i]);
  }
  r->stages[at].pushed = spec_join(r->arena, "$and", &inside);
}

void move_matches_into_joins(struct rewrite *r) {
  for (size_t i = 0; i + 2 < r->n; i++) {
    if (!rewrite_is(r, i, "$lookup") || !stage_unwinds_join(r, i + 1) || !has_room_inside(&r->stages[i])) continue;
    const struct rewrite_stage *unwind = &r->stages[i + 1];
    if (stage_effect(unwind).output == OUTPUT_ANY && !*spec_text(spec_field(&unwind->spec, "includeArrayIndex")))
      fill_join(r, i);
  }
}
