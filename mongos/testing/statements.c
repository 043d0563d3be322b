// See statements.h.
#include "mongos/testing/statements.h"

#include <string.h>

#include "common/bson/doc.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/testing/internal.h"

static const bson_t *find_view(const void *request, const char *ns) {
  const struct request *r = request;
  const struct testing *t = testing_of(r);
  const bson_t *view = map_count(t->views) > 0 ? map_gets(t->views, ns) : NULL;
  const struct routing *routing = view != NULL ? routing_cache_peek(t->rt->cache, ns) : NULL;
  return view == NULL || (routing != NULL && routing->tracked) ? NULL : doc_copy(r->op->arena, view);
}

bool statements_each(const struct request *r, statement_fn fn, void *ctx) {
  return statements_of_request(r, find_view, fn, ctx);
}
