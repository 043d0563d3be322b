// Recognizes the names of fields that hold a password or a key, so that logs and diagnostics can hide their values.
#ifndef SHARDLET_BASE_SECRET_NAMES_H
#define SHARDLET_BASE_SECRET_NAMES_H

#include <stddef.h>

#define SECRET_MASK "xxx"

// Returns true for pwd, passwd, password and the names of stored keys, in any case.
bool secret_name_is(const char *name, size_t len);
// Returns true if a word in the bytes is such a name or contains "Password". The bytes can be text or BSON.
bool secret_name_occurs(const void *bytes, size_t len);
// Returns where a message begins to quote the value of such a field, as in `dup key: { password: "x" }`, or NULL.
const char *secret_value_in(const char *message);

#endif
