// The versions of a view. If the history has several records of a document, the first one after the view's time has the
// version that the view must show.
#include "common/store/mvcc/view.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/store/mvcc/shared_versions.h"
#include "common/store/mvcc/view_internal.h"

// --- the view ---

void view_end(struct view *v) {
  if (v->closed) return;
  v->closed = true;
  history_close(&v->store->history, &v->reader);
}

static void free_view(void *arg) {
  struct view *v = arg;
  view_end(v);
  map_free(v->collections, NULL);
}

[[nodiscard]] static bool too_old(struct error *err) {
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
    (void)too_old(err);
    return NULL;
  }
  v->collections = map_new();
  arena_on_free(a, free_view, v);
  return v;
}

struct view *view_begin_read_only(struct arena *a, struct store *s, uint64_t time, struct error *err) {
  struct view *v = view_begin(a, s, time, err);
  if (v) v->reader.shared_time = time; // a view of the present does not select its versions by their time alone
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

const struct version *view_version(const struct view *v, const struct view_collection *p, int64_t rid) {
  const struct version *x = part_newest(p, rid);
  if (!x || !p->shared) return x;
  while (x->replaced && x->replaced->until > v->shown) x = x->jump->until > v->shown ? x->jump : x->replaced;
  return x->until > v->shown ? x : NULL;
}

const bson_t *version_document(const struct view *v, const struct version *x, bson_t *doc) {
  if (!x->data || x->until <= v->store->history.since) return NULL;
  uint32_t len;
  memcpy(&len, x->data, sizeof len);
  doc_view(doc, x->data, BSON_UINT32_FROM_LE(len));
  return doc;
}

static struct version *add_private(struct view *v, struct view_collection *p, int64_t rid, const uint8_t *data) {
  INVARIANT(!p->shared);
  struct version *x = arena_alloc(v->arena, sizeof *x);
  *x = (struct version){.data = data, .rid = rid, .until = UINT64_MAX};
  part_link(p, x);
  part_admit(v->store, p, x);
  return x;
}

// Returns whether the change that replaced this version is visible in the view.
static bool is_visible(const struct view *v, const struct old_version *o) {
  return v->of_now ? o->prepared_at && o->prepared_at <= v->time : o->ts <= v->time;
}

static void catch_up(struct view *v, struct view_collection *p) {
  const struct old_version *o;
  while ((o = history_next(&v->store->history, &p->seen))) {
    if (o->collection != p->number || is_visible(v, o) || part_newest(p, o->rid)) continue;
    add_private(v, p, o->rid, o->len ? arena_memdup(v->arena, old_version_bytes(o), o->len) : NULL);
  }
}

struct view_collection *view_part_by_number(struct view *v, uint32_t number) {
  if (v->reader.lost && !v->tolerates_loss) return NULL;
  v->shown = BSON_MAX(v->time, v->store->history.since);
  if (v->reader.shared_time) return shared_part(v, number);
  struct view_collection *p = map_get(v->collections, &number, sizeof number);
  if (!p) {
    p = arena_zalloc(v->arena, sizeof *p);
    *p = (struct view_collection){.arena = v->arena, .number = number, .seen = v->reader.from};
    (void)map_put(v->collections, &number, sizeof number, p);
  }
  catch_up(v, p);
  return p;
}

struct view_collection *view_part(struct view *v, const struct collection *c) {
  check_departures(v, c);
  return core_has_history(core_of(c)) ? view_part_by_number(v, core_of(c)->number) : NULL;
}

static void add_own(struct view *v, struct view_collection *p, uint32_t file, int64_t rid, const uint8_t *data) {
  struct version *x = add_private(v, p, rid, data);
  x->file = file;
  x->own = true;
}

void view_put(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  struct view_collection *p = view_part(v, c);
  if (p) add_own(v, p, file, rid, doc ? arena_memdup(v->arena, bson_get_data(doc), doc->len) : NULL);
}

void view_put_borrowed(struct view *v, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  struct view_collection *p = view_part(v, c);
  if (p) add_own(v, p, file, rid, doc ? bson_get_data(doc) : NULL);
}

bool view_changed(struct view *v, struct collection *c, int64_t rid) {
  const struct version *x = view_version(v, view_part(v, c), rid);
  return x && !x->own;
}

bool view_wrote(struct view *v, const struct collection *c, int64_t rid) {
  const struct version *x = view_version(v, view_part(v, c), rid);
  return x && x->own;
}
