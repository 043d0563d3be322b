// See body.h.
#include "mongos/routing/body.h"

#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/query/expression/expression.h"
#include "common/query/match/match.h"
#include "mongos/routing/placement.h"

bool body_document(const struct request *r, const char *field, bson_t *out, struct error *err) {
  bson_iter_t it;
  if (!doc_get(r->body, field, &it) || BSON_ITER_HOLDS_NULL(&it)) {
    bson_init(out);
    return true;
  }
  if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' is the wrong type, expected type 'object'", r->name,
                     field);
  }
  iter_doc(out, &it);
  return true;
}

bool body_let(struct arena *a, const bson_t *body, const bson_t **values, struct error *err) {
  bson_t let;
  bool given = body != NULL && doc_doc(body, "let", &let);
  return let_evaluate(a, given ? &let : NULL, values, err);
}

bool body_filter_check(const struct request *r, const bson_t *filter, struct error *err) {
  struct budget budget = {0}; // the filter does not outlive this function
  struct match_options options = {.budget = &budget};
  work_yields(r->op, &budget, NULL, NULL); // it may yield, because the request owns the body
  if (!body_let(r->op->arena, r->body, &options.let, err)) return false;
  return match_parse(r->op->arena, filter, &options, err) != NULL;
}

const bson_t *body_collated(struct arena *a, const struct placement *p, const bson_t *reply, const bson_t *spec) {
  bson_t own, theirs;
  const bson_t *inherited = p->kind == PLACE_CHUNKS ? p->routing->collection.default_collation : NULL;
  if (!inherited && reply && doc_doc(reply, "$defaultCollation", &theirs)) inherited = &theirs;
  if (!spec) spec = arena_bson(a);
  if (!inherited || (doc_doc(spec, "collation", &own) && !bson_empty(&own))) return spec;
  bson_t *out = DOC_WITHOUT(a, spec, "collation");
  bson_append_document(out, "collation", -1, inherited);
  return out;
}
