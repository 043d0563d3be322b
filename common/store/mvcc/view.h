// Documents as of a time, with one's own changes: the files as they are, but for the documents that changed since,
// which are replaced by their old versions (history.h) or by what the view's owner has put in their place.
//
// invariant: what a view gives depends on its time and its own writes only, whatever is applied, merged or saved
// meanwhile: before each row it learns of all that was applied.
//
// Internal collections, but for users' own in `admin`, have no history: they are read as they are.
#ifndef SHARDLET_STORE_VIEW_H
#define SHARDLET_STORE_VIEW_H

#include "common/store/reads/scan.h"

struct view;

// Everything that is applied up to `time`, and nothing later; 0: all that is applied now, and the transactions that are
// prepared now once they commit. err SnapshotTooOld. Lives in
// `a`, with the versions that it needs.
struct view *view_begin(struct arena *a, struct store *s, uint64_t time, struct error *err);
void view_end(struct view *v);            // also when its arena goes
void view_of_transaction(struct view *v); // see view_covers()
uint64_t view_time(const struct view *v);
size_t view_bytes(const struct view *v); // of the documents that it keeps

// Whether the view can say what `ns` was: asked by each statement that begins, and after each wait. c: the collection
// of that name now, NULL = there is none. err SnapshotTooOld when the old versions are gone; SnapshotUnavailable when
// they are elsewhere: a range arrived since (to a transaction: MigrationConflict), or another collection had the name.
bool view_covers(struct view *v, const char *ns, const struct collection *c, struct error *err);

// Returns whether the collection was created after the view's time.
bool view_predates(const struct view *v, const struct collection *c);

// --- reading; as scan.h, but that rows always come by order ---
struct view_scan;
struct view_scan *view_scan_open(struct arena *a, struct view *v, struct collection *c, const struct scan_spec *spec);
bool view_scan_next(struct view_scan *s, struct scan_row *row, struct error *err);
const bson_t *view_scan_document(struct view_scan *s, const struct scan_row *row);
void view_scan_save(struct view_scan *s);
void view_scan_close(struct view_scan *s);
int64_t view_scan_keys_examined(const struct view_scan *s);
int64_t view_scan_seeks(const struct view_scan *s);

bool view_find_id(struct view *v, struct collection *c, struct arena *a, const bson_value_t *id, uint32_t *file,
                  int64_t *rid, const bson_t **doc);
bool view_find_rid(struct view *v, struct collection *c, struct arena *a, uint32_t file, int64_t rid,
                   const bson_t **doc);
bool view_find_unique(struct view *v, struct collection *c, const struct index *i, struct key key, int64_t *rid);
// Whether a document that the view has, or the index, makes the index one of arrays.
bool view_multikey(struct view *v, const struct collection *c, const struct index *i);
// Adds those of the versions that the view has beside the files.
void view_index_traits(struct view *v, const struct collection *c, const struct index *i, struct key_traits *to);

// --- own writes ---
// Others have changed the document since: to change it as well is a conflict.
bool view_changed(struct view *v, struct collection *c, int64_t rid);
bool view_wrote(struct view *v, const struct collection *c, int64_t rid); // the view's owner did
// The new version of a document that nobody else can change before it is applied; NULL: it is deleted. Copied.
void view_put(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc);

#endif
