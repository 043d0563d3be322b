// The envelope of a command.
#ifndef SHARDLET_SERVICE_REQUEST_H
#define SHARDLET_SERVICE_REQUEST_H

#include "common/service/requests/command.h"

// Fills the fields that come from the message; op, daemon, conn and command are the caller's. db: NULL = from the
// message. What could be read is in *r also when it fails.
bool request_parse(struct request *r, const struct message *m, const char *db, struct error *err);

// Stable API: whether the command may be used with the apiVersion and apiStrict that the request carries.
bool request_check_api(const struct request *r, struct error *err);

// Concerns (request_concern.c). What a readConcern says goes into the request.
// What the command cannot be run with: a read concern other than local for a write, a txnNumber for what is not
// retryable.
bool request_check_concerns(const struct request *r, struct error *err);
// Whether the command can be part of a transaction, as it says that it is, with these options (request_transaction.c).
bool request_check_transaction(const struct request *r, struct error *err);
bool request_take_read_concern(struct request *r, const bson_t *concern, struct error *err);
// Returns true if an invalid field of the request aborts its transaction, as in MongoDB. `routes` is set on a router.
bool request_is_parsed_in_transaction(const struct request *r, bool routes);
bool request_check_statement(const struct request *r, struct error *err); // options whose refusal ends a transaction

// Returns true for an aggregate with $out or $merge, and for a mapReduce. Does not yield.
bool command_writes_output(const bson_t *command);
// Returns true if MongoDB continues the command after a disconnect. Pass it to server_select_survivors(). Does not yield.
bool dispatcher_outlives_client(void *dispatcher, const bson_t *command);

#endif
