// Judges the errors that the hooks have seen escape, and turns them into findings of the kind `unhandled-error`.
#ifndef SHARDLET_LAUNCHER_ERRORS_ESCAPES_H
#define SHARDLET_LAUNCHER_ERRORS_ESCAPES_H

#include "common/bson/doc_array.h"
#include "deploy/cli/test/reading.h"

struct escapes {
  struct arena *arena;
  const bson_t *test_files; // the patterns of --testFiles
  struct map *lines;        // the place of a mistake -> struct unhandled, in the order of their discovery
  struct map *noted;        // the set of the lines that have a note
  struct map *ignored;      // the set of the signatures of the exceptions that occur without injected errors
  struct sentences notes;
};

struct escapes escapes_new(struct arena *a, const bson_t *test_files);
// Judges the journal's line `escape`, whose error the line `failure` describes. The latter must live as long as the arena.
// Returns the finding if it is new, and otherwise NULL.
const bson_t *escapes_add(struct escapes *all, const bson_t *escape, const bson_t *failure);
// These functions take the journal's line `uncaught`. The second adds a note, unless the first has had the same exception.
void escapes_ignore_exception(struct escapes *all, const bson_t *uncaught);
void escapes_note_exception(struct escapes *all, const bson_t *uncaught);
void escapes_append_findings(const struct escapes *all, struct bson_array *findings);
// Returns a sentence without its period that says how an error has escaped, or NULL if the kind of escape is unknown.
const char *escape_problem(struct arena *a, const bson_t *escape);

#endif
