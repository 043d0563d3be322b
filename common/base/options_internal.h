// The parts of the option parser that the command line and configuration files share.
#ifndef SHARDLET_BASE_OPTIONS_INTERNAL_H
#define SHARDLET_BASE_OPTIONS_INTERNAL_H

#include "common/base/options.h"

struct value {
  const char *name;
  const char *text; // "true" for a flag
  const char *key;  // the YAML key under which it was given, or NULL
  bool is_inert;    // it only restates a default, such as a flag that is false, so only options_describe() reads it
  bool is_derived;  // options_set() has added it
  struct value *next;
};

struct options {
  struct arena *arena;
  const struct option *table;
  struct value *first, **last; // in the order given
};

// Returns the option whose name or letter is the first n bytes of `word`, or NULL.
const struct option *option_lookup(const struct option *table, const char *word, size_t n);
// Returns the option that `opt` is another spelling of, or `opt` itself.
const struct option *option_resolve(const struct option *table, const struct option *opt);
// Validates and stores a value. The text is borrowed. `where` names the option or setting in an error message.
[[nodiscard]] bool option_store(struct options *o, const struct option *opt, const char *text, const char *where,
                                struct error *err);
// Records a value that has no effect. The text is borrowed.
void option_store_inert(struct options *o, const struct option *opt, const char *text);
// Returns "true" or "false" for the spellings of a boolean that MongoDB accepts outside YAML, and otherwise `text`.
const char *option_boolean_text(const char *text);
// Returns how much of a word an error message may quote: no value, and nothing after the name of a password.
int option_quotable_length(const char *word);

// Adds the settings of a configuration file that the command line has not given.
[[nodiscard]] bool options_read_file(struct options *o, const char *file, struct error *err);

#endif
