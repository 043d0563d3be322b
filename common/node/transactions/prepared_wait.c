// Snapshots wait for what is prepared. See prepared.h.
#include <string.h>

#include "common/bson/doc.h"
#include "common/node/local.h"
#include "common/node/transactions/prepared.h"

enum { AWAIT_MS = 5 };

static bool concerns(const bson_t *doc, const char *ns, uint64_t time) {
  uint64_t prepared;
  bson_t list;
  bson_iter_t it;
  if (!doc_timestamp(doc, "time", &prepared) || prepared > time) return false;
  if (!ns) return true;
  if (!doc_doc(doc, "ns", &list) || !bson_iter_init(&it, &list)) return true;
  while (bson_iter_next(&it))
    if (BSON_ITER_HOLDS_UTF8(&it) && !strcmp(bson_iter_utf8(&it, NULL), ns)) return true;
  return false;
}

static bool any_concerns(struct node *n, const char *ns, uint64_t time) {
  struct collection *c = store_collection(n->store, PREPARED_NS);
  struct collection_stats stats = {0};
  if (c) collection_stats(c, &stats);
  if (!stats.count) return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t **docs;
  size_t found = local_find(n, a, PREPARED_NS, arena_bson(a), NULL, 0, &docs);
  for (size_t i = 0; i < found; i++)
    if (concerns(docs[i], ns, time)) return true;
  return false;
}

bool prepared_await(struct operation *op, struct node *n, const char *ns, uint64_t time, struct error *err) {
  while (any_concerns(n, ns, time))
    if (!op_sleep(op, AWAIT_MS, err)) return false;
  return true;
}
