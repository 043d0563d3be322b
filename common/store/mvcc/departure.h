// The history of ranges that have migrated to another shard. No function here yields.
//
// A snapshot from before a migration reads the range on the donor, even after the donor has deleted its orphans. If the
// range left recently and is small, its deleted documents therefore enter the history (history.h). Otherwise the views
// from before the migration fail with SnapshotTooOld. Each member decides this by itself.
#ifndef SHARDLET_STORE_DEPARTURE_H
#define SHARDLET_STORE_DEPARTURE_H

#include <bson/bson.h>
#include <stddef.h>
#include <stdint.h>

struct change;
struct collection_core;
struct store;
struct store_file;

struct departures { // the state of one collection; all times come from `depart` changes
  uint64_t entry;   // the last log entry with such a change
  uint64_t left_at; // the time in that change
  size_t bytes;     // the size of the history of that range so far
  uint64_t kept_at; // the latest range whose documents are in the history
  uint64_t lost_at; // the latest range whose documents are not; earlier views cannot read the collection
};

// Applies a `depart` change.
void departure_apply(struct store *s, const struct change *c);
// Records the deletion of an orphan. It does nothing unless the current entry has a `depart` change.
void departure_remove_document(struct collection_core *c, int64_t rid, const bson_t *doc);
// Like departure_remove_document(), but for all documents of an active file that is about to be removed.
void departure_remove_file(struct store_file *f);
// Returns true if a view can still read a range that has left. The documents that a migration brings must then enter
// the history too, because that view would otherwise see a returning range twice.
bool departure_is_readable(const struct collection_core *c);

#endif
