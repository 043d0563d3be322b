// Formats the lists of commands and options in --help. The Bash completion and tests/release/docs/help.mjs parse this format.
#ifndef SHARDLET_LAUNCHER_HELP_H
#define SHARDLET_LAUNCHER_HELP_H

#include "common/base/buf.h"
#include "deploy/cli/option_tables.h"

enum { HELP_WIDTH = 100 };

// Adjusts the list of a command's options. Each field has names that are separated by spaces, or is NULL.
struct option_listing {
  const char *common;  // are listed first, in this order
  const char *ignored; // are not listed, because the command accepts them only for compatibility
  const char *of_test; // are only named, because the help of `shardlet test` describes them
};

// Appends a command or an option with its description in a second column.
void help_add_entry(struct buf *out, const char *entry, const char *description);
// Appends the options in sections. The TLS options are only named.
void help_add_options(struct arena *a, struct buf *out, const struct option_group *const *groups,
                      struct option_listing listing);
// Appends the steps at which each kind of operation can be held.
void help_add_hold_steps(struct buf *out);

#endif
