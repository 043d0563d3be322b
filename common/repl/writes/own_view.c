// See own_view.h.
#include "common/repl/writes/own_view.h"

#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/repl/breathe.h"
#include "common/repl/overlay/internal.h"
#include "common/repl/writes/write_internal.h"
#include "common/store/change_reader.h"
#include "common/store/mvcc/view.h"

struct own_view {
  struct arena *arena;
  struct write *write;
  struct view *view;
  uint64_t applied, term, discards; // when the view was built
  size_t changes;                   // the number of changed documents that the build has added
  bool incomplete;
};

static size_t max_bytes(void) {
  return (size_t)tunables.in_flight_bytes / 4;
}

// Returns NULL if a range deletion has removed the document.
static const bson_t *patched_version(struct own_view *v, struct collection *c, const struct change *change) {
  uint32_t file = change->file;
  const bson_t *old;
  if (!view_find_rid(v->view, c, v->arena, &file, change->rid, &old)) return NULL;
  return patch_fits(change->patch, old) ? patch_apply(v->arena, change->patch, old) : NULL;
}

static bool add_document(struct own_view *v, const struct change *change) {
  struct collection *c = store_collection_by_uuid(v->write->repl->store, change->uuid);
  if (!collection_is_publishable(c)) return false;
  const bson_t *doc = NULL;
  if (change->kind == CHANGE_PUT)
    doc = change->patch.data ? patched_version(v, c, change) : doc_copy(v->arena, &change->doc);
  if (!doc && change->kind != CHANGE_DELETE) return false;
  view_put_borrowed(v->view, c, change->file, change->rid, doc);
  return ++v->changes <= (size_t)tunables.own_view_changes && arena_bytes(v->arena) <= max_bytes();
}

static bool add_change(void *view, const struct change *change) {
  struct own_view *v = view;
  if (change->kind != CHANGE_SESSION && !add_document(v, change)) v->incomplete = true;
  return !v->incomplete;
}

// Other writes pass the locks of a published proposal, so its versions need not be the newest ones.
static void add_proposals(struct own_view *v) {
  const struct write *w = v->write;
  for (const struct proposal *p = w->ps->first; p && !v->incomplete; p = p->next) {
    if (p->owner.writer != w->writer) continue;
    const struct entry *e = raft_log_get(w->repl->log, p->index);
    v->incomplete = !e || e->term != p->term || p->index <= v->applied || p->owner.published;
    if (v->incomplete) return;
    bson_t doc;
    entry_doc(e, &doc);
    changes_each(&doc, add_change, v);
  }
}

static void add_unproposed(struct own_view *v) {
  if (v->incomplete || write_is_empty(v->write)) return;
  bson_t changes, entry = BSON_INITIALIZER;
  changes_so_far(&v->write->list, &changes);
  BSON_APPEND_ARRAY(&entry, "c", &changes);
  changes_each(&entry, add_change, v);
  bson_destroy(&entry);
}

struct own_view *own_view_build(struct arena *a, struct write *w) {
  INVARIANT(!w->held && !w->parts.n && !w->reads_own);
  struct repl *r = w->repl;
  if (w->failed || !w->ps->term || w->ps->deferred || (!w->n_sent && write_is_empty(w))) return NULL;
  // A command must not exceed its memory limit because of a view without which it would succeed.
  struct memory_account *account = memory_charge_to(NULL);
  struct own_view *v = arena_alloc(a, sizeof *v);
  *v = (struct own_view){a, w, view_begin(a, r->store, 0, NULL), r->apply.index, w->ps->term, w->discards};
  INVARIANT(v->view); // only a view of the past can fail
  view_set_pause(v->view, repl_breathe, r);
  add_proposals(v);
  add_unproposed(v);
  memory_charge_to(account);
  if (v->incomplete || !v->changes) return NULL;
  write_forget_refused(w);
  return v;
}

bool own_view_is_current(const struct own_view *v) {
  const struct write *w = v->write;
  return v->applied == w->repl->apply.index && v->term == w->ps->term && v->discards == w->discards &&
         arena_bytes(v->arena) <= max_bytes();
}

struct view *own_view_enter(struct own_view *v) {
  INVARIANT(own_view_is_current(v)); // rule W1
  v->write->reads_own = true;
  return v->view;
}

void own_view_leave(struct own_view *v) {
  v->write->reads_own = false;
}

bool write_blocks_itself(const struct write *w) {
  return w->refused && lock_has_writer(w->refused, w->writer);
}
