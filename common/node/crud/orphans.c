// See orphans.h.
#include "common/node/crud/orphans.h"

#include "common/node/plans/ownership.h"
#include "common/repl/writes/operations.h"
#include "common/store/catalog/description.h"
#include "common/store/mvcc/view.h"

static enum document_state state_of(const struct batch *b, const struct collection *c, const bson_t *doc) {
  const struct node_hooks *h = &b->n->hooks;
  return h->document_state ? h->document_state(h->ctx, c, b->scratch, doc) : DOCUMENT_OWNED;
}

bool orphan_is_written(const struct batch *b, const struct collection *c, const bson_t *doc) {
  return !b->access->versioned && !bson_empty(c->shard_key) && state_of(b, c, doc) != DOCUMENT_OWNED;
}

enum step orphan_remove(struct batch *b, struct collection *c, const bson_t *doc, bool even_if_in_use, bool *removed,
                        struct error *err) {
  bson_value_t id;
  uint32_t file;
  int64_t rid;
  const bson_t *old;
  *removed = false;
  if (!b->access->filtered || !collection_id_is_unique(c) || !document_id(doc, &id)) return STEP_DONE;
  bool found = b->access->view ? view_find_id(b->access->view, c, b->scratch, &id, &file, &rid, &old)
                               : store_find_id(c, b->scratch, &id, &file, &rid, &old);
  if (!found || access_owns(b->access, b->scratch, old)) return STEP_DONE;
  if (!even_if_in_use && state_of(b, c, old) != DOCUMENT_ORPHAN) return STEP_DONE;
  enum step step = batch_lock_document(b, c, rid, err);
  if (step == STEP_DONE) step = batch_may_act(b, err);
  if (step != STEP_DONE) return step;
  struct change_list *l = write_changes(b->w);
  l->of_move = true;
  write_begin_operation(b->w);
  change_delete(l, c, file, rid, &id);
  l->of_move = false;
  batch_wrote(b, c, file, rid, NULL);
  b->partly = false; // the statement may still be evaluated again
  *removed = true;
  return STEP_DONE;
}
