// The structures of a view, for its versions (view.c, shared_versions.c, version_table.c), their rows (view_rows.c) and
// its reads (view_find.c, view_scan.c).
#ifndef SHARDLET_STORE_VIEW_INTERNAL_H
#define SHARDLET_STORE_VIEW_INTERNAL_H

#include "common/store/internal.h"
#include "common/store/mvcc/ordered.h"
#include "common/store/mvcc/view.h"

struct version {
  const uint8_t *data; // the document, or NULL if it does not exist. Read it with version_document().
  int64_t rid;
  const struct version *replaced; // the document's previous version in this part, or NULL
  uint64_t until;                 // the time of the change that ended a shared version
  const struct version *jump;     // for a shared version, an earlier version, which allows a search in logarithmic time
  uint32_t file;                  // for an own write, the document's file at the time of the write
  uint32_t depth : 31;            // for a shared version, the number of its predecessors
  bool own : 1;
};

// Returns whether a shared version is its document's version at this time.
static inline bool version_holds_at(const struct version *x, uint64_t time) {
  return x->until > time && (!x->replaced || x->replaced->until <= time);
}

struct view_index { // The rows of a part's versions in one index, or in the order of insertion. It is built on demand.
  struct view_index *next;
  uint32_t id;
  bool by_rid; // in order of insertion
  struct index_form form;
  bool multikey;
  struct key_traits traits;
  uint64_t failed_until; // a view before this time may need a version that has no keys in the index
  struct ordered *rows;
  struct ordered *retired; // the rows that only the views before the part's horizon can need
  size_t done;             // the number of the part's versions that have been added
  struct view_collection *part;
  bool unfinished; // its versions were too much work for one step or took too much memory; view_work() continues
};

// The versions of one collection. A part belongs to one view, or all read-only views share it.
struct view_collection {
  struct arena *arena;
  uint32_t number;
  bool shared;
  uint64_t horizon; // the latest time at which a shared part has been read; otherwise 0
  uint64_t stamp;   // changes whenever a row may have been added or removed, and is unique in the store
  struct history_place seen;
  struct version **newest; // a hash table of each document's newest version, by its rid
  size_t n_documents, n_slots;
  const struct version **versions; // the admitted versions, in the order of their admission
  size_t n, cap;
  struct view_index *indexes;
};

struct view {
  struct arena *arena;
  struct store *store;
  uint64_t time;
  uint64_t shown; // equals `time`, unless the view has outlived its history
  bool of_transaction;
  bool tolerates_loss; // see floor.h
  bool of_now; // later entries are left out whatever their time, except commits of transactions prepared earlier
  struct history_reader reader;
  bool closed;
  bool has_discarded;       // it has discarded the shared parts, because they were too large
  struct map *collections;  // number -> view_collection
  void (*pause)(void *ctx); // NULL = none
  void *pause_ctx;
  struct {
    bool is_set, by_rid;
    uint32_t collection, index;
  } awaited; // the unfinished index that view_work() completes
};

// Returns the view's part for a collection, after adding all applied changes. Returns NULL if the collection has no
// history, or if the view is lost. A shared part stays valid only until a yield or the use of another view.
struct view_collection *view_part(struct view *v, const struct collection *c);
struct view_collection *view_part_by_number(struct view *v, uint32_t number);
// Makes `x` the newest version of its document.
void part_link(struct view_collection *p, struct version *x);
// Gives a version rows in the part's indexes, when they are next used.
void part_admit(struct store *s, struct view_collection *p, const struct version *x);
struct version *part_newest(const struct view_collection *p, int64_t rid); // `p` may be NULL
// Returns the version that replaces the stored document in the view, or NULL.
const struct version *view_version(const struct view *v, const struct view_collection *p, int64_t rid);
// Points `doc` at the version's document, and returns it. Returns NULL if there is none, or if it has left the history.
const bson_t *version_document(const struct view *v, const struct version *x, bson_t *doc);

// The reasons for which view_rows() may leave an index unfinished. A slow partial filter is always one.
enum rows_limit { ROWS_UNLIMITED, ROWS_WITHIN_MEMORY, ROWS_WITHIN_MEMORY_AND_TIME };
// Returns the rows of all admitted versions, unless the result is `unfinished`. If `i` is NULL, they are in the order of
// insertion. May pause.
struct view_index *view_rows(struct view *v, struct view_collection *p, const struct index *i, enum rows_limit limit);
// Returns true if the index is complete. Otherwise, it leaves the rest to view_work().
bool view_awaits_nothing(struct view *v, const struct view_index *x);
// Works like ordered_find() on the rows that the view may need.
const struct ordered_row *view_row_find(const struct view *v, struct view_index *x, struct key key, int64_t rid,
                                        bool backward);
// Returns the view's version of the row's document if that version has the row's key, and NULL otherwise.
const struct version *view_row_version(const struct view *v, struct view_index *x, const struct ordered_row *row);
// Returns true, and sets SnapshotTooOld, if the view has lost its history.
[[nodiscard]] bool view_lost(struct view *v, struct error *err);

#endif
