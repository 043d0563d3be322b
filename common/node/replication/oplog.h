// A log entry as a document of local.oplog.rs: {op, ns, ui, o, o2, ts, t, v, wall}, with its session when it holds a
// retryable write or a transaction.
//
// One change of a document is i (insert), u (what changed, {$v: 2, diff}, or the whole new version) or d; a change of a
// collection is a command (c), one of a view a write to system.views. A transaction, and several of them at one time,
// are one applyOps command, without the daemons' notes about them. Everything else is op n with a word in o.msg.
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
// What an update changed, in the form of MongoDB's oplog: field: {$v: 2, diff}.
void oplog_append_difference(struct arena *a, const bson_t *outline, const bson_t *after, const char *field,
                             bson_t *doc);
// The options of a "create" change, and the index on _id where there is one.
void oplog_append_creation(const struct change *create, bson_t *to);

#endif
