// Splits a pipeline between shards and a router.
//
// Stages that process one document at a time run on the shards, up to the first stage that needs all documents. That
// stage is divided according to its placement, and all later stages run on the router. The shards send only the fields
// on which the router's part depends.
#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/group_order.h"
#include "common/query/variables.h"

struct stages {
  struct stage *const *at;
  size_t n;
};

struct half {
  bson_t *stages;
  uint32_t n;
};

struct halves {
  struct arena *arena;
  bool described; // the pipeline uses metadata, which only a plain stream of documents can carry
  struct half shards, merger;
  const bson_t *merge_sort;
  bool divided; // some stage needs the documents of all shards
  bool partial; // the shards give partial results instead of documents
  bool reduced; // the shards return less data than all documents have, and it fits into replies
};

static struct stages behind(struct stages list, size_t n) {
  return (struct stages){list.at + n, list.n - n};
}

static void append(struct half *to, const char *name, bson_value_t spec) {
  char text[16];
  const char *key;
  bson_uint32_to_string(to->n++, &key, text, sizeof text);
  bson_t *stage = DOC_BEGIN(to->stages, key);
  doc_append_value(stage, name, &spec);
  bson_append_document_end(to->stages, stage);
}

static void append_stage(struct half *to, const struct stage *s) {
  append(to, s->type->name, s->spec);
}

static void prepend(struct arena *a, struct half *to, const char *name, bson_value_t spec) {
  bson_iter_t stage;
  bson_iter_t it = doc_iter(to->stages);
  *to = (struct half){.stages = arena_bson(a)};
  append(to, name, spec);
  while (bson_iter_next(&it)) {
    if (bson_iter_recurse(&it, &stage) && bson_iter_next(&stage))
      append(to, bson_iter_key(&stage), *bson_iter_value(&stage));
  }
}

// --- fewer documents, fewer fields; `rest` is what the router runs ---

static void limit_shards(struct halves *h, struct stages rest) {
  int64_t limit = stages_read_at_most(rest.at, rest.n);
  if (limit) append(&h->shards, "$limit", value_int64(limit));
  h->reduced = limit != 0;
}

static void narrow_shards(struct halves *h, struct stages rest) {
  struct dependencies d = dependencies_of(h->arena, rest.at, rest.n);
  if (h->merge_sort) depend_on_sort(&d, h->merge_sort);
  const bson_t *projection = dependencies_projection(&d);
  if (projection) append(&h->shards, "$project", value_doc(projection));
}

static void keep_group_ends(struct halves *h, struct stages rest) {
  bool last;
  if (h->described || !rest.n || !stage_group_takes_ends(rest.at[0], &last)) return;
  struct dependencies d = {.arena = h->arena};
  bson_value_t id = stage_option(rest.at[0], "_id");
  depend_on_expression(&d, &id);
  if (d.unsteady) return;
  bson_t *spec = arena_bson(h->arena);
  doc_append_value(spec, "by", &id);
  BSON_APPEND_BOOL(spec, "last", last);
  if (last && group_takes_only_last(rest.at[0])) BSON_APPEND_BOOL(spec, "onlyLast", true);
  append(&h->shards, "$_internalGroupEnds", value_doc(spec));
  h->reduced = true;
}

// --- dividing a stage ---

static struct halves split(struct arena *a, struct stages list, bool described);

static void divide_group(struct halves *h, const struct stage *s) {
  append(&h->shards, "$group", value_doc(stage_group_partial(h->arena, s)));
  append(&h->merger, "$group", value_doc(stage_group_merge(h->arena, s)));
  h->partial = true;
  h->reduced = !stage_group_collects(s);
}

// Each shard samples the requested number of documents, and returns them with their random sort keys. The router keeps
// the documents with the smallest keys.
static void divide_sample(struct halves *h, const struct stage *s) {
  bson_value_t size = stage_option(s, "size");
  bson_t *by_lot = doc_of_int32(h->arena, SAMPLE_LOT, 1);
  h->merge_sort = by_lot;
  h->reduced = true;
  append(&h->shards, "$_internalSampleLots", s->spec);
  if (value_i64(&size)) append(&h->merger, "$limit", value_int64(value_i64(&size)));
  append(&h->merger, "$unset", value_str(SAMPLE_LOT));
}

// Returns a facet's stages, preceded by the $sort before the $facet, which may be NULL. The sort is omitted if the
// facet only counts.
static struct stages facet_stages(struct arena *a, struct stage *sort, const struct pipeline *p) {
  if (!sort || (p->n && stage_group_only_counts(p->stages[0]))) return (struct stages){p->stages, p->n};
  struct stage **list = arena_alloc(a, (p->n + 1) * sizeof *list);
  list[0] = sort;
  for (size_t i = 0; i < p->n; i++) list[i + 1] = p->stages[i];
  return (struct stages){list, p->n + 1};
}

// Splits each facet. Returns false if one facet needs all documents on the router, because the others can then read
// them there too.
static bool divide_facet(struct halves *h, struct stage *sort, const struct stage *s) {
  if (h->described || !stage_is(s, "$facet")) return false;
  bson_t *shards = arena_bson(h->arena), *merger = arena_bson(h->arena);
  for (const struct facet *f = stage_facets_of(s); f; f = f->next) {
    struct halves part = split(h->arena, facet_stages(h->arena, sort, f->pipeline), false);
    if (!part.reduced) return false;
    if (part.merge_sort) prepend(h->arena, &part.merger, "$sort", value_doc(part.merge_sort));
    BSON_APPEND_ARRAY(shards, f->name, part.shards.stages);
    BSON_APPEND_ARRAY(merger, f->name, part.merger.stages);
  }
  append(&h->shards, "$_internalFacetParts", value_doc(shards));
  append(&h->merger, "$_internalFacetMerge", value_doc(merger));
  h->partial = true;
  return true;
}

static void divide_sorted(struct halves *h, struct stages list, const struct sort *by) {
  append_stage(&h->shards, list.at[0]);
  h->merge_sort = sort_pattern(by);
  limit_shards(h, behind(list, 1));
}

// Divides the first stage of the list, which ends the shards' part. Returns the number of stages that it has consumed.
static size_t divide(struct halves *h, struct stages list) {
  struct stage *s = list.at[0];
  int64_t limit;
  switch (s->type->placement) {
  case PLACE_GROUP: divide_group(h, s); return 1;
  case PLACE_SAMPLE: divide_sample(h, s); return 1;
  case PLACE_FACET: return divide_facet(h, NULL, s) ? 1 : 0;
  case PLACE_SORT:
    if (list.n > 1 && divide_facet(h, s, list.at[1])) return 2;
    divide_sorted(h, list, stage_sort_of(s, &limit));
    return 1;
  case PLACE_NEAR: divide_sorted(h, list, stage_near_sort(s)); return 1;
  case PLACE_LIMIT: limit_shards(h, list); return 0;
  default: return 0;
  }
}

// --- the whole pipeline ---

static size_t count_for_shards(struct stages list) {
  size_t n = 0;
  while (n < list.n && list.at[n]->type->placement == PLACE_SHARDS) n++;
  if (n == list.n || list.at[n]->type->placement != PLACE_MERGER) return n;
  // An $unwind at the end of the shards' part would only multiply what goes over the network.
  while (n && stage_is(list.at[n - 1], "$unwind")) n--;
  return n;
}

static struct halves split(struct arena *a, struct stages list, bool described) {
  struct halves h = {
      .arena = a, .described = described, .shards.stages = arena_bson(a), .merger.stages = arena_bson(a)};
  size_t n = count_for_shards(list);
  for (size_t i = 0; i < n; i++) append_stage(&h.shards, list.at[i]);
  h.divided = n < list.n;
  if (!h.divided) return h;
  struct stages rest = behind(list, n + divide(&h, behind(list, n)));
  if (!h.partial && h.shards.n + 2 < PIPELINE_MAX_STAGES) {
    if (list.at[n]->type->placement == PLACE_SORT) keep_group_ends(&h, rest);
    narrow_shards(&h, rest);
  }
  for (size_t i = 0; i < rest.n; i++) append_stage(&h.merger, rest.at[i]);
  return h;
}

void pipeline_split(struct arena *a, const struct pipeline *p, struct pipeline_split *out) {
  int kinds = metadata_asked(p->vars->metadata);
  struct halves h = split(a, (struct stages){p->stages, p->n}, kinds != 0);
  if (h.described && h.divided) {
    if (!h.partial) append(&h.shards, STAGE_CARRY_METADATA, value_int32(kinds));
    prepend(a, &h.merger, STAGE_TAKE_METADATA, value_int32(kinds));
  }
  *out = (struct pipeline_split){h.shards.stages, h.merger.stages, h.merge_sort};
}
