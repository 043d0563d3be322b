// Implements collations with ICU: validates specifications, compares strings and builds sort keys.
#include "common/bson/collation.h"

#include <stdlib.h>
#include <string.h>
#include <unicode/uchar.h>
#include <unicode/ucol.h>
#include <unicode/uloc.h>
#include <unicode/ustring.h>
#include <unicode/utf8.h>

#include "common/base/budget.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"

struct collation {
  UCollator *collator;
  const char *locale;
  const char *version;
  bool substitute; // see collation_of_index()
};

enum { MAX_MARKS = 64 }; // consecutive combining marks that ICU sees; see limit_marks()

static void close_collator(void *arg) {
  ucol_close(arg);
}

// --- specifications ---

// The version that MongoDB reports in its collations. Programs may send it back in a specification.
static const char VERSION[] = "57.1";

struct choice {
  const char *name;
  int value;
};

// One row for each field of a specification except `locale`, with ICU's attribute and the allowed values.
static const struct option {
  const char *name;
  enum { OPTION_BOOL, OPTION_CHOICE, OPTION_STRENGTH, OPTION_VERSION } kind;
  UColAttribute attribute; // UCOL_ATTRIBUTE_COUNT if the option is not one of ICU's attributes
  struct choice choices[4];
} OPTIONS[] = {
    {"caseLevel", OPTION_BOOL, UCOL_CASE_LEVEL, {{0}}},
    {"caseFirst",
     OPTION_CHOICE,
     UCOL_CASE_FIRST,
     {{"off", UCOL_OFF}, {"upper", UCOL_UPPER_FIRST}, {"lower", UCOL_LOWER_FIRST}}},
    {"strength", OPTION_STRENGTH, UCOL_STRENGTH, {{0}}},
    {"numericOrdering", OPTION_BOOL, UCOL_NUMERIC_COLLATION, {{0}}},
    {"alternate",
     OPTION_CHOICE,
     UCOL_ALTERNATE_HANDLING,
     {{"non-ignorable", UCOL_NON_IGNORABLE}, {"shifted", UCOL_SHIFTED}}},
    {"maxVariable",
     OPTION_CHOICE,
     UCOL_ATTRIBUTE_COUNT,
     {{"punct", UCOL_REORDER_CODE_PUNCTUATION}, {"space", UCOL_REORDER_CODE_SPACE}}},
    {"normalization", OPTION_BOOL, UCOL_NORMALIZATION_MODE, {{0}}},
    {"backwards", OPTION_BOOL, UCOL_FRENCH_COLLATION, {{0}}},
    {"version", OPTION_VERSION, UCOL_ATTRIBUTE_COUNT, {{0}}},
};
enum { N_OPTIONS = sizeof OPTIONS / sizeof *OPTIONS };

static const struct option *option_named(const char *name) {
  for (size_t i = 0; i < N_OPTIONS; i++) {
    if (strcmp(OPTIONS[i].name, name) == 0) return &OPTIONS[i];
  }
  return NULL;
}

[[nodiscard]] static bool wrong_type(const char *field, const bson_iter_t *at, const char *expected,
                                     struct error *err) {
  return error_set(err, ERR_TypeMismatch, "BSON field 'collation.%s' is the wrong type, expected type '%s'", field,
                   expected);
}

[[nodiscard]] static bool no_such_value(const char *field, const char *value, struct error *err) {
  return error_set(err, ERR_BadValue, "Enumeration value '%s' for field 'collation.%s' is not a valid value.", value,
                   field);
}

// Converts a field's value to ICU's constant.
[[nodiscard]] static bool read_option(struct arena *a, const struct option *o, const bson_iter_t *at, int *out,
                                      struct error *err) {
  static const UColAttributeValue strengths[] = {UCOL_PRIMARY, UCOL_SECONDARY, UCOL_TERTIARY, UCOL_QUATERNARY,
                                                 UCOL_IDENTICAL};
  bson_iter_t it = *at;
  if (o->kind == OPTION_BOOL) {
    if (!BSON_ITER_HOLDS_BOOL(&it)) return wrong_type(o->name, at, "bool", err);
    *out = bson_iter_bool(&it) ? UCOL_ON : UCOL_OFF;
    return true;
  }
  if (o->kind == OPTION_STRENGTH) {
    if (!iter_is_number(&it)) return wrong_type(o->name, at, "int", err);
    int64_t strength = iter_i64(&it);
    if (strength < 1 || strength > 5) {
      return no_such_value(o->name, arena_printf(a, "%lld", (long long)strength), err);
    }
    *out = strengths[strength - 1];
    return true;
  }
  if (!BSON_ITER_HOLDS_UTF8(&it)) return wrong_type(o->name, at, "string", err);
  const char *text = bson_iter_utf8(&it, NULL);
  for (const struct choice *c = o->choices; c->name; c++) {
    if (strcmp(c->name, text) != 0) continue;
    *out = c->value;
    return true;
  }
  if (o->kind == OPTION_CHOICE) return no_such_value(o->name, text, err);
  return strcmp(text, VERSION) == 0 || error_set(err, ERR_IncompatibleCollationVersion,
                                                 "Requested collation version %s but the only available "
                                                 "collator version was %s.",
                                                 text, VERSION);
}

static bool set_option(UCollator *to, const struct option *o, int value) {
  UErrorCode status = U_ZERO_ERROR;
  if (o->attribute != UCOL_ATTRIBUTE_COUNT) {
    ucol_setAttribute(to, o->attribute, (UColAttributeValue)value, &status);
  } else if (o->kind == OPTION_CHOICE) {
    ucol_setMaxVariable(to, (UColReorderCode)value, &status);
  }
  return U_SUCCESS(status);
}

static bool is_on(const UCollator *c, UColAttribute what) {
  UErrorCode status = U_ZERO_ERROR;
  return ucol_getAttribute(c, what, &status) != UCOL_OFF;
}

// Rejects combinations of options that have no meaning.
[[nodiscard]] static bool check_together(const UCollator *c, const bson_t *spec, struct arena *a, struct error *err) {
  UColAttributeValue strength = ucol_getStrength(c);
  if (is_on(c, UCOL_CASE_FIRST) && !is_on(c, UCOL_CASE_LEVEL) && strength < UCOL_TERTIARY) {
    return error_set(err, ERR_BadValue,
                     "'caseFirst' is invalid unless 'caseLevel' is on or 'strength' is greater than 2 in: %s",
                     doc_text(a, spec));
  }
  if (is_on(c, UCOL_FRENCH_COLLATION) && strength == UCOL_PRIMARY) {
    return error_set(err, ERR_BadValue, "'backwards' is invalid with 'strength' of 1 in: %s", doc_text(a, spec));
  }
  return true;
}

// Opens the collator for a locale. ICU falls back to the nearest locale for any name, so the name must equal the locale
// that ICU has chosen.
// If `substitute` is not NULL, another locale is accepted, and *substitute reports that.
[[nodiscard]] static UCollator *open_collator(struct arena *a, const char *locale, const bson_t *spec, bool *substitute,
                                              struct error *err) {
  UErrorCode status = U_ZERO_ERROR;
  if (!*locale)
    return error_null(err, ERR_BadValue, "Field 'locale' cannot be the empty string in: %s", doc_text(a, spec));
  UCollator *c = ucol_open(locale, &status);
  if (c) arena_on_free(a, close_collator, c);
  const char *found = U_SUCCESS(status) ? ucol_getLocaleByType(c, ULOC_VALID_LOCALE, &status) : NULL;
  bool known = U_SUCCESS(status) && found && *found && strcmp(found, "root") != 0;
  if (known && strcmp(found, locale) == 0) return c;
  if (substitute) {
    *substitute = true;
    status = U_ZERO_ERROR;
    if (!c && (c = ucol_open("", &status))) arena_on_free(a, close_collator, c);
    if (c) return c;
  }
  return error_null(err, ERR_BadValue, "Field 'locale' is invalid in: %s%s", doc_text(a, spec),
                    known ? arena_printf(a, ". Did you mean '%s'?", found) : "");
}

// MAX_MARKS is part of the version, because it changes sort keys.
static void read_version(struct arena *a, struct collation *c) {
  UVersionInfo version;
  char text[U_MAX_VERSION_STRING_LENGTH];
  ucol_getVersion(c->collator, version);
  u_versionToString(version, text);
  c->version = arena_printf(a, "ICU %s/%d%s", text, MAX_MARKS, c->substitute ? " substitute" : "");
}

[[nodiscard]] static bool parse(struct arena *a, const bson_t *spec, bool stored, const struct collation **out,
                                struct error *err) {
  const char *locale = NULL;
  int values[N_OPTIONS];
  bool given[N_OPTIONS] = {false};
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "locale") == 0) {
      if (!BSON_ITER_HOLDS_UTF8(&it)) return wrong_type(name, &it, "string", err);
      locale = bson_iter_utf8(&it, NULL);
      continue;
    }
    const struct option *o = option_named(name);
    if (!o) return error_set(err, 40415, "BSON field 'collation.%s' is an unknown field.", name);
    if (!read_option(a, o, &it, &values[o - OPTIONS], err)) return false;
    given[o - OPTIONS] = true;
  }
  if (!locale)
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'collation.locale' is missing but a required field");
  if (strcmp(locale, "simple") == 0) return true; // the other options are ignored
  struct collation *c = arena_alloc(a, sizeof *c);
  *c = (struct collation){.locale = arena_strdup(a, locale)};
  c->collator = open_collator(a, locale, spec, stored ? &c->substitute : NULL, err);
  if (!c->collator) return false;
  for (size_t i = 0; i < N_OPTIONS; i++) {
    if (given[i] && !set_option(c->collator, &OPTIONS[i], values[i]))
      return error_set(err, ERR_BadValue, "'%s' is invalid in: %s", OPTIONS[i].name, doc_text(a, spec));
  }
  read_version(a, c);
  *out = c;
  return check_together(c->collator, spec, a, err);
}

bool collation_of(struct arena *a, const bson_t *holder, const struct collation **out, struct error *err) {
  bson_iter_t it;
  *out = NULL;
  if (!doc_get(holder, "collation", &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_TypeMismatch, "BSON field 'collation' is the wrong type, expected type 'object'");
  }
  const bson_t *spec = ITER_DOC(&it);
  return collation_parse(a, spec, out, err);
}

bool collation_parse(struct arena *a, const bson_t *spec, const struct collation **out, struct error *err) {
  *out = NULL;
  return bson_empty(spec) || parse(a, spec, false, out, err) || error_prefix(err, "unable to parse collation");
}

bool collation_of_index(struct arena *a, const bson_t *spec, const struct collation **out, struct error *err) {
  bson_t collation;
  if (collation_of(a, spec, out, err)) return true;
  // The call fails in any case, and *out stays NULL if there is no substitute either.
  if (doc_doc(spec, "collation", &collation)) (void)parse(a, &collation, true, out, NULL);
  return false;
}

bool collation_check_available(const struct collation *c, struct error *err) {
  return !c || !c->substitute ||
         error_set(err, ERR_IncompatibleCollationVersion,
                   "The installed ICU library does not have the collation '%s'. Run the server with an ICU version "
                   "that has it, or create the index or collection again with another collation",
                   c->locale);
}

// --- describing a collation ---

static int value_of(const struct collation *c, const struct option *o) {
  UErrorCode status = U_ZERO_ERROR;
  if (o->attribute == UCOL_ATTRIBUTE_COUNT) return (int)ucol_getMaxVariable(c->collator);
  return (int)ucol_getAttribute(c->collator, o->attribute, &status);
}

static const char *name_of(const struct option *o, int value) {
  for (const struct choice *c = o->choices; c->name; c++) {
    if (c->value == value) return c->name;
  }
  return o->choices[0].name;
}

const bson_t *collation_spec(struct arena *a, const struct collation *c) {
  bson_t *out = arena_bson(a);
  BSON_APPEND_UTF8(out, "locale", c->locale);
  for (const struct option *o = OPTIONS; o < OPTIONS + N_OPTIONS; o++) {
    int value = o->kind == OPTION_VERSION ? 0 : value_of(c, o);
    switch (o->kind) {
    case OPTION_BOOL: BSON_APPEND_BOOL(out, o->name, value != UCOL_OFF); break;
    case OPTION_CHOICE: BSON_APPEND_UTF8(out, o->name, name_of(o, value)); break;
    case OPTION_STRENGTH: BSON_APPEND_INT32(out, o->name, value == UCOL_IDENTICAL ? 5 : value + 1); break;
    case OPTION_VERSION: BSON_APPEND_UTF8(out, o->name, VERSION); break;
    }
  }
  return out;
}

bool collation_same(const struct collation *x, const struct collation *y) {
  if (!x || !y || x == y) return x == y;
  for (const struct option *o = OPTIONS; o < OPTIONS + N_OPTIONS; o++) {
    if (o->kind != OPTION_VERSION && value_of(x, o) != value_of(y, o)) return false;
  }
  return strcmp(x->locale, y->locale) == 0;
}

const char *collation_version(const struct collation *c) {
  return c->version;
}

// --- comparing ---

static bool is_mark(UChar32 c) {
  return c >= 0x300 && u_getIntPropertyValue(c, UCHAR_LEAD_CANONICAL_COMBINING_CLASS) != 0;
}

// A mark has at least two bytes, so every run of more than MAX_MARKS covers one of the sampled positions.
static bool may_have_long_run(const uint8_t *s, int32_t n) {
  for (int32_t sample = 2 * MAX_MARKS; sample < n; sample += 2 * MAX_MARKS) {
    UChar32 c;
    U8_GET(s, 0, sample, n, c);
    if (is_mark(c)) return true;
  }
  return false;
}

// ICU reorders a run of combining marks in quadratic time, and cannot be interrupted. Like Unicode's Stream-Safe Text
// Format, this function ends a long run with U+034F, which collations ignore. If it does, *s and *n describe `copy`.
static void limit_marks(const char **s, size_t *n, struct buf *copy) {
  enum { BYTES_A_UNIT = 8 };
  const uint8_t *text = (const uint8_t *)*s;
  int32_t len = (int32_t)*n, copied = 0, run = 0;
  if (len <= 2 * MAX_MARKS) return;
  budget_owe(*n / BYTES_A_UNIT);
  if (!may_have_long_run(text, len)) return;
  for (int32_t at = 0; at < len;) {
    int32_t start = at;
    UChar32 c;
    U8_NEXT(text, at, len, c);
    run = is_mark(c) ? run + 1 : 0;
    if (run <= MAX_MARKS) continue;
    buf_add(copy, text + copied, (size_t)(start - copied));
    buf_add(copy, "\u034F", strlen("\u034F"));
    copied = start;
    run = 1;
  }
  if (!copy->len) return;
  buf_add(copy, text + copied, (size_t)(len - copied));
  *s = buf_str(copy);
  *n = copy->len;
}

// With valid arguments, ICU fails to compare strings or to make a sort key only if it cannot allocate memory.
int collation_compare(const struct collation *c, const char *a, size_t na, const char *b, size_t nb) {
  UErrorCode status = U_ZERO_ERROR;
  struct buf copy_a = {0}, copy_b = {0};
  limit_marks(&a, &na, &copy_a);
  limit_marks(&b, &nb, &copy_b);
  int order = (int)ucol_strcollUTF8(c->collator, a, (int32_t)na, b, (int32_t)nb, &status);
  if (status == U_MEMORY_ALLOCATION_ERROR) memory_exhausted(0);
  if (copy_a.data) buf_free(&copy_a);
  if (copy_b.data) buf_free(&copy_b);
  return order;
}

void collation_append_key(const struct collation *c, const char *s, size_t n, struct buf *to) {
  struct buf copy __attribute__((cleanup(buf_cleanup))) = {0};
  limit_marks(&s, &n, &copy);
  enum { FEW = 256 };
  UChar few[FEW], *text = few;
  uint8_t bytes[4 * FEW], *key = bytes;
  int32_t length = 0;
  UErrorCode status = U_ZERO_ERROR;
  // A string has at most as many units in UTF-16 as bytes in UTF-8.
  size_t cap = 0;
  if (n > FEW) text = array_grow(NULL, &cap, n, sizeof *text);
  (void)u_strFromUTF8WithSub(text, (int32_t)(n > FEW ? n : FEW), &length, s, (int32_t)n, 0xFFFD, NULL, &status);
  // ICU computes the whole key even if it does not fit, so a long string gets enough room for nearly any key at once.
  size_t room = 2 * n > sizeof bytes ? 2 * n : sizeof bytes;
  cap = 0;
  if (room > sizeof bytes) key = array_grow(NULL, &cap, room, 1);
  int32_t size = ucol_getSortKey(c->collator, text, length, key, (int32_t)room);
  if ((size_t)size > room) {
    if (key != bytes) free(key);
    cap = 0;
    key = array_grow(NULL, &cap, (size_t)size, 1);
    size = ucol_getSortKey(c->collator, text, length, key, size);
  }
  if (!size) memory_exhausted(0);
  if (size > 1) buf_add(to, key, (size_t)size - 1); // omits the terminating zero
  if (text != few) free(text);
  if (key != bytes) free(key);
}

// --- values ---

static bson_value_t sort_key_of(struct arena *a, const struct collation *c, const char *s, size_t n) {
  __attribute__((cleanup(buf_cleanup))) struct buf key = {0};
  bson_value_t v = {.value_type = BSON_TYPE_UTF8};
  collation_append_key(c, s, n, &key);
  v.value.v_utf8.str = arena_strndup(a, (const char *)key.data, key.len);
  v.value.v_utf8.len = (uint32_t)key.len;
  return v;
}

// Appends the fields of a document or an array. Nested values are built in place, so that nothing is copied once for
// each level.
static void append_collated(struct arena *a, const struct collation *c, const bson_value_t *v, bson_t *to) {
  bson_t child;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_DOCUMENT(&it)) {
      bson_append_document_begin(to, bson_iter_key(&it), -1, &child);
      append_collated(a, c, bson_iter_value(&it), &child);
      bson_append_document_end(to, &child);
    } else if (BSON_ITER_HOLDS_ARRAY(&it)) {
      bson_append_array_begin(to, bson_iter_key(&it), -1, &child);
      append_collated(a, c, bson_iter_value(&it), &child);
      bson_append_array_end(to, &child);
    } else {
      bson_value_t one = collation_value(a, c, bson_iter_value(&it));
      doc_append_value(to, bson_iter_key(&it), &one);
    }
  }
}

bson_value_t collation_value(struct arena *a, const struct collation *c, const bson_value_t *v) {
  if (!c) return *v;
  if (v->value_type == BSON_TYPE_UTF8) return sort_key_of(a, c, v->value.v_utf8.str, v->value.v_utf8.len);
  if (v->value_type == BSON_TYPE_SYMBOL) return sort_key_of(a, c, v->value.v_symbol.symbol, v->value.v_symbol.len);
  if (v->value_type != BSON_TYPE_DOCUMENT && v->value_type != BSON_TYPE_ARRAY) return *v;
  bson_t *made = arena_bson(a);
  append_collated(a, c, v, made);
  return v->value_type == BSON_TYPE_ARRAY ? value_array(made) : value_doc(made);
}
