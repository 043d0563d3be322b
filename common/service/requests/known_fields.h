// Checks the names and types of a command's fields, as MongoDB does for its strict commands. An unknown field or a
// wrong type is rejected. A client that misspells an option, or uses an option of a newer server, must get an error
// instead of a reply that ignores the option.
#ifndef SHARDLET_SERVICE_KNOWN_FIELDS_H
#define SHARDLET_SERVICE_KNOWN_FIELDS_H

#include "common/service/requests/command.h"

bool known_field_is_generic(const char *field); // Returns true if any command may carry the field.
// Returns a copy of a command without those fields.
const bson_t *known_fields_without_generic(struct arena *a, const bson_t *body);

// Checks the body, and each statement of a command such as update or delete. Fails with IDLUnknownField for an unknown
// field, TypeMismatch for a wrong type, and IDLFailedToParse for a missing field. The handler checks that the list of
// statements is present, because it may arrive in a document sequence outside the body. A request with a shard version
// or a database version is not checked again, because the daemon that forwarded it has checked it.
[[nodiscard]] bool known_fields_check(const struct command_definition *k, const struct request *r, struct error *err);

// Returns true if a list of fields (see struct command_definition) contains the name.
bool known_fields_contain(const char *fields, const char *name);

// Sets the error for a field whose value is below its minimum, and returns false.
[[nodiscard]] bool field_below(struct error *err, const char *field, int64_t least, int64_t actual);

// Rejects contradictory options of findAndModify. In a transaction, request_check_statement() makes this check, because the
// error must abort the transaction.
[[nodiscard]] bool known_fields_check_modify(const bson_t *body, struct error *err);

#endif
