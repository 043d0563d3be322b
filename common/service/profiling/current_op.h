// The running operations, for the commands currentOp and killOp and for the stage $currentOp.
#ifndef SHARDLET_SERVICE_CURRENT_OP_H
#define SHARDLET_SERVICE_CURRENT_OP_H

#include "common/service/requests/command.h"

// Appends a document to the array for each operation that runs a command, and for each job that is visible to users
// (operation.about). With `internal`, it also lists the daemon's own jobs. *n is the number of elements in the array,
// and `host` is "name:port". The callback `transaction` appends the fields of the request's transaction, if it has one.
void current_op_append(struct loop *l, const char *host, bool internal,
                       void (*transaction)(const struct request *r, bson_t *doc), bson_t *array, uint32_t *n);

// Validates the options of the stage $currentOp.
[[nodiscard]] bool current_op_check_options(const bson_value_t *options, struct error *err);

// Builds the reply of the currentOp command. The command's fields other than its options filter the documents in
// `array`.
[[nodiscard]] bool current_op_reply(struct request *r, const bson_t *array, bson_t *reply, struct error *err);

// Kills an operation of this process, and appends the reply of killOp, which is the same if there is no such operation.
// Internal jobs are listed but cannot be killed, because nothing would restart them.
void current_op_kill(struct request *r, int64_t id, bson_t *reply);

#endif
