#include "common/node/plans/ownership.h"

#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/path.h"
#include "common/query/index/index_form.h"
#include "common/sharding/chunk_map.h"

enum {
  FIRST_SEEKS = 16, // the seeks that the first attempt may use, which by default is one for every eight rows read
  MOST_SEEKS = 512, // about a millisecond
};

bool access_owns(const struct access *x, struct arena *scratch, const bson_t *doc) {
  if (!x || !x->filtered || !x->owner_map) return true;
  struct shard_point at;
  // No document with an array in its shard key is ever stored. If one existed, returning it would do less harm than
  // hiding it.
  if (!path_shard_point(scratch, doc, chunk_map_key(x->owner_map)->pattern, &at, NULL)) return true;
  return chunk_map_owned_by(x->owner_map, at, x->shard);
}

// Returns an index in which every document has a key that begins with its shard key value, or NULL.
static const struct index *index_of_points(const struct collection *c, const struct shard_key *key) {
  for (size_t i = 0; i < c->n_files; i++) {
    if (!collection_file_whole(c, c->files[i]->id)) return NULL;
  }
  for (size_t n = 0; n < c->n_indexes; n++) {
    const struct index *i = c->indexes[n];
    if (!i->ready || i->sparse || i->partial_filter || i->multikey || i->in_ids_file) continue;
    if (i->form->plain && !i->form->collation && shard_key_leads(key, i->key)) return i;
  }
  return NULL;
}

static bool prove(struct collection *c, const struct access *x, int64_t seeks) {
  // A view can show documents that have left the files, and so can the files of an earlier version of the collection.
  if (x->view || store_collection_by_uuid(c->store, c->uuid) != c) return false;
  seeks -= (int64_t)c->n_files;
  struct scan_spec spec = {.index = seeks > 0 ? index_of_points(c, chunk_map_key(x->owner_map)) : NULL};
  if (!spec.index) return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct scan *s = scan_open(a, c, &spec);
  struct scan_row row;
  struct error err;
  while (scan_next(s, &row, &err)) {
    struct chunk chunk;
    chunk_map_find(x->owner_map, (struct shard_point){row.key}, &chunk);
    if (!seeks-- || strcmp(chunk.shard, x->shard) != 0) return false;
    // A key can equal chunk.max, because the last chunk includes MaxKey.
    if (key_compare(row.key, chunk.max) < 0) scan_skip(s, chunk.max);
  }
  return !err.code;
}

bool ownership_proved(struct ownership_proof *p, struct collection *c, const struct access *x) {
  uint64_t applied = store_applied(c->store);
  if (p->applied && p->applied == applied) return true;
  if (++p->asked < (int64_t)tunables.orphan_proof_rows << p->failures) return false;
  int64_t seeks = (int64_t)FIRST_SEEKS << p->failures;
  bool proved = prove(c, x, seeks < MOST_SEEKS ? seeks : MOST_SEEKS);
  *p = (struct ownership_proof){.applied = proved ? applied : 0, .failures = p->failures + !proved};
  return proved;
}
