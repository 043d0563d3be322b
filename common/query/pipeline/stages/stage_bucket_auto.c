// Implements $bucketAuto, which sorts the documents by an expression and divides them into the requested number of
// buckets of about equal size.
#include <string.h>

#include "common/bson/compare.h"
#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/pipeline/stages/granularity.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/type_names.h"

struct output {
  const char *name;
  struct accumulator_call call;
};

struct bucket_auto {
  struct expression *by;
  int64_t n_buckets;
  const struct granularity *granularity; // NULL: none
  struct output *outputs;
  size_t n_outputs;
  // The state during execution.
  struct sorter *sorted; // holds {k: sort value, i: input position, d: document}
  size_t n;
  const bson_t *ahead;      // the next record of `sorted`, or NULL at the end
  bson_value_t key;         // the sort value of `ahead`
  struct metadata metadata; // the metadata of `ahead`
  int64_t given;            // the number of buckets returned so far
  bson_value_t last;        // with a granularity, the upper boundary of the previous bucket
  struct arena *bucket;     // holds the current bucket
  struct sorter *taken;     // the current bucket's documents in input order, which $push and $first need
};

// --- parsing ---

static bool parse_by(struct stage_parser *p, struct bucket_auto *b, const bson_value_t *v) {
  if (!value_is_doc(v) && !(value_is_string(v) && v->value.v_utf8.str[0] == '$')) {
    return error_set(p->err, 40239,
                     "The $bucketAuto 'groupBy' field must be defined as a $-prefixed path or an expression object, "
                     "but found: %s",
                     value_text(p->arena, v));
  }
  b->by = expression_parse(p->arena, v, p->vars, p->err);
  return b->by != NULL;
}

static bool parse_number(struct stage_parser *p, struct bucket_auto *b, const bson_value_t *v) {
  if (!value_is_number(v)) {
    return error_set(p->err, 40241, "The $bucketAuto 'buckets' field must be a numeric value, but found type: %s",
                     type_name(v->value_type));
  }
  if (!value_is_integral(v, &b->n_buckets) || b->n_buckets != (int32_t)b->n_buckets) {
    return error_set(p->err, 40242,
                     "The $bucketAuto 'buckets' field must be representable as a 32-bit integer, but found %s",
                     value_text(p->arena, v));
  }
  return b->n_buckets > 0 ||
         error_set(p->err, 40243, "The $bucketAuto 'buckets' field must be greater than 0, but found: %lld",
                   (long long)b->n_buckets);
}

static bool parse_granularity(struct stage_parser *p, struct bucket_auto *b, const bson_value_t *v) {
  if (!value_is_string(v)) {
    return error_set(p->err, 40261, "The $bucketAuto 'granularity' field must be a string, but found type: %s",
                     type_name(v->value_type));
  }
  b->granularity = granularity_find(v->value.v_utf8.str);
  return b->granularity || error_set(p->err, 40257, "Unknown rounding granularity '%s'", v->value.v_utf8.str);
}

static bool parse_output(struct stage_parser *p, struct bucket_auto *b, const bson_value_t *v) {
  if (!value_is_doc(v)) {
    return error_set(p->err, 40244, "The $bucketAuto 'output' field must be an object, but found type: %s",
                     type_name(v->value_type));
  }
  b->outputs = arena_zalloc(p->arena, value_count(v) * sizeof *b->outputs);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); b->n_outputs++) {
    struct output *o = &b->outputs[b->n_outputs];
    bson_value_t spec = *bson_iter_value(&it);
    o->name = arena_strdup(p->arena, bson_iter_key(&it));
    if (!accumulator_parse_field(p->arena, o->name, &spec, false, p->vars, &o->call, p->err)) return false;
  }
  return true;
}

static bool parse_bucket_auto(struct stage_parser *p, struct stage *s, bool *added) {
  static const struct {
    const char *name;
    bool (*parse)(struct stage_parser *p, struct bucket_auto *b, const bson_value_t *v);
  } options[] = {
      {"groupBy", parse_by}, {"buckets", parse_number}, {"output", parse_output}, {"granularity", parse_granularity}};
  enum { OPTIONS = sizeof options / sizeof *options };
  struct bucket_auto *b = arena_zalloc(p->arena, sizeof *b);
  s->state = b;
  b->bucket = stage_arena(s);
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, 40240, "The argument to $bucketAuto must be an object, but found type: %s",
                     type_name(s->spec.value_type));
  }
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    size_t i = 0;
    while (i < OPTIONS && strcmp(options[i].name, bson_iter_key(&it)) != 0) i++;
    if (i == OPTIONS) return error_set(p->err, 40245, "Unrecognized option to $bucketAuto: %s", bson_iter_key(&it));
    bson_value_t v = *bson_iter_value(&it);
    if (!options[i].parse(p, b, &v)) return false;
  }
  if (!b->by || !b->n_buckets) {
    return error_set(p->err, 40246, "$bucketAuto requires 'groupBy' and 'buckets' to be specified");
  }
  if (b->outputs) return true;
  bson_t *output = arena_bson(p->arena), count;
  bson_append_document_begin(output, "count", -1, &count);
  bson_append_int32(&count, "$sum", -1, 1);
  bson_append_document_end(output, &count);
  bson_value_t v = value_doc(output);
  return parse_output(p, b, &v);
}

// --- running ---

[[nodiscard]] static bool keep(struct stage *s, struct bucket_auto *b, const bson_t *doc, struct error *err) {
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t key;
  if (!expression_eval(b->by, s->scratch, doc, &key, err)) return false;
  if (value_is_missing(&key)) key = value_null();
  if (b->granularity && !value_is_number(&key)) {
    return error_set(err, 40258,
                     "$bucketAuto can specify a 'granularity' with numeric boundaries only, but found a value with "
                     "type: %s",
                     type_name(key.value_type));
  }
  if (b->granularity && value_double(&key) < 0) {
    return error_set(err, 40260,
                     "$bucketAuto can specify a 'granularity' with non-negative numbers only, but found a negative "
                     "number");
  }
  bson_t *entry = arena_bson(s->scratch);
  doc_append_value(entry, "k", &key);
  BSON_APPEND_INT64(entry, "i", (int64_t)b->n++);
  BSON_APPEND_DOCUMENT(entry, "d", doc);
  key_append_by(pipeline_collation(s->pipeline), &bytes, &key, false);
  return sorter_add_by(b->sorted, (struct key){bytes.data, bytes.len}, entry, err) && sorter_work(b->sorted, err);
}

[[nodiscard]] static bool look_ahead(struct stage *s, struct bucket_auto *b, struct error *err) {
  if (!stage_next_sorted(b->sorted, &b->ahead, err)) return false;
  if (b->ahead) doc_value(b->ahead, "k", &b->key);
  b->metadata = *pipeline_metadata(s->pipeline);
  return budget_spend(pipeline_budget(s->pipeline), 4, err);
}

[[nodiscard]] static bool collect(struct stage *s, struct bucket_auto *b, struct error *err) {
  const bson_t *doc;
  b->sorted = stage_sorter(s, s->pipeline->arena, NULL, 0);
  for (;;) {
    if (!stage_pull(s, &doc, err)) return false;
    if (!doc) break;
    if (!keep(s, b, doc, err)) return false;
  }
  return sorter_finish(b->sorted, pipeline_budget(s->pipeline), err) && look_ahead(s, b, err);
}

[[nodiscard]] static bool take_one(struct stage *s, struct bucket_auto *b, struct error *err) {
  uint64_t arrival = BSON_UINT64_TO_BE((uint64_t)doc_i64(b->ahead, "i", 0));
  bson_t doc;
  doc_doc(b->ahead, "d", &doc);
  *pipeline_metadata(s->pipeline) = b->metadata;
  return sorter_add_by(b->taken, (struct key){(const uint8_t *)&arrival, sizeof arrival}, &doc, err) &&
         sorter_work(b->taken, err) && look_ahead(s, b, err);
}

// Returns true if the next document must join a bucket that is already full and ends at `max`, because equal values
// stay together.
static bool belongs(const struct stage *s, const struct bucket_auto *b, const bson_value_t *max) {
  int order = value_compare_by(pipeline_collation(s->pipeline), &b->key, max);
  return b->granularity ? order < 0 || value_double(&b->key) == 0 : order == 0;
}

// Takes the documents of the next bucket, and sets its boundaries.
[[nodiscard]] static bool take_bucket(struct stage *s, struct bucket_auto *b, bson_value_t *min, bson_value_t *max,
                                      struct error *err) {
  size_t share = b->given + 1 == b->n_buckets ? b->n : (b->n * 2 + (size_t)b->n_buckets) / (2 * (size_t)b->n_buckets);
  b->taken = stage_sorter(s, b->bucket, NULL, 0);
  *max = *min = value_copy(b->bucket, &b->key);
  for (size_t i = 0; b->ahead && (i < share || !i); i++) {
    arena_reset(s->scratch);
    *max = value_copy(s->scratch, &b->key);
    if (!take_one(s, b, err)) return false;
  }
  if (b->granularity) {
    *min = b->given ? b->last : granularity_round(b->granularity, min, false);
    *max = granularity_round(b->granularity, max, true);
  }
  while (b->ahead && belongs(s, b, max)) {
    if (!take_one(s, b, err)) return false;
  }
  if (b->ahead && !b->granularity) *max = b->key;
  // No series contains zero, so a bucket of zeros ends at the series' number below the next value.
  if (b->ahead && b->granularity && value_double(max) == 0) *max = granularity_round(b->granularity, &b->key, false);
  b->last = *max;
  return sorter_finish(b->taken, pipeline_budget(s->pipeline), err);
}

[[nodiscard]] static bool fill(struct stage *s, struct bucket_auto *b, bson_t *out, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct accumulator *accumulators = arena_zalloc(b->bucket, b->n_outputs * sizeof *accumulators);
  bson_value_t none = value_missing();
  for (size_t i = 0; i < b->n_outputs; i++) {
    if (!accumulator_begin(&accumulators[i], &b->outputs[i].call, &none, b->bucket, s->scratch, err)) return false;
  }
  for (const bson_t *doc;;) {
    size_t bytes = 0;
    if (!stage_next_sorted(b->taken, &doc, err) || !budget_spend(pipeline_budget(s->pipeline), 2, err)) return false;
    if (!doc) break;
    for (size_t i = 0; i < b->n_outputs; i++) {
      if (!accumulator_take(&accumulators[i], doc, false, scratch, err)) return false;
      bytes += accumulators[i].bytes;
    }
    if (bytes > PIPELINE_STAGE_MAX_BYTES) return stage_memory_exceeded(s, err);
    arena_reset(scratch);
  }
  for (size_t i = 0; i < b->n_outputs; i++) {
    bson_value_t v;
    if (!accumulator_finish(&accumulators[i], false, s->scratch, &v, err)) return false;
    doc_append_value(out, b->outputs[i].name, &v);
  }
  return true;
}

[[nodiscard]] static bool next_bucket_auto(struct stage *s, const bson_t **doc, struct error *err) {
  struct bucket_auto *b = s->state;
  if (!b->sorted && !collect(s, b, err)) return false;
  arena_reset(s->scratch);
  arena_reset(b->bucket);
  *doc = NULL;
  if (!b->ahead) return true;
  bson_value_t min, max;
  if (!take_bucket(s, b, &min, &max, err)) return false;
  bson_t *out = arena_bson(s->scratch), id;
  bson_append_document_begin(out, "_id", -1, &id);
  doc_append_value(&id, "min", &min);
  doc_append_value(&id, "max", &max);
  bson_append_document_end(out, &id);
  if (!fill(s, b, out, err)) return false;
  metadata_forget(pipeline_metadata(s->pipeline));
  b->given++;
  *doc = out;
  return true;
}

const struct stage_type STAGES_BUCKET_AUTO[] = {
    {"$bucketAuto", parse_bucket_auto, next_bucket_auto, .placement = PLACE_MERGER, .on_router = true},
    {NULL},
};
