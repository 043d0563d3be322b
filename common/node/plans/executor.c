// Runs a plan over the store. See executor.h.
#include "common/node/plans/executor.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/id_set.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/work.h"
#include "common/node/internal.h"
#include "common/node/plans/near_rows.h"
#include "common/query/geo/near.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"
#include "common/store/scan_tail.h"

// A document whose filter takes long: matched in a copy, while others run.
struct judged {
  struct arena *arena; // NULL: there was none yet
  const bson_t *doc;   // NULL: none at the moment
  bool done, matches;
  int changed; // how often the document was another one afterwards
};

struct executor {
  struct node *node;
  struct arena *arena, *scratch; // scratch: one row's
  struct collection *collection;
  const struct query *query;
  const struct plan *plan;
  struct access *access;
  struct view *view; // the access' own
  struct scan *scan; // one of these two, or none for a lookup by _id or an empty plan
  struct view_scan *view_scan;
  bool by_id, done;
  size_t branch;       // of the plan's: the one that is read
  struct id_set given; // ... and the documents that it and those before gave
  struct branch_counters *by_branch;
  // The plan's, for the end: it may be gone when the arena goes.
  bool indexed;
  size_t n_branches;
  struct near_rows *near;       // rows by distance; NULL: as the scan gives them
  const struct key_range *ring; // ... what is scanned for them now
  size_t n_ring;
  int64_t past_keys, past_seeks; // of the rings, or the branches, before
  bool names_rows;
  // What the plan says of these, as long as no array came into the index.
  bool keys_alone;
  size_t value_fields;
  struct buf value; // the leading fields of the last key whose value was given; empty = none
  int repeated;     // rows in a row that had it, too
  struct sorter *sorter;
  bool sorted;  // the sorter has everything
  bool to_sort; // it has, but sorting takes long
  struct judged judged;
  bool held; // the scan stands behind a row that is to be judged: this one
  struct exec_row held_row;
  size_t sort_limit;
  struct exec_counters counters;
};

bool access_owns(const struct access *x, struct arena *scratch, const bson_t *doc) {
  if (!x || !x->filtered || !x->owner_map) return true;
  struct shard_point at;
  // No document with an array in its shard key is ever stored; if there were one, hiding it would be worse.
  if (!path_shard_point(scratch, doc, chunk_map_key(x->owner_map)->pattern, &at, NULL)) return true;
  return chunk_map_owned_by(x->owner_map, at, x->shard);
}

static void close_executor(void *arg) {
  executor_close(arg);
}

// A query for one _id needs no scan: the store finds it directly.
static bool is_id_lookup(const struct plan *p) {
  return p->index_name && p->index_id == 0 && !p->collated && p->bounds.all_points && p->n_ranges == 1 &&
         !p->needs_sort;
}

// --- the store, or a view of it ---

static bool open_scan(struct executor *e, struct collection *c, struct error *err) {
  struct scan_spec spec;
  if (!plan_scan(c, e->n_branches ? &e->plan->branches[e->branch] : e->plan, &spec, err)) return false;
  if (e->near) {
    spec.ranges = e->ring;
    spec.n_ranges = e->n_ring;
  }
  if (e->view)
    e->view_scan = view_scan_open(e->arena, e->view, c, &spec);
  else
    e->scan = scan_open(e->arena, c, &spec);
  return true;
}

static bool next_row(struct executor *e, struct scan_row *row, struct error *err) {
  return e->view_scan ? view_scan_next(e->view_scan, row, err) : scan_next(e->scan, row, err);
}

static const bson_t *document_of(struct executor *e, const struct scan_row *row) {
  return e->view_scan ? view_scan_document(e->view_scan, row) : scan_document(e->scan, row);
}

static bool find_id(struct executor *e, const bson_value_t *id, struct exec_row *row) {
  if (e->view) return view_find_id(e->view, e->collection, e->scratch, id, &row->file, &row->rid, &row->doc);
  return store_find_id(e->collection, e->scratch, id, &row->file, &row->rid, &row->doc);
}

static bool find_rid(struct executor *e, struct collection *c, struct exec_row *row) {
  if (e->view) return view_find_rid(e->view, c, e->scratch, row->file, row->rid, &row->doc);
  return store_find_rid(c, e->scratch, row->file, row->rid, &row->doc);
}

// --- the branches of an $or ---

static void end_scan(struct executor *e) {
  struct exec_counters c = {0};
  executor_counters(e, &c);
  e->past_keys = c.keys;
  e->past_seeks = c.seeks;
  if (e->scan) scan_close(e->scan);
  if (e->view_scan) view_scan_close(e->view_scan);
  e->scan = NULL;
  e->view_scan = NULL;
}

// Opens the first one from here on that can have anything; done: there is none.
static bool open_branch(struct executor *e, struct collection *c, struct error *err) {
  const struct plan *p = e->plan;
  while (e->branch < p->n_branches && p->branches[e->branch].empty) e->branch++;
  e->done = e->branch == p->n_branches;
  if (e->done) return true;
  usage_count_index(e->node, c->uuid, p->branches[e->branch].index_id);
  return open_scan(e, c, err);
}

static bool next_branch(struct executor *e, struct error *err) {
  struct collection *c = store_collection_by_uuid(e->node->store, e->collection->uuid);
  end_scan(e);
  e->branch++;
  return !c || open_branch(e, c, err);
}

struct executor *executor_open(struct arena *a, struct node *n, struct collection *c, const struct query *q,
                               const struct plan *p, struct access *x, struct error *err) {
  struct executor *e = arena_zalloc(a, sizeof *e);
  *e = (struct executor){.node = n, .arena = a, .query = q, .plan = p, .access = x, .done = p->empty};
  e->view = x ? x->view : NULL;
  e->scratch = arena_child(a);
  e->collection = collection_hold(a, c);
  e->by_id = is_id_lookup(p);
  e->indexed = p->index_name != NULL;
  e->n_branches = p->n_branches;
  if (p->n_branches) e->by_branch = arena_zalloc(a, p->n_branches * sizeof *e->by_branch);
  e->keys_alone = p->keys_alone;
  e->value_fields = p->value_fields;
  if (p->index_name) usage_count_index(n, c->uuid, p->index_id);
  if (e->view && !view_covers(e->view, c->ns, c, err)) return NULL;
  if (p->by_distance && !p->empty)
    e->near = near_rows_new(a, p);
  else if (!e->by_id && !p->empty && !(p->n_branches ? open_branch : open_scan)(e, c, err))
    return NULL;
  arena_on_free(a, close_executor, e);
  return e;
}

void executor_name_rows(struct executor *e) {
  e->names_rows = true;
}

static const bson_t *with_name(struct executor *e, const struct exec_row *row) {
  bson_t *out = arena_bson(e->scratch);
  bson_concat(out, row->doc);
  BSON_APPEND_INT64(out, EXECUTOR_ROW, row->rid);
  return out;
}

void executor_limit(struct executor *e, int64_t n) {
  e->sort_limit = (size_t)n;
}

void executor_close(struct executor *e) {
  executor_counters(e, &e->counters);
  end_scan(e);
  e->branch = e->n_branches;
  id_set_free(&e->given);
  buf_free(&e->value);
  e->done = true;
}

void executor_save(struct executor *e) {
  if (e->scan) scan_save(e->scan);
  if (e->view_scan) view_scan_save(e->view_scan);
}

bool executor_tail(struct executor *e, struct error *err) {
  if (!e->scan || e->plan->index_name) return true;
  e->done = false;
  return scan_tail(e->scan, err);
}

bool executor_alive(const struct executor *e, struct error *err) {
  if (e->collection->dropped) {
    return error_set(err, ERR_QueryPlanKilled, "collection dropped. UUID of %s is gone", e->collection->ns);
  }
  if (e->access && e->access->ended) {
    return error_set(err, e->access->ended, "the range that was read on %s has moved away and is being deleted",
                     e->collection->ns);
  }
  return true;
}

bool executor_has_work(const struct executor *e) {
  return e->to_sort || (e->judged.doc && !e->judged.done);
}

static void match_in_pool(void *arg) {
  struct executor *e = arg;
  e->judged.matches = match_doc(e->query->match, e->judged.doc);
}

bool executor_work(struct operation *op, struct executor *e, struct error *err) {
  struct judged *j = &e->judged;
  struct budget *b = e->query->options.budget;
  bool ok = true;
  if (!executor_has_work(e)) return true;
  work_yields(op, b, NULL, NULL); // the scan is saved, and what is looked at is the executor's own
  if (e->to_sort) {
    ok = sorter_finish(e->sorter, b, err);
    e->sorted = ok;
    e->to_sort = false;
  } else {
    if (match_measures_long(e->query->match, j->doc)) {
      work_rests(b); // there nobody waits for it
      op_run_in_pool(op, match_in_pool, e);
    } else {
      j->matches = match_doc(e->query->match, j->doc);
    }
    j->done = true;
    ok = match_ok(e->query->match, err);
  }
  work_rests(b);
  return ok;
}

// The keys of an index say less once a document has an array there, which may have happened during a pause.
static void trust_keys(struct executor *e) {
  if (!e->keys_alone && !e->value_fields) return;
  const struct collection *c = store_collection_by_uuid(e->node->store, e->collection->uuid);
  for (size_t i = 0; c && i < c->n_indexes; i++) {
    if (c->indexes[i]->id == e->plan->index_id && !c->indexes[i]->multikey) return;
  }
  e->keys_alone = false;
  e->value_fields = 0;
}

bool executor_pause(struct operation *op, struct executor *e, struct error *err) {
  executor_save(e);
  e->counters.pauses++;
  if (!op_yield(op, err) || !executor_work(op, e, err) || !executor_alive(e, err)) return false;
  trust_keys(e);
  return true;
}

static void judge_later(struct executor *e, const bson_t *doc) {
  struct judged *j = &e->judged;
  if (j->arena)
    arena_reset(j->arena);
  else
    j->arena = arena_child(e->arena);
  j->doc = doc_copy(j->arena, doc);
  j->done = false;
}

// The budget goes on to pause: executor_next() and executor_judge() put it to rest.
static enum exec_status judge(struct executor *e, const struct operation *op, const bson_t *doc, struct error *err) {
  enum { MOST_CHANGES = 3 }; // a document that changes all the time is judged while nobody else runs
  struct judged *j = &e->judged;
  struct budget *b = e->query->options.budget;
  if (j->doc) {
    bool same = j->done && doc_equal_bytes(doc, j->doc);
    j->changed = same ? 0 : j->changed + 1;
    j->doc = NULL;
    if (same) return j->matches ? EXEC_ROW : EXEC_END;
  }
  if (op && j->changed < MOST_CHANGES && match_measures_long(e->query->match, doc)) {
    judge_later(e, doc);
    return EXEC_PAUSE;
  }
  if (op && j->changed < MOST_CHANGES)
    work_pauses(op, b);
  else if (op)
    work_holds(op, b);
  if (match_doc(e->query->match, doc)) return EXEC_ROW;
  if (b->paused) {
    judge_later(e, doc);
    return EXEC_PAUSE;
  }
  return match_ok(e->query->match, err) ? EXEC_END : EXEC_ERROR;
}

enum exec_status executor_judge(struct executor *e, const struct operation *op, const bson_t *doc, struct error *err) {
  enum exec_status status = judge(e, op, doc, err);
  work_rests(e->query->options.budget);
  return status;
}

// What is left to ask of a row whose document was read. EXEC_END: it does not pass.
static enum exec_status accept_document(struct executor *e, const struct operation *op, struct exec_row *row,
                                        bool owned, struct error *err) {
  enum exec_status status = judge(e, op, row->doc, err);
  if (status == EXEC_PAUSE) {
    e->held = true;
    e->held_row = (struct exec_row){.file = row->file, .rid = row->rid};
  }
  if (status != EXEC_ROW) return status;
  if (!owned && !access_owns(e->access, e->scratch, row->doc)) {
    e->counters.filtered++;
    return EXEC_END;
  }
  // invariant: a document has one record id on a shard, wherever its file is merged to
  if (e->n_branches && !id_set_add(&e->given, row->rid)) return EXEC_END;
  e->counters.matched++;
  if (e->names_rows) row->doc = with_name(e, row);
  return EXEC_ROW;
}

// The row that was judged while others ran, as it is now. EXEC_END: it is gone or does not pass.
static enum exec_status accept_held(struct executor *e, const struct operation *op, struct exec_row *row,
                                    struct error *err) {
  e->held = false;
  arena_reset(e->scratch);
  struct collection *c = store_collection_by_uuid(e->node->store, e->collection->uuid);
  *row = (struct exec_row){.file = collection_file_now(e->collection, e->held_row.file), .rid = e->held_row.rid};
  if (!c || !find_rid(e, c, row)) return EXEC_END;
  return accept_document(e, op, row, e->plan->ownership == OWNERSHIP_NONE, err);
}

static enum exec_status lookup_id(struct executor *e, const struct operation *op, struct exec_row *row,
                                  struct error *err) {
  e->done = true;
  const struct interval *point = &e->plan->bounds.fields[0].intervals[0];
  e->counters.keys++;
  e->counters.seeks++;
  if (!find_id(e, &point->low, row)) return EXEC_END;
  e->counters.scanned_rows++;
  e->counters.docs++;
  return accept_document(e, op, row, false, err);
}

// --- one document for each value ---

static bool is_repeated(struct executor *e, struct key key) {
  enum { WORTH_A_SEEK = 16 };
  if (!e->value_fields || !e->value.len) return false;
  if (key.len < e->value.len || memcmp(key.data, e->value.data, e->value.len) != 0) {
    e->repeated = 0;
    return false;
  }
  if (++e->repeated < WORTH_A_SEEK || !e->scan) return true;
  struct key next = key_prefix_end(e->scratch, (struct key){e->value.data, e->value.len});
  if (next.len) scan_skip(e->scan, next);
  e->repeated = 0;
  return true;
}

// Documents without the field have the key of those with null there: they give no value, and the next one is read, too.
static void note_value(struct executor *e, const bson_t *doc) {
  bson_iter_t it;
  bool there = false;
  buf_clear(&e->value);
  bson_iter_init(&it, e->plan->index_key);
  for (size_t i = 0; i < e->value_fields && bson_iter_next(&it); i++) {
    bson_value_t v;
    bool array;
    there = path_get_single(doc, bson_iter_key(&it), &v, &array);
    if (!there) v = value_null();
    key_append(&e->value, &v, iter_is_number(&it) && iter_i64(&it) < 0);
  }
  if (!there) buf_clear(&e->value);
}

// One row of the scan. The order of the checks is the plan's: what decides on the key alone comes first.
static enum exec_status accept_row(struct executor *e, const struct operation *op, const struct scan_row *at,
                                   struct exec_row *row, struct error *err) {
  e->counters.scanned_rows++;
  if (is_repeated(e, at->key)) return EXEC_END;
  // invariant: these are planned only where the index's keys begin with shard points (shard_key_leads())
  bool by_key = e->plan->ownership == OWNERSHIP_ON_KEY || (e->keys_alone && e->plan->ownership == OWNERSHIP_KEY_FIXED);
  if (by_key && !chunk_map_owned_by(e->access->owner_map, (struct shard_point){at->key}, e->access->shard)) {
    e->counters.filtered++;
    return EXEC_END;
  }
  if (e->keys_alone) {
    *row = (struct exec_row){.doc = arena_bson(e->scratch), .file = at->file, .rid = at->rid};
    e->counters.matched++;
    return EXEC_ROW;
  }
  if (e->n_branches && id_set_has(&e->given, at->rid)) return EXEC_END;
  const bson_t *doc = document_of(e, at);
  if (!doc) return EXEC_END;
  e->counters.docs++;
  *row = (struct exec_row){.doc = doc, .file = at->file, .rid = at->rid};
  enum exec_status status = accept_document(e, op, row, by_key || e->plan->ownership == OWNERSHIP_NONE, err);
  if (status == EXEC_ROW && e->value_fields) note_value(e, row->doc);
  return status;
}

static enum exec_status next_of_one(struct executor *e, const struct operation *op, struct exec_row *row,
                                    struct error *err) {
  if (e->held) {
    enum exec_status status = accept_held(e, op, row, err);
    if (status != EXEC_END) return status;
  }
  if (e->done) return EXEC_END;
  if (e->by_id) return lookup_id(e, op, row, err);
  struct scan_row at;
  for (;;) {
    if (op && op_yield_due(op)) return EXEC_PAUSE;
    arena_reset(e->scratch);
    *err = (struct error){0};
    if (!next_row(e, &at, err)) {
      if (err->code || !match_ok(e->query->match, err)) return EXEC_ERROR;
      e->done = true;
      return EXEC_END;
    }
    enum exec_status status = accept_row(e, op, &at, row, err);
    if (status != EXEC_END) return status;
  }
}

static enum exec_status next_from_scan(struct executor *e, const struct operation *op, struct exec_row *row,
                                       struct error *err) {
  for (;;) {
    enum exec_status status = next_of_one(e, op, row, err);
    if (status != EXEC_END || e->branch >= e->n_branches) return status;
    if (!next_branch(e, err)) return EXEC_ERROR;
    if (e->done) return EXEC_END;
  }
}

static enum exec_status next_sorted(struct executor *e, const struct operation *op, struct exec_row *row,
                                    struct error *err) {
  if (!e->sorter) e->sorter = sorter_new(e->arena, e->query->sort, e->sort_limit);
  while (!e->sorted) {
    enum exec_status status = next_from_scan(e, op, row, err);
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    if (status == EXEC_ROW) {
      if (sort_by_metadata(e->query->sort))
        match_tell(e->query->match, e->scratch, row->doc, e->query->options.metadata);
      if (!sorter_add(e->sorter, row->doc, err)) return EXEC_ERROR;
      e->counters.sorted_bytes += row->doc->len;
      continue;
    }
    executor_save(e);
    struct budget *b = e->query->options.budget;
    if (op) work_pauses(op, b);
    e->sorted = sorter_finish(e->sorter, b, err);
    work_rests(b);
    e->to_sort = !e->sorted;
    if (e->to_sort) return EXEC_PAUSE;
  }
  *row = (struct exec_row){.doc = sorter_next(e->sorter)};
  return row->doc ? EXEC_ROW : EXEC_END;
}

// --- by distance ---

static void end_ring(struct executor *e) {
  end_scan(e);
  near_rows_ring_done(e->near);
}

// *more: there is another one, which may have nothing to scan.
static bool begin_ring(struct executor *e, bool *more, struct error *err) {
  struct key_range *ranges;
  struct collection *c = store_collection_by_uuid(e->node->store, e->collection->uuid);
  *more = c && near_rows_ring(e->near, &ranges, &e->n_ring);
  if (!*more) return true;
  e->ring = ranges;
  e->done = e->n_ring == 0;
  return e->done || open_scan(e, c, err);
}

static enum exec_status next_near(struct executor *e, const struct operation *op, struct exec_row *row,
                                  struct error *err) {
  for (bool more;;) {
    *row = (struct exec_row){.doc = near_rows_take(e->near)};
    if (row->doc) return EXEC_ROW;
    if (!e->scan && !e->view_scan) {
      if (!begin_ring(e, &more, err)) return EXEC_ERROR;
      if (!more) return EXEC_END;
    }
    enum exec_status status = next_from_scan(e, op, row, err);
    if (status == EXEC_PAUSE || status == EXEC_ERROR) return status;
    if (status == EXEC_END)
      end_ring(e);
    else if (!near_rows_add(e->near, row->doc, row->rid, err))
      return EXEC_ERROR;
  }
}

enum exec_status executor_next(struct executor *e, const struct operation *op, struct exec_row *row,
                               struct error *err) {
  if (!executor_alive(e, err)) return EXEC_ERROR;
  int64_t from = clock_mono_us();
  uint64_t unread = store_unread(e->node->store);
  enum exec_status status = e->plan->needs_sort ? next_sorted(e, op, row, err)
                            : e->near           ? next_near(e, op, row, err)
                                                : next_from_scan(e, op, row, err);
  work_rests(e->query->options.budget);
  e->counters.micros += clock_mono_us() - from;
  return store_all_read(e->node->store, unread, err) ? status : EXEC_ERROR;
}

void executor_counters(const struct executor *e, struct exec_counters *out) {
  if (out != &e->counters) *out = e->counters;
  if (!e->indexed && !e->n_branches) return;
  if (e->scan) {
    out->keys = e->past_keys + scan_keys_examined(e->scan);
    out->seeks = e->past_seeks + scan_seeks(e->scan);
  } else if (e->view_scan) {
    out->keys = e->past_keys + view_scan_keys_examined(e->view_scan);
    out->seeks = e->past_seeks + view_scan_seeks(e->view_scan);
  } else if (e->near || e->by_branch) {
    out->keys = e->past_keys;
    out->seeks = e->past_seeks;
  }
  out->branches = e->by_branch;
  if (e->branch < e->n_branches)
    e->by_branch[e->branch] = (struct branch_counters){out->keys, out->seeks, e->counters.scanned_rows};
}

bool executor_at_end(const struct executor *e) {
  return e->done && !e->sorter && !e->near;
}

struct collection *executor_collection(const struct executor *e) {
  return e->collection;
}
