// Builds the overlay from the published entries, and reads it. See overlay.h.
#include <string.h>

#include "common/base/invariant.h"
#include "common/base/map.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/net/loop/concern_state.h"
#include "common/query/index/index_form.h"
#include "common/repl/breathe.h"
#include "common/repl/overlay/internal.h"
#include "common/store/change_reader.h"
#include "common/store/mvcc/view.h"

struct overlay {
  uint32_t refs;
  struct arena *arena; // has this struct, and a reference to each entry
  struct view *view;
  struct map *sessions; // lsid -> the newest txnNumber, as an int64_t
  struct map *records;  // struct record_key -> struct overlay_record
  size_t applied_bytes; // the size of its entries that the store has also applied
};

struct record_key {
  uint8_t lsid[16];
  int64_t txn_number, stmt_id;
};

// Time series collections have code that reads the store directly, and so have the daemons for internal and
// system collections. The evaluation of a slow partial filter keeps state in the view that belongs to one fiber.
// A router's $out continues on the next primary, so its temporary collection must not lose acknowledged documents.
bool collection_fits_shared_view(const struct collection *c) {
  if (!c || c->internal) return false;
  if (c->kind != COLLECTION_ORDINARY && c->kind != COLLECTION_CLUSTERED && !c->traits->capped) return false;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (c->indexes[i]->form->regex_filter) return false;
  return strncmp(c->name, "system.", strlen("system.")) != 0 &&
         strncmp(c->name, "tmp.agg_out.", strlen("tmp.agg_out.")) != 0;
}

// The readers of a capped collection, such as tailable cursors, read the store directly.
bool collection_is_publishable(const struct collection *c) {
  return collection_fits_shared_view(c) && !c->traits->capped;
}

// --- building ---

struct addition {
  struct store *store;
  struct overlay *overlay;
  uint64_t ts;
};

static void add_record(struct overlay *o, const struct change_session *session, uint64_t ts) {
  struct record_key key = {.txn_number = session->txn_number, .stmt_id = session->stmt_id};
  INVARIANT(session->lsid && session->reply.data);
  memcpy(key.lsid, session->lsid, sizeof key.lsid);
  struct overlay_record *record = arena_alloc(o->arena, sizeof *record);
  *record = (struct overlay_record){arena_bson_view(o->arena, session->reply.data, session->reply.len), ts};
  (void)map_put(o->records, &key, sizeof key, record);
  (void)map_put(o->sessions, key.lsid, sizeof key.lsid, arena_memdup(o->arena, &key.txn_number, sizeof key.txn_number));
}

static void add_document(const struct addition *x, const struct change *c) {
  struct overlay *o = x->overlay;
  struct collection *collection = store_collection_by_uuid(x->store, c->uuid);
  INVARIANT(collection);     // the proposal has held the namespace lock (rule U2)
  INVARIANT(!c->patch.data); // rule U3
  const bson_t *doc = c->kind == CHANGE_PUT ? arena_bson_view(o->arena, bson_get_data(&c->doc), c->doc.len) : NULL;
  view_put_borrowed(o->view, collection, c->file, c->rid, doc);
}

static bool add_change(void *ctx, const struct change *c) {
  const struct addition *x = ctx;
  switch (c->kind) {
  case CHANGE_PUT:
  case CHANGE_DELETE: add_document(x, c); break;
  case CHANGE_SESSION: add_record(x->overlay, &c->session, x->ts); break;
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_NOOP:
  case CHANGE_CREATE:
  case CHANGE_DROP:
  case CHANGE_RENAME:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_BUILD:
  case CHANGE_READY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: INVARIANT(false); // such an entry is never published (rule U3)
  }
  return true;
}

static void release_entry(void *entry) {
  entry_unref(entry);
}

// The overlay belongs to no command, so its memory is charged to none.
static void add_entry(struct store *store, struct overlay *o, const struct published *p) {
  struct memory_account *account = memory_charge_to(NULL);
  bson_t doc;
  arena_on_free(o->arena, release_entry, entry_ref(p->entry));
  entry_doc(p->entry, &doc);
  changes_each(&doc, add_change, &(struct addition){store, o, p->ts});
  memory_charge_to(account);
}

static struct overlay *build(struct repl *r) {
  struct memory_account *account = memory_charge_to(NULL);
  struct arena *a = arena_new();
  struct overlay *o = arena_alloc(a, sizeof *o);
  *o = (struct overlay){.refs = 1, .arena = a, .sessions = map_new(), .records = map_new()};
  o->view = view_begin(a, r->store, 0, NULL);
  INVARIANT(o->view); // only a view of the past can fail
  view_set_pause(o->view, repl_breathe, r);
  memory_charge_to(account);
  for (const struct published *p = r->publisher->first; p; p = p->next) add_entry(r->store, o, p);
  return o;
}

static void release(void *overlay) {
  struct overlay *o = overlay;
  if (--o->refs) return;
  map_free(o->sessions, NULL);
  map_free(o->records, NULL);
  arena_free(o->arena);
}

void overlay_cache_discard(struct publisher *s) {
  if (s->overlay) release(s->overlay);
  s->overlay = NULL;
}

// If stalls follow each other closely, the last entry is never applied, and the overlay would grow without limit.
void overlay_cache_add(struct repl *r, const struct published *p) {
  struct publisher *s = r->publisher;
  if (s->overlay && s->overlay->applied_bytes > (size_t)BSON_MAX(s->bytes, tunables.in_flight_bytes / 32))
    overlay_cache_discard(s);
  if (s->overlay) add_entry(r->store, s->overlay, p);
}

void overlay_cache_applied(struct publisher *s, const struct published *p) {
  if (s->overlay) s->overlay->applied_bytes += p->entry->len;
}

// --- reading ---

static struct overlay *current(struct repl *r, struct operation *op) {
  struct publisher *s = r->publisher;
  if (!s || !s->first) return NULL;
  struct concern_state *state = operation_concern(op);
  INVARIANT(state->sees_pending); // rule U6
  concern_note_pending(state, s->first->entry->term);
  // The store's history can overflow while large published entries are applied.
  if (s->overlay && !view_has_history(s->overlay->view, NULL, NULL)) overlay_cache_discard(s);
  if (!s->overlay) s->overlay = build(r);
  return s->overlay;
}

struct overlay *overlay_hold(struct repl *r, struct operation *op, struct arena *a) {
  struct overlay *o = current(r, op);
  if (!o) return NULL;
  o->refs++;
  arena_on_free(a, release, o);
  return o;
}

bool overlay_is_current(const struct repl *r, const struct overlay *o) {
  const struct publisher *s = r->publisher;
  return s && s->first ? o && o == s->overlay : !o;
}

struct view *overlay_view(const struct overlay *o, const struct collection *c) {
  return o && collection_is_publishable(c) ? o->view : NULL;
}

int64_t overlay_txn_number(struct repl *r, struct operation *op, const uint8_t lsid[16]) {
  const struct overlay *o = current(r, op);
  const int64_t *number = o ? map_get(o->sessions, lsid, 16) : NULL;
  return number ? *number : -1;
}

const struct overlay_record *overlay_record(struct repl *r, struct operation *op, const uint8_t lsid[16],
                                            int64_t txn_number, int32_t stmt_id) {
  const struct overlay *o = current(r, op);
  struct record_key key = {.txn_number = txn_number, .stmt_id = stmt_id};
  memcpy(key.lsid, lsid, sizeof key.lsid);
  return o ? map_get(o->records, &key, sizeof key) : NULL;
}
