// The rows that the versions of a view have in an index, or in the order of insertion.
#include <string.h>

#include "common/base/breath.h"
#include "common/base/budget.h"
#include "common/bson/doc.h"
#include "common/query/index/regex_filter.h"
#include "common/store/mvcc/shared_versions.h"
#include "common/store/mvcc/view_internal.h"

// --- adding rows ---

static struct view_index *new_index(struct view_collection *p, const struct index *i) {
  struct view_index *x = arena_zalloc(p->arena, sizeof *x);
  x->next = p->indexes;
  p->indexes = x;
  x->rows = ordered_new(p->arena);
  x->part = p;
  x->by_rid = !i;
  if (!i) return x;
  x->id = i->id;
  (void)index_form_read(p->arena, doc_copy(p->arena, i->spec), &x->form, NULL);
  return x;
}

// Returns the number of rows.
static size_t add_rows(struct arena *scratch, struct view_index *x, const struct version *version, const bson_t *doc) {
  if (x->by_rid) {
    breath_tick();
    ordered_put(x->rows, (struct key){0}, version->rid, version);
    return 1;
  }
  struct index_keys keys;
  struct error ignored;
  arena_reset(scratch);
  if (!index_form_keys(scratch, &x->form, doc, &keys, &ignored)) {
    x->failed_until = BSON_MAX(x->failed_until, version->until);
    return 0;
  }
  x->multikey = x->multikey || keys.multikey;
  key_traits_add(&x->traits, &keys.traits);
  for (const struct key *k = keys.keys; k < keys.keys + keys.n; k++) {
    breath_tick();
    ordered_put(x->rows, (struct key){arena_memdup(x->part->arena, k->data, k->len), k->len}, version->rid, version);
  }
  return keys.n;
}

static bool lacks_memory(struct view_collection *p) {
  return p->shared && shared_parts_are_full(p);
}

// Adds the rows of the new versions. Under a filter with a regular expression, it stops at an undecided version or at a
// tick of the timer.
static void add_versions(struct view *v, struct view_index *x, enum rows_limit limit) {
  enum { SLICE_ROWS = 16384, SLICE_TICKS = 8 };
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct view_collection *p = x->part;
  const struct regex_filter *filter = x->form.regex_filter;
  // The other views belong to writes, which start again if they yield.
  bool may_wait = limit == ROWS_WITHIN_MEMORY_AND_TIME && (p->shared || v->of_transaction);
  bool owns_step = !breath.pause;
  if (owns_step) breath = (struct breath){.pause = v->pause, .ctx = v->pause_ctx};
  size_t rows = 0;
  for (unsigned tick = budget_ticks; x->done < p->n && (limit == ROWS_UNLIMITED || !lacks_memory(p));) {
    const struct version *version = p->versions[x->done];
    bson_t doc;
    if (version_document(v, version, &doc)) {
      if (!regex_filter_is_decided(filter, &doc)) break;
      rows += add_rows(scratch, x, version, &doc);
    }
    x->done++;
    if (filter && tick != budget_ticks) break;
    if (may_wait && (rows >= SLICE_ROWS || budget_ticks - tick >= SLICE_TICKS)) break;
  }
  if (owns_step) breath = (struct breath){0};
  x->unfinished = x->done < p->n;
}

static struct view_index *find_index(const struct view_collection *p, bool by_rid, uint32_t id) {
  struct view_index *x = p ? p->indexes : NULL;
  while (x && (x->by_rid != by_rid || x->id != id)) x = x->next;
  return x;
}

struct view_index *view_rows(struct view *v, struct view_collection *p, const struct index *i, enum rows_limit limit) {
  struct view_index *x = find_index(p, !i, i ? i->id : 0);
  if (!x) x = new_index(p, i);
  if (x->done < p->n && !(x->unfinished && x->form.regex_filter)) add_versions(v, x, limit);
  return x;
}

bool view_awaits_nothing(struct view *v, const struct view_index *x) {
  if (!x->unfinished) return true;
  v->awaited.is_set = true;
  v->awaited.collection = x->part->number;
  v->awaited.by_rid = x->by_rid;
  v->awaited.index = x->id;
  return false;
}

bool view_has_rows(struct view *v, const struct collection *c, const struct index *i) {
  struct view_collection *p = view_part(v, c);
  return !p || !p->n || view_awaits_nothing(v, view_rows(v, p, i, ROWS_WITHIN_MEMORY));
}

bool view_has_work(const struct view *v) {
  return v->awaited.is_set;
}

// Returns NULL if the index is complete, or if its shared part has been discarded.
static struct view_index *unfinished_index(struct view *v, uint32_t collection, bool by_rid, uint32_t id) {
  struct view_index *x = find_index(view_part_by_number(v, collection), by_rid, id);
  return x && x->unfinished ? x : NULL;
}

// Discards the shared parts. The first time, the history is kept, because the parts may just be full of versions that
// no view needs any more.
static void make_room(struct view *v) {
  shared_parts_free(v->store);
  if (v->has_discarded) history_halve(&v->store->history);
  v->has_discarded = true;
}

bool view_work(struct view *v, struct budget *b, struct error *err) {
  if (!v->awaited.is_set) return true;
  v->awaited.is_set = false;
  uint32_t collection = v->awaited.collection, id = v->awaited.index;
  bool by_rid = v->awaited.by_rid;
  for (struct view_index *x = unfinished_index(v, collection, by_rid, id); x && x->unfinished;) {
    if (lacks_memory(x->part)) {
      make_room(v);
      break;
    }
    const struct regex_filter *filter = x->form.regex_filter;
    bson_t stored;
    const bson_t *doc = filter ? version_document(v, x->part->versions[x->done], &stored) : NULL;
    if (!(doc ? regex_filter_decide(filter, doc, FILTER_UNLIMITED, b, err) : budget_look(b, err))) return false;
    if ((x = unfinished_index(v, collection, by_rid, id))) add_versions(v, x, ROWS_WITHIN_MEMORY_AND_TIME);
  }
  return true;
}

// --- finding rows ---

static bool is_at_horizon(const struct view *v, const struct view_index *x) {
  return v->shown >= x->part->horizon;
}

const struct ordered_row *view_row_find(const struct view *v, struct view_index *x, struct key key, int64_t rid,
                                        bool backward) {
  const struct ordered_row *row = ordered_find(x->rows, key, rid, backward);
  const struct ordered_row *old =
      x->retired && !is_at_horizon(v, x) ? ordered_find(x->retired, key, rid, backward) : NULL;
  if (!row || !old) return row ? row : old;
  return (ordered_compare(old, row->key, row->rid) < 0) != backward ? old : row;
}

// Returns the version with this row that holds at the view's time, or NULL. `row` may be NULL.
static const struct version *shared_version(const struct view *v, const struct ordered_row *row) {
  while (row && !version_holds_at(row->value, v->shown)) row = row->older;
  return row ? row->value : NULL;
}

// Takes an outdated row out of the way of later searches, because a document can be written thousands of times.
static void retire(struct store *s, struct view_index *x, const struct ordered_row *row) {
  struct view_collection *p = x->part;
  ordered_remove(x->rows, row->key, row->rid);
  p->stamp = ++s->view_stamp;
  if (!p->shared) return;
  if (!x->retired) x->retired = ordered_new(p->arena);
  for (; row; row = row->older) ordered_put(x->retired, row->key, row->rid, row->value);
}

const struct version *view_row_version(const struct view *v, struct view_index *x, const struct ordered_row *row) {
  const struct view_collection *p = x->part;
  const struct version *version = p->shared ? shared_version(v, row) : NULL;
  if (!p->shared && part_newest(p, row->rid) == row->value) version = row->value;
  if (version) return version;
  if (is_at_horizon(v, x)) {
    retire(v->store, x, row);
    return NULL;
  }
  // If both sets have the row, view_row_find() has returned only one of the two.
  for (int i = 0; i < 2 && !version && x->retired; i++) {
    const struct ordered_row *same = ordered_find(i ? x->retired : x->rows, row->key, row->rid, false);
    if (same && same != row && ordered_compare(same, row->key, row->rid) == 0) version = shared_version(v, same);
  }
  return version;
}

// --- for the planner ---

// A version without rows can have arrays anywhere. The planner must not conclude that nothing matches.
static bool lacks_versions(const struct view *v, const struct view_index *x) {
  return x->failed_until > v->shown || x->unfinished;
}

// A majority read must not yield before its executor is open, because a range that arrived meanwhile would fail it.
static const struct view_index *rows_for_planner(struct view *v, struct view_collection *p, const struct index *i) {
  bool may_wait = p->shared && !v->tolerates_loss;
  const struct view_index *x =
      view_rows(v, p, i, may_wait || i->multikey ? ROWS_WITHIN_MEMORY_AND_TIME : ROWS_WITHIN_MEMORY);
  if (may_wait) (void)view_awaits_nothing(v, x);
  return x;
}

bool view_multikey(struct view *v, const struct collection *c, const struct index *i) {
  struct view_collection *p = i->multikey ? NULL : view_part(v, c);
  const struct view_index *x = p && p->n ? rows_for_planner(v, p, i) : NULL;
  return i->multikey || (x && (x->multikey || lacks_versions(v, x)));
}

void view_index_traits(struct view *v, const struct collection *c, const struct index *i, struct key_traits *to) {
  struct view_collection *p = view_part(v, c);
  if (!p || !p->n) return;
  const struct view_index *x = rows_for_planner(v, p, i);
  key_traits_add(to, &x->traits);
  if (lacks_versions(v, x)) memset(to->arrays, UINT8_MAX, sizeof to->arrays);
}
