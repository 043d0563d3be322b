// Parses a program's command line and configuration file according to a table of options.
//
// The syntax is MongoDB's: `--name value` or `--name=value`. `--config FILE` reads a YAML file whose dotted keys name
// the same options (net.port, storage.dbPath), or a file of name=value lines. The command line takes precedence.
#ifndef SHARDLET_BASE_OPTIONS_H
#define SHARDLET_BASE_OPTIONS_H

#include <stddef.h>

#include "common/base/arena.h"
#include "common/base/error.h"

enum option_type {
  OPTION_FLAG,
  OPTION_STRING,
  OPTION_INT,
  OPTION_LIST,  // collects every occurrence
  OPTION_LEVEL, // a flag that can be repeated in one word (-vvv), or a number in a file; options_int() returns it
};

enum option_support {
  OPTION_IMPLEMENTED,
  OPTION_IGNORED,  // is accepted and has no effect; `help` gives the reason
  OPTION_REJECTED, // is an error unless its value is `harmless`; `help` gives the reason
};

struct option {
  const char *name; // without dashes: "bind_ip"
  char letter;      // short form ('f' for config), 0 = none
  enum option_type type;
  // The key in a YAML file, or NULL. A key that ends in ".*" collects the settings below it as "rest=value".
  const char *yaml;
  const char *argument; // "HOST", for --help; NULL for flags
  const char *help;
  long min, max; // for OPTION_INT
  enum option_support support;
  const char *harmless; // the value with which a rejected option is accepted, or NULL
  const char *same_as;  // the name of the option for which this is another spelling, or NULL
  const char *implied;  // the value that the option has if it is given without "=value", or NULL
  bool unlisted;        // --help omits it
};

struct options; // the parsed values

// Concatenates two tables of options. `first` may be NULL.
const struct option *options_join(struct arena *a, const struct option *first, const struct option *second);

// Parses the arguments without printing anything. An invalid argument fails with BadValue and a message that says what
// to do. `table` ends with a row whose name is NULL.
[[nodiscard]] struct options *options_parse(struct arena *a, const struct option *table, int argc, char **argv,
                                            struct error *err);

bool options_has(const struct options *o, const char *name);
const char *options_string(const struct options *o, const char *name, const char *otherwise);
long options_int(const struct options *o, const char *name, long otherwise);
// Replaces the value of an option, or appends to a list. The name and the text are borrowed.
void options_set(struct options *o, const char *name, const char *text);
const char *const *options_list(const struct options *o, const char *name, size_t *n);

// Appends the given options in the structure of a configuration file, such as {net: {port: 1}}. Omits passwords, and
// the values of a list that are not given as name=value.
void options_describe(const struct options *o, bson_t *out);

// Returns the text of --help, which lists the implemented options that have a description.
const char *options_help(struct arena *a, const char *program, const char *summary, const struct option *table);

#endif
