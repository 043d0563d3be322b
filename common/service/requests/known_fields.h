// The fields that commands know, and their types. One that is not known, or that cannot be what it is given as, is
// refused: a client that misspells an option, or uses one of a newer server, must hear of it instead of getting an
// answer that ignores it. As MongoDB does for its strict commands.
#ifndef SHARDLET_SERVICE_KNOWN_FIELDS_H
#define SHARDLET_SERVICE_KNOWN_FIELDS_H

#include "common/service/requests/command.h"

bool known_field_is_generic(const char *field); // any command may carry it

// Checks the body and, where the command has statements (updates, deletes), each of them. IDLUnknownField names a
// field that is not known, TypeMismatch one of a wrong type, IDLFailedToParse one that is missing (the lists of
// statements are left to the handlers, since they may come beside the body). What a router or another member sends with
// a version was checked where it came in and is not checked again.
bool known_fields_check(const struct command_definition *k, const struct request *r, struct error *err);

// Returns true if a list of fields (see struct command_definition) contains the name.
bool known_fields_contain(const char *fields, const char *name);

// Says that a field's value is less than the least that it may be. Returns false.
bool field_below(struct error *err, const char *field, int64_t least, int64_t actual);

// Rejects contradictory options of findAndModify. In a transaction, request_check_statement() makes this check, because the
// error must abort the transaction.
bool known_fields_check_modify(const bson_t *body, struct error *err);

#endif
