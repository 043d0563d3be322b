// Redacts commands for the log, currentOp and the profiler, by replacing each possible secret with "xxx".
//
// At any depth, a field is redacted if it is named like a password or a key, or if it holds a URI with a password. In a
// command that carries a secret, every field is redacted unless it is known to be harmless, because the name of the
// secret's field may be misspelt.
#ifndef SHARDLET_SERVICE_SECRETS_H
#define SHARDLET_SERVICE_SECRETS_H

#include "common/service/requests/request.h"

// Returns true if any field of the document names a command that carries a secret, such as createUser.
bool secrets_carried_by(const bson_t *doc);
// Appends a redacted field. `carried` is the result of secrets_carried_by() for the document that contains the field.
void secrets_append_field(bson_t *to, const bson_iter_t *field, bool carried);
void secrets_append_fields(bson_t *to, const bson_t *doc);
// Returns the message of a request's error without the parts that may quote a secret. If the request names a secret field,
// that can be the whole message. The result is `message` itself or is in the request's arena.
const char *secrets_mask_error(const struct request *r, int32_t code, const char *message);

#endif
