// Reads every file below the paths of --queries.
#ifndef SHARDLET_CLI_PLAN_QUERY_SOURCES_H
#define SHARDLET_CLI_PLAN_QUERY_SOURCES_H

#include "deploy/cli/plan/input/files.h"
#include "deploy/cli/plan/input/query_file.h"

// The caller sets the first six fields and zeroes the rest.
struct query_sources {
  struct queries *queries;
  struct arena *scratch;
  struct files *files;
  struct progress *progress;
  const struct map *dumped; // the path of a dump's file -> struct dump_collection
  struct hidden_bias *hidden;
  struct query_file **all; // those that have entries
  size_t n, cap;
};

// Fails if a file is damaged, or if no file has entries. With `accepts_empty`, an empty file prevents the second error.
[[nodiscard]] bool query_sources_read(struct query_sources *s, const char *const *paths, bool accepts_empty,
                                      struct error *err);
// Returns whether entries were taken as fair although a log has revealed settings under which they may be biased. A second
// reading with the same `hidden` corrects that.
bool query_sources_may_hide_bias(const struct query_sources *s);
// Adds a source whose entries the caller will add and finish, such as the profile in a dump.
struct query_file *query_sources_add(struct query_sources *s, const char *name);

#endif
