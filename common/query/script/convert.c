// See convert.h.
#include "common/query/script/convert.h"

#include "common/bson/array_key.h"
#include "common/bson/compare.h"
#include "common/query/script/lazy_document.h"
#include "common/query/values.h"

enum { MAX_DEPTH = 150, MAX_BYTES = DOC_MAX_BYTES + 16 * 1024 };
enum { LAZY_FROM_BYTES = 512 }; // a smaller document is converted faster at once
static const int64_t MAX_DATE_MS = 8640000000000000;

// The objects of both classes own a copy of the BSON document from which they were made.
static JSClassID document_class, sealed_class;

static void free_original(JSRuntime *runtime, JSValue object) {
  js_free_rt(runtime, JS_GetOpaque(object, JS_GetClassID(object)));
}

void convert_begin(JSContext *js, JSValue *hooks) {
  static const JSClassDef definition = {.class_name = "Object", .finalizer = free_original};
  JSRuntime *runtime = JS_GetRuntime(js);
  JS_NewClass(runtime, JS_NewClassID(runtime, &document_class), &definition);
  JS_NewClass(runtime, JS_NewClassID(runtime, &sealed_class), &definition);
  LOCAL_VALUE(plain, JS_NewObject(js));
  JS_SetClassProto(js, document_class, JS_GetPrototype(js, plain));
  lazy_document_begin(js, JS_GetPrototype(js, plain), convert_to_js);
  JS_SetContextOpaque(js, hooks);
}

JSValue convert_call_hook(JSContext *js, const char *name, int argc, JSValue *argv) {
  for (int i = 0; i < argc; i++) {
    if (JS_IsException(argv[i])) return JS_EXCEPTION;
  }
  LOCAL_VALUE(hook, JS_GetPropertyStr(js, *(JSValue *)JS_GetContextOpaque(js), name));
  return JS_IsException(hook) ? hook : JS_Call(js, hook, JS_UNDEFINED, argc, argv);
}

// Throws an error with one of MongoDB's codes, and returns false.
static bool fail(JSContext *js, int code, const char *message) {
  LOCAL_VALUE(text, JS_NewString(js, message));
  JS_FreeValue(js, convert_call_hook(js, "fail", 2, (JSValue[]){JS_NewInt32(js, code), text}));
  return false;
}

// --- into JavaScript ---

static JSValue new_object_of(JSContext *js, JSClassID class, const bson_value_t *doc) {
  LOCAL_VALUE(object, JS_NewObjectClass(js, class));
  void *copy = JS_IsException(object) ? NULL : js_malloc(js, doc->value.v_doc.data_len);
  if (!copy) return JS_EXCEPTION;
  JS_SetOpaque(object, memcpy(copy, doc->value.v_doc.data, doc->value.v_doc.data_len));
  return JS_DupValue(js, object);
}

static bool view_original(const uint8_t *data, bson_value_t *doc) {
  uint32_t len;
  if (!data) return false;
  memcpy(&len, data, sizeof len);
  *doc = value_raw(BSON_TYPE_DOCUMENT, data, BSON_UINT32_FROM_LE(len));
  return true;
}

JSValue convert_to_sealed(JSContext *js, const bson_value_t *doc) {
  if (value_is_doc(doc)) return new_object_of(js, sealed_class, doc);
  fail(js, ERR_BadValue, "an object was expected");
  return JS_EXCEPTION;
}

static JSAtom name_of(JSContext *js, const bson_iter_t *it) {
  return JS_NewAtomLen(js, bson_iter_key(it), bson_iter_key_len(it));
}

// Takes ownership of the value. The property is defined and not assigned, because its name may be __proto__.
static bool define(JSContext *js, JSValue object, JSAtom name, JSValue value) {
  return !JS_IsException(value) && JS_DefinePropertyValue(js, object, name, value, JS_PROP_C_W_E) >= 0;
}

static JSValue container_to_js(JSContext *js, const bson_value_t *v) {
  bool array = value_is_array(v);
  LOCAL_VALUE(object, array ? JS_NewArray(js) : new_object_of(js, document_class, v));
  bool ok = !JS_IsException(object);
  bson_iter_t it;
  uint32_t n = 0;
  for (value_iter(v, &it); ok && bson_iter_next(&it);) {
    JSAtom name = array ? JS_NewAtomUInt32(js, n++) : name_of(js, &it);
    ok = name != JS_ATOM_NULL && define(js, object, name, convert_to_js(js, bson_iter_value(&it)));
    JS_FreeAtom(js, name);
  }
  return ok ? JS_DupValue(js, object) : JS_EXCEPTION;
}

// Nearly every document has an ObjectId, so it bypasses Extended JSON.
static JSValue object_id_to_js(JSContext *js, const bson_oid_t *id) {
  char digits[2 * sizeof *id + 1];
  bson_oid_to_string(id, digits);
  LOCAL_VALUE(hex, JS_NewString(js, digits));
  return convert_call_hook(js, "objectId", 1, (JSValue[]){hex});
}

static JSValue revive(JSContext *js, const bson_value_t *v) {
  bson_t holder = BSON_INITIALIZER;
  size_t len;
  doc_append_value(&holder, "v", v);
  char *json = bson_as_canonical_extended_json(&holder, &len);
  bson_destroy(&holder);
  if (!json) {
    fail(js, ERR_BadValue, "a value cannot be given to JavaScript");
    return JS_EXCEPTION;
  }
  LOCAL_VALUE(parsed, JS_ParseJSON(js, json, len, "value"));
  bson_free(json);
  return convert_call_hook(js, "revive", 1, (JSValue[]){parsed});
}

JSValue convert_to_js(JSContext *js, const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_UNDEFINED: return JS_UNDEFINED;
  case BSON_TYPE_NULL: return JS_NULL;
  case BSON_TYPE_BOOL: return JS_NewBool(js, v->value.v_bool);
  case BSON_TYPE_INT32:
  case BSON_TYPE_DOUBLE: return JS_NewFloat64(js, value_double(v));
  case BSON_TYPE_UTF8: return JS_NewStringLen(js, v->value.v_utf8.str, v->value.v_utf8.len);
  case BSON_TYPE_DOCUMENT:
    return (v->value.v_doc.data_len < LAZY_FROM_BYTES ? container_to_js : lazy_document_new)(js, v);
  case BSON_TYPE_ARRAY: return container_to_js(js, v);
  case BSON_TYPE_OID: return object_id_to_js(js, &v->value.v_oid);
  case BSON_TYPE_DATE_TIME:
    if (v->value.v_datetime < -MAX_DATE_MS || v->value.v_datetime > MAX_DATE_MS) return revive(js, v);
    return JS_NewDate(js, (double)v->value.v_datetime);
  default: return revive(js, v);
  }
}

// --- into BSON ---

// The buffer counts against the limit of the heap, because a getter can start another conversion.
struct writer {
  JSContext *js;
  uint8_t *data;
  size_t len, cap;
  int depth;
};

static bool put(struct writer *w, const void *bytes, size_t n) {
  enum { MIN_CAPACITY = 256 };
  if (w->len + n > MAX_BYTES) return fail(w->js, ERR_BSONObjectTooLarge, "the result of a script is larger than 16 MB");
  if (w->len + n > w->cap) {
    size_t cap = 2 * (w->len + n) + MIN_CAPACITY;
    uint8_t *data = js_realloc(w->js, w->data, cap);
    if (!data) return false;
    w->data = data;
    w->cap = cap;
  }
  memcpy(w->data + w->len, bytes, n);
  w->len += n;
  return true;
}

static bool put_int32(struct writer *w, int32_t n) {
  uint32_t bytes = BSON_UINT32_TO_LE((uint32_t)n);
  return put(w, &bytes, sizeof bytes);
}

static void set_length(struct writer *w, size_t at, size_t length) {
  uint32_t bytes = BSON_UINT32_TO_LE((uint32_t)length);
  memcpy(w->data + at, &bytes, sizeof bytes);
}

// Writes a string and its terminating zero. QuickJS encodes an unpaired surrogate as three bytes that are not valid
// UTF-8, and U+FFFD replaces them.
static bool put_text(struct writer *w, JSValue string) {
  static const uint8_t replacement[] = {0xef, 0xbf, 0xbd};
  size_t len, at = w->len;
  const char *text = JS_IsException(string) ? NULL : JS_ToCStringLen(w->js, &len, string);
  bool ok = text && put(w, text, len + 1);
  JS_FreeCString(w->js, text);
  for (; ok && at + sizeof replacement < w->len; at++) {
    if (w->data[at] == 0xed && w->data[at + 1] >= 0xa0) memcpy(w->data + at, replacement, sizeof replacement);
  }
  return ok;
}

static bool put_name(struct writer *w, JSAtom name) {
  JSContext *js = w->js;
  size_t at = w->len;
  LOCAL_VALUE(text, JS_AtomToString(js, name));
  if (!put_text(w, text)) return false;
  return !memchr(w->data + at, 0, w->len - at - 1) || fail(js, 16985, "a field's name must not contain a zero");
}

// Writes the bytes of a value and returns its type, or BSON_TYPE_EOD if it fails.
static bson_type_t put_value(struct writer *w, JSValue value, bool was_int);

// Writes the property `name` of the object as a field. If `index` is not NULL, it replaces the name.
static bool put_field(struct writer *w, JSValue object, JSAtom name, const char *index, bool was_int) {
  JSContext *js = w->js;
  size_t at = w->len;
  if (!put(w, "", 1) || !(index ? put(w, index, strlen(index) + 1) : put_name(w, name))) return false;
  LOCAL_VALUE(value, JS_GetProperty(js, object, name));
  bson_type_t type = put_value(w, value, was_int);
  w->data[at] = (uint8_t)type;
  return type != BSON_TYPE_EOD;
}

// The names of an object's own enumerable properties. Array indexes come first, in ascending order.
struct names {
  JSContext *js;
  JSPropertyEnum *all;
  uint32_t n;
};

static bool names_read(struct names *names, JSValue object) {
  return JS_GetOwnPropertyNames(names->js, &names->all, &names->n, object, JS_GPN_STRING_MASK | JS_GPN_ENUM_ONLY) == 0;
}

static void names_cleanup(struct names *names) {
  JS_FreePropertyEnum(names->js, names->all, names->n);
}

static bool put_properties(struct writer *w, JSValue object) {
  struct names names __attribute__((cleanup(names_cleanup))) = {.js = w->js};
  bool ok = names_read(&names, object);
  for (uint32_t i = 0; ok && i < names.n; i++) ok = put_field(w, object, names.all[i].atom, NULL, false);
  return ok;
}

// A hole is written as undefined, so that the later elements keep their positions. Named properties are omitted.
static bool put_elements(struct writer *w, JSValue array) {
  int64_t length;
  bool ok = JS_GetLength(w->js, array, &length) == 0;
  for (uint32_t i = 0; ok && i < length; i++) {
    char digits[ARRAY_KEY_BYTES];
    const char *key;
    (void)array_key(i, &key, digits);
    JSAtom index = JS_NewAtomUInt32(w->js, i);
    ok = put_field(w, array, index, key, false);
    JS_FreeAtom(w->js, index);
  }
  return ok;
}

static bool copy_properties(JSContext *js, JSValue from, JSValue to) {
  struct names names __attribute__((cleanup(names_cleanup))) = {.js = js};
  bool ok = names_read(&names, from);
  for (uint32_t i = 0; ok && i < names.n; i++)
    ok = define(js, to, names.all[i].atom, JS_GetProperty(js, from, names.all[i].atom));
  return ok;
}

// Writes the properties that the original document also has, in its order, and then the others.
static bool put_in_original_order(struct writer *w, JSValue object, const bson_value_t *original) {
  JSContext *js = w->js;
  LOCAL_VALUE(rest, JS_NewObjectProto(js, JS_NULL));
  bool ok = !JS_IsException(rest) && copy_properties(js, object, rest);
  bson_iter_t it;
  for (value_iter(original, &it); ok && bson_iter_next(&it);) {
    JSAtom name = name_of(js, &it);
    ok = name != JS_ATOM_NULL;
    if (ok && JS_HasProperty(js, rest, name) > 0)
      ok = put_field(w, rest, name, NULL, BSON_ITER_HOLDS_INT32(&it)) && JS_DeleteProperty(js, rest, name, 0) >= 0;
    JS_FreeAtom(js, name);
  }
  return ok && put_properties(w, rest);
}

// Returns true if the values are equal, except for ints that have become doubles.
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

static bool put_container(struct writer *w, JSValue object, bool array) {
  bson_value_t original;
  size_t at = w->len;
  if (++w->depth > MAX_DEPTH)
    return fail(w->js, 17279, "the result of a script is nested too deeply, or contains itself");
  bool received = view_original(JS_GetOpaque(object, document_class) ?: lazy_document_original(object), &original);
  if (!put_int32(w, 0) ||
      !(received ? put_in_original_order(w, object, &original)
        : array  ? put_elements(w, object)
                 : put_properties(w, object)) ||
      !put(w, "", 1))
    return false;
  set_length(w, at, w->len - at);
  w->depth--;
  bson_value_t written = value_raw(BSON_TYPE_DOCUMENT, w->data + at, w->len - at);
  if (!received || !is_unchanged(&original, &written)) return true;
  w->len = at;
  return put(w, original.value.v_doc.data, original.value.v_doc.data_len);
}

// `json` is the text of {"": value} in Extended JSON.
static bson_type_t put_described(struct writer *w, JSValue json) {
  enum { TYPE_AT = 4, VALUE_AT = 6 };
  size_t at = w->len;
  if (!put_text(w, json)) return BSON_TYPE_EOD;
  bson_t *holder = bson_new_from_json(w->data + at, -1, NULL);
  bson_type_t type = BSON_TYPE_EOD;
  if (holder && holder->len > VALUE_AT) {
    w->len = at;
    if (put(w, bson_get_data(holder) + VALUE_AT, holder->len - VALUE_AT - 1)) type = bson_get_data(holder)[TYPE_AT];
  } else {
    char message[256];
    (void)snprintf(message, sizeof message, "no value of BSON: %.200s", (const char *)w->data + at);
    fail(w->js, ERR_BadValue, message);
  }
  bson_destroy(holder);
  return type;
}

static bson_type_t type_if(bool ok, bson_type_t type) {
  return ok ? type : BSON_TYPE_EOD;
}

static bson_type_t put_object(struct writer *w, JSValue object) {
  JSContext *js = w->js;
  bson_value_t sealed;
  LOCAL_VALUE(is_array,
              JS_IsProxy(object) ? convert_call_hook(js, "isArray", 1, &object) : JS_NewBool(js, JS_IsArray(object)));
  int array = JS_ToBool(js, is_array);
  if (array) return type_if(array > 0 && put_container(w, object, true), BSON_TYPE_ARRAY);
  if (view_original(JS_GetOpaque(object, sealed_class), &sealed))
    return type_if(put(w, sealed.value.v_doc.data, sealed.value.v_doc.data_len), BSON_TYPE_DOCUMENT);
  LOCAL_VALUE(json, convert_call_hook(js, "describe", 1, &object));
  if (JS_IsString(json)) return put_described(w, json);
  return type_if(!JS_IsException(json) && put_container(w, object, false), BSON_TYPE_DOCUMENT);
}

static bson_type_t put_number(struct writer *w, JSValue number, bool was_int) {
  double d;
  (void)JS_ToFloat64(w->js, &d, number);
  if (was_int && d >= INT32_MIN && d <= INT32_MAX && d == (int32_t)d)
    return type_if(put_int32(w, (int32_t)d), BSON_TYPE_INT32);
  d = BSON_DOUBLE_TO_LE(d);
  return type_if(put(w, &d, sizeof d), BSON_TYPE_DOUBLE);
}

static bson_type_t put_string(struct writer *w, JSValue string) {
  size_t at = w->len;
  if (!put_int32(w, 0) || !put_text(w, string)) return BSON_TYPE_EOD;
  set_length(w, at, w->len - at - sizeof(int32_t));
  return BSON_TYPE_UTF8;
}

static bson_type_t put_value(struct writer *w, JSValue value, bool was_int) {
  if (JS_IsException(value)) return BSON_TYPE_EOD;
  if (JS_IsUndefined(value)) return BSON_TYPE_UNDEFINED;
  if (JS_IsNull(value)) return BSON_TYPE_NULL;
  if (JS_IsBool(value)) return type_if(put(w, &(uint8_t){JS_ToBool(w->js, value) != 0}, 1), BSON_TYPE_BOOL);
  if (JS_IsNumber(value)) return put_number(w, value, was_int);
  if (JS_IsString(value)) return put_string(w, value);
  if (JS_IsObject(value)) return put_object(w, value);
  fail(w->js, ERR_BadValue, "a Symbol or a BigInt cannot be converted to BSON");
  return BSON_TYPE_EOD;
}

bool convert_to_bson(JSContext *js, JSValue value, struct converted *out) {
  static const uint8_t head[] = {0, 0, 0, 0, BSON_TYPE_EOD, 'v', 0}; // of the document {v: value}
  struct writer w = {.js = js};
  bson_type_t type = put(&w, head, sizeof head) ? put_value(&w, value, false) : BSON_TYPE_EOD;
  bool ok = type != BSON_TYPE_EOD && put(&w, "", 1);
  *out = (struct converted){.value = value_missing(), .js = js, .data = w.data};
  if (!ok) return false;
  w.data[sizeof(int32_t)] = (uint8_t)type;
  set_length(&w, 0, w.len);
  const bson_t *holder = DOC_VIEW(w.data, w.len);
  (void)doc_value(holder, "v", &out->value);
  return true;
}

void converted_cleanup(struct converted *c) {
  if (c->data) js_free(c->js, c->data);
}
