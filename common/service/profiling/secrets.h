// Commands as the log, currentOp and the profiler show them: "xxx" in the place of what may be a secret.
//
// That is, at any depth: a field that is named like a password or a key, a URI with a password, and of a command that
// carries one every field that is not known to be harmless, for its name may be misspelt.
#ifndef SHARDLET_SERVICE_SECRETS_H
#define SHARDLET_SERVICE_SECRETS_H

#include <bson/bson.h>

bool secrets_carried_by(const bson_t *doc); // it is such a command, by any of its fields
// carried: what secrets_carried_by() says of the document that the field is in.
void secrets_append_field(bson_t *to, const bson_iter_t *field, bool carried);
void secrets_append_fields(bson_t *to, const bson_t *doc);

#endif
