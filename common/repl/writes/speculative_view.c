// See speculative_view.h.
#include "common/repl/writes/speculative_view.h"

#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/repl/breathe.h"
#include "common/repl/overlay/internal.h"
#include "common/repl/writes/dependencies.h"
#include "common/repl/writes/write_internal.h"
#include "common/store/change_reader.h"
#include "common/store/mvcc/view.h"

struct speculative_view {
  struct arena *arena;
  struct write *write;
  struct view *view;
  uint64_t applied, term, discards; // when the view was built
  size_t changes;                   // the number of changed documents that the build has added
  uint64_t shown_ts;                // of the newest entry of another write that the view shows, or 0
  bool incomplete;
};

static size_t max_bytes(void) {
  return (size_t)tunables.in_flight_bytes / 4;
}

// Returns NULL if a range deletion has removed the document.
static const bson_t *patched_version(struct speculative_view *v, struct collection *c, const struct change *change) {
  uint32_t file = change->file;
  const bson_t *old;
  if (!view_find_rid(v->view, c, v->arena, &file, change->rid, &old)) return NULL;
  return patch_fits(change->patch, old) ? patch_apply(v->arena, change->patch, old) : NULL;
}

static bool add_document(struct speculative_view *v, const struct change *change) {
  struct collection *c = store_collection_by_uuid(v->write->repl->store, change->uuid);
  if (!collection_fits_shared_view(c)) return false;
  const bson_t *doc = NULL;
  if (change->kind == CHANGE_PUT)
    doc = change->patch.data ? patched_version(v, c, change) : doc_copy(v->arena, &change->doc);
  if (!doc && change->kind != CHANGE_DELETE) return false;
  view_put_borrowed(v->view, c, change->file, change->rid, doc);
  return ++v->changes <= (size_t)tunables.speculative_changes && arena_bytes(v->arena) <= max_bytes();
}

static bool add_change(void *view, const struct change *change) {
  struct speculative_view *v = view;
  if (change->kind != CHANGE_SESSION && !add_document(v, change)) v->incomplete = true;
  return !v->incomplete;
}

// Returns the newest proposal of another write that it has added, or NULL. Other writes pass the locks of a published
// proposal without being shared, so its versions need not be the newest ones.
static struct proposal *add_proposals(struct speculative_view *v, bool of_others) {
  const struct write *w = v->write;
  struct proposal *newest = NULL;
  for (struct proposal *p = NULL; !v->incomplete && (p = proposals_next_of(w->ps, p, w->collection));) {
    if (p->owner.writer != w->writer) {
      if (!of_others || !p->owner.shared_ts) continue;
      newest = p;
    }
    const struct entry *e = raft_log_get(w->repl->log, p->index);
    v->incomplete = !e || e->term != p->term || p->index <= v->applied || p->owner.published;
    if (v->incomplete) break;
    bson_t doc;
    entry_doc(e, &doc);
    changes_each(&doc, add_change, v);
  }
  return newest;
}

static void add_unproposed(struct speculative_view *v) {
  if (v->incomplete || write_is_empty(v->write)) return;
  bson_t changes, entry = BSON_INITIALIZER;
  changes_so_far(&v->write->list, &changes);
  BSON_APPEND_ARRAY(&entry, "c", &changes);
  changes_each(&entry, add_change, v);
  bson_destroy(&entry);
}

struct speculative_view *speculative_view_build(struct arena *a, struct write *w) {
  INVARIANT(!w->held && !w->parts.n && !w->speculates);
  struct repl *r = w->repl;
  if (w->failed || !w->ps->term || w->ps->deferred || !w->shares) return NULL;
  if (write_has_dependency(w) && !proposal_is_pending(w->dependency)) return NULL; // no view can show a lost entry
  // A command must not exceed its memory limit because of a view without which it would succeed.
  struct memory_account *account = memory_charge_to(NULL);
  struct speculative_view *v = arena_alloc(a, sizeof *v);
  *v = (struct speculative_view){a, w, view_begin(a, r->store, 0, NULL), r->apply.index, w->ps->term, w->discards};
  INVARIANT(v->view); // only a view of the past can fail
  view_set_pause(v->view, repl_breathe, r);
  // A batch that meets only its own locks ignores the other writes, because it would have to wait for their commits.
  struct proposal *newest = add_proposals(v, write_may_pass(w) || write_has_dependency(w));
  add_unproposed(v);
  memory_charge_to(account);
  if (v->incomplete || !v->changes) return NULL;
  if (newest) {
    v->shown_ts = newest->ts;
    write_depend_on(w, newest);
  }
  write_forget_refused(w);
  return v;
}

bool speculative_view_is_current(const struct speculative_view *v) {
  const struct write *w = v->write;
  return v->applied == w->repl->apply.index && v->term == w->ps->term && v->discards == w->discards &&
         arena_bytes(v->arena) <= max_bytes();
}

bool speculative_view_is_complete(const struct speculative_view *v) {
  const struct write *w = v->write;
  for (struct proposal *p = NULL; (p = proposals_next_of(w->ps, p, w->collection));)
    if (p->owner.writer != w->writer && !lock_owner_is_shown(&p->owner, v->shown_ts)) return false;
  return true;
}

struct view *speculative_view_enter(struct speculative_view *v) {
  INVARIANT(speculative_view_is_current(v)); // rule W1
  v->write->speculates = true;
  v->write->shown_ts = v->shown_ts;
  return v->view;
}

void speculative_view_leave(struct speculative_view *v) {
  v->write->speculates = false;
}
