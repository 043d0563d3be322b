// Postponing the default key of a collection that will probably get a unique index.
//
// A suite that uses Mongoose may create the same collections for every test, and their unique indexes only afterwards.
// Sharding such a collection and unsharding it again costs several times as much as the rest of a short test. The router
// therefore counts, for each collection name, how often that has happened in a row. From then on it leaves a new
// collection of that name unsharded until its first write.
#include <stdlib.h>

#include "common/workload/names.h"
#include "mongos/tools/testing/internal.h"

enum { CONVINCING_STREAK = 3, MAX_REMEMBERED = 10000 };

void postponed_note_needless(struct testing *t, const char *ns) {
  int64_t *streak = map_gets(t->needless_keys, namespace_collection(ns));
  if (streak == NULL && map_count(t->needless_keys) == MAX_REMEMBERED) return;
  if (streak == NULL) map_puts(t->needless_keys, namespace_collection(ns), streak = object_new(sizeof *streak));
  ++*streak;
}

void postponed_note_needed(struct testing *t, const char *ns) {
  free(map_removes(t->needless_keys, namespace_collection(ns)));
}

bool postponed_begin(struct testing *t, const char *ns) {
  const int64_t *streak = map_gets(t->needless_keys, namespace_collection(ns));
  if (streak == NULL || *streak < CONVINCING_STREAK || map_count(t->postponed) == MAX_REMEMBERED) return false;
  map_puts(t->postponed, ns, t);
  return true;
}

bool postponed_end(struct testing *t, const char *ns) {
  return map_removes(t->postponed, ns) != NULL;
}
