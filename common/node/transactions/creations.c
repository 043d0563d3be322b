// Drafts of a transaction, and the claim to their names. See creations.h.
#include "common/node/transactions/creations.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/strict.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/transactions/internal.h"
#include "common/store/catalog/draft.h"
#include "common/store/catalog/successor.h"

enum { MOST_CREATIONS = 256 }; // all their files are made, and are open, while one entry is applied

struct creation {
  struct creation *next;
  uint8_t uuid[16];
  struct access *access; // with the name: the check of versions under which the collection belongs here
};

struct collection *request_collection(const struct request *r, const char *ns) {
  struct store *s = request_node(r)->store;
  for (const struct creation *c = r->transaction ? r->transaction->creations : NULL; c; c = c->next)
    if (!strcmp(c->access->ns, ns)) return store_collection_by_uuid(s, c->uuid);
  return namespace_is_aside(ns) ? NULL : store_collection(s, ns);
}

static bool may_add(const struct request *r, const char *ns, const bson_t *options, struct error *err) {
  size_t n = 0;
  if (!collection_kind_allows(collection_kind_of(options), FEATURE_TRANSACTION_CREATE, ns, err)) return false;
  if (request_collection(r, ns) || store_view(request_node(r)->store, ns))
    return error_set(err, ERR_NamespaceExists, "Collection %s already exists.", ns);
  for (const struct creation *c = r->transaction->creations; c; c = c->next) n++;
  return n < MOST_CREATIONS || error_set(err, ERR_TransactionTooLarge,
                                         "A transaction can create at most %d collections on a shard", MOST_CREATIONS);
}

bool creation_add(struct request *r, const char *ns, const bson_t *options, struct error *err) {
  struct transaction *t = r->transaction;
  struct node *n = t->node;
  struct write *w = transaction_write(t);
  struct creation *c = arena_zalloc(t->arena, sizeof *c);
  if (!may_add(r, ns, options, err) || !transaction_has_room(t, err) ||
      !node_enter(r, t->arena, ns, true, &c->access, err))
    return false;
  if (n->hooks.may_create && !n->hooks.may_create(r->op, n->hooks.ctx, r, ns, err)) return false;
  const bson_t *none = arena_bson(r->op->arena);
  uint32_t file = store_next_file_id(n->store);
  uuid_new(c->uuid);
  (void)draft_new(t->arena, n->store, c->uuid, ns, options, file);
  change_create(write_changes(w), c->uuid, ns, options, file, none, none);
  c->next = t->creations;
  t->creations = c;
  return true;
}

// invariant: a collection is created only where its database still is, and nothing else has its name. Who drops or
// moves the database first voids all checks of versions, and then waits for the lock of the database's name: for those
// that were prepared before.
static bool claim(struct transaction *t, const struct access *x) {
  struct node *n = t->node;
  struct error moved;
  return !store_collection(n->store, x->ns) && !store_view(n->store, x->ns) && node_still(n, x, true, &moved) &&
         write_lock_namespace(t->write, x->ns, true) &&
         write_lock_namespace(t->write, namespace_database(t->arena, x->ns), false);
}

bool creations_claim(struct transaction *t, struct error *err) {
  for (const struct creation *c = t->creations; c; c = c->next) {
    if (claim(t, c->access)) continue;
    return error_set(err, ERR_WriteConflict,
                     "Caused by :: Collection namespace '%s' is already in use, or its database has changed. :: Please "
                     "retry your operation or multi-document transaction.",
                     c->access->ns);
  }
  return true;
}

bool creations_claim_distributed(struct transaction *t, struct error *err) {
  if (t->creations && !t->for_client && strict_mode())
    return error_set(err, ERR_OperationNotSupportedInTransaction,
                     "Cannot create new collections inside distributed transactions");
  return creations_claim(t, err);
}
