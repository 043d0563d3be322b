// Parses index specifications, and computes the keys of documents through the index types.
#include "common/query/index/index_form.h"

#include <string.h>

#include "common/base/memory.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/path.h"
#include "common/query/index/index_types.h"
#include "common/query/index/regex_filter.h"
#include "common/query/index/wildcard.h"
#include "common/query/regex.h"

[[nodiscard]] static bool field_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                     struct index_keys *out, struct error *err) {
  return index_keys_add_fields(a, f->collation, f->pattern, doc, out, err);
}

// --- the types ---

static const struct index_type FIELDS = {.name = "", .keys = field_keys, .takes = index_takes};
static const struct index_type HASHED = {.name = "hashed", .keys = field_keys, .takes = index_takes};
static const struct index_type *const TYPES[] = {&FIELDS, &HASHED, &INDEX_2DSPHERE, &INDEX_2D, &INDEX_TEXT};

const struct index_type *index_type_named(const char *name) {
  for (size_t i = 0; i < sizeof TYPES / sizeof(const struct index_type *); i++) {
    if (strcmp(TYPES[i]->name, name) == 0) return TYPES[i];
  }
  return NULL;
}

const struct index_type *index_type_of(const bson_t *pattern, const char **word) {
  *word = "";
  if (wildcard_is(pattern)) return &wildcard_type;
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_UTF8(&it)) continue;
    *word = bson_iter_utf8(&it, NULL);
    break;
  }
  return index_type_named(*word);
}

// --- forms ---

const char *index_summary(struct arena *a, const bson_t *pattern) {
  struct buf fields __attribute__((cleanup(buf_cleanup))) = {0};
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    buf_printf(&fields, "%s %s: ", fields.len ? "," : "", bson_iter_key(&it));
    if (BSON_ITER_HOLDS_UTF8(&it))
      buf_printf(&fields, "\"%s\"", bson_iter_utf8(&it, NULL));
    else
      buf_printf(&fields, "%lld", (long long)iter_i64(&it));
  }
  return arena_printf(a, "IXSCAN {%s }", buf_str(&fields));
}

[[nodiscard]] static bool read_form(struct arena *a, const bson_t *spec, struct index_form *out, struct error *err) {
  const char *word;
  bson_t *pattern = arena_alloc(a, sizeof *pattern), filter;
  if (!doc_doc(spec, "key", pattern)) pattern = arena_bson(a);
  *out = (struct index_form){
      .pattern = pattern, .type = index_type_of(pattern, &word), .sparse = doc_bool(spec, "sparse", false)};
  out->summary = index_summary(a, pattern);
  out->n_fields = bson_count_keys(pattern);
  out->plain = index_form_is_of_values(out) && !index_has_positions(pattern) && out->n_fields <= KEY_MAX_FIELDS;
  bool ok = out->type || error_set(err, ERR_CannotCreateIndex, "Unknown index plugin '%s'", word);
  ok = collation_of_index(a, spec, &out->collation, ok ? err : NULL) && ok;
  if (doc_doc(spec, "partialFilterExpression", &filter)) {
    out->partial = match_parse(a, &filter, &(struct match_options){.collation = out->collation}, ok ? err : NULL);
    ok = out->partial && ok;
    if (out->partial) out->regex_filter = regex_filter_new(a, spec, out->partial);
  }
  return (!out->type || !out->type->open || out->type->open(a, spec, out, ok ? err : NULL)) && ok;
}

// The form can outlive the running command, so that command's memory limit must not apply. Otherwise a regular
// expression would fail to compile, and a partial index would lose its filter.
bool index_form_read(struct arena *a, const bson_t *spec, struct index_form *out, struct error *err) {
  struct memory_account *account = memory_charge_to(NULL);
  bool ok = read_form(a, spec, out, err);
  memory_charge_to(account);
  return ok;
}

[[nodiscard]] static bool add_unfiltered_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                              struct index_keys *out, struct error *err) {
  if (!f->type) return true;
  if (!f->type->keys(a, f, doc, out, err)) return false;
  if (f->sparse && out->all_missing) *out = (struct index_keys){.all_missing = true};
  return true;
}

[[nodiscard]] static bool add_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                   struct index_keys *out, struct error *err) {
  bool passes = !f->partial || (!f->regex_filter && match_doc(f->partial, doc));
  // An earlier release can have stored a document on which a search fails. A ready index omits it.
  if (f->regex_filter && !regex_filter_test(f->regex_filter, doc, &passes, out->unlimited ? NULL : err))
    return out->unlimited;
  return !passes || add_unfiltered_keys(a, f, doc, out, err);
}

bool index_form_unfiltered_keys(struct arena *a, const struct index_form *f, const bson_t *doc, size_t most_bytes,
                                struct index_keys *out) {
  *out = (struct index_keys){.bytes = INDEX_KEYS_MAX_BYTES - most_bytes};
  return add_unfiltered_keys(a, f, doc, out, NULL);
}

bool index_form_keys(struct arena *a, const struct index_form *f, const bson_t *doc, struct index_keys *out,
                     struct error *err) {
  *out = (struct index_keys){0};
  return add_keys(a, f, doc, out, err);
}

bool index_form_keys_within(struct arena *a, const struct index_form *f, const bson_t *doc, size_t *allowance,
                            struct index_keys *out, struct error *err) {
  *out = (struct index_keys){.bytes = INDEX_KEYS_MAX_BYTES - *allowance};
  if (!add_keys(a, f, doc, out, err)) return false;
  if (out->n) *allowance = INDEX_KEYS_MAX_BYTES - out->bytes;
  return true;
}

// A filter stores the state of its evaluation. Collators and the states of the index types are only read.
bool index_form_is_thread_safe(const struct index_form *f) {
  return !f->partial;
}

bool index_form_stored_keys(struct arena *a, const struct index_form *f, const bson_t *doc, struct index_keys *out,
                            struct error *err) {
  *out = (struct index_keys){.unlimited = true};
  return add_keys(a, f, doc, out, err);
}

bool index_form_may_exceed_limit(const struct index_form *f, const bson_t *doc) {
  // A document has fewer keys than bytes. No key of a small document is much longer than the document itself.
  enum { SMALL = 2048, SMALL_IF_LINEAR = 1 << 20 };
  bool linear = index_form_is_of_values(f) && f->n_fields == 1;
  if (linear) return doc->len > SMALL_IF_LINEAR;
  return doc->len > SMALL || f->collation || f->type == &INDEX_2DSPHERE || f->type == &INDEX_2D;
}

static bool meets_array(const bson_t *pattern, const bson_t *doc) {
  bool array = false;
  bson_value_t ignored;
  for (struct elements e = elements_of(pattern); !array && elements_next(&e);)
    (void)path_get_single(doc, elements_name(&e), &ignored, &array);
  return array;
}

bool index_form_may_refuse(const struct index_form *f, const bson_t *doc) {
  if (f->regex_filter || index_form_may_exceed_limit(f, doc)) return true;
  if (!f->plain) return f->n_fields > 1 || index_is_choosy(f->pattern);
  // A plain index rejects only parallel arrays, and an array beside a hashed field.
  return (f->n_fields > 1 || f->type == &HASHED) && meets_array(f->pattern, doc);
}

static const char *add_version(struct arena *a, const char *list, const char *version) {
  return arena_printf(a, "%s%s%s", list, *list ? ", " : "", version);
}

const char *index_form_key_version(struct arena *a, const struct index_form *f) {
  const char *list = f->type && f->type->key_version ? f->type->key_version() : "";
  if (f->collation) list = add_version(a, list, collation_version(f->collation));
  // PCRE2's Unicode tables and limits decide which documents such an index contains.
  if (f->regex_filter) list = add_version(a, list, regex_version(a));
  return list;
}

bool index_form_untouched(const struct index_form *f, const bson_t *before, const bson_t *after) {
  if (f->partial && !(f->regex_filter && regex_filter_untouched(f->regex_filter, before, after))) return false;
  if (f->plain) return index_fields_same(f->pattern, before, after);
  return f->type && f->type->untouched && f->type->untouched(f, before, after);
}

bool index_form_takes(const struct index_form *f, const bson_t *doc, struct error *err) {
  return !f->type || !f->type->takes || f->type->takes(f->pattern, doc, err);
}

bool index_form_is_of_values(const struct index_form *f) {
  return f->type == &FIELDS || f->type == &HASHED;
}

bool index_form_refuses_with(int32_t code) {
  static const int32_t codes[] = {
      ERR_CannotIndexParallelArrays,
      ERR_CannotBuildIndexKeys,
      INDEX_HASHED_ARRAY,
      INDEX_AMBIGUOUS,
      INDEX_NO_GEOMETRY,
      INDEX_NO_PAIR,
      INDEX_HALF_PAIR,
      INDEX_OUT_OF_BOUNDS,
      INDEX_ARRAY_BESIDE_TEXT,
      INDEX_LANGUAGE_TYPE,
      INDEX_LANGUAGE,
      INDEX_WILDCARD_ARRAY,
  };
  for (size_t i = 0; i < sizeof codes / sizeof *codes; i++) {
    if (codes[i] == code) return true;
  }
  return false;
}
