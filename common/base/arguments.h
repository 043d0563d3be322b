// Removes passwords from a program's arguments, which every user of the machine can read in the process list.
#ifndef SHARDLET_BASE_ARGUMENTS_H
#define SHARDLET_BASE_ARGUMENTS_H

#include "common/base/arena.h"

// Returns a copy of the arguments that ends with NULL, and overwrites each password in the originals with the letter x.
// Call it before the arguments are parsed, so that it also covers options that are repeated, ignored or meant for a
// child. It recognizes these forms, in either case:
//
//   --NAMEpassword VALUE    also within one word, as in a shell command
//   NAMEpassword=VALUE      an option, a variable or an option of a URI; the rest of the word is overwritten
//   SCHEME://USER:VALUE@    up to the word's last @, because the password may lack its percent-encoding
//   -- COMMAND -p VALUE     the short option of mongosh and of the database tools
char **arguments_hide_passwords(struct arena *a, int argc, char **argv);

#endif
