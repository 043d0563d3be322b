// Makes changed copies of documents. Unchanged fields are copied as bytes. No function here yields.
#ifndef SHARDLET_BSON_EDIT_H
#define SHARDLET_BSON_EDIT_H

#include "common/base/arena.h"
#include "common/bson/writer.h"

// Returns an empty buffer with a capacity of at least `bytes`. The arena frees it.
struct buf *arena_buf(struct arena *a, size_t bytes);

// Appends the bytes from offset `from` up to offset `to`.
static inline void writer_span(struct buf *b, const uint8_t *data, size_t from, size_t to) {
  if (to > from) memcpy(writer_extend(b, to - from), data + from, to - from);
}

// Returns a copy of the document in which the dotted path has the value. A missing value removes the field. A parent
// that is not a document is replaced by one. The result lives in `a`.
const bson_t *doc_with_path(struct arena *a, const bson_t *doc, const char *path, const bson_value_t *v);

#endif
