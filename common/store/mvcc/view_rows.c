// The rows that the versions of a view have in an index, or in the order of insertion.
#include <string.h>

#include "common/base/breath.h"
#include "common/base/budget.h"
#include "common/bson/doc.h"
#include "common/query/index/regex_filter.h"
#include "common/store/catalog/description.h"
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

static void add_rows(struct arena *scratch, struct view_index *x, const struct version *version, const bson_t *doc) {
  if (x->by_rid) {
    breath_tick();
    ordered_put(x->rows, (struct key){0}, version->rid, version);
    return;
  }
  struct index_keys keys;
  struct error ignored;
  arena_reset(scratch);
  if (!index_form_keys(scratch, &x->form, doc, &keys, &ignored)) {
    x->failed_until = BSON_MAX(x->failed_until, version->until);
    return;
  }
  x->multikey = x->multikey || keys.multikey;
  key_traits_add(&x->traits, &keys.traits);
  for (const struct key *k = keys.keys; k < keys.keys + keys.n; k++) {
    breath_tick();
    ordered_put(x->rows, (struct key){arena_memdup(x->part->arena, k->data, k->len), k->len}, version->rid, version);
  }
}

// Adds the rows of the new versions. Under a filter with a regular expression, it stops at an undecided version or at a
// tick of the timer.
static void add_versions(struct view *v, struct view_index *x) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  const struct view_collection *p = x->part;
  const struct regex_filter *filter = x->form.regex_filter;
  bool owns_step = !breath.pause;
  if (owns_step) breath = (struct breath){.pause = v->pause, .ctx = v->pause_ctx};
  for (unsigned tick = budget_ticks; x->done < p->n;) {
    const struct version *version = p->versions[x->done];
    bson_t doc;
    if (version_document(v, version, &doc)) {
      if (!regex_filter_is_decided(filter, &doc)) break;
      add_rows(scratch, x, version, &doc);
    }
    x->done++;
    if (filter && tick != budget_ticks) break;
  }
  if (owns_step) breath = (struct breath){0};
  x->unfinished = x->done < p->n;
}

static struct view_index *find_index(const struct view_collection *p, bool by_rid, uint32_t id) {
  struct view_index *x = p ? p->indexes : NULL;
  while (x && (x->by_rid != by_rid || x->id != id)) x = x->next;
  return x;
}

struct view_index *view_rows(struct view *v, struct view_collection *p, const struct index *i) {
  struct view_index *x = find_index(p, !i, i ? i->id : 0);
  if (!x) x = new_index(p, i);
  if (x->done < p->n && !x->unfinished) add_versions(v, x);
  return x;
}

bool view_has_rows(struct view *v, const struct collection *c, const struct index *i) {
  struct view_collection *p = view_part(v, c);
  if (!p || !p->n || !view_rows(v, p, i)->unfinished) return true;
  v->awaited.is_set = true;
  v->awaited.collection = p->number;
  v->awaited.index = i->id;
  return false;
}

bool view_has_work(const struct view *v) {
  return v->awaited.is_set;
}

// Returns NULL if the index is complete, or if its shared part has been discarded.
static struct view_index *unfinished_index(struct view *v, uint32_t collection, uint32_t id) {
  struct view_index *x = find_index(view_part_by_number(v, collection), false, id);
  return x && x->unfinished ? x : NULL;
}

bool view_work(struct view *v, struct budget *b, struct error *err) {
  if (!v->awaited.is_set) return true;
  v->awaited.is_set = false;
  uint32_t collection = v->awaited.collection, id = v->awaited.index;
  for (struct view_index *x = unfinished_index(v, collection, id); x && x->unfinished;) {
    bson_t stored;
    const bson_t *doc = version_document(v, x->part->versions[x->done], &stored);
    if (!(doc ? regex_filter_decide(x->form.regex_filter, doc, FILTER_UNLIMITED, b, err) : budget_look(b, err)))
      return false;
    if ((x = unfinished_index(v, collection, id))) add_versions(v, x);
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

static bool has_row(struct ordered *rows, struct key key, const struct version *version) {
  const struct ordered_row *row = rows ? ordered_find(rows, key, version->rid, false) : NULL;
  if (!row || ordered_compare(row, key, version->rid) != 0) return false;
  while (row && row->value != version) row = row->older;
  return row != NULL;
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
  const struct version *version = view_version(v, x->part, row->rid);
  if (version == row->value) return version;
  if (is_at_horizon(v, x)) {
    retire(v->store, x, row);
    return NULL;
  }
  return version && (has_row(x->rows, row->key, version) || has_row(x->retired, row->key, version)) ? version : NULL;
}

// --- for the planner ---

// A version without rows can have arrays anywhere. The planner must not conclude that nothing matches.
static bool lacks_versions(const struct view *v, const struct view_index *x) {
  return x->failed_until > v->shown || x->unfinished;
}

bool view_multikey(struct view *v, const struct collection *c, const struct index *i) {
  struct view_collection *p = i->multikey ? NULL : view_part(v, c);
  const struct view_index *x = p && p->n ? view_rows(v, p, i) : NULL;
  return i->multikey || (x && (x->multikey || lacks_versions(v, x)));
}

void view_index_traits(struct view *v, const struct collection *c, const struct index *i, struct key_traits *to) {
  struct view_collection *p = view_part(v, c);
  if (!p || !p->n) return;
  const struct view_index *x = view_rows(v, p, i);
  key_traits_add(to, &x->traits);
  if (lacks_versions(v, x)) memset(to->arrays, UINT8_MAX, sizeof to->arrays);
}
