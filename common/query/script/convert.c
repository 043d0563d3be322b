// See convert.h.
#include "common/query/script/convert.h"

#include <unicode/utf16.h>
#include <unicode/utf8.h>

#include "common/bson/compare.h"
#include "common/query/values.h"

#define ORIGINAL DUK_HIDDEN_SYMBOL("original") // of an object: the document that it was made of
#define FINISHED DUK_HIDDEN_SYMBOL("finished")
#define HOOKS DUK_HIDDEN_SYMBOL("hooks")

enum { MAX_DEPTH = 150, MAX_BYTES = DOC_MAX_BYTES + 16 * 1024, LEVEL_SLOTS = 16, REPLACEMENT = 0xfffd };

void convert_begin(duk_context *js) {
  duk_put_global_literal(js, HOOKS);
}

void convert_push_hook(duk_context *js, const char *name) {
  duk_get_global_literal(js, HOOKS);
  duk_get_prop_string(js, -1, name);
  duk_remove(js, -2);
}

static void fail(duk_context *js, int code, const char *message) {
  convert_push_hook(js, "fail");
  duk_push_int(js, code);
  duk_push_string(js, message);
  duk_call(js, 2);
}

static bool is_ascii(const char *s, size_t len) {
  for (size_t i = 0; i < len; i++) {
    if (s[i] & 0x80) return false;
  }
  return true;
}

static size_t encode(uint8_t *to, uint32_t c) {
  size_t n = 0;
  U8_APPEND_UNSAFE(to, n, c);
  return n;
}

// --- into JavaScript ---

// Duktape has each half of a surrogate pair as a character, and takes bytes that are no UTF-8 for its own symbols.
static void push_text(duk_context *js, const char *s, size_t len) {
  if (is_ascii(s, len)) {
    duk_push_lstring(js, s, len);
    return;
  }
  uint8_t *to = duk_push_fixed_buffer(js, 3 * len);
  size_t n = 0;
  for (size_t i = 0; i < len;) {
    UChar32 c;
    U8_NEXT_OR_FFFD((const uint8_t *)s, i, len, c);
    if (!U_IS_BMP(c)) n += encode(to + n, U16_LEAD(c));
    n += encode(to + n, U_IS_BMP(c) ? (uint32_t)c : U16_TRAIL(c));
  }
  duk_push_lstring(js, (const char *)to, n);
  duk_remove(js, -2);
}

static void attach(duk_context *js, const char *as, const bson_value_t *doc) {
  memcpy(duk_push_fixed_buffer(js, doc->value.v_doc.data_len), doc->value.v_doc.data, doc->value.v_doc.data_len);
  duk_put_prop_string(js, -2, as);
}

void convert_push_finished(duk_context *js, const bson_value_t *doc) {
  if (!value_is_doc(doc)) fail(js, ERR_BadValue, "an object was expected");
  duk_push_bare_object(js);
  attach(js, FINISHED, doc);
}

static void push_document(duk_context *js, const bson_value_t *v) {
  bson_iter_t it;
  duk_push_object(js);
  attach(js, ORIGINAL, v);
  for (value_iter(v, &it); bson_iter_next(&it);) {
    push_text(js, bson_iter_key(&it), bson_iter_key_len(&it));
    convert_push(js, bson_iter_value(&it));
    duk_def_prop(js, -3, DUK_DEFPROP_HAVE_VALUE | DUK_DEFPROP_SET_WEC); // not assigned: it may be __proto__
  }
}

static void push_array(duk_context *js, const bson_value_t *v) {
  bson_iter_t it;
  duk_uarridx_t n = 0;
  duk_push_array(js);
  for (value_iter(v, &it); bson_iter_next(&it);) {
    convert_push(js, bson_iter_value(&it));
    duk_put_prop_index(js, -2, n++);
  }
}

static duk_ret_t push_json(duk_context *js, void *json) {
  push_text(js, json, strlen(json));
  duk_json_decode(js, -1);
  duk_get_prop_literal(js, -1, "v");
  return 1;
}

static void push_revived(duk_context *js, const bson_value_t *v) {
  bson_t holder = BSON_INITIALIZER;
  convert_push_hook(js, "revive");
  doc_append_value(&holder, "v", v);
  char *json = bson_as_canonical_extended_json(&holder, NULL);
  bson_destroy(&holder);
  bool ok = json && duk_safe_call(js, push_json, json, 0, 1) == DUK_EXEC_SUCCESS;
  bson_free(json);
  if (!ok) fail(js, ERR_BadValue, "a value cannot be given to JavaScript");
  duk_call(js, 1);
}

void convert_push(duk_context *js, const bson_value_t *v) {
  duk_require_stack(js, LEVEL_SLOTS);
  switch (v->value_type) {
  case BSON_TYPE_UNDEFINED: duk_push_undefined(js); break;
  case BSON_TYPE_NULL: duk_push_null(js); break;
  case BSON_TYPE_BOOL: duk_push_boolean(js, v->value.v_bool); break;
  case BSON_TYPE_INT32:
  case BSON_TYPE_DOUBLE: duk_push_number(js, value_double(v)); break;
  case BSON_TYPE_UTF8: push_text(js, v->value.v_utf8.str, v->value.v_utf8.len); break;
  case BSON_TYPE_DOCUMENT: push_document(js, v); break;
  case BSON_TYPE_ARRAY: push_array(js, v); break;
  default: push_revived(js, v);
  }
}

// --- into BSON ---

// Writes into a buffer of the heap, not with libbson: a getter may throw in the middle of a document.
struct writer {
  duk_context *js;
  duk_idx_t buffer;
  uint8_t *data;
  size_t len, cap;
  int depth;
  uint32_t lead; // of a surrogate pair whose other half may come next; 0 = none
};

static void put(struct writer *w, const void *bytes, size_t n) {
  if (w->len + n > MAX_BYTES) fail(w->js, ERR_BSONObjectTooLarge, "the result of a script is larger than 16 MB");
  if (w->len + n > w->cap) {
    w->cap = 2 * (w->len + n);
    w->data = duk_resize_buffer(w->js, w->buffer, w->cap);
  }
  memcpy(w->data + w->len, bytes, n);
  w->len += n;
}

static size_t put_int32(struct writer *w, int32_t n) {
  uint32_t bytes = BSON_UINT32_TO_LE((uint32_t)n);
  put(w, &bytes, sizeof bytes);
  return w->len - sizeof bytes;
}

static void set_length(struct writer *w, size_t at, size_t length) {
  uint32_t bytes = BSON_UINT32_TO_LE((uint32_t)length);
  memcpy(w->data + at, &bytes, sizeof bytes);
}

static void put_character(void *ctx, duk_codepoint_t character) {
  uint32_t c = (uint32_t)character;
  struct writer *w = ctx;
  uint8_t bytes[U8_MAX_LENGTH];
  if (w->lead && U16_IS_TRAIL(c))
    c = (uint32_t)U16_GET_SUPPLEMENTARY(w->lead, c);
  else if (w->lead)
    put(w, bytes, encode(bytes, REPLACEMENT));
  w->lead = U16_IS_LEAD(c) ? c : 0;
  if (!w->lead) put(w, bytes, encode(bytes, U16_IS_TRAIL(c) || c > 0x10ffff ? REPLACEMENT : c));
}

// With a zero behind it.
static void put_text(struct writer *w, duk_idx_t at) {
  size_t len;
  const char *s = duk_require_lstring(w->js, at, &len);
  if (is_ascii(s, len))
    put(w, s, len);
  else
    duk_decode_string(w->js, at, put_character, w);
  put_character(w, 0);
}

static bson_type_t put_value(struct writer *w, bool was_int);

// Takes a name and its value from the stack.
static void put_field(struct writer *w, bool was_int) {
  size_t at = w->len;
  put(w, "", 1);
  put_text(w, -2);
  if (memchr(w->data + at + 1, 0, w->len - at - 2)) fail(w->js, 16985, "a field's name must not contain a zero");
  duk_idx_t below = duk_get_top(w->js) - 2;
  bson_type_t type = put_value(w, was_int);
  w->data[at] = (uint8_t)type;
  duk_set_top(w->js, below);
}

static bool attached(duk_context *js, duk_idx_t object, const char *as, bson_value_t *doc) {
  size_t len;
  duk_get_prop_string(js, object, as); // stays on the stack, and so alive
  const uint8_t *data = duk_get_buffer(js, -1, &len);
  *doc = value_raw(BSON_TYPE_DOCUMENT, data, len);
  return data != NULL;
}

// Writes the fields that the original has too, in its order, and pushes an object of the others.
static void put_original_fields(struct writer *w, duk_idx_t object, const bson_value_t *original) {
  duk_context *js = w->js;
  duk_idx_t rest = duk_push_bare_object(js);
  for (duk_enum(js, object, DUK_ENUM_OWN_PROPERTIES_ONLY); duk_next(js, -1, true);) duk_put_prop(js, rest);
  bson_iter_t it;
  for (value_iter(original, &it); bson_iter_next(&it); duk_set_top(js, rest + 1)) {
    push_text(js, bson_iter_key(&it), bson_iter_key_len(&it));
    duk_dup_top(js);
    if (!duk_get_prop(js, rest)) continue;
    duk_dup(js, -2);
    duk_del_prop(js, rest);
    put_field(w, BSON_ITER_HOLDS_INT32(&it));
  }
  duk_set_top(js, rest + 1);
}

// Equal, but for ints that have become doubles.
static bool is_unchanged(const bson_value_t *was, const bson_value_t *is) {
  bson_iter_t a, b;
  if (was->value_type != is->value_type && (was->value_type != BSON_TYPE_INT32 || is->value_type != BSON_TYPE_DOUBLE))
    return false;
  if (!value_is_doc(was) && !value_is_array(was)) return value_equal(was, is);
  for (value_iter(was, &a), value_iter(is, &b); bson_iter_next(&a);) {
    if (!bson_iter_next(&b) || strcmp(bson_iter_key(&a), bson_iter_key(&b)) != 0 ||
        !is_unchanged(bson_iter_value(&a), bson_iter_value(&b)))
      return false;
  }
  return !bson_iter_next(&b);
}

static void put_fields(struct writer *w, duk_idx_t object, bool array) {
  duk_context *js = w->js;
  bson_value_t original;
  if (++w->depth > MAX_DEPTH) fail(js, 17279, "the result of a script is nested too deeply, or contains itself");
  size_t at = put_int32(w, 0);
  bool given = !array && attached(js, object, ORIGINAL, &original);
  if (given) put_original_fields(w, object, &original);
  duk_enum(js, given ? -1 : object, DUK_ENUM_OWN_PROPERTIES_ONLY | (array ? DUK_ENUM_ARRAY_INDICES_ONLY : 0));
  for (unsigned n = 0; duk_next(js, -1, true); n++) {
    if (array) { // holes are closed
      duk_push_sprintf(js, "%u", n);
      duk_replace(js, -3);
    }
    put_field(w, false);
  }
  put(w, "", 1);
  set_length(w, at, w->len - at);
  w->depth--;
  bson_value_t written = value_raw(BSON_TYPE_DOCUMENT, w->data + at, w->len - at);
  if (!given || !is_unchanged(&original, &written)) return;
  w->len = at;
  put(w, original.value.v_doc.data, original.value.v_doc.data_len);
}

// The top is {"": value} in Extended JSON.
static bson_type_t put_described(struct writer *w) {
  enum { TYPE_AT = 4, VALUE_AT = 6 };
  size_t at = w->len;
  put_text(w, -1);
  bson_t *holder = bson_new_from_json(w->data + at, -1, NULL);
  bson_type_t type = BSON_TYPE_EOD;
  if (holder && holder->len > VALUE_AT && holder->len <= w->len - at + VALUE_AT) { // it fits where its text was
    type = bson_get_data(holder)[TYPE_AT];
    w->len = at;
    put(w, bson_get_data(holder) + VALUE_AT, holder->len - VALUE_AT - 1);
  }
  bson_destroy(holder);
  if (!type) fail(w->js, ERR_BadValue, duk_push_sprintf(w->js, "no value of BSON: %.200s", duk_get_string(w->js, -1)));
  return type;
}

static bson_type_t put_object(struct writer *w) {
  duk_context *js = w->js;
  duk_idx_t object = duk_get_top_index(js);
  bson_value_t finished;
  if (duk_is_array(js, object)) {
    put_fields(w, object, true);
    return BSON_TYPE_ARRAY;
  }
  if (attached(js, object, FINISHED, &finished)) {
    put(w, finished.value.v_doc.data, finished.value.v_doc.data_len);
    return BSON_TYPE_DOCUMENT;
  }
  convert_push_hook(js, "describe");
  duk_dup(js, object);
  duk_call(js, 1);
  if (duk_is_string(js, -1)) return put_described(w);
  put_fields(w, object, false);
  return BSON_TYPE_DOCUMENT;
}

static bson_type_t put_number(struct writer *w, double d, bool was_int) {
  if (was_int && d >= INT32_MIN && d <= INT32_MAX && d == (int32_t)d) {
    put_int32(w, (int32_t)d);
    return BSON_TYPE_INT32;
  }
  d = BSON_DOUBLE_TO_LE(d);
  put(w, &d, sizeof d);
  return BSON_TYPE_DOUBLE;
}

// The top's bytes. May leave more on the stack.
static bson_type_t put_value(struct writer *w, bool was_int) {
  duk_context *js = w->js;
  duk_require_stack(js, LEVEL_SLOTS);
  switch (duk_get_type(js, -1)) {
  case DUK_TYPE_UNDEFINED: return BSON_TYPE_UNDEFINED;
  case DUK_TYPE_NULL: return BSON_TYPE_NULL;
  case DUK_TYPE_BOOLEAN: put(w, &(uint8_t){duk_get_boolean(js, -1) != 0}, 1); return BSON_TYPE_BOOL;
  case DUK_TYPE_NUMBER: return put_number(w, duk_get_number(js, -1), was_int);
  case DUK_TYPE_STRING: {
    if (duk_is_symbol(js, -1)) fail(js, ERR_BadValue, "a Symbol is no value of BSON");
    size_t at = put_int32(w, 0);
    put_text(w, -1);
    set_length(w, at, w->len - at - sizeof(int32_t));
    return BSON_TYPE_UTF8;
  }
  default: return put_object(w);
  }
}

bson_value_t convert_value(duk_context *js, duk_idx_t at) {
  struct writer w = {.js = js, .buffer = duk_get_top(js), .cap = 256};
  bson_t holder;
  bson_value_t v = value_missing();
  at = duk_require_normalize_index(js, at);
  w.data = duk_push_dynamic_buffer(js, w.cap);
  put_int32(&w, 0);
  duk_push_literal(js, "v");
  duk_dup(js, at);
  put_field(&w, false);
  put(&w, "", 1);
  set_length(&w, 0, w.len);
  doc_view(&holder, w.data, w.len);
  (void)doc_value(&holder, "v", &v);
  return v;
}
