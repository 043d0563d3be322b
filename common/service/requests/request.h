// Parses and checks the generic arguments of a command, such as its session and its read and write concerns.
#ifndef SHARDLET_SERVICE_REQUEST_H
#define SHARDLET_SERVICE_REQUEST_H

#include "common/service/requests/command.h"

// Fills the fields of *r that come from the message. The caller sets op, daemon, conn and command. If `db` is NULL, the
// database is taken from the message. After a failure, *r still holds the fields that were parsed.
[[nodiscard]] bool request_parse(struct request *r, const struct message *m, const char *db, struct error *err);

// Checks that the Stable API allows the command with the request's apiVersion and apiStrict.
[[nodiscard]] bool request_check_api(const struct request *r, struct error *err);

// Rejects options that the command cannot honour, such as a read concern other than local for a write, or a txnNumber
// for a command that is not retryable. request_concern.c implements this function and request_take_read_concern(),
// which parses a readConcern into the request.
[[nodiscard]] bool request_check_concerns(const struct request *r, struct error *err);
// If the request belongs to a transaction, checks that its command and options are allowed there
// (request_transaction.c).
[[nodiscard]] bool request_check_transaction(const struct request *r, struct error *err);
[[nodiscard]] bool request_take_read_concern(struct request *r, const bson_t *concern, struct error *err);
// Returns true if an invalid field of the request aborts its transaction, as in MongoDB. `routes` is set on a router.
bool request_is_parsed_in_transaction(const struct request *r, bool routes);
// Rejects the options of a transaction's statement for which the error must also abort the transaction.
[[nodiscard]] bool request_check_statement(const struct request *r, struct error *err);

// Returns true for an aggregate with $out or $merge, and for a mapReduce. Does not yield.
bool command_writes_output(const bson_t *command);
// Returns true if MongoDB continues the command after a disconnect. Pass it to server_select_survivors(). Does not yield.
bool dispatcher_outlives_client(void *dispatcher, const bson_t *command);

#endif
