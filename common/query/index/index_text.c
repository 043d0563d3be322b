// The text index. The pattern {a: 1, b: "text", c: "text", d: 1} is stored as {a: 1, _fts: "text", _ftsx: 1, d: 1},
// with weights for b and c. A document has one key for each of its words, in which the word's score follows the word.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/query/index/index_types.h"
#include "common/query/text/text.h"
#include "common/query/text/words.h"
#include "common/query/values.h"

enum { MOST_WEIGHT = 100000, NEWEST_VERSION = 3 };

// --- the specification ---

[[nodiscard]] static const bson_t *stored_key(struct arena *a, const bson_t *key, struct error *err) {
  bson_t *out = arena_bson(a);
  enum { BEFORE, WITHIN, BEHIND } at = BEFORE;
  if (doc_has(key, "_fts")) return key;
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    bool text = BSON_ITER_HOLDS_UTF8(&it);
    if (text && at == BEHIND)
      return error_null(err, ERR_CannotCreateIndex, "'text' fields in index must all be adjacent");
    if (text && at == BEFORE) {
      BSON_APPEND_UTF8(out, "_fts", "text");
      BSON_APPEND_INT32(out, "_ftsx", 1);
    }
    if (!text) doc_append_iter(out, NULL, &it);
    at = text ? WITHIN : at == BEFORE ? BEFORE : BEHIND;
  }
  return out;
}

[[nodiscard]] static bool add_weight(bson_t *weights, const char *path, const bson_value_t *v, struct error *err) {
  if (!value_is_number(v)) return error_set(err, ERR_CannotCreateIndex, "weight for text index needs numeric type");
  double weight = value_double(v);
  if (!(weight > 0 && weight < MOST_WEIGHT))
    return error_set(err, ERR_CannotCreateIndex,
                     "text index weight must be in the exclusive interval (0,%d) but found: %g", MOST_WEIGHT, weight);
  doc_append_value(weights, path, v);
  return true;
}

struct weight {
  const char *path;
  bson_value_t value;
};

static int by_path(const void *a, const void *b) {
  return strcmp(((const struct weight *)a)->path, ((const struct weight *)b)->path);
}

// Appends the given weights, and the weight 1 for the other text fields of the key pattern, sorted by path.
[[nodiscard]] static bool append_weights(struct arena *a, const bson_t *spec, bson_t *made, struct error *err) {
  bson_t given, *all = arena_bson(a);
  bson_value_t one = value_int32(1);
  const char *word = doc_str(spec, "weights", NULL);
  if (word && strcmp(word, "$**") != 0)
    return error_set(err, ERR_CannotCreateIndex, "text index option 'weights' must be an object");
  if (word) doc_append_value(all, word, &one);
  if (!doc_doc(spec, "weights", &given)) bson_init(&given);
  for (bson_iter_t it = doc_iter(&given); bson_iter_next(&it);) {
    if (!add_weight(all, bson_iter_key(&it), bson_iter_value(&it), err)) return false;
  }
  for (bson_iter_t it = doc_children(spec, "key"); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    if (BSON_ITER_HOLDS_UTF8(&it) && strcmp(path, "_fts") != 0 && !doc_has(all, path))
      doc_append_value(all, path, &one);
  }
  size_t n = 0;
  struct weight *weights = arena_alloc(a, bson_count_keys(all) * sizeof *weights);
  for (bson_iter_t it = doc_iter(all); bson_iter_next(&it);)
    weights[n++] = (struct weight){bson_iter_key(&it), *bson_iter_value(&it)};
  (void)budget_sort(NULL, weights, n, sizeof *weights, by_path, NULL); // It cannot fail without a budget.
  for (size_t i = 1; i < n; i++) {
    if (!by_path(&weights[i - 1], &weights[i])) weights[i] = weights[i - 1]; // the first weight of a path counts
  }
  bson_t *sorted = DOC_BEGIN(made, "weights");
  for (size_t i = 0; i < n; i++) doc_append_value(sorted, weights[i].path, &weights[i].value);
  bson_append_document_end(made, sorted);
  return true;
}

[[nodiscard]] static bool complete(struct arena *a, const bson_t *spec, bson_t *made, struct error *err) {
  const char *language = doc_str(spec, "default_language", "english");
  const char *field = doc_str(spec, "language_override", "language");
  int64_t version = doc_i64(spec, "textIndexVersion", NEWEST_VERSION);
  if (doc_has(made, "collation"))
    return error_set(err, ERR_CannotCreateIndex, "Index type 'text' does not support collation");
  if (!append_weights(a, spec, made, err)) return false;
  if (!language_named(language)) return error_set(err, ERR_CannotCreateIndex, "default_language is not valid");
  if (!field[0] || field[0] == '$' || strchr(field, '.'))
    return error_set(err, ERR_CannotCreateIndex, "language_override is not valid");
  if (version < 1 || version > NEWEST_VERSION)
    return error_set(err, ERR_CannotCreateIndex, "bad textIndexVersion: %lld", (long long)version);
  BSON_APPEND_UTF8(made, "default_language", language);
  BSON_APPEND_UTF8(made, "language_override", field);
  BSON_APPEND_INT32(made, "textIndexVersion", (int32_t)version);
  return true;
}

[[nodiscard]] static bool open_text(struct arena *a, const bson_t *spec, struct index_form *form, struct error *err) {
  form->state = text_fields_read(a, spec);
  form->sparse = true;
  return true;
}

// --- keys ---

struct key_field {
  enum { FIELD_WORD, FIELD_SCORE, FIELD_OF_DOCUMENT } kind;
  bool descending;
  bson_value_t value; // the field's value in the document
};

// Resolves the fields of the pattern once for all words of a document.
[[nodiscard]] static bool read_fields(struct arena *a, const bson_t *pattern, const bson_t *doc, struct key_field **out,
                                      size_t *n, struct error *err) {
  size_t cap = 0;
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    struct key_field field = {.kind = FIELD_OF_DOCUMENT, .descending = iter_is_number(&it) && iter_i64(&it) < 0};
    bool array = false;
    if (strcmp(path, "_fts") == 0)
      field.kind = FIELD_WORD;
    else if (strcmp(path, "_ftsx") == 0)
      field.kind = FIELD_SCORE;
    else if (!path_get_single(doc, path, &field.value, &array))
      field.value = value_null();
    if (array)
      return error_set(err, INDEX_ARRAY_BESIDE_TEXT, "Field '%s' of text index contains an array in document", path);
    *out = arena_grow(a, *out, *n, &cap, sizeof field);
    (*out)[(*n)++] = field;
  }
  return true;
}

static void append_field(const struct key_field *field, const struct text_word *word, struct buf *key) {
  bson_value_t v = field->kind == FIELD_WORD    ? value_strn(word->word, word->len)
                   : field->kind == FIELD_SCORE ? value_real(word->score)
                                                : field->value;
  key_append(key, &v, field->descending);
}

[[nodiscard]] static bool text_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                    struct index_keys *out, struct error *err) {
  struct text_word *words;
  size_t n;
  if (!text_words(f->state, a, doc, &words, &n, err)) return false;
  out->all_missing = n == 0;
  out->multikey = n > 1;
  struct key_field *fields = NULL;
  size_t n_fields = 0;
  if (n && !read_fields(a, f->pattern, doc, &fields, &n_fields, err)) return false;
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 0; i < n; i++) {
    buf_clear(&key);
    for (size_t k = 0; k < n_fields; k++) append_field(&fields[k], &words[i], &key);
    if (!index_keys_add(a, out, &key, err)) return false;
  }
  index_keys_sort(out);
  return true;
}

static bool text_untouched(const struct index_form *f, const bson_t *before, const bson_t *after) {
  return text_fields_unchanged(f->state, before, after) && index_fields_same(f->pattern, before, after);
}

static const char *const options[] = {"weights", "default_language", "language_override", "textIndexVersion", NULL};

const struct index_type INDEX_TEXT = {.name = "text",
                                      .options = options,
                                      .stored_key = stored_key,
                                      .complete = complete,
                                      .open = open_text,
                                      .keys = text_keys,
                                      .untouched = text_untouched,
                                      .key_version = words_version};
