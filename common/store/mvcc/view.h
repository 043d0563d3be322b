// MVCC read views, for snapshot reads and transactions. A view shows the documents as of a time, with its owner's own
// writes. It reads the current files, and substitutes an old version (history.h) for each document that has changed
// since that time. Only view_work() yields.
//
// Invariant: a view's results depend only on its time and its own writes, regardless of concurrent entries, file merges
// and saved scans. Before it returns a row, it takes all newly applied changes into account.
//
// Internal collections have no history and are read in their current state, except for users' collections in `admin`.
#ifndef SHARDLET_STORE_VIEW_H
#define SHARDLET_STORE_VIEW_H

#include "common/base/budget.h"
#include "common/store/reads/scan.h"

struct view;

// Begins a view of the changes up to `time`. If `time` is 0, the view contains all applied changes, and also the
// currently prepared transactions once they commit. The view and its versions live in `a`. Fails with SnapshotTooOld.
[[nodiscard]] struct view *view_begin(struct arena *a, struct store *s, uint64_t time, struct error *err);
// Works like view_begin(), but for a view that is never written to. Such views share their versions
// (shared_versions.h), so their cost depends neither on their age nor on their number.
[[nodiscard]] struct view *view_begin_read_only(struct arena *a, struct store *s, uint64_t time, struct error *err);
void view_end(struct view *v);            // Freeing the view's arena also ends it.
void view_of_transaction(struct view *v); // Marks the view as a transaction's. See view_covers().
// Sets the pause (common/base/breath.h) of the steps that compute the index keys of the view's own documents.
void view_set_pause(struct view *v, void (*pause)(void *ctx), void *ctx);
uint64_t view_time(const struct view *v);

// Checks that the view can reconstruct `ns`. Call it at the start of each statement and after each wait. `c` is the
// current collection with that name, or NULL. Fails with SnapshotTooOld if the old versions have been discarded. Fails
// with SnapshotUnavailable if another collection had the name, or if a range has arrived since the view's time. In the
// latter case a transaction gets MigrationConflict.
[[nodiscard]] bool view_covers(struct view *v, const char *ns, const struct collection *c, struct error *err);
// Like view_covers(), but for a reader that omits the ranges that the shard did not own at the view's time. It accepts
// ranges that have arrived since then.
[[nodiscard]] bool view_covers_owned(struct view *v, const char *ns, const struct collection *c, struct error *err);
// Checks only that the old versions of `c`, which may be NULL, are still available. Fails with SnapshotTooOld. A reader
// must call it after a yield and before it finds a single document, because those functions cannot report an error.
[[nodiscard]] bool view_has_history(struct view *v, const struct collection *c, struct error *err);

// Returns whether the collection was created after the view's time.
bool view_predates(const struct view *v, const struct collection *c);
// Records in memory that the first entry at or after `time` changes the collection's indexes or options.
void view_note_definition(const struct collection *c, uint64_t time);
// Returns whether the last such entry is applied and later than the view's time.
bool view_predates_definition(const struct view *v, const struct collection *c);

// --- Reading. These work as in reads/scan.h, except that rows are always merged in order. ---
struct view_scan;
struct view_scan *view_scan_open(struct arena *a, struct view *v, struct collection *c, const struct scan_spec *spec);
// Returns a sifted row with the record id 0 if it has skipped many rows, or if it cannot advance before view_work() has run.
[[nodiscard]] bool view_scan_next(struct view_scan *s, struct scan_row *row, struct error *err);
const bson_t *view_scan_document(struct view_scan *s, const struct scan_row *row);
void view_scan_save(struct view_scan *s);
void view_scan_close(struct view_scan *s);
int64_t view_scan_keys_examined(const struct view_scan *s);
int64_t view_scan_seeks(const struct view_scan *s);

bool view_find_id(struct view *v, struct collection *c, struct arena *a, const bson_value_t *id, uint32_t *file,
                  int64_t *rid, const bson_t **doc);
// Updates *file if one of the view's own writes has moved the document.
bool view_find_rid(struct view *v, struct collection *c, struct arena *a, uint32_t *file, int64_t rid,
                   const bson_t **doc);
// Requires that view_has_rows() has returned true in the same step.
bool view_find_unique(struct view *v, struct collection *c, const struct index *i, struct key key, int64_t *rid);
// Returns true if the view has the rows of all its versions in the index. Otherwise, view_work() must add them.
bool view_has_rows(struct view *v, const struct collection *c, const struct index *i);
// Adds the rows that a scan or view_has_rows() is waiting for, if there are any. They may be many, or their index may have a
// slow partial filter (common/query/index/regex_filter.h). If they exceed history_index_limit(), the oldest views lose
// their history. May yield through `b`, and fails with its error.
[[nodiscard]] bool view_work(struct view *v, struct budget *b, struct error *err);
bool view_has_work(const struct view *v);
// Returns true if the index is multikey, or if a version in the view may make it so. If view_has_work() is true afterwards,
// this function and the next one have assumed the worst.
bool view_multikey(struct view *v, const struct collection *c, const struct index *i);
// Adds the key traits of the versions that the view holds in addition to the files.
void view_index_traits(struct view *v, const struct collection *c, const struct index *i, struct key_traits *to);

// --- The owner's writes ---
//
// Returns true if another write has changed the document since the view's time. Changing it is then a write conflict.
bool view_changed(struct view *v, struct collection *c, int64_t rid);
// Returns true if the view's owner has written the document.
bool view_wrote(struct view *v, const struct collection *c, int64_t rid);
// Stores a copy of the document's new version, or a deletion if `doc` is NULL. The caller must hold the document's
// lock.
void view_put(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);
// Works like view_put(), but does not copy `doc`, which must live as long as the view.
void view_put_borrowed(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);

#endif
