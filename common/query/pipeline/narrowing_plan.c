// Decides which fields each stage needs. See narrowing.h.
#include "common/query/pipeline/narrowing.h"

#include "common/query/pipeline/dependencies.h"
#include "common/query/projection_internal.h"
#include "common/query/transform.h"

// --- the kinds of stages ---

static bool holds_documents(const struct stage *s) {
  int64_t limit;
  if (stage_sort_of(s, &limit)) return !limit;
  return stage_facets_of(s) || stage_is(s, "$bucketAuto") || stage_is(s, "$_internalGroupEnds") ||
         stage_is(s, "$_internalSetWindowFields");
}

// Returns true for a projection that passes on the fields that it does not name.
static bool edits(const struct stage *s) {
  const struct projection *p = stage_projection_of(s);
  return p && p->mode != PROJECT_INCLUDE;
}

static bool unwinds(const struct stage *s) {
  return s->type == STAGES_UNWIND && !s->absorbed;
}

static bool enlarges(const struct stage *s) {
  return unwinds(s) || s->type == STAGES_LOOKUP || s->type == STAGES_GRAPH;
}

static bool selects(const struct stage *s) {
  return s->type->placement == PLACE_LIMIT || stage_is(s, "$match");
}

// A sort with a limit restores only the documents that it keeps.
static bool may_end_run(const struct stage *s) {
  int64_t limit;
  return edits(s) || stage_is(s, "$match") || (stage_sort_of(s, &limit) && limit);
}

static const char *index_path_of(const struct stage *s) {
  const char *path, *index_path;
  bool preserve;
  return stage_unwind_of(s, &path, &index_path, &preserve) ? index_path : NULL;
}

// --- planning ---

static void depend_on_changed(struct dependencies *d, const struct stage *s) {
  const struct projection *p = stage_projection_of(s);
  for (size_t i = 0; p && i < p->root->n; i++) depend_on_top(d, p->root->children[i]->name);
  if (index_path_of(s)) depend_on_top(d, index_path_of(s));
}

static const struct field_subset *passed_on_by(const struct stage *s, struct dependencies later) {
  if (later.whole) return NULL;
  later.paths = arena_memdup(later.arena, later.paths, later.n * sizeof *later.paths);
  later.cap = later.n;
  depend_on_changed(&later, s); // their old values decide how often and in which order the expressions are evaluated
  return dependencies_fields(&later);
}

// Finds the longest run of stages that ends at `last`, uses known fields, and keeps no document after the next pull.
// Returns the position of its first stage.
static size_t plan_run(struct pipeline *p, size_t last) {
  struct dependencies used = {.arena = p->arena}, of_run = used;
  size_t first = last;
  bool has_edit = false;
  for (size_t i = last + 1; i-- > 0;) {
    const struct stage *s = p->stages[i];
    bool copies = edits(s) || unwinds(s);
    if (i < last && !copies && !selects(s)) break;
    depend_through(&used, s);
    depend_on_changed(&used, s);
    if (used.whole) break;
    if (!copies) continue;
    first = i;
    of_run = used;
    has_edit |= edits(s);
  }
  if (first < last && has_edit) {
    p->stages[first]->fields.visible = dependencies_fields(&of_run);
    p->stages[last]->fields.run_start = p->stages[first];
  }
  return first;
}

// Returns true if the stage's results are too deep only if its input is.
static bool keeps_depth(const struct stage *s) {
  const char *index_path = index_path_of(s);
  if (unwinds(s)) return !index_path || !strchr(index_path, '.');
  if (s->type == STAGES_UNION) return value_is_string(&s->spec);
  return selects(s) || stage_is(s, "$sort") || stage_is(s, "$sample") || stage_is(s, "$redact") ||
         stage_is(s, "$_internalSetWindowFields") || stage_is(s, "$_internalDensify");
}

static void note_checked_depths(struct pipeline *p, bool checked) {
  for (size_t i = 0; i < p->n; i++) {
    struct stage *s = p->stages[i];
    s->fields.depth_is_checked = checked;
    if (!keeps_depth(s)) checked = transform_is_stage(s->type->name);
  }
}

bool narrowing_plan(struct pipeline *p, bool reads_stored, struct error *err) {
  size_t first = 0, run_start = p->n;
  note_checked_depths(p, reads_stored);
  while (first < p->n && !holds_documents(p->stages[first]) && !edits(p->stages[first]) &&
         !enlarges(p->stages[first]) && p->stages[first]->type != STAGES_UNION)
    first++;
  struct dependencies d = {.arena = p->arena, .whole = true};
  for (size_t i = p->n; i-- > first;) {
    struct stage *s = p->stages[i];
    if (!budget_check(pipeline_budget(p), err)) return false;
    if (d.whole && first < i && i < run_start && may_end_run(s)) run_start = plan_run(p, i);
    if (s->type == STAGES_UNION) stage_union_narrow(s, dependencies_projection(&d));
    if (edits(s) || stage_is(s, "$_internalSetWindowFields")) s->fields.passed_on = passed_on_by(s, d);
    depend_through(&d, s);
    if (enlarges(s)) s->fields.needed = dependencies_fields(&d);
    const bson_t *projection = holds_documents(s) ? dependencies_projection(&d) : NULL;
    if (!projection) continue;
    bson_value_t spec = value_doc(projection);
    s->narrow = transform_parse(p->arena, "$project", &spec, p->vars, err);
    if (!s->narrow) return false;
  }
  return true;
}
