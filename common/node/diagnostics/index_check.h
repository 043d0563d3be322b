// Compares the indexes of a collection with the keys that its documents produce. This is the work of a full validation.
//
// Writes continue during the check. A difference is reported only after it has been confirmed without a yield, so a
// concurrent write causes no false report. The memory does not depend on the number of documents.
#ifndef SHARDLET_NODE_INDEX_CHECK_H
#define SHARDLET_NODE_INDEX_CHECK_H

#include "common/bson/doc_array.h"
#include "common/net/loop/operation.h"
#include "common/store/store.h"

struct index_findings {
  const struct index *index;
  int64_t keys, missing, extra, duplicates;
  const char *first_duplicate; // the key as text; NULL if there are no duplicates
};

struct index_check {
  struct collection *collection;  // the version that was checked
  struct index_findings *indexes; // one for each ready index
  size_t n_indexes;
  int64_t records;
  // The first entries of missingIndexEntries and extraIndexEntries, in MongoDB's format.
  struct bson_array missing, extra;
};

// Checks the active files of the collection. The result lives in the operation's arena. May yield. The check starts
// again if an index or a file is dropped, and it fails with QueryPlanKilled (175) if that happens repeatedly or if the
// collection is dropped.
[[nodiscard]] bool index_check_run(struct operation *op, struct collection *c, struct index_check *out,
                                   struct error *err);

#endif
