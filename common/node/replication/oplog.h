// Presents a log entry as a document of local.oplog.rs: {op, ns, ui, o, o2, ts, t, v, wall}. The document includes the
// session if the entry holds a retryable write or a transaction.
//
// A single change of a document has the op "i" (insert), "u" (update, with {$v: 2, diff} or the whole new version) or
// "d" (delete). A change of a collection is a command ("c"), and a change of a view is a write to system.views. A
// transaction, or several changes with the same time, become one applyOps command, which omits the daemons' internal
// records. Any other entry is a no-op ("n") with a description in o.msg.
// Each part of a large transaction is an applyOps command. As in MongoDB, prevOpTime links the parts, and all but the
// last have partialTxn: true.
//
// Outside a transaction, an entry yields one document for each of its times (common/store/entry_times.h). The internal
// transaction of a router's ordered write appears as ordinary writes of the client.
#ifndef SHARDLET_NODE_OPLOG_H
#define SHARDLET_NODE_OPLOG_H

#include "common/store/change.h"

// Calls fn for each document of the entry, in the order of their times. There is at least one, and they are allocated
// from `a`. Does not yield.
void oplog_each_document(struct arena *a, struct store *s, int64_t term, const bson_t *entry,
                         void (*fn)(void *ctx, const bson_t *doc), void *ctx);
// Appends an update's changes as `field`, in the format of MongoDB's oplog: {$v: 2, diff}.
void oplog_append_difference(struct arena *a, const bson_t *outline, const bson_t *after, const char *field,
                             bson_t *doc);
// Appends the options of a "create" change, and the _id index if the collection has one.
void oplog_append_creation(const struct change *create, bson_t *to);

#endif
