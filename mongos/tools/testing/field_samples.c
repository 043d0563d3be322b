// Statistics of fields, taken from samples of the inserted documents and of the updates. They let the report judge
// keys even if the suite has deleted its documents.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/tools/testing/internal.h"

enum {
  ALWAYS_SAMPLED = 500, // the first documents and updates of a collection
  SAMPLE_INTERVAL = 64, // afterwards, one in this many
  MAX_DEPTH = 3,
  MAX_FIELDS_A_DOCUMENT = 100,
};

// --- documents ---

struct sampling {
  struct records *all;
  struct collection_record *c;
  struct buf path, encoded;
  size_t fields;
};

static void note_distinct(struct field_record *f, uint64_t hash) {
  for (size_t i = 0; i < f->distinct; i++) {
    if (f->hashes[i] == hash) return;
  }
  f->hashes[f->distinct++] = hash;
}

static void note_order(struct field_record *f, const struct buf *encoded, int64_t generation) {
  uint8_t value[EXTREME_BYTES] = {0};
  memcpy(value, encoded->data, encoded->len < sizeof value ? encoded->len : sizeof value);
  bool first = f->generation != generation;
  int above = memcmp(value, f->highest, sizeof value), below = memcmp(value, f->lowest, sizeof value);
  if (first || above > 0) memcpy(f->highest, value, sizeof value);
  if (first || below < 0) memcpy(f->lowest, value, sizeof value);
  f->generation = generation;
  if (first) return;
  f->rises += above > 0;
  f->falls += below < 0;
  f->others += above < 0 && below > 0;
}

static void sample_value(struct sampling *x, struct field_record *f, const bson_value_t *v) {
  f->samples++;
  f->booleans += v->value_type == BSON_TYPE_BOOL;
  f->identifiers += v->value_type == BSON_TYPE_OID ||
                    (v->value_type == BSON_TYPE_BINARY && v->value.v_binary.subtype == BSON_SUBTYPE_UUID);
  f->phrases += v->value_type == BSON_TYPE_DATE_TIME ||
                (v->value_type == BSON_TYPE_UTF8 && memchr(v->value.v_utf8.str, ' ', v->value.v_utf8.len) != NULL);
  if (v->value_type == BSON_TYPE_ARRAY) {
    f->arrays++;
    return;
  }
  bson_value_t shortened = *v;
  if (v->value_type == BSON_TYPE_UTF8 && v->value.v_utf8.len > MAX_SHAPE_BYTES)
    shortened.value.v_utf8.len = MAX_SHAPE_BYTES;
  if (v->value_type == BSON_TYPE_BINARY && v->value.v_binary.data_len > MAX_SHAPE_BYTES) return;
  if (v->value_type == BSON_TYPE_DOCUMENT && v->value.v_doc.data_len > MAX_SHAPE_BYTES) return;
  buf_clear(&x->encoded);
  key_append(&x->encoded, &shortened, false);
  if (f->distinct <= FEW_VALUES) note_distinct(f, hash_bytes(0, x->encoded.data, x->encoded.len));
  note_order(f, &x->encoded, x->c->generation);
}

// The filter of an upsert stands for its new document, so conditions with operators are skipped.
static void sample_fields(struct sampling *x, const bson_t *doc, int depth) {
  size_t prefix = x->path.len;
  bson_iter_t it, first;
  for (bson_iter_init(&it, doc); x->fields++ < MAX_FIELDS_A_DOCUMENT && bson_iter_next(&it);) {
    if (bson_iter_key(&it)[0] == '$' || (first_field(&it, &first) && bson_iter_key(&first)[0] == '$')) continue;
    x->path.len = prefix;
    if (prefix > 0) buf_add_byte(&x->path, '.');
    buf_add(&x->path, bson_iter_key(&it), bson_iter_key_len(&it));
    struct field_record *f = records_field(x->all, x->c, buf_str(&x->path));
    if (f == NULL) continue;
    sample_value(x, f, bson_iter_value(&it));
    const bson_t *nested = ITER_DOC(&it);
    if (BSON_ITER_HOLDS_DOCUMENT(&it) && depth < MAX_DEPTH) sample_fields(x, nested, depth + 1);
  }
}

void sample_document(struct records *all, struct collection_record *c, const bson_t *doc) {
  if (++c->documents > c->most_documents) c->most_documents = c->documents;
  // Every generation that is large enough for a judgement contributes samples.
  bool decisive = c->documents > ENOUGH_SAMPLES / 2 && c->documents <= ENOUGH_SAMPLES;
  if (++c->added > ALWAYS_SAMPLED && !decisive && c->added % SAMPLE_INTERVAL != 0) return;
  struct sampling x = {.all = all, .c = c};
  sample_fields(&x, doc, 1);
  buf_free(&x.path);
  buf_free(&x.encoded);
}

// --- updates ---

void sample_update(struct records *all, struct collection_record *c, const struct statement *s, const bson_t *shape) {
  bool multi = s->method == METHOD_UPDATE_MANY, sparse = !multi && ++c->updates > ALWAYS_SAMPLED;
  bson_t fields;
  bson_iter_t it;
  if (s->update.value_type != BSON_TYPE_DOCUMENT || (sparse && c->updates % SAMPLE_INTERVAL != 0)) return;
  size_t n = 0;
  for (bson_iter_t each = value_elements(&s->update); bson_iter_next(&each) && bson_iter_key(&each)[0] == '$';) {
    const char *name = bson_iter_key(&each);
    bool makes_array = strcmp(name, "$push") == 0 || strcmp(name, "$addToSet") == 0, certain;
    iter_doc(&fields, &each);
    for (bson_iter_init(&it, &fields); n++ < MAX_FIELDS_A_DOCUMENT && bson_iter_next(&it);) {
      struct field_record *f = records_field(all, c, bson_iter_key(&it));
      if (f == NULL) continue;
      f->arrays += makes_array || (BSON_ITER_HOLDS_ARRAY(&it) && strncmp(name, "$set", strlen("$set")) == 0);
      if (!statement_may_change(s, f->path, &certain)) continue;
      f->updates += sparse ? SAMPLE_INTERVAL : 1;
      f->multi_updates += multi;
      if (multi && f->multi_shape == NULL) f->multi_shape = doc_copy(all->arena, shape);
    }
  }
}

// --- judgements ---

static bool can_judge(const struct collection_record *c, const struct field_record *f) {
  return f != NULL && c->most_documents >= ENOUGH_SAMPLES && f->samples >= ENOUGH_SAMPLES && f->arrays == 0;
}

bool field_is_monotonic(const struct collection_record *c, const struct field_record *f) {
  return can_judge(c, f) && steps_are_monotonic(f->rises, f->falls, f->others);
}

bool field_has_few_values(const struct collection_record *c, const struct field_record *f) {
  return can_judge(c, f) && cardinality_is_low((int64_t)f->distinct, f->samples);
}
