// Reads and builds BSON arrays. No function yields.
#ifndef SHARDLET_BSON_DOC_ARRAY_H
#define SHARDLET_BSON_DOC_ARRAY_H

#include "common/bson/doc.h"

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

// Numbers the elements of an array. libbson has its own builder only from version 1.25 on, and Debian 12 has 1.23.
struct array_writer {
  bson_t *array; // initially empty; the caller owns it
  uint32_t n;
};

void array_add_doc(struct array_writer *w, const bson_t *element);
void array_add_str(struct array_writer *w, const char *element);

#endif
