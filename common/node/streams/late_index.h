// A summary of where the log has commits of cross-shard transactions, shared by all change streams of a member.
//
// For each block of entries it keeps the earliest decision time. A stream that is far behind can thus find the late
// commits (late_commits.h) that it needs next without reading the rest of the log. The summary covers the entries that
// this process has applied. Older entries are read once, for the first stream that needs them.
#ifndef SHARDLET_NODE_LATE_INDEX_H
#define SHARDLET_NODE_LATE_INDEX_H

#include "common/node/node.h"

struct late_index;

struct late_index *late_index_new(struct node *n);
void late_index_free(struct late_index *x); // NULL is allowed
void late_index_applied(struct late_index *x, uint64_t index, const bson_t *entry);
void late_index_reset(struct late_index *x); // must be called when the log is replaced

// Sets *end to an index such that no applied entry from there on was decided at or before `time`. *end is at least
// `from`, except that it is 0 while older entries remain to be read. Each call reads about a megabyte of them. May yield.
[[nodiscard]] bool late_index_end(struct operation *op, struct late_index *x, uint64_t from, uint64_t time,
                                  uint64_t *end, struct error *err);

#endif
