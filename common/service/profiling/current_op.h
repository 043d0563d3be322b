// What runs now, as the commands currentOp and killOp and the stage $currentOp show it.
#ifndef SHARDLET_SERVICE_CURRENT_OP_H
#define SHARDLET_SERVICE_CURRENT_OP_H

#include "common/service/requests/command.h"

// Appends a document for each operation that runs a command, and each job that is users' business (operation.about), to
// the array, which has *n elements so far; with `internal` also for the daemon's own jobs. host: "name:port".
// transaction: appends what there is to say of the request's transaction, if it has one.
void current_op_append(struct loop *l, const char *host, bool internal,
                       void (*transaction)(const struct request *r, bson_t *doc), bson_t *array, uint32_t *n);

// Whether the stage $currentOp can be given this.
bool current_op_check_options(const bson_value_t *options, struct error *err);

// The currentOp command's reply: those of the documents that match what else stands in its body.
bool current_op_reply(struct request *r, const bson_t *array, bson_t *reply, struct error *err);

// Ends an operation of this process, and answers what killOp answers whether there is one or not. Internal work is
// listed but goes on: nothing would start it again.
void current_op_kill(struct request *r, int64_t id, bson_t *reply);

#endif
