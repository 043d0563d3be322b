// See where.h.
#include "common/node/crud/where.h"

#include "common/net/loop/operation_internal.h"
#include "common/net/scripts/workers.h"
#include "common/service/aggregation/stored_functions.h"

// After movePrimary, the former primary shard keeps an outdated copy until the cursors on it have ended. The collection
// moves as a whole, so either all of its documents are orphans or none is.
static bool owns_stored(struct node *n, struct arena *a, const char *db) {
  const struct collection *c = store_collection(n->store, arena_printf(a, "%s.system.js", db));
  return c && !(n->hooks.has_orphaned_range && n->hooks.has_orphaned_range(n->hooks.ctx, c));
}

[[nodiscard]] static bool read_stored(void *ctx, struct operation *op, bson_t *out, struct error *err) {
  struct node *n = ctx;
  const struct operation *owner = op;
  while (owner && !operation_request(owner)) owner = owner->parent;
  const struct request *r = owner ? operation_request(owner) : NULL;
  if (!r || !owns_stored(n, op->arena, r->db)) return true;
  return stored_functions_read(n->dispatcher, op, r->db, out, err);
}

void where_use_stored_functions(struct node *n) {
  workers_set_stored_reader(n->loop, read_stored, n);
}
