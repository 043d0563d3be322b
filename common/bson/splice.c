// See splice.h.
#include "common/bson/splice.h"

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/bson/edit.h"
#include "common/bson/elements.h"

// The offsets of a field in the model, which is the document from which the series is made.
struct location {
  uint32_t parents[DOC_MAX_DEPTH]; // the documents around it, outermost first
  size_t depth;
  size_t type, value, end;
};

struct splice {
  bson_t view;
  const char *path, *counter_path;
  bool overlaps;       // one of the paths lies within the other, so the counter has no fixed position
  struct arena *arena; // holds the data of the current series
  const uint8_t *model;
  size_t model_len;
  struct location field;
  size_t counter; // the offset of the counter's value in the model; 0 = none
  uint64_t series, position;
  struct buf bytes;
  uint8_t *made;        // the current document, within `bytes`; NULL before the first one
  size_t len, capacity; // the size of its value, and the largest size that fits
};

static thread_local struct splice *latest;
static thread_local uint64_t last_series;

static void free_splice(void *arg) {
  struct splice *s = arg;
  if (latest == s) latest = NULL;
  buf_free(&s->bytes);
  arena_free(s->arena);
}

static bool paths_overlap(const char *a, const char *b) {
  for (; *a && *a == *b; a++) b++;
  return (!*a || *a == '.') && (!*b || *b == '.');
}

struct splice *splice_new(struct arena *a, const char *path, const char *counter_path) {
  struct splice *s = arena_zalloc(a, sizeof *s);
  s->path = path;
  s->counter_path = counter_path;
  s->overlaps = counter_path && paths_overlap(path, counter_path);
  s->arena = arena_new();
  arena_on_free(a, free_splice, s);
  return s;
}

static bson_value_t locate(struct splice *s, const bson_t *doc, const char *path) {
  struct location *l = &s->field;
  bson_value_t v = value_doc(doc);
  s->model = v.value.v_doc.data;
  s->model_len = doc->len;
  for (l->depth = 0; v.value_type == BSON_TYPE_DOCUMENT && l->depth < DOC_MAX_DEPTH; path++) {
    size_t len = (size_t)(strchrnul(path, '.') - path);
    struct elements e = elements_in(v.value.v_doc.data, v.value.v_doc.data_len);
    if (!elements_find(&e, path, len) || !elements_value(&e, &v)) break;
    size_t parent = l->parents[l->depth++] = (uint32_t)(e.data - s->model);
    l->type = parent + e.at;
    l->value = parent + e.value;
    l->end = parent + e.next;
    path += len;
    if (!*path) return v;
  }
  l->depth = 0;
  return (bson_value_t){.value_type = BSON_TYPE_EOD};
}

bson_value_t splice_begin(struct splice *s, const bson_t *doc) {
  arena_reset(s->arena);
  s->made = NULL;
  s->series = ++last_series;
  s->counter = s->position = 0;
  return locate(s, doc, s->path);
}

static void add_counter(struct splice *s) {
  bson_value_t zero = value_int64(0);
  const bson_t *doc =
      doc_with_path(s->arena, arena_bson_view(s->arena, s->model, s->model_len), s->counter_path, &zero);
  if (locate(s, doc, s->counter_path).value_type == BSON_TYPE_INT64) s->counter = s->field.value;
  (void)locate(s, doc, s->path);
}

// Lays out the other fields around a value of `len` bytes.
static void resize_value(struct splice *s, size_t len) {
  enum { SPARE_BYTES = 64 };
  const struct location *l = &s->field;
  size_t before = l->value, after = s->model_len - l->end;
  bool is_new = !s->made || len > s->capacity, moves_front = before < after;
  INVARIANT(l->depth);
  if (is_new) {
    s->capacity = len + len / 4 + SPARE_BYTES;
    (void)buf_reserve(&s->bytes, before + s->capacity + after);
  }
  s->len = len;
  s->made = s->bytes.data + (moves_front ? s->capacity - len : 0);
  if (is_new || moves_front) memcpy(s->made, s->model, before);
  if (is_new || !moves_front) memcpy(s->made + before + len, s->model + l->end, after);
  for (size_t i = 0; i < l->depth; i++) {
    uint32_t size;
    memcpy(&size, s->model + l->parents[i], sizeof size);
    writer_set_u32(s->made + l->parents[i], le32toh(size) + len - (l->end - l->value));
  }
  doc_view(&s->view, s->made, before + len + after);
}

const bson_t *splice_next(struct splice *s, bson_type_t type, const uint8_t *value, size_t len) {
  const struct location *l = &s->field;
  uint64_t position = s->position++;
  if (!position && s->counter_path && !s->overlaps) add_counter(s);
  if (!s->made || len != s->len) resize_value(s, len);
  s->made[l->type] = (uint8_t)type;
  memcpy(s->made + l->value, value, len);
  if (s->overlaps) {
    bson_value_t counter = value_int64((int64_t)position);
    arena_reset(s->arena);
    return doc_with_path(s->arena, &s->view, s->counter_path, &counter);
  }
  if (s->counter)
    writer_set_u64(s->made + (s->counter < l->value ? s->counter : s->counter - l->end + l->value + len), position);
  latest = s;
  return &s->view;
}

struct splice_origin splice_origin_of(const uint8_t *array) {
  const struct splice *s = latest;
  if (!s || !s->made) return (struct splice_origin){0};
  size_t at = (uintptr_t)array - (uintptr_t)s->made;
  if (at < s->field.value) return (struct splice_origin){s->series, at};
  if (at < s->field.value + s->len || at >= s->view.len) return (struct splice_origin){0};
  return (struct splice_origin){s->series, at - s->len};
}
