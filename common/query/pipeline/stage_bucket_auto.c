// $bucketAuto: as many buckets as asked for, about equally full, over the documents sorted by an expression.
#include <stdlib.h>
#include <string.h>

#include "common/bson/compare.h"
#include "common/query/pipeline/accumulators.h"
#include "common/query/pipeline/granularity.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/type_names.h"

struct output {
  const char *name;
  struct accumulator_call call;
};

struct sorted_document {
  uint8_t *data; // {k: what it is sorted by, d: the document}
  size_t len;
  bson_value_t key, doc; // in data
  size_t arrival;
  const struct collation *collation;
};

struct bucket_auto {
  struct expression *by;
  int64_t n_buckets;
  const struct granularity *granularity; // NULL: none
  struct output *outputs;
  size_t n_outputs;
  // Running.
  struct sorted_document *docs;
  size_t n, cap, bytes;
  bool collected;
  size_t at;            // of the next bucket's first document
  int64_t given;        // buckets
  bson_value_t last;    // the boundary between the bucket before and the next, by granularity
  struct arena *bucket; // accumulators of the one being made
};

static void free_documents(void *arg) {
  struct bucket_auto *b = arg;
  for (size_t i = 0; i < b->n; i++) free(b->docs[i].data);
  free(b->docs);
  arena_free(b->bucket);
}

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
  bson_iter_t it;
  size_t n = 0;
  if (!value_is_doc(v)) {
    return error_set(p->err, 40244, "The $bucketAuto 'output' field must be an object, but found type: %s",
                     type_name(v->value_type));
  }
  for (value_iter(v, &it); bson_iter_next(&it);) n++;
  b->outputs = arena_zalloc(p->arena, n * sizeof *b->outputs);
  for (value_iter(v, &it); bson_iter_next(&it); b->n_outputs++) {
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
  bson_iter_t it;
  s->state = b;
  b->bucket = arena_new();
  arena_on_free(p->arena, free_documents, b);
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, 40240, "The argument to $bucketAuto must be an object, but found type: %s",
                     type_name(s->spec.value_type));
  }
  for (value_iter(&s->spec, &it); bson_iter_next(&it);) {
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

static bool keep(struct stage *s, struct bucket_auto *b, const bson_t *doc, struct error *err) {
  bson_value_t key;
  bson_iter_t it;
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
  bson_t both = BSON_INITIALIZER;
  doc_append_value(&both, "k", &key);
  bson_append_document(&both, "d", -1, doc);
  b->docs = array_grow(b->docs, &b->cap, b->n + 1, sizeof *b->docs);
  struct sorted_document *to = &b->docs[b->n];
  *to = (struct sorted_document){
      .data = object_new(both.len), .len = both.len, .arrival = b->n, .collation = pipeline_collation(s->pipeline)};
  memcpy(to->data, bson_get_data(&both), both.len);
  bson_destroy(&both);
  b->n++;
  b->bytes += to->len + sizeof *to;
  bson_iter_init_from_data(&it, to->data, to->len);
  if (bson_iter_next(&it)) to->key = *bson_iter_value(&it);
  if (bson_iter_next(&it)) to->doc = *bson_iter_value(&it);
  return b->bytes <= PIPELINE_STAGE_MAX_BYTES || stage_memory_exceeded(s, err);
}

static int by_key(const void *a, const void *b) {
  const struct sorted_document *x = a, *y = b;
  return value_compare_by(x->collation, &x->key, &y->key);
}

static int by_arrival(const void *a, const void *b) {
  const struct sorted_document *x = a, *y = b;
  return (x->arrival > y->arrival) - (x->arrival < y->arrival);
}

static bool collect(struct stage *s, struct bucket_auto *b, struct error *err) {
  const bson_t *doc;
  for (;;) {
    if (!stage_pull(s, &doc, err)) return false;
    if (!doc) break;
    if (!keep(s, b, doc, err)) return false;
  }
  b->collected = true;
  return budget_sort(pipeline_budget(s->pipeline), b->docs, b->n, sizeof *b->docs, by_key, err);
}

// Where the bucket that begins at b->at ends, and its boundaries. Equal values stay together.
static size_t find_end(struct bucket_auto *b, bson_value_t *min, bson_value_t *max) {
  size_t size = (b->n * 2 + (size_t)b->n_buckets) / (2 * (size_t)b->n_buckets), end = b->at + (size ? size : 1);
  if (end > b->n || b->given + 1 == b->n_buckets) end = b->n;
  *min = b->docs[b->at].key;
  *max = b->docs[end - 1].key;
  if (!b->granularity) {
    while (end < b->n && value_compare_by(b->docs[end].collation, &b->docs[end].key, max) == 0) end++;
    if (end < b->n) *max = b->docs[end].key;
    return end;
  }
  *min = b->given ? b->last : granularity_round(b->granularity, min, false);
  *max = granularity_round(b->granularity, max, true);
  while (end < b->n && (value_compare(&b->docs[end].key, max) < 0 || value_double(&b->docs[end].key) == 0)) end++;
  // Zero is in no series: a bucket of zeros reaches to below the next number.
  if (value_double(max) == 0 && end < b->n) *max = granularity_round(b->granularity, &b->docs[end].key, false);
  b->last = *max;
  return end;
}

static bool fill(struct stage *s, struct bucket_auto *b, size_t end, bson_t *out, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct accumulator *accumulators = arena_zalloc(b->bucket, b->n_outputs * sizeof *accumulators);
  bson_value_t none = value_missing();
  for (size_t i = 0; i < b->n_outputs; i++) {
    if (!accumulator_begin(&accumulators[i], &b->outputs[i].call, &none, b->bucket, s->scratch, err)) return false;
  }
  // In the order in which they came, as $push and $first are to see them.
  struct budget *budget = pipeline_budget(s->pipeline);
  if (!budget_sort(budget, b->docs + b->at, end - b->at, sizeof *b->docs, by_arrival, err)) return false;
  for (size_t k = b->at; k < end; k++) {
    bson_t doc;
    size_t bytes = 0;
    doc_view(&doc, b->docs[k].doc.value.v_doc.data, b->docs[k].doc.value.v_doc.data_len);
    for (size_t i = 0; i < b->n_outputs; i++) {
      if (!accumulator_take(&accumulators[i], &doc, false, scratch, err)) return false;
      bytes += accumulators[i].bytes;
    }
    if (b->bytes + bytes > PIPELINE_STAGE_MAX_BYTES) return stage_memory_exceeded(s, err);
    arena_reset(scratch);
  }
  for (size_t i = 0; i < b->n_outputs; i++) {
    bson_value_t v;
    accumulators[i].type->result(&accumulators[i], s->scratch, &v);
    doc_append_value(out, b->outputs[i].name, &v);
  }
  return true;
}

static bool next_bucket_auto(struct stage *s, const bson_t **doc, struct error *err) {
  struct bucket_auto *b = s->state;
  if (!b->collected && !collect(s, b, err)) return false;
  arena_reset(s->scratch);
  arena_reset(b->bucket);
  *doc = NULL;
  if (b->at == b->n) return true;
  bson_value_t min, max;
  bson_t *out = arena_bson(s->scratch), id;
  size_t end = find_end(b, &min, &max);
  bson_append_document_begin(out, "_id", -1, &id);
  doc_append_value(&id, "min", &min);
  doc_append_value(&id, "max", &max);
  bson_append_document_end(out, &id);
  if (!fill(s, b, end, out, err)) return false;
  b->at = end;
  b->given++;
  *doc = out;
  return true;
}

const struct stage_type STAGES_BUCKET_AUTO[] = {
    {"$bucketAuto", parse_bucket_auto, next_bucket_auto, .placement = PLACE_MERGER, .on_router = true},
    {NULL},
};
