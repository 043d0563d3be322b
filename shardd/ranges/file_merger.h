// A worker on the primary that keeps the number of each collection's range files small. Every
// rangeFileMergeIntervalSecs, it chooses the longest run of adjacent small files (file_merge_policy.h) and merges them
// (file_merge.h). It runs one merge at a time, and after a success it soon looks for the next one.
#ifndef SHARDLET_SHARDD_FILE_MERGER_H
#define SHARDLET_SHARDD_FILE_MERGER_H

#include "shardd/shard.h"

struct file_merger *file_merger_new(struct shard *sh);
void file_merger_free(struct file_merger *m); // Accepts NULL.

// Runs the worker on a primary, in its own fiber, until its operation is killed.
void file_merger_run(struct operation *op, void *merger);
// Merges all files of a collection into one, whatever their sizes. The caller must keep migrations away. May yield.
[[nodiscard]] bool file_merger_merge_all(struct operation *op, struct file_merger *g, const uint8_t uuid[16],
                                         struct error *err);
void file_merger_applied(struct file_merger *m, const bson_t *entry); // Call it with each applied entry.
void file_merger_status(const struct file_merger *m, bson_t *reply);  // Appends serverStatus.rangeFileMerges.

#endif
