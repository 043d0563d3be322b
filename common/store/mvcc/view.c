// A view's versions. Of several records of a document the first one after the view's time has what it was then.
#include "common/store/mvcc/view.h"

#include <string.h>

#include "common/base/breath.h"
#include "common/base/budget.h"
#include "common/bson/doc.h"
#include "common/query/index/regex_filter.h"
#include "common/store/catalog/description.h"
#include "common/store/mvcc/view_internal.h"

// --- the view ---

void view_end(struct view *v) {
  if (v->closed) return;
  v->closed = true;
  history_close(&v->store->history, &v->reader);
}

static bool free_part(void *ctx, const void *key, size_t len, void *value) {
  map_free(((struct view_collection *)value)->by_rid, NULL);
  return true;
}

static void free_view(void *arg) {
  struct view *v = arg;
  view_end(v);
  map_each(v->collections, free_part, NULL);
  map_free(v->collections, NULL);
}

static bool too_old(struct error *err) {
  return error_set(err, ERR_SnapshotTooOld, "Read timestamp is older than the oldest available timestamp.");
}

struct view *view_begin(struct arena *a, struct store *s, uint64_t time, struct error *err) {
  struct view *v = arena_zalloc(a, sizeof *v);
  v->arena = a;
  v->store = s;
  v->time = time ? time : s->last_ts;
  v->of_now = !time;
  // The history is off during a replay.
  if (!s->history.on) history_begin(&s->history, s->last_ts);
  if (!history_open(&s->history, time, &v->reader)) {
    too_old(err);
    return NULL;
  }
  v->collections = map_new();
  arena_on_free(a, free_view, v);
  return v;
}

void view_of_transaction(struct view *v) {
  v->of_transaction = true;
}

void view_set_pause(struct view *v, void (*pause)(void *ctx), void *ctx) {
  v->pause = pause;
  v->pause_ctx = ctx;
}

uint64_t view_time(const struct view *v) {
  return v->time;
}

bool view_lost(struct view *v, struct error *err) {
  return v->reader.lost && !v->tolerates_loss && !too_old(err);
}

// Makes the view fail if the orphans of a range that the shard owned at the view's time were deleted without history.
// A view of the present and a majority read are exempt, because they use a routing table that keeps the orphans from being deleted.
static void check_departures(struct view *v, const struct collection *c) {
  if (!v->of_now && !v->tolerates_loss && core_of(c)->departures.lost_at > v->time) v->reader.lost = true;
}

bool view_has_history(struct view *v, const struct collection *c, struct error *err) {
  if (c) check_departures(v, c);
  return !view_lost(v, err);
}

bool view_covers(struct view *v, const char *ns, const struct collection *c, struct error *err) {
  if (c && core_of(c)->adopted > v->time && !v->reader.lost)
    return error_set(err, v->of_transaction ? ERR_MigrationConflict : ERR_SnapshotUnavailable,
                     "A chunk of %s has moved since timestamp: Timestamp(%u, %u)", ns, (unsigned)(v->time >> 32),
                     (unsigned)v->time);
  return view_covers_owned(v, ns, c, err);
}

bool view_covers_owned(struct view *v, const char *ns, const struct collection *c, struct error *err) {
  if (!view_has_history(v, c, err)) return false;
  uint64_t changed = (uint64_t)(uintptr_t)map_gets(v->store->names, ns);
  if (changed <= v->time) return true;
  return error_set(err, ERR_SnapshotUnavailable,
                   "Unable to read from a snapshot due to pending collection catalog changes to collection '%s'; "
                   "please retry the operation.",
                   ns);
}

bool view_predates(const struct view *v, const struct collection *c) {
  return core_of(c)->created > v->time;
}

void view_note_definition(const struct collection *c, uint64_t time) {
  core_of(c)->redefined = time;
}

bool view_predates_definition(const struct view *v, const struct collection *c) {
  uint64_t time = core_of(c)->redefined;
  return time > v->time && time <= v->store->last_ts;
}

// --- versions ---

static struct version *add_version(struct view *v, struct view_collection *p, int64_t rid, const bson_t *doc) {
  struct version *x = arena_alloc(v->arena, sizeof *x);
  *x = (struct version){.doc = doc, .rid = rid};
  x->replaced = map_put(p->by_rid, &rid, sizeof rid, x);
  p->versions = arena_grow(v->arena, p->versions, p->n, &p->cap, sizeof(struct version *));
  p->versions[p->n++] = x;
  return x;
}

// Returns whether the change that replaced this version is visible in the view.
static bool is_visible(const struct view *v, const struct old_version *o) {
  return v->of_now ? o->prepared_at && o->prepared_at <= v->time : o->ts <= v->time;
}

static void catch_up(struct view *v, struct view_collection *p) {
  const struct old_version *o;
  while ((o = history_next(&v->store->history, &p->seen))) {
    if (o->collection != p->number || is_visible(v, o) || map_get(p->by_rid, &o->rid, sizeof o->rid)) continue;
    add_version(v, p, o->rid, o->len ? arena_bson_copy(v->arena, old_version_bytes(o), o->len) : NULL);
  }
}

struct view_collection *view_part(struct view *v, const struct collection *c) {
  uint32_t number = core_of(c)->number;
  check_departures(v, c);
  if (!core_has_history(core_of(c))) return NULL;
  struct view_collection *p = map_get(v->collections, &number, sizeof number);
  if (v->reader.lost) return v->tolerates_loss ? p : NULL;
  if (!p) {
    p = arena_zalloc(v->arena, sizeof *p);
    *p = (struct view_collection){.number = number, .seen = v->reader.from, .by_rid = map_new()};
    (void)map_put(v->collections, &number, sizeof number, p);
  }
  catch_up(v, p);
  return p;
}

static void add_own(struct view *v, struct view_collection *p, uint32_t file, int64_t rid, const bson_t *doc) {
  struct version *x = add_version(v, p, rid, doc);
  x->file = file;
  x->own = true;
}

void view_put(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  struct view_collection *p = view_part(v, c);
  if (p) add_own(v, p, file, rid, doc ? arena_bson_copy(v->arena, bson_get_data(doc), doc->len) : NULL);
}

void view_put_borrowed(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  struct view_collection *p = view_part(v, c);
  if (p) add_own(v, p, file, rid, doc);
}

void view_drops_old_rows(struct view *v) {
  v->drops_old_rows = true;
}

bool view_changed(struct view *v, struct collection *c, int64_t rid) {
  const struct version *x = version_of(view_part(v, c), rid);
  return x && !x->own;
}

bool view_wrote(struct view *v, const struct collection *c, int64_t rid) {
  const struct version *x = version_of(view_part(v, c), rid);
  return x && x->own;
}

// --- their rows in an index ---

static struct view_index *new_index(struct view *v, struct view_collection *p, const struct index *i) {
  struct view_index *x = arena_zalloc(v->arena, sizeof *x);
  x->next = p->indexes;
  p->indexes = x;
  x->rows = ordered_new(v->arena);
  x->part = p;
  x->by_rid = !i;
  if (!i) return x;
  x->id = i->id;
  (void)index_form_read(v->arena, doc_copy(v->arena, i->spec), &x->form, NULL);
  return x;
}

static void add_rows(struct view *v, struct view_index *x, const struct version *version) {
  if (!version->doc) return;
  if (x->by_rid) {
    breath_tick();
    ordered_put(x->rows, (struct key){0}, version->rid, version);
    return;
  }
  struct index_keys keys;
  struct error err = {0};
  if (!index_form_keys(v->arena, &x->form, version->doc, &keys, &err)) {
    x->failed = err.code;
    return;
  }
  x->multikey = x->multikey || keys.multikey;
  key_traits_add(&x->traits, &keys.traits);
  for (size_t k = 0; k < keys.n; k++) {
    breath_tick();
    ordered_put(x->rows, keys.keys[k], version->rid, version);
  }
}

// Removes the rows that still belong to a replaced version. A scan does not miss them, because it would skip them.
static void remove_rows(struct view_index *x, const struct version *old) {
  if (!old || !old->doc) return;
  if (x->by_rid) {
    ordered_remove(x->rows, (struct key){0}, old->rid, old);
    return;
  }
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct index_keys keys;
  struct error ignored; // add_rows() has failed in the same way
  if (!index_form_keys(a, &x->form, old->doc, &keys, &ignored)) return;
  for (size_t k = 0; k < keys.n; k++) {
    breath_tick();
    ordered_remove(x->rows, keys.keys[k], old->rid, old);
  }
}

// Adds the rows of the new versions. Under a filter with a regular expression, it stops at an undecided version or at a
// tick of the timer.
static void add_versions(struct view *v, struct view_index *x) {
  const struct view_collection *p = x->part;
  const struct regex_filter *filter = x->form.regex_filter;
  bool owns_step = !breath.pause;
  if (owns_step) breath = (struct breath){.pause = v->pause, .ctx = v->pause_ctx};
  for (unsigned tick = budget_ticks; x->done < p->n;) {
    const struct version *version = p->versions[x->done];
    if (version->doc && !regex_filter_is_decided(filter, version->doc)) break;
    add_rows(v, x, version);
    if (v->drops_old_rows && !filter) remove_rows(x, version->replaced);
    x->done++;
    if (filter && tick != budget_ticks) break;
  }
  if (owns_step) breath = (struct breath){0};
  x->unfinished = x->done < p->n;
}

struct view_index *view_rows(struct view *v, struct view_collection *p, const struct index *i) {
  struct view_index *x = p->indexes;
  while (x && (x->by_rid != !i || (i && x->id != i->id))) x = x->next;
  if (!x) x = new_index(v, p, i);
  if (x->done < p->n && !x->unfinished) add_versions(v, x);
  return x;
}

bool view_has_rows(struct view *v, const struct collection *c, const struct index *i) {
  struct view_collection *p = view_part(v, c);
  struct view_index *x = p && p->n ? view_rows(v, p, i) : NULL;
  if (!x || !x->unfinished) return true;
  v->awaited = x;
  return false;
}

bool view_has_work(const struct view *v) {
  return v->awaited != NULL;
}

bool view_work(struct view *v, struct budget *b, struct error *err) {
  struct view_index *x = v->awaited;
  for (v->awaited = NULL; x && x->unfinished; add_versions(v, x)) {
    const bson_t *doc = x->part->versions[x->done]->doc;
    if (!(doc ? regex_filter_decide(x->form.regex_filter, doc, FILTER_UNLIMITED, b, err) : budget_look(b, err)))
      return false;
  }
  return true;
}

// A version without rows can have arrays anywhere. The planner must not conclude that nothing matches.
static bool lacks_versions(const struct view_index *x) {
  return x->failed || x->unfinished;
}

bool view_multikey(struct view *v, const struct collection *c, const struct index *i) {
  struct view_collection *p = i->multikey ? NULL : view_part(v, c);
  const struct view_index *x = p && p->n ? view_rows(v, p, i) : NULL;
  return i->multikey || (x && (x->multikey || lacks_versions(x)));
}

void view_index_traits(struct view *v, const struct collection *c, const struct index *i, struct key_traits *to) {
  struct view_collection *p = view_part(v, c);
  if (!p || !p->n) return;
  const struct view_index *x = view_rows(v, p, i);
  key_traits_add(to, &x->traits);
  if (lacks_versions(x)) memset(to->arrays, UINT8_MAX, sizeof to->arrays);
}

// --- single documents ---

static const struct version *version_with(struct view *v, struct view_collection *p, const struct index *i,
                                          struct key key) {
  if (!p || !p->n) return NULL;
  const struct ordered *rows = view_rows(v, p, i)->rows;
  const struct ordered_row *row = ordered_find(rows, key, INT64_MIN, false);
  while (row && key_compare(row->key, key) == 0) {
    if (version_of(p, row->rid) == row->value) return row->value;
    row = ordered_find(rows, key, row->rid + 1, false);
  }
  return NULL;
}

bool view_find_id(struct view *v, struct collection *c, struct arena *a, const bson_value_t *id, uint32_t *file,
                  int64_t *rid, const bson_t **doc) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  struct view_collection *p = view_part(v, c);
  if (p && p->n) {
    collection_id_key(c, &encoded, id);
    const struct version *x = version_with(v, p, c->indexes[0], (struct key){encoded.data, encoded.len});
    if (x) {
      if (file) *file = x->file;
      if (rid) *rid = x->rid;
      if (doc) *doc = x->doc;
      return true;
    }
  }
  int64_t at;
  if (!store_find_id(c, a, id, file, &at, doc) || version_of(p, at)) return false;
  if (rid) *rid = at;
  return true;
}

bool view_find_rid(struct view *v, struct collection *c, struct arena *a, uint32_t *file, int64_t rid,
                   const bson_t **doc) {
  const struct version *x = version_of(view_part(v, c), rid);
  if (!x) return store_find_rid(c, a, *file, rid, doc);
  if (x->own) *file = x->file;
  if (doc) *doc = x->doc;
  return x->doc != NULL;
}

bool view_find_unique(struct view *v, struct collection *c, const struct index *i, struct key key, int64_t *rid) {
  struct view_collection *p = view_part(v, c);
  const struct version *x = version_with(v, p, i, key);
  uint32_t file;
  if (x) *rid = x->rid;
  return x || (store_find_unique(c, i, key, &file, rid) && !version_of(p, *rid));
}
