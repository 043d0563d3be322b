// Divides the changes of a write into operations, each of which gets its own time (common/store/entry_times.h). A client's
// transaction is one operation, so these functions have no effect on it. No function here yields.
#ifndef SHARDLET_REPL_OPERATIONS_H
#define SHARDLET_REPL_OPERATIONS_H

#include "common/repl/writes/write.h"

// The numbers of documents that MongoDB logs in one applyOps entry.
enum { OPLOG_INSERT_BATCH = 500, OPLOG_DELETE_BATCH = 10 };

// Makes the next change begin an operation. Call it after write_changes(), and after setting the list's `of_move`.
void write_begin_operation(struct write *w);
// Like write_begin_operation(), but up to `limit` consecutive documents form one operation, which is called a batch. The
// limit 0 counts as 1. A batch ends with its log entry.
void write_add_to_batch(struct write *w, uint32_t limit);
void write_end_batch(struct write *w);
// Ends the current batch, and turns each of its documents into an operation.
void write_split_batch(struct write *w);

#endif
