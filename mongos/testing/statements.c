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

static bool each_of_batch(const struct request *r, enum write_kind kind, statement_fn fn, void *ctx) {
  struct documents docs;
  struct error ignored;
  bson_t doc;
  if (r->ns == NULL || namespace_is_system(r->ns)) return true;
  if (!request_documents(r, write_statements_field(kind), &docs, &ignored)) return true;
  for (size_t i = 0; documents_next(&docs, &doc); i++) {
    if (!statement_of_write(kind, r->ns, &doc, i, fn, ctx)) return false;
  }
  return true;
}

static bool each_of_bulk(const struct request *r, statement_fn fn, void *ctx) {
  struct bulk b;
  struct error ignored;
  if (!bulk_parse((struct request *)r, &b, &ignored)) return true;
  for (size_t i = 0; i < b.n; i++) {
    const char *ns = b.ns[b.ops[i].ns];
    if (!namespace_is_internal(ns) && !statement_of_write(b.ops[i].kind, ns, b.ops[i].as_sent, i, fn, ctx))
      return false;
  }
  return true;
}

bool statements_each(const struct request *r, statement_fn fn, void *ctx) {
  if (is_command(r, "bulkWrite")) return each_of_bulk(r, fn, ctx);
  if (is_command(r, "insert")) return each_of_batch(r, WRITE_INSERT, fn, ctx);
  if (is_command(r, "update")) return each_of_batch(r, WRITE_UPDATE, fn, ctx);
  if (is_command(r, "delete")) return each_of_batch(r, WRITE_DELETE, fn, ctx);
  // The message has the body as the client sent it, before strict mode extended its sort.
  struct sent_command c = {r->op->arena, r->command->name, r->db, r->ns, &r->message->body, find_view, r};
  return statements_of_command(&c, fn, ctx);
}
