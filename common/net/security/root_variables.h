// The environment variables that ask for a root user. Every program that starts a server passes them to
// root_variables_check(), and the scripts leave that decision to the programs. No function here yields.
#ifndef SHARDLET_SECURITY_ROOT_VARIABLES_H
#define SHARDLET_SECURITY_ROOT_VARIABLES_H

#include "common/base/options.h"

// The image's entry point sets this variable to "image" or "compose".
#define ENTRY_POINT_VARIABLE "SHARDLET_ENTRY_POINT"

// The way in which the user has started the server. It determines which options an error can advise.
enum entry_point {
  ENTRY_LAUNCHER, // shardlet up and shardlet test
  ENTRY_DEMO,
  ENTRY_REHEARSAL, // shardlet plan --try
  ENTRY_MAKE,
  ENTRY_PACKAGE,
  ENTRY_DAEMON,
};

// Reads a variable such as MONGO_INITDB_DATABASE, or the file that its _FILE form names. If neither is set, reads the
// spelling that begins with MONGODB_. Sets *value to NULL if none is set. Fails with BadValue.
[[nodiscard]] bool root_variables_read_one(struct arena *a, const char *name, const char **value, struct error *err);
// Reads the root user's name and password in that way. Sets both results to NULL if the variables are not set.
[[nodiscard]] bool root_variables_read(struct arena *a, const char **name, const char **password, struct error *err);

// Fails with BadValue if a variable asks for a password, although the server would have no access control.
// `is_declined` means that the user has turned off access control explicitly.
[[nodiscard]] bool root_variables_check(struct arena *a, const struct options *o, enum entry_point entry,
                                        bool is_declined, struct error *err);
// Returns a sentence if the only variable that asks for a password is one from which no user is created, or else NULL.
const char *root_variables_warning(struct arena *a);
// Removes the variables from the environment, so that the daemons inherit no password and do not repeat the check.
void root_variables_forget(void);

#endif
