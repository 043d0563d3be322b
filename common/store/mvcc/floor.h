// The earliest times at which views (view.h) can read. Majority reads use them, because such a read prefers newer data to
// an error. No function here yields.
#ifndef SHARDLET_STORE_FLOOR_H
#define SHARDLET_STORE_FLOOR_H

#include "common/store/store.h"

struct view;

// Returns the earliest time for which the store has the old versions of documents.
uint64_t store_history_start(const struct store *s);
// Keeps the old versions that a view at `ts` needs, however old they become. 0 ends that. The limit on the size of the
// history still holds.
void store_keep_history(struct store *s, uint64_t ts);

// Returns false for the internal collections, which are always read in their current state.
bool namespace_has_history(const char *ns);
// Returns the earliest time at which a view shows all documents of `ns`. An earlier view would miss a range that has
// arrived since, or it would fail.
uint64_t view_floor(struct store *s, const char *ns);
// Returns a time after which no document of `ns` has changed. It ignores the changes of internal collections.
uint64_t store_changed_until(struct store *s, const char *ns);
// Makes view_floor() return at least `ts`, until store_keep_history() has passed that time. The value is not stored on
// disk, so a primary sends it to its secondaries.
void view_raise_floor(struct store *s, const char *ns, uint64_t ts);
// Returns how often a floor has been raised.
uint64_t store_floors_raised(const struct store *s);
// Appends each raised floor as a timestamp whose field name is the namespace.
void store_append_floors(const struct store *s, bson_t *doc);
// Lets the view outlive its history. Its time then follows the start of the history. The view must be read-only.
void view_tolerate_loss(struct view *v);

#endif
