// Formats the tables of `shardlet chunks`.
#ifndef SHARDLET_CLI_CHUNKS_REPORT_H
#define SHARDLET_CLI_CHUNKS_REPORT_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/buf.h"

struct report_style {
  bool all;         // nothing is summarized or shortened
  bool one_chunk;   // --find has selected the chunks
  const char *base; // the paths below this directory are shown relative to it; may be NULL
};

// Appends the tables for an element of `collections` in the command's JSON. All text is escaped for a terminal.
void chunk_report_add(struct buf *out, const bson_t *collection, struct report_style style);
// Returns the fields `min` and `max` of a document as "[{1, 2}, {3, 4})". Long values are shortened unless `all` is true.
const char *chunk_range_text(struct arena *a, const bson_t *range, bool all);

#endif
