// Creates a transaction's draft collections, and locks their names at the commit. See creations.h.
#include "common/node/transactions/creations.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/catalog/database_case.h"
#include "common/node/internal.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/node/transactions/internal.h"
#include "common/store/catalog/draft.h"
#include "common/store/catalog/successor.h"
#include "common/sharding/tool_fields.h"

enum { MAX_CREATIONS = 256 }; // applying one log entry creates the files of all of them and keeps them open

struct collection *request_collection(const struct request *r, const char *ns) {
  struct store *s = request_node(r)->store;
  const struct creation *draft = r->transaction ? transaction_find_creation(r->transaction, ns) : NULL;
  if (draft) return store_collection_by_uuid(s, draft->uuid);
  struct collection *c = namespace_is_aside(ns) ? NULL : store_collection(s, ns);
  return c && !catalog_hides(r, c) ? c : NULL;
}

[[nodiscard]] static bool may_add(const struct request *r, const char *ns, const bson_t *options, struct error *err) {
  size_t n = 0;
  if (!collection_kind_allows(collection_kind_of(options), FEATURE_TRANSACTION_CREATE, ns, err)) return false;
  if (request_collection(r, ns) || store_view(request_node(r)->store, ns))
    return error_set(err, ERR_NamespaceExists, "Collection %s already exists.", ns);
  if (!database_check_case(request_node(r), ns, err)) return false;
  for (const struct creation *c = r->transaction->creations; c; c = c->next) n++;
  return n < MAX_CREATIONS || error_set(err, ERR_TransactionTooLarge,
                                        "A transaction can create at most %d collections on a shard", MAX_CREATIONS);
}

bool creation_add(struct request *r, const char *ns, const bson_t *options, struct error *err) {
  struct transaction *t = r->transaction;
  struct node *n = t->node;
  struct write *w = transaction_write(t);
  struct creation *c = arena_zalloc(t->arena, sizeof *c);
  if (!may_add(r, ns, options, err) || !transaction_has_room(t, err) || !catalog_delay_creation(r, err) ||
      !node_enter(r, t->arena, ns, true, &c->access, err))
    return false;
  if (n->hooks.may_create && !n->hooks.may_create(r->op, n->hooks.ctx, r, ns, err)) return false;
  const bson_t *empty = arena_bson(r->op->arena);
  uint32_t file = store_next_file_id(n->store);
  uuid_new(c->uuid);
  (void)draft_new(t->arena, n->store, c->uuid, ns, options, file);
  change_create(write_changes(w), c->uuid, ns, options, file, empty, empty);
  c->next = t->creations;
  t->creations = c;
  return true;
}

// Locks the name if it is unused and the version check still holds (rule V3 of version_check.h). An operation that
// drops or moves the database first invalidates all version checks, which stops later claims. It then waits for the
// lock on the database's name, which the transactions that are already prepared hold.
static bool claim_name(struct transaction *t, const struct access *access) {
  struct node *n = t->node;
  struct error ignored;
  return !store_collection(n->store, access->ns) && !store_view(n->store, access->ns) &&
         node_still(n, access, true, &ignored) && write_lock_namespace(t->write, access->ns, true) &&
         write_lock_namespace(t->write, namespace_database(t->arena, access->ns), false);
}

bool creations_claim(struct transaction *t, struct error *err) {
  for (const struct creation *c = t->creations; c; c = c->next) {
    if (!database_check_case(t->node, c->access->ns, err)) return false;
    if (claim_name(t, c->access)) continue;
    return error_set(err, ERR_WriteConflict,
                     "Caused by :: Collection namespace '%s' is already in use, or its database has changed. :: Please "
                     "retry your operation or multi-document transaction.",
                     c->access->ns);
  }
  return true;
}

bool creations_claim_distributed(const struct request *r, struct transaction *t, struct error *err) {
  if (!creations_claim(t, err)) return false; // a retry can succeed after this error
  if (t->creations && !t->for_client && !doc_has(r->body, DISPLACED_FIELD))
    return error_set(
        err, ERR_OperationNotSupportedInTransaction,
        "Cannot create new collections inside distributed transactions. Create the collection before the transaction");
  return true;
}
