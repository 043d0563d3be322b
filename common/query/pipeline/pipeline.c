// The code that all stages share, and the execution of a pipeline.
#include <string.h>

#include "common/base/clock.h"
#include "common/base/arena_held.h"
#include "common/base/stack_growth.h"
#include "common/query/pipeline/narrowing.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/transform.h"
#include "common/query/variables.h"

// --- stages ---

bool stage_is(const struct stage *s, const char *name) {
  return strcmp(s->type->name, name) == 0;
}

bson_value_t stage_option(const struct stage *s, const char *name) {
  bson_value_t found = value_missing();
  bson_iter_t it;
  if (!value_is_doc(&s->spec)) return found;
  // If the field is repeated, the last one wins, as it does in the parsers.
  for (value_iter(&s->spec, &it); bson_iter_find(&it, name);) found = *bson_iter_value(&it);
  return found;
}

struct arena *stage_arena(const struct stage *s) {
  struct arena *a = arena_new();
  arena_on_free(s->pipeline->arena, arena_release, a);
  arena_holds_arena(s->pipeline->arena, a);
  return a;
}

// --- other collections ---

bool pipeline_reads_others(const struct pipeline *p) {
  return p->foreign;
}

void pipeline_set_host(struct pipeline *p, const struct pipeline_host *host) {
  p->host = host;
}

// --- running ---

void pipeline_start(struct pipeline *p, struct doc_source source) {
  p->source = source;
}

struct metadata *pipeline_metadata(const struct pipeline *p) {
  return p->vars ? p->vars->metadata : NULL;
}

struct budget *pipeline_budget(const struct pipeline *p) {
  return p->vars ? p->vars->budget : NULL;
}

const struct collation *pipeline_collation(const struct pipeline *p) {
  return p->vars ? p->vars->collation : NULL;
}

// Reads the next document of the stage, or of the source if `s` is NULL.
[[nodiscard]] static bool next_of(struct pipeline *p, struct stage *s, const bson_t **doc, struct error *err) {
  if (s) return s->type->next(s, doc, err);
  *doc = NULL;
  return !p->source.next || p->source.next(p->source.ctx, doc, err);
}

[[nodiscard]] static bool pull_from(struct pipeline *p, size_t end, const bson_t **doc, struct error *err) {
  if (!budget_spend(pipeline_budget(p), 1, err)) return false;
  // Skip the stages that pass their input on unchanged.
  while (end > p->first && (p->stages[end - 1]->absorbed || !p->stages[end - 1]->type->next)) end--;
  struct stage *s = end > p->first ? p->stages[end - 1] : NULL;
  if (!p->watched) return next_of(p, s, doc, err);
  struct stage_effort *effort = s ? &s->effort : &p->source_effort;
  int64_t from = clock_mono_us();
  if (!next_of(p, s, doc, err)) return false;
  effort->micros += clock_mono_us() - from;
  effort->returned += *doc != NULL;
  return true;
}

void stage_recall_metadata(const struct stage *s) {
  memcpy(pipeline_metadata(s->pipeline)->value, s->pulled, sizeof s->pulled);
}

// Restores the metadata of the last pulled document before it pulls the next one. An earlier stage such as $unwind
// returns several documents with the same metadata, and it does not set them again.
[[nodiscard]] static bool pull_described(struct stage *s, struct metadata *m, const bson_t **doc, struct error *err) {
  stage_recall_metadata(s);
  if (!pull_from(s->pipeline, s->at, doc, err)) return false;
  if (!*doc) metadata_forget(m);
  memcpy(s->pulled, m->value, sizeof s->pulled);
  return true;
}

struct pull {
  struct stage *stage;
  const bson_t **doc;
  struct error *err;
  bool ok;
};

static void run_pull(void *pull) {
  struct pull *x = pull;
  x->ok = stage_pull(x->stage, x->doc, x->err);
}

// Each stage calls the one before it, so a long pipeline needs more than one stack.
[[nodiscard]] __attribute__((noinline)) static bool pull_on_further_stack(struct stage *s, const bson_t **doc,
                                                                          struct error *err) {
  struct pull x = {s, doc, err};
  stack_growth.call(run_pull, &x);
  return x.ok;
}

bool stage_pull(struct stage *s, const bson_t **doc, struct error *err) {
  if (stack_is_low()) return pull_on_further_stack(s, doc, err);
  struct metadata *m = pipeline_metadata(s->pipeline);
  arena_reset(s->scratch);
  if (!(metadata_asked(m) ? pull_described(s, m, doc, err) : pull_from(s->pipeline, s->at, doc, err))) return false;
  if (!*doc) return true;
  if (s->fields.needed || s->fields.visible) *doc = narrowing_input(s, *doc);
  return !s->narrow || transform_apply_part(s->narrow, s->scratch, *doc, *doc, s->fields.depth_is_checked, doc, err);
}

bool pipeline_next(struct pipeline *p, const bson_t **doc, struct error *err) {
  return pull_from(p, p->n, doc, err);
}

// --- memory and disk ---

void pipeline_set_spilling(struct pipeline *p, struct spill_options o) {
  p->spilling = o;
}

struct spill *stage_spill(struct stage *s, enum spill_kind kind) {
  if (s->spill.who) return &s->spill;
  const struct pipeline *p = s->pipeline;
  while (p->outer) p = p->outer;
  s->spill = spill_of(&p->spilling, kind, s->type->name, pipeline_budget(p));
  return &s->spill;
}

struct sorter *stage_sorter(struct stage *s, struct arena *a, const struct sort *by, int64_t limit) {
  struct sorter *x = sorter_new(a, by, (uint64_t)limit < SIZE_MAX ? (size_t)limit : 0);
  sorter_spill_to(x, stage_spill(s, SPILL_SORT));
  sorter_keep_metadata(x, pipeline_metadata(s->pipeline));
  return x;
}

bool stage_next_sorted(struct sorter *x, const bson_t **doc, struct error *err) {
  if (!sorter_work(x, err)) return false;
  *doc = sorter_next(x);
  return true;
}

bool stage_memory_exceeded(const struct stage *s, struct error *err) {
  return error_set(err, ERR_ExceededMemoryLimit, "%s needs more than %d bytes of memory for what cannot go to disk",
                   s->type->name, PIPELINE_STAGE_MAX_BYTES);
}
