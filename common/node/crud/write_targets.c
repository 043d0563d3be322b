// Finds the documents that update, delete and findAndModify change.
//
// A row is changed in the same uninterrupted step in which it was read. After a wait, it is read again by its file and
// record id, and it must still match.
#include "common/node/crud/write_batch.h"

#include <math.h>
#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/node/internal.h"
#include "common/node/plans/executor.h"
#include "common/query/geo/near.h"
#include "common/sharding/chunk_map.h"
#include "common/store/reads/relocation.h"

// Sets *c to the current version of the collection after a yield, because its indexes and files may have changed. Fails
// if the collection has been dropped or renamed.
[[nodiscard]] static bool look_again(struct batch *b, const struct executor *e, struct collection **c,
                                     struct error *err) {
  struct view *v = b->access->view;
  // The statement could not act on the result, so it starts again now.
  if (batch_speculation_is_outdated(b)) return error_set(err, ERR_SnapshotTooOld, "the view of the batch is outdated");
  if (!executor_alive(e, err) || (v && !view_has_history(v, executor_collection(e), err))) return false;
  *c = store_collection_by_uuid(b->n->store, executor_collection(e)->uuid);
  return (*c && !strcmp((*c)->ns, b->ns)) ||
         error_set(err, ERR_QueryPlanKilled, "collection %s was dropped or renamed", b->ns);
}

[[nodiscard]] static bool pause_scan(struct batch *b, struct executor *e, struct collection **c, struct error *err) {
  int64_t rid;
  executor_save(e);
  if (executor_is_outrun(e, &rid)) batch_reserve(b, executor_collection(e), rid);
  if (!batch_pause(b, err)) return false;
  if (executor_has_work(e) && (!executor_work(b->op, e, err) || !batch_pause(b, err))) return false;
  return look_again(b, e, c, err);
}

// Plans the search and opens its executor. `one` means that the statement needs only the first row. The executor does
// not sort, because a sort would lose the rows' locations. If *sorts is set, the caller must find the first row itself.
[[nodiscard]] static bool open_targets(struct batch *b, struct collection **c, const struct query *q, bool one,
                                       struct executor **e, bool *sorts, struct error *err) {
  struct plan *p = arena_alloc(b->plans, sizeof *p);
  if (!plan_choose(b->plans, *c, q, b->access, p, err)) return false;
  bool by_distance = p->by_distance;
  p->by_distance = false;
  *e = executor_open(b->plans, b->n, *c, q, p, b->access, err);
  if (!*e) return false;
  executor_for_write(*e, one);
  for (enum exec_status status; (status = executor_choose(*e, b->op, err)) != EXEC_END;) {
    if (status == EXEC_ERROR || !pause_scan(b, *e, c, err)) return false;
  }
  plan_note(b->r, p);
  *sorts = p->needs_sort || by_distance;
  return true;
}

// Reads a row again after a yield. Clears *there if the document is gone, no longer matches, or is not owned by this
// shard.
// invariant: a change names the file that the document is in now. Files are merged only during a wait. A transaction's
// own version can still name a merged file, which write_seal() corrects.
[[nodiscard]] static bool reread(struct batch *b, struct executor *e, struct collection **c, struct exec_row *row,
                                 bool *there, struct error *err) {
  struct view *v = b->access->view;
  for (;;) {
    uint64_t unread = store_unread(b->n->store);
    row->file = collection_file_now(executor_collection(e), row->file);
    *there = v ? view_find_rid(v, *c, b->scratch, &row->file, row->rid, &row->doc)
               : store_follow_rid(*c, b->scratch, &row->file, row->rid, &row->doc);
    if (!store_all_read(b->n->store, unread, err)) return false;
    enum exec_status status = *there ? executor_judge(e, b->op, row, err) : EXEC_END;
    *there = status == EXEC_ROW && access_owns(b->access, b->scratch, row->doc);
    if (status != EXEC_PAUSE) return status != EXEC_ERROR;
    if (!pause_scan(b, e, c, err)) return false;
  }
}

static void append_distance(struct batch *b, const struct query *q, const bson_t *doc, struct buf *to) {
  double distance = INFINITY;
  (void)near_distance(match_near(q->match), b->scratch, doc, &distance, NULL);
  bson_value_t v = value_real(distance);
  key_append(to, &v, false);
}

// Scans all matches, and returns the first one in the query's sort order, or the nearest one for a geospatial query.
[[nodiscard]] static enum step least_row(struct batch *b, struct collection **c, const struct query *q,
                                         struct executor *e, struct exec_row *row, bool *found, struct error *err) {
  struct buf best __attribute__((cleanup(buf_cleanup))) = {0}, key __attribute__((cleanup(buf_cleanup))) = {0};
  struct exec_row at;
  for (;;) {
    enum exec_status status = executor_next(e, b->op, &at, err);
    if (status == EXEC_ERROR) return STEP_FAILED;
    if (status == EXEC_END) break;
    if (status == EXEC_PAUSE) {
      if (!pause_scan(b, e, c, err)) return STEP_FAILED;
      continue;
    }
    buf_clear(&key);
    if (q->sort && sort_by_metadata(q->sort)) match_tell(q->match, b->scratch, at.doc, q->options.metadata);
    if (!q->sort)
      append_distance(b, q, at.doc, &key);
    else if (!sort_key_append_checked(q->sort, at.doc, &key, err))
      return STEP_FAILED;
    struct key now = {key.data, key.len}, least = {best.data, best.len};
    if (*found && key_compare(now, least) >= 0) continue;
    buf_set(&best, key.data, key.len);
    *row = (struct exec_row){.file = at.file, .rid = at.rid};
    *found = true;
  }
  executor_save(e);
  if (!*found) return STEP_DONE;
  if (!reread(b, e, c, row, found, err)) return STEP_FAILED;
  return *found ? STEP_DONE : STEP_WAIT;
}

enum step target_first(struct batch *b, struct collection **c, const struct query *q, struct exec_row *row, bool *found,
                       struct error *err) {
  struct executor *e;
  bool sorts;
  *found = false;
  if (!open_targets(b, c, q, true, &e, &sorts, err)) return STEP_FAILED;
  if (sorts) return least_row(b, c, q, e, row, found, err);
  for (;;) {
    switch (executor_next(e, b->op, row, err)) {
    case EXEC_ROW: *found = true; return STEP_DONE;
    case EXEC_END: return STEP_DONE;
    case EXEC_ERROR: return STEP_FAILED;
    case EXEC_PAUSE:
      if (!pause_scan(b, e, c, err)) return STEP_FAILED;
    }
  }
}

// Acts on one row. It waits for the row's locks here, so that a long scan does not have to start again.
[[nodiscard]] static enum step act_with_waits(struct batch *b, struct collection **c, struct executor *e,
                                              struct exec_row *row, act_on act, void *ctx, struct error *err) {
  for (;;) {
    enum step step = act(b, ctx, *c, row, err);
    if (step != STEP_WAIT && step != STEP_LONG) return step;
    if (step == STEP_WAIT && (batch_view_changed(b) || batch_wants_speculation(b))) return STEP_WAIT;
    bool there;
    executor_save(e);
    if (!(step == STEP_WAIT ? batch_wait : batch_work)(b, err) || !look_again(b, e, c, err)) return STEP_FAILED;
    if (!reread(b, e, c, row, &there, err)) return STEP_FAILED;
    if (!there) return STEP_DONE;
  }
}

struct key_ranges {
  const bson_t *key;       // the earlier shard key, if these ranges are already done
  struct key_ranges *done; // the next set of ranges that are already done
  size_t n;
  struct span {
    struct key min, max; // max.data is NULL if there is no upper bound
  } ranges[];
};

static struct key key_in(const bson_t *doc, const char *field) {
  bson_value_t v;
  if (!doc_value(doc, field, &v) || v.value_type != BSON_TYPE_BINARY) return (struct key){0};
  return (struct key){.data = v.value.v_binary.data, .len = v.value.v_binary.data_len};
}

static struct key_ranges *spans_of(struct arena *a, const bson_t *list) {
  struct key_ranges *r = arena_zalloc(a, sizeof *r + (bson_count_keys(list) + 1) * sizeof *r->ranges);
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    const bson_t *range = ITER_DOC(&it);
    if (!doc_has(range, "done")) r->ranges[r->n++] = (struct span){key_in(range, "min"), key_in(range, "max")};
  }
  return r;
}

struct key_ranges *key_ranges_parse(struct arena *a, const bson_t *spec) {
  bson_t list, key, done;
  bson_iter_t it;
  if (!doc_doc(spec, "onlyRanges", &list) || !bson_iter_init(&it, &list)) return NULL;
  struct key_ranges *r = spans_of(a, &list), *last = r;
  while (bson_iter_next(&it)) {
    const bson_t *element = ITER_DOC(&it);
    if (!doc_doc(element, "key", &key) || !doc_doc(element, "done", &done)) continue;
    last->done = spans_of(a, &done);
    last = last->done;
    last->key = doc_copy(a, &key);
  }
  return r;
}

static bool has_point(const struct key_ranges *only, struct shard_point at) {
  size_t low = 0, high = only->n; // search for the first range that begins after the key
  while (low < high) {
    size_t mid = (low + high) / 2;
    if (key_compare(only->ranges[mid].min, at.key) <= 0)
      low = mid + 1;
    else
      high = mid;
  }
  if (low == 0) return false;
  struct key max = only->ranges[low - 1].max;
  return !max.data || key_compare(at.key, max) < 0;
}

static bool is_in(const struct batch *b, const struct key_ranges *only, const bson_t *doc) {
  struct shard_point at;
  if (!only) return true;
  for (const struct key_ranges *done = only->done; done; done = done->done)
    if (path_shard_point(b->scratch, doc, done->key, &at, NULL) && has_point(done, at)) return false;
  const struct chunk_map *m = b->access->owner_map;
  return !m || !path_shard_point(b->scratch, doc, chunk_map_key(m)->pattern, &at, NULL) || has_point(only, at);
}

enum step target_each(struct batch *b, struct collection *c, const struct query *q, const struct key_ranges *only,
                      struct map *done, act_on act, void *ctx, struct error *err) {
  struct executor *e;
  bool sorts;
  if (!open_targets(b, &c, q, false, &e, &sorts, err)) return STEP_FAILED;
  for (;;) {
    struct exec_row row;
    enum exec_status status = executor_next(e, b->op, &row, err);
    if (status == EXEC_END) return STEP_DONE;
    if (status == EXEC_ERROR || (status == EXEC_PAUSE && !pause_scan(b, e, &c, err))) return STEP_FAILED;
    if (status == EXEC_PAUSE) continue;
    // The record id names the document even if its file is merged into another one before the statement ends. An entry
    // of `done` has a bit for each of 64 ids, because growing or freeing a map of millions would be a long step.
    uint64_t rid = (uint64_t)row.rid, group = rid / UINTPTR_WIDTH;
    uintptr_t bit = (uintptr_t)1 << (rid % UINTPTR_WIDTH), bits = (uintptr_t)map_get(done, &group, sizeof group);
    if (bits & bit || !is_in(b, only, row.doc)) continue;
    enum step step = act_with_waits(b, &c, e, &row, act, ctx, err);
    if (step != STEP_DONE) return step;
    map_put(done, &group, sizeof group, (void *)(bits | bit)); // NOLINT(performance-no-int-to-ptr)
    batch_next_document(b);
    arena_reset(b->scratch);
  }
}
