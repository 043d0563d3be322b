// Finds the collection that a statement writes to, and creates it if necessary.
#include "common/node/crud/batch_internal.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/catalog/database_case.h"
#include "common/node/internal.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/writes/dependencies.h"
#include "common/sharding/tool_fields.h"
#include "common/sharding/version.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/draft.h"

// Creates the collection for its first insert. Outside a transaction, the creation is a separate log entry, which is
// committed before the documents are evaluated.
[[nodiscard]] static enum step create_implicitly(struct batch *b, struct error *err) {
  struct node *n = b->n;
  struct write *w = b->w;
  if (b->transaction) return creation_add(b->r, b->ns, arena_bson(b->op->arena), err) ? STEP_DONE : STEP_FAILED;
  if (!batch_commit_changes(b, err)) return STEP_FAILED;
  if (n->hooks.may_create && !n->hooks.may_create(b->op, n->hooks.ctx, b->r, b->ns, err)) return STEP_FAILED;
  if (!write_await_namespace(b->op, w, b->ns, true, err)) return STEP_FAILED;
  if (store_collection(n->store, b->ns)) { // a concurrent command has created it
    write_abandon(w);
    return STEP_DONE;
  }
  if (!repl_in_office(n->repl)) {
    error_set(err, ERR_NotWritablePrimary, "not primary while creating %s", b->ns);
    return STEP_FAILED;
  }
  if (!node_still(n, b->access, true, err)) {
    write_abandon(w);
    return STEP_AGAIN;
  }
  if (!database_check_case(n, b->ns, err)) {
    write_abandon(w);
    return STEP_FAILED;
  }
  uint8_t uuid[16];
  uuid_new(uuid);
  bson_t *empty = arena_bson(b->op->arena);
  change_create(write_changes(w), uuid, b->ns, empty, store_next_file_id(n->store), empty, empty);
  return write_commit(b->op, w, err) ? STEP_DONE : STEP_FAILED;
}

// Returns true if the collection was created after the transaction's snapshot. MongoDB does not see such a collection,
// so an insert creates it a second time and conflicts.
static bool is_newer_than_snapshot(const struct batch *b, const struct collection *c) {
  return b->transaction && !b->in_draft && transaction_reads_snapshot(b->transaction) &&
         view_predates(b->access->view, c) && !doc_has(b->r->body, CREATED_BY_RULE_FIELD);
}

enum step batch_collection(struct batch *b, bool create, struct collection **out, struct error *err) {
  *out = NULL;
  if (batch_view_changed(b)) return STEP_WAIT;
  if (!node_writable_namespace(b->r, b->ns, err)) return STEP_FAILED;
  enum step checked = batch_check_uuid(b, err);
  if (checked != STEP_DONE) return checked;
  *out = request_collection(b->r, b->ns);
  write_set_collection(b->w, *out);
  b->in_draft = b->transaction && *out && collection_is_draft(*out);
  if (!catalog_check_unchanged(b->r, b->ns, true, err)) return STEP_FAILED;
  if (b->transaction && !view_covers(b->access->view, b->ns, *out, err)) return STEP_FAILED;
  if (create && *out && is_newer_than_snapshot(b, *out)) {
    error_set(
        err, ERR_WriteConflict,
        "Collection namespace '%s' is already in use. :: Please retry your operation or multi-document transaction.",
        b->ns);
    return STEP_FAILED;
  }
  if (!*out && !namespace_allows(b->n->store, b->ns, FEATURE_WRITES, err)) return STEP_FAILED;
  // A transaction may delete one measurement. A router's own transaction stands for a single statement of a client.
  if (*out && (*out)->kind == COLLECTION_TIME_SERIES && b->transaction && !b->for_client && !b->deletes_one &&
      !collection_allows(*out, FEATURE_TRANSACTION_WRITES, err))
    return STEP_FAILED;
  if (*out || !create) return STEP_DONE;
  enum step step = create_implicitly(b, err);
  // The creation may have yielded, so the caller must look up the collection again.
  return step == STEP_DONE ? STEP_WAIT : step;
}
