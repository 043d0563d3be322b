// See key_owners.h.
#include "common/node/indexes/key_owners.h"

struct scan *key_owners_scan(struct arena *a, struct collection *c, const struct index *i, struct key key) {
  struct key_range range = {.low = key, .high = key_prefix_end(a, key)};
  return scan_open(a, c, &(struct scan_spec){.index = i, .ranges = &range, .n_ranges = 1, .every_key = true});
}

bool key_is_duplicated(const struct collection *c, const struct index *i, struct key key, int64_t rid,
                       struct document_place *other) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct collection *now = store_collection_by_uuid(c->store, c->uuid);
  if (!now) return false;
  struct scan *s = key_owners_scan(a, now, i, key);
  struct scan_row first, second;
  struct error ignored; // the caller's own scan fails for the same reasons
  if (!scan_next(s, &first, &ignored) || !scan_next(s, &second, &ignored)) return false;
  const struct scan_row *chosen = first.rid != rid ? &first : &second;
  *other = (struct document_place){.file = chosen->file, .rid = chosen->rid};
  return true;
}
