// See write_counts.h.
#include "mongos/writes/write_counts.h"

// MongoDB's names, by enum write_path. findAndModify takes only some of the paths.
static const char *const names[COUNTED_WRITES][WRITE_PATHS] = {
    [COUNTED_UPDATE] = {"updateManyCount", "updateOneUnshardedCount", "updateOneTargetedShardedCount",
                        "updateOneNonTargetedShardedCount", "updateOneWithoutShardKeyWithIdCount",
                        "nonRetryableUpdateOneWithoutShardKeyWithIdCount"},
    [COUNTED_DELETE] = {"deleteManyCount", "deleteOneUnshardedCount", "deleteOneTargetedShardedCount",
                        "deleteOneNonTargetedShardedCount", "deleteOneWithoutShardKeyWithIdCount",
                        "nonRetryableDeleteOneWithoutShardKeyWithIdCount"},
    [COUNTED_FIND_AND_MODIFY] = {NULL, "findAndModifyUnshardedCount", "findAndModifyTargetedShardedCount",
                                 "findAndModifyNonTargetedShardedCount"},
};

static int64_t counts[COUNTED_WRITES][WRITE_PATHS];

void write_count(enum counted_write write, enum write_path path) {
  counts[write][path]++;
}

void write_counts_append(bson_t *metrics) {
  bson_t query;
  BSON_APPEND_DOCUMENT_BEGIN(metrics, "query", &query);
  for (int write = 0; write < COUNTED_WRITES; write++)
    for (int path = 0; path < WRITE_PATHS; path++)
      if (names[write][path]) BSON_APPEND_INT64(&query, names[write][path], counts[write][path]);
  bson_append_document_end(metrics, &query);
}
