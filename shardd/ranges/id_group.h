// Reads the documents that have one `_id`. A time series collection can have many, and their `_id` can be an array.
// Migrations and reshardings therefore copy a change by deleting the whole group and sending its current documents.
// No function here yields.
#ifndef SHARDLET_SHARDD_ID_GROUP_H
#define SHARDLET_SHARDD_ID_GROUP_H

#include "common/store/reads/scan.h"

struct id_group {
  struct collection *collection;
  struct scan *scan;
  bson_value_t id;
  size_t examined;   // the number of rows read
  size_t sent_bytes; // see id_group_admit()
};

// Starts to read the group. `file` has the meaning of scan_spec.only_file. The scan lives in `a`, and `id` must outlive it.
struct id_group id_group_open(struct arena *a, struct collection *c, const bson_value_t *id, uint32_t file);
// Returns the next document, which is valid until the next call. Returns NULL at the end, where err->code is 0, or after
// an error.
[[nodiscard]] const bson_t *id_group_next(struct id_group *g, struct scan_row *row, struct error *err);
// Counts a document that a donor has read, with `bytes` if it sends the document and 0 otherwise. Fails with
// OperationFailed if the group is too large to be read in one step and sent in one message.
[[nodiscard]] bool id_group_admit(struct id_group *g, size_t bytes, struct error *err);
void id_group_close(struct id_group *g);

#endif
