// Small readers on top of libbson: fetch a field, read any number, copy a value into an arena.
//
// A `bson_value_t` in this project is borrowed: it points into a document or an arena and is copied by assignment.
// bson_value_destroy() is never called on one.
#ifndef SHARDLET_BSON_DOC_H
#define SHARDLET_BSON_DOC_H

#include <bson/bson.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/error.h"

// The limits on the nesting depth, which is the number of levels inside the outermost document. An array counts as one
// level, and code with scope as two. These limits bound all recursion over documents, expressions and paths, and a
// fiber's stack is sized for them.
enum {
  DOC_MAX_DEPTH = 200,        // for commands and replies
  DOC_MAX_RESULT_DEPTH = 197, // for documents in a reply, which adds three levels around them
  DOC_MAX_STORED_DEPTH = 179, // for stored documents, which pipelines, logs and replies must be able to wrap
  DOC_MAX_BYTES = 16 * 1024 * 1024,
};

// Checks that `data` is a well-formed document with valid UTF-8 and a nesting depth of at most DOC_MAX_DEPTH. Fails
// with InvalidBSON, or with Overflow if it is too deep. Every document from outside the process passes this check once.
[[nodiscard]] bool doc_validate(const uint8_t *data, size_t len, struct error *err);
// Returns true if a well-formed document nests at most `depth` levels deep. `depth` must not exceed DOC_MAX_DEPTH. A
// small document is accepted without being read.
bool doc_nests_within(const uint8_t *data, size_t len, size_t depth);

// Makes *view a read-only view over bytes known to be a document. The view must not be destroyed, and, like every
// bson_t, NEVER COPIED BY ASSIGNMENT or returned by value: libbson keeps pointers into the struct itself. Structs that
// hold a bson_t are filled in place; what has to travel by value is a bson_value_t or (data, len).
const bson_t *doc_view(bson_t *view, const uint8_t *data, size_t len); // returns `view`

// Return a view that is valid until the end of the enclosing block. VALUE_DOC() needs a document or an array, and
// evaluates `v` twice.
#define DOC_VIEW(data, len) doc_view(&(bson_t){0}, data, len)
#define VALUE_DOC(v) DOC_VIEW((v)->value.v_doc.data, (v)->value.v_doc.data_len)
#define ITER_DOC(it) iter_doc(&(bson_t){0}, it)

// Finds the first field with this name, which is not treated as a dotted path. Returns false if there is none.
bool doc_get(const bson_t *doc, const char *name, bson_iter_t *it);
bool doc_get_n(const bson_t *doc, const char *name, size_t n, bson_iter_t *it); // the first n bytes of `name`
bool doc_value(const bson_t *doc, const char *name, bson_value_t *out);
bool doc_has(const bson_t *doc, const char *name);
// Returns the name of the first field, such as a command's name, or "" if the document is empty.
const char *doc_first_key(const bson_t *doc);
bool doc_first(const bson_t *doc, bson_iter_t *it); // false: the document is empty

// Return an iterator that stands before the first element:
//
//   for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) use(bson_iter_key(&it));
//
// iter_children() and doc_children() enter an embedded document or array. Any other value has no elements, and
// neither has a `doc` that is NULL.
bson_iter_t doc_iter(const bson_t *doc);
bson_iter_t value_elements(const bson_value_t *v); // v must be a document or an array
bson_iter_t iter_children(const bson_iter_t *it);
bson_iter_t doc_children(const bson_t *doc, const char *name);
size_t value_count(const bson_value_t *v); // the number of elements of a document or an array

// These functions read a field of a given type, and return `otherwise` if it is missing or has another type. A number
// may be an int32, an int64, a double or a Decimal128, and it is truncated if necessary. As a boolean, the values
// false, 0, null, undefined and missing are false.
int64_t doc_i64(const bson_t *doc, const char *name, int64_t otherwise);
double doc_double(const bson_t *doc, const char *name, double otherwise);
bool doc_bool(const bson_t *doc, const char *name, bool otherwise);
const char *doc_str(const bson_t *doc, const char *name, const char *otherwise); // points into doc
bool doc_doc(const bson_t *doc, const char *name, bson_t *view);                 // document or array
bool doc_oid(const bson_t *doc, const char *name, bson_oid_t *oid);
bool doc_uuid(const bson_t *doc, const char *name, uint8_t uuid[16]);  // BinData subtype 4 of 16 bytes
bool doc_timestamp(const bson_t *doc, const char *name, uint64_t *ts); // t in the upper 32 bits

bool iter_is_number(const bson_iter_t *it);
int64_t iter_i64(const bson_iter_t *it);
// Returns the timestamp in the form of doc_timestamp(). The iterator must hold a timestamp.
uint64_t iter_timestamp(const bson_iter_t *it);
// Returns a view of the embedded document or array, or of an empty document for any other type.
const bson_t *iter_doc(bson_t *view, const bson_iter_t *it);
bool value_is_number(const bson_value_t *v);
bool value_truthy(const bson_value_t *v);
int64_t value_i64(const bson_value_t *v); // truncates; clamps doubles out of range
double value_double(const bson_value_t *v);
bool value_is_integral(const bson_value_t *v, int64_t *out); // a number without a fraction that fits an int64
bool value_truncate(const bson_value_t *v, int64_t *out); // true for a number that fits an int64 once it is truncated

// These functions construct borrowed values.
bson_value_t value_null(void);
bson_value_t value_bool(bool b);
bson_value_t value_int32(int32_t n);
bson_value_t value_int64(int64_t n);
bson_value_t value_number(int64_t n); // int32 when it fits, else int64: MongoDB's "append number"
bson_value_t value_real(double d);
bson_value_t value_str(const char *s);           // borrows s
bson_value_t value_uuid(const uint8_t uuid[16]); // borrows uuid
bson_value_t value_doc(const bson_t *doc);       // borrows doc's bytes
bson_value_t value_array(const bson_t *doc);

// Returns a read-only copy of a document in the arena. The source is usually a view.
const bson_t *doc_copy(struct arena *a, const bson_t *doc) __attribute__((returns_nonnull));
// Copies what v points to into the arena.
bson_value_t value_copy(struct arena *a, const bson_value_t *v);

// Returns the length of the longest start of `text` that has at most `max_bytes` and is valid UTF-8.
size_t utf8_prefix_length(const char *text, size_t max_bytes);
// Appends that start of `text` as a string, unless it is empty.
void doc_append_text(bson_t *doc, const char *name, const char *text, size_t max_bytes);
// These functions append fields. The choice between int32 and int64 matters, because MongoDB uses both and a shell
// shows the difference.
void doc_append_num(bson_t *doc, const char *name, int64_t n); // int32 when it fits
void doc_append_uuid(bson_t *doc, const char *name, const uint8_t uuid[16]);
void doc_append_ts(bson_t *doc, const char *name, uint64_t ts);
// These functions append values that come from elsewhere. They keep the keys of an array unchanged, whereas libbson's
// own functions print a warning to stderr unless the keys are "0", "1" and so on.
void doc_append_value(bson_t *doc, const char *name, const bson_value_t *v);
void doc_append_array(bson_t *doc, const char *name, const bson_t *array);
void doc_append_iter(bson_t *doc, const char *name, const bson_iter_t *it); // A NULL name keeps the element's name.
// Appends the field `field` of `from` under the name `name`, or under its own if that is NULL. Skips a missing field.
void doc_append_field(bson_t *doc, const char *name, const bson_t *from, const char *field);

// --- new documents; the arena owns them, and the caller can append more fields ---

// Return a document with one field, such as a filter or the start of a command.
bson_t *doc_of_str(struct arena *a, const char *name, const char *s); // NULL gives the value null
bson_t *doc_of_int32(struct arena *a, const char *name, int32_t n);
bson_t *doc_of_doc(struct arena *a, const char *name, const bson_t *doc);
bson_t *doc_of_uuid(struct arena *a, const char *name, const uint8_t uuid[16]);
bson_t *doc_of_value(struct arena *a, const char *name, const bson_value_t *v); // as doc_append_value()

// Returns a copy of `doc`. Unlike the result of doc_copy(), it can grow.
bson_t *doc_clone(struct arena *a, const bson_t *doc);
// Returns a copy of `doc` without the top-level fields that the other arguments name.
#define DOC_WITHOUT(a, doc, ...) doc_without(a, doc, __VA_ARGS__, NULL)
bson_t *doc_without(struct arena *a, const bson_t *doc, const char *name, ...) __attribute__((sentinel));

// Works like libbson's BCON_NEW(). BCON is slower than appending, so avoid it in code that every request runs.
#define ARENA_BCON(a, ...) arena_bcon(a, __VA_ARGS__, NULL)
bson_t *arena_bcon(struct arena *a, ...) __attribute__((sentinel));
#define BCON_UUID(uuid) BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16)

// Begins an embedded document of `parent` and returns it. It is valid until the end of the enclosing block. The caller
// must not use `parent` before bson_append_document_end().
#define DOC_BEGIN(parent, name) doc_begin(parent, name, &(bson_t){0})
static inline bson_t *doc_begin(bson_t *parent, const char *name, bson_t *storage) {
  BSON_APPEND_DOCUMENT_BEGIN(parent, name, storage);
  return storage;
}

// Byte-for-byte equality of two documents.
bool doc_equal_bytes(const bson_t *a, const bson_t *b);
// Returns whether two documents have the same field names in the same order.
bool doc_same_names(const bson_t *a, const bson_t *b);

// Text for messages and logs, as MongoDB's shell-like form `{ a: 1, b: MinKey }`.
const char *doc_text(struct arena *a, const bson_t *doc);
const char *value_text(struct arena *a, const bson_value_t *v);

#endif
