// Reads and builds BSON arrays. No function yields.
#ifndef SHARDLET_BSON_DOC_ARRAY_H
#define SHARDLET_BSON_DOC_ARRAY_H

#include "common/bson/array_key.h"
#include "common/bson/doc.h"

// --- reading ---
//
// A reader and its elements point into the document. They are valid until the document is changed or freed.

struct array_reader {
  bson_iter_t it;
  bool valid;
};

// Opens the array at a dotted path, such as "cursor.firstBatch". A missing array has no elements.
struct array_reader array_at(const bson_t *doc, const char *path);
// Each sets *element to a view of the next element. Returns false at the end, or at an element of another type.
bool array_next_doc(struct array_reader *r, bson_t *element);
bool array_next_str(struct array_reader *r, const char **element);
// Finds the first document of the array whose `field` is the string `value`.
bool array_find_doc(const bson_t *doc, const char *path, const char *field, const char *value, bson_t *element);
// Returns views of all elements, for callers that keep or sort them. The list is in `a` and ends with NULL. A scalar
// element appears as an empty document. Sets *n to the number of elements if n is not NULL.
const bson_t **array_docs(struct arena *a, const bson_t *doc, const char *path, size_t *n);

// --- building ---
//
// A builder numbers the elements and copies them into `bson`. It owns no memory. libbson has its own builder only from
// version 1.25 on, and Debian 12 has 1.23.
//
//   struct bson_array names = {.bson = arena_bson(a)};            // a separate array
//   struct bson_array hosts = BSON_ARRAY_BEGIN(reply, "hosts");   // a field that is written in place
//   bson_array_add_str(&hosts, host);
//   bson_array_end(reply, &hosts);

struct bson_array {
  bson_t *bson; // the caller owns it
  uint32_t n;   // the position of the next element
  char key[ARRAY_KEY_BYTES];
  size_t bytes; // the size of the elements from bson_array_add(); the other functions do not count
};

// Begins an array field of `parent` and returns its builder, which is valid until the end of the enclosing block. The
// caller must not use `parent` before bson_array_end().
#define BSON_ARRAY_BEGIN(parent, name) bson_array_begin(parent, name, &(bson_t){0})
// Works like BSON_ARRAY_BEGIN(), but the builder is valid as long as *storage.
struct bson_array bson_array_begin(bson_t *parent, const char *name, bson_t *storage);
void bson_array_end(bson_t *parent, struct bson_array *a);
// Returns a builder that appends after the existing elements of `array`. It takes linear time to count them.
struct bson_array bson_array_resume(bson_t *array);

// Appends a document.
static inline void bson_array_add(struct bson_array *a, const bson_t *doc) {
  const char *key;
  size_t len = array_key(a->n++, &key, a->key);
  bson_append_document(a->bson, key, (int)len, doc);
  a->bytes += doc->len + len + 2;
}

void bson_array_add_str(struct bson_array *a, const char *s);
// Appends a value of any type, such as value_int32(1). A missing value (BSON_TYPE_EOD) leaves a gap in the keys.
void bson_array_add_value(struct bson_array *a, bson_value_t v);
// Appends the iterator's current value.
void bson_array_add_iter(struct bson_array *a, const bson_iter_t *it);

// Begins a document that is written in place. The caller must not append to the array before bson_array_end_doc().
// The macro's document is valid until the end of the enclosing block.
#define BSON_ARRAY_BEGIN_DOC(a) bson_array_begin_doc(a, &(bson_t){0})
bson_t *bson_array_begin_doc(struct bson_array *a, bson_t *doc); // returns `doc`
void bson_array_end_doc(struct bson_array *a, bson_t *doc);

// Returns the key of the next element, which the caller must append to a->bson. The key is valid until the builder's
// next use. Do not call this function in an argument of a BSON_APPEND_* macro, which evaluates its key twice.
static inline const char *bson_array_next_key(struct bson_array *a) {
  const char *key;
  (void)array_key(a->n++, &key, a->key);
  return key;
}

#endif
