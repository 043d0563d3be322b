// Builds the bodies that the router forwards to a shard or a config server, and copies their replies back to the
// client.
#ifndef SHARDLET_MONGOS_FORWARD_H
#define SHARDLET_MONGOS_FORWARD_H

#include "mongos/router.h"

// Appends the fields of `body` to `to`. It omits the fields that apply to only one hop ($db, the gossiped cluster time
// and the versions), and the fields in `drop`. That list ends with NULL, and may itself be NULL.
void forward_fields(bson_t *to, const bson_t *body, const char *const *drop);

// Returns such a copy of the request's body in the request's arena. The caller may append further fields.
bson_t *forward_body(const struct request *r, const char *const *drop);

// Like forward_body(), but replaces the command's name with `name`, and its value with `value` unless that is NULL.
bson_t *forward_renamed(const struct request *r, const char *name, const bson_value_t *value, const char *const *drop);

// Appends the fields of a daemon's reply to `to`, except `ok` and the gossiped cluster time.
void forward_reply(bson_t *to, const bson_t *reply);

// Keeps the reply's operationTime for the answer to the client, if it is the latest so far.
void note_operation_time(struct request *r, const bson_t *reply);

// Appends the writeConcernError of a daemon's reply, if it has one. `reply` may be NULL.
void forward_concern_error(bson_t *to, const bson_t *reply);

// Appends the writeConcern for a command that changes metadata. Such a change always reaches a majority, so only the
// client's "majority" and its wtimeout are passed on.
void append_majority_concern(bson_t *to, const struct request *r);

#endif
