// Capped collections. See capped.h.
#include "common/node/crud/capped.h"

#include "common/bson/doc.h"
#include "common/node/catalog/ddl.h"
#include "common/node/crud/capped_trim.h"
#include "common/node/internal.h"
#include "common/repl/writes/dependencies.h"
#include "common/repl/writes/growth.h"
#include "common/repl/writes/operations.h"
#include "common/repl/writes/speculative_view.h"
#include "common/service/requests/oplog_operation.h"
#include "common/sharding/chunk_map.h"
#include "common/store/catalog/description.h"
#include "common/store/mvcc/view.h"

enum {
  ENTRY_EVICTIONS = 2000, // the most that share the entry of an insert
  ENTRY_BYTES = 4 << 20,  // the same for their size, unless the new document is larger
  MAX_WAITS = 3,          // for documents other than the oldest, because busy writers could starve the insert
  VIEW_SCANS = 64,        // the most statements of a batch that evict unapplied documents between two of its commits
};

// --- room for a new document ---

// The collection as it will be when all earlier changes are applied.
struct contents {
  int64_t count, bytes;
  int64_t after; // the documents up to this record id are evicted
};

struct eviction {
  struct document_place place;
  const bson_t *doc;
};

struct capped_room {
  // A scan of the stored documents, positioned after the last eviction. It is saved between statements. NULL = none.
  struct scan *scan;
  struct arena *scan_arena;
  uint64_t entry; // `scan` is valid while the write fills the entry of this number
  int view_scans;
  // --- The current attempt ---
  struct view_scan *unapplied; // continues after the stored documents; NULL = not opened
  struct eviction *evictions;  // in the batch's scratch arena
  size_t n, cap;
  bool needs_trim;
  int waits; // of the current statement
};

// A later insert of the same _id then meets the lock, and learns of the eviction.
static bool lock_id(struct batch *b, struct collection *c, const bson_t *doc) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t id;
  if (!document_id(doc, &id)) return true;
  collection_id_key(c, &key, &id);
  return write_lock_unique(b->w, c, 0, (struct key){key.data, key.len});
}

static void close_scan(struct capped_room *room) {
  arena_reset(room->scan_arena);
  room->scan = NULL;
}

static void release_trim(void *batch) {
  struct batch *b = batch;
  trim_release(b->trim);
  b->trim = NULL;
}

static void await_trim(struct operation *op, void *batch) {
  trim_await(op, ((struct batch *)batch)->trim);
  release_trim(batch);
}

// Makes b->capped ready for an attempt.
static enum step begin_attempt(struct batch *b) {
  struct capped_room *room = b->capped;
  if (!room) {
    room = b->capped = arena_zalloc(b->op->arena, sizeof *room);
    room->scan_arena = arena_child(b->op->arena);
    arena_on_free(b->op->arena, release_trim, b);
  }
  if (b->trim) {
    b->work = await_trim;
    b->work_ctx = b;
    return STEP_LONG;
  }
  if (room->entry != write_entry(b->w)) close_scan(room);
  room->entry = write_entry(b->w);
  room->unapplied = NULL;
  room->evictions = NULL;
  room->n = room->cap = 0;
  room->needs_trim = false;
  return STEP_DONE;
}

// Ends an attempt that needs the pending changes of the collection. The next attempt reads them in a speculative view if
// `may_speculate` is set, and otherwise it runs after their commit.
static enum step need_pending(struct batch *b, bool may_speculate) {
  write_depend_on_pending(b->w);
  b->view.must_wait |= !may_speculate;
  return STEP_WAIT;
}

// Finds the oldest stored document behind the record id `after`, in the version that the attempt reads.
static bool find_stored(struct batch *b, struct collection *c, int64_t after, struct eviction *out) {
  struct capped_room *room = b->capped;
  if (!room->scan) room->scan = scan_open(room->scan_arena, c, &(struct scan_spec){.by_order = true});
  struct view *v = b->access->view;
  struct scan_row row;
  const bson_t *doc = NULL;
  struct error ended;
  while (!doc && scan_next(room->scan, &row, &ended)) {
    if (row.rid <= after) continue;
    if (!v)
      doc = scan_document(room->scan, &row);
    else if (!view_find_rid(v, c, b->scratch, &row.file, row.rid, &doc))
      doc = NULL;
  }
  if (doc) *out = (struct eviction){{row.file, row.rid}, doc_copy(b->scratch, doc)};
  scan_save(room->scan);
  return doc != NULL;
}

// Works like find_stored() for the documents whose inserts are not applied. Requires a complete speculative view.
static bool find_unapplied(struct batch *b, struct collection *c, int64_t after, struct eviction *out) {
  struct capped_room *room = b->capped;
  if (!room->unapplied) room->unapplied = view_scan_open(b->plans, b->access->view, c, &(struct scan_spec){0});
  struct scan_row row;
  const bson_t *doc = NULL;
  struct error ended;
  while (!doc && view_scan_next(room->unapplied, &row, &ended)) {
    if (row.rid > after) doc = view_scan_document(room->unapplied, &row);
  }
  if (doc) *out = (struct eviction){{row.file, row.rid}, doc_copy(b->scratch, doc)};
  return doc != NULL;
}

// Finds the oldest document behind the record id `after`. Leaves out->doc NULL if there is none.
static enum step find_oldest(struct batch *b, struct collection *c, int64_t after, struct eviction *out) {
  const struct speculative_view *v = b->view.speculative;
  struct growth pending = write_pending_growth(b->w);
  // A new scan skips the documents of the pending evictions one by one, and so does each scan of a view.
  if (!b->capped->scan && pending.evictions >= ENTRY_EVICTIONS) return need_pending(b, false);
  if (find_stored(b, c, after, out) || !pending.inserts) return STEP_DONE;
  if (!write_has_unapplied(b->w)) b->capped->view_scans = 0;
  if (!b->capped->unapplied && ++b->capped->view_scans > VIEW_SCANS) return need_pending(b, false);
  if (!v || !speculative_view_is_complete(v)) return need_pending(b, true);
  (void)find_unapplied(b, c, after, out);
  return STEP_DONE;
}

[[nodiscard]] static enum step lock_eviction(struct batch *b, struct collection *c, const struct eviction *e,
                                             struct error *err) {
  enum step step = batch_lock_document(b, c, e->place.rid, err);
  if (step == STEP_DONE) step = unique_check(b, c, e->doc, NULL, e->place.rid, err);
  return step == STEP_DONE && !lock_id(b, c, e->doc) ? STEP_WAIT : step;
}

// Lists and locks the evictions that will share the entry of `doc`, and subtracts them from *rest.
[[nodiscard]] static enum step choose_evictions(struct batch *b, struct collection *c, struct capped_limits most,
                                                const bson_t *doc, struct contents *rest, struct error *err) {
  struct capped_room *room = b->capped;
  int64_t least_bytes = rest->bytes - BSON_MAX((int64_t)doc->len, ENTRY_BYTES);
  while (rest->count && (rest->count >= most.documents || rest->bytes + doc->len > most.bytes)) {
    struct eviction e = {0};
    room->needs_trim = room->n == ENTRY_EVICTIONS || rest->bytes <= least_bytes;
    if (room->needs_trim) break;
    enum step step = find_oldest(b, c, rest->after, &e);
    if (step == STEP_DONE && !e.doc) break;
    if (step == STEP_DONE) step = lock_eviction(b, c, &e, err);
    room->needs_trim = step != STEP_DONE && step != STEP_FAILED && room->n && ++room->waits > MAX_WAITS;
    if (room->needs_trim) break;
    if (step != STEP_DONE) return step;
    ARENA_PUSH(b->scratch, room->evictions, room->n, room->cap, e);
    *rest = (struct contents){rest->count - 1, rest->bytes - e.doc->len, e.place.rid};
  }
  return STEP_DONE;
}

static bool evicts(const struct batch *b, const struct collection *c) {
  return c->traits->capped && !doc_has(b->r->body, REPLAY_FIELD);
}

enum step capped_prepare(struct batch *b, struct collection *c, const bson_t *doc, struct error *err) {
  struct capped_limits most;
  if (!evicts(b, c) || !capped_limits(c, &most)) return STEP_DONE;
  enum step step = begin_attempt(b);
  if (step != STEP_DONE) return step;
  struct capped_room *room = b->capped;
  struct collection_stats stored;
  collection_stats(c, &stored);
  struct growth pending = write_pending_growth(b->w);
  struct contents rest = {stored.count + pending.count, stored.bytes + pending.bytes, pending.last_evicted};
  step = choose_evictions(b, c, most, doc, &rest, err);
  if (room->unapplied) view_scan_close(room->unapplied);
  if (step != STEP_DONE || room->needs_trim) close_scan(room); // it has passed documents that stay
  if (step == STEP_DONE) room->waits = 0;
  return step;
}

void capped_evict(struct batch *b, struct change_list *l, struct collection *c) {
  if (!evicts(b, c)) return;
  struct capped_room *room = b->capped;
  for (size_t i = 0; i < room->n; i++) {
    const struct eviction *e = &room->evictions[i];
    write_begin_operation(b->w);
    change_remove(l, c, e->place, e->doc);
    batch_wrote(b, c, e->place.file, e->place.rid, NULL);
    write_note_growth(
        b->w,
        (struct growth){.count = -1, .bytes = -(int64_t)e->doc->len, .evictions = 1, .last_evicted = e->place.rid});
  }
  if (room->needs_trim) b->trim = trim_start(b->n, b->w, c);
}

void capped_note_change(struct batch *b, const struct collection *c, const bson_t *before, const bson_t *after) {
  if (!c->traits->capped) return;
  int64_t bytes = (int64_t)(after ? after->len : 0) - (before ? before->len : 0);
  write_note_growth(b->w, (struct growth){.count = !before - !after, .bytes = bytes, .inserts = !before});
}

// --- convertToCapped ---

[[nodiscard]] static bool convert(struct ddl *d, const char *ns, int64_t size, struct error *err) {
  struct write *w = write_begin(d->op, d->node->repl);
  if (!ddl_lock(d, w, ns, err)) return false;
  const struct collection *c = store_collection(d->node->store, ns);
  if (!c) error_set(err, ERR_NamespaceNotFound, "source collection %s does not exist", ns);
  if (!c || !ddl_check_no_build(d, c, err)) {
    write_abandon(w);
    return false;
  }
  bson_t *options = arena_bson(d->op->arena);
  capped_append(ARENA_BCON(d->op->arena, "capped", BCON_BOOL(true), "size", BCON_INT64(size)), options);
  bson_copy_to_excluding_noinit(c->options, options, "capped", "size", "max", NULL);
  change_options(write_changes(w), c->uuid, options);
  for (size_t i = 1; i < c->n_indexes; i++) {
    change_unindex(write_changes(w), c->uuid, c->indexes[i]->id, c->ns, c->indexes[i]->name);
    ddl_announce_indexes(d->op->arena, w, "dropIndexes", c, &c->indexes[i]->spec, 1);
  }
  bson_t *about = ARENA_BCON(d->op->arena, "operationDescription", "{", "size", BCON_INT64(size), "}");
  struct change_list *l = write_changes(w);
  write_begin_operation(w);
  change_announce(l, "convertToCapped", c->uuid, c->ns, about);
  struct collection_stats stats;
  collection_stats(c, &stats);
  if (stats.bytes <= size || d->quiet || doc_has(d->command, REPLAY_FIELD)) return ddl_commit(d, w, err);
  struct trim *t = trim_start(d->node, w, c);
  bool ok = ddl_commit(d, w, err);
  if (ok) trim_await(d->op, t);
  trim_release(t);
  d->index = repl_last_applied(d->node->repl).index;
  return ok;
}

bool convert_to_capped_run(struct request *r, bson_t *reply, struct error *err) {
  struct ddl d;
  int64_t size = doc_i64(r->body, "size", 0);
  if (!request_needs_collection(r, err) || !ddl_begin(&d, r, r->ns, err) ||
      !namespace_allows(d.node->store, r->ns, FEATURE_CONVERT_TO_CAPPED, err))
    return false;
  if (size < 1) return error_set(err, ERR_InvalidOptions, "Capped collection size must be greater than zero");
  // A primary shard from which the collection has moved only records the options. Its documents are orphans.
  d.quiet = d.access->owner_map && !chunk_map_shard_count(d.access->owner_map, d.access->shard);
  if (!convert(&d, r->ns, size, err)) return false;
  node_write_concern(r, d.index, reply);
  return true;
}
