// Judges the errors that the hooks have seen escape, and turns them into findings of the kind `unhandled-error`.
#ifndef SHARDLET_LAUNCHER_ERRORS_ESCAPES_H
#define SHARDLET_LAUNCHER_ERRORS_ESCAPES_H

#include "common/bson/doc_array.h"
#include "deploy/cli/test/reading.h"

struct escapes {
  struct arena *arena;
  const bson_t *test_files; // the patterns of --testFiles
  struct map *lines;        // the responsible line -> struct unhandled, in the order of their discovery
  struct map *noted;        // the set of the lines that have a note
  struct sentences notes;
};

struct escapes escapes_new(struct arena *a, const bson_t *test_files);
// Judges the journal's line `escape`, whose error the line `failure` describes. The latter must live as long as the arena.
// Returns the finding if it is new, and otherwise NULL.
const bson_t *escapes_add(struct escapes *all, const bson_t *escape, const bson_t *failure);
void escapes_append_findings(const struct escapes *all, struct bson_array *findings);

#endif
