// Implements $sample. Each document gets a random sort key (a lot), and the documents with the smallest keys are
// returned in that order.
#include <endian.h>

#include "common/base/clock.h"
#include "common/query/pipeline/pipeline_internal.h"

struct sample {
  struct sample_lots lots;
  struct sorter *by_lot;
};

static bool parse_sample(struct stage_parser *p, struct stage *s, bool *added) {
  struct sample *x = arena_zalloc(p->arena, sizeof *x);
  bool given = false;
  s->state = x;
  if (!value_is_doc(&s->spec)) return error_set(p->err, 28745, "the $sample stage specification must be an object");
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it); given = true) {
    const bson_value_t *v = bson_iter_value(&it);
    if (strcmp(bson_iter_key(&it), "size") != 0) {
      return error_set(p->err, 28748, "unrecognized option to $sample: %s", bson_iter_key(&it));
    }
    if (!value_is_number(v)) return error_set(p->err, 28746, "size argument to $sample must be a number");
    x->lots.size = value_i64(v);
    if (x->lots.size < 0) return error_set(p->err, 28747, "size argument to $sample must not be negative");
  }
  return given || error_set(p->err, 28749, "$sample stage must specify a size");
}

[[nodiscard]] static bool collect(struct stage *s, struct sample *x, struct error *err) {
  x->by_lot = stage_sorter(s, s->pipeline->arena, NULL, x->lots.size);
  for (const bson_t *doc; x->lots.size;) {
    if (!stage_pull(s, &doc, err)) return false;
    if (!doc) break;
    uint64_t lot = htobe64(x->lots.drawn ? x->lots.lot : random_u64());
    if (!sorter_add_by(x->by_lot, (struct key){(const uint8_t *)&lot, sizeof lot}, doc, err) ||
        !sorter_work(x->by_lot, err))
      return false;
  }
  return sorter_finish(x->by_lot, pipeline_budget(s->pipeline), err);
}

[[nodiscard]] static bool next_sample(struct stage *s, const bson_t **doc, struct error *err) {
  struct sample *x = s->state;
  if (!x->by_lot && !collect(s, x, err)) return false;
  return stage_next_sorted(x->by_lot, doc, err);
}

[[nodiscard]] static bool next_with_lot(struct stage *s, const bson_t **doc, struct error *err) {
  const struct sample *x = s->state;
  if (!next_sample(s, doc, err)) return false;
  if (!*doc) return true;
  arena_reset(s->scratch);
  bson_t *out = arena_bson(s->scratch);
  struct key lot = sorter_key(x->by_lot);
  BSON_APPEND_BINARY(out, SAMPLE_LOT, BSON_SUBTYPE_BINARY, lot.data, (uint32_t)lot.len);
  bson_concat(out, *doc);
  *doc = out;
  return true;
}

struct sample_lots *pipeline_leading_sample(const struct pipeline *p) {
  if (p->first == p->n || p->stages[p->first]->type->parse != parse_sample) return NULL;
  return &((struct sample *)p->stages[p->first]->state)->lots;
}

const struct stage_type STAGES_SAMPLE[] = {
    {"$sample", parse_sample, next_sample, .placement = PLACE_SAMPLE, .on_router = true},
    {"$_internalSampleLots", parse_sample, next_with_lot, .placement = PLACE_SHARDS},
    {NULL},
};
