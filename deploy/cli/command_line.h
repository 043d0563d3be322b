// Collects a command's options from the command line, the environment and the --config file, in this order of
// precedence. The values of --shardKey and --setParameter are combined from all three. Every other option takes its
// values from the first source that has it.
#ifndef SHARDLET_LAUNCHER_COMMAND_LINE_H
#define SHARDLET_LAUNCHER_COMMAND_LINE_H

#include "deploy/cli/option_tables.h"
#include "deploy/cli/test/rules.h"

enum setting_source { FROM_COMMAND_LINE, FROM_ENVIRONMENT, FROM_FILE };

struct setting {
  const char *name;
  const char *text;  // "true" or "false" for a flag
  const char *place; // for error messages: "--seed", "SHARDLET_SEED" or "shardlet.yaml, line 3: seed"
  enum setting_source source;
};

struct command_line {
  struct arena *arena;
  struct options *options;  // the values in force, except --shardKey
  struct setting *settings; // the same with their places, including flags that are turned off
  size_t n_settings, settings_cap;
  struct shard_rules rules;
  char **arguments;   // the command's name and all its arguments as given; ends with NULL
  const char **words; // the arguments that are not options; ends with NULL
  size_t n_words;
  size_t n_before_dashes; // the number of words before "--"
};

// Reads the options in `groups`; argv[0] is the command's name. With --help, reads only the command line. Errors are
// BadValue and name the place. Values point into argv.
[[nodiscard]] bool command_line_read(struct arena *a, const struct option_group *const *groups, int argc, char **argv,
                                     struct command_line *line, struct error *err);
// Returns the setting of this name that follows `after`, or the first if `after` is NULL. Returns NULL at the end.
const struct setting *command_line_next(const struct command_line *line, const char *name, const struct setting *after);
// Sets an option, or one parameter of --setParameter, unless it has a value. Returns whether it did.
bool command_line_default(struct command_line *line, const char *name, const char *text);

#endif
