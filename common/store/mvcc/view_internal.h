// What the two halves of a view share: its versions (view.c) and its scans (view_scan.c).
#ifndef SHARDLET_STORE_VIEW_INTERNAL_H
#define SHARDLET_STORE_VIEW_INTERNAL_H

#include "common/store/internal.h"
#include "common/store/mvcc/ordered.h"
#include "common/store/mvcc/view.h"

struct version {
  const bson_t *doc; // NULL: it is not there
  int64_t rid;
  const struct version *replaced; // the document's previous version in this view, or NULL
  uint32_t file;                  // of an own one, as of its writing
  bool own;
};

struct view_index { // the versions' rows in an index, or in order of insertion; made when something asks for them
  struct view_index *next;
  uint32_t id;
  bool by_rid; // in order of insertion
  struct index_form form;
  bool multikey;
  struct key_traits traits;
  int32_t failed; // a version has no keys in the index: this code
  struct ordered *rows;
  size_t done; // versions that it has
  struct view_collection *part;
  bool unfinished; // its partial filter was too slow for one step, and only view_work() adds further versions
};

struct view_collection {
  uint32_t number;
  struct history_place seen;
  struct map *by_rid;        // int64_t -> the version that counts
  struct version **versions; // all, as they came
  size_t n, cap;
  struct view_index *indexes;
};

struct view {
  struct arena *arena;
  struct store *store;
  uint64_t time;
  bool of_transaction;
  bool drops_old_rows;
  bool tolerates_loss; // see floor.h
  bool of_now; // later entries are left out whatever their time, except commits of transactions prepared earlier
  struct history_reader reader;
  bool closed;
  struct map *collections;  // number -> view_collection
  void (*pause)(void *ctx); // NULL = none
  void *pause_ctx;
  struct view_index *awaited; // the unfinished index that view_work() completes; NULL = none
};

// The view's part for a collection, with all that was applied. NULL: it has no history, or the view is lost.
struct view_collection *view_part(struct view *v, const struct collection *c);
static inline const struct version *version_of(const struct view_collection *p, int64_t rid) {
  return p && p->n ? map_get(p->by_rid, &rid, sizeof rid) : NULL;
}
// Returns the rows of all versions of the part, unless the result is `unfinished`. If `i` is NULL, they are in the order
// of insertion.
struct view_index *view_rows(struct view *v, struct view_collection *p, const struct index *i);
bool view_lost(struct view *v, struct error *err); // err SnapshotTooOld

#endif
