// See check.h.
#include "common/auth/rules/check.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/query/buckets.h"

bool refuse(struct check *c, const char *why) {
  return error_set(c->err, ERR_Unauthorized, "not authorized on %s to execute command %s: %s", c->r->db,
                   c->r->command->name, why);
}

bool may(const struct check *c, const char *resource, const char *actions) {
  return privileges_allow(c->user->privileges, resource, actions);
}

static const char *in_words(struct arena *a, const char *resource) {
  const char *dot = strchr(resource, '.');
  if (!dot) return "the cluster";
  if (dot[1]) return resource;
  return dot == resource ? "all databases" : arena_printf(a, "the database %s", namespace_database(a, resource));
}

bool need(struct check *c, const char *resource, const char *actions) {
  if (!resource) return false;
  BSON_APPEND_UTF8(c->claim, resource, actions);
  return may(c, resource, actions) || refuse(c, arena_printf(c->arena, "the command requires the actions [%s] on %s",
                                                             actions, in_words(c->arena, resource)));
}

bool need_to_write(struct check *c, const char *resource, const char *actions) {
  static const char bypass[] = "bypassDocumentValidation";
  return need(c, resource, actions) && (!doc_bool(c->body, bypass, false) || need(c, resource, bypass));
}

bool need_membership(struct check *c, const char *what) {
  return may(c, RESOURCE_CLUSTER, "internal") ||
         refuse(c, arena_printf(c->arena, "%s is for the members of the cluster", what));
}

bool fields_differ(struct check *c, const bson_t *doc) {
  enum { MOST_FIELDS = 100 };
  const char *seen[MOST_FIELDS];
  size_t n = 0;
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it); n++) {
    if (n == MOST_FIELDS) return error_set(c->err, ERR_BadValue, "More than %d options are given", MOST_FIELDS);
    seen[n] = bson_iter_key(&it);
    for (size_t i = 0; i < n; i++)
      if (!strcmp(seen[i], seen[n])) return error_set(c->err, 40413, "BSON field '%s' is a duplicate field", seen[n]);
  }
  return true;
}

const char *name_in(struct check *c, const bson_t *doc, const char *field, const char *otherwise) {
  enum { LONGEST = 1024 };
  bson_iter_t it;
  uint32_t len = 0;
  bool there = doc_get(doc, field, &it);
  if (!there && otherwise) return otherwise;
  const char *name = there && BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, &len) : "";
  if (len && len <= LONGEST && strlen(name) == len) return name;
  return error_null(c->err, ERR_InvalidNamespace, "Invalid namespace specified: '%s' must be a name", field);
}

const char *namespace_resource(struct check *c, const char *ns) {
  if (!ns) return NULL;
  if (*ns != '.') return strchr(ns, '.') ? ns : arena_printf(c->arena, "%s.", ns);
  return error_null(c->err, ERR_InvalidNamespace, "Invalid namespace specified '%s'", ns);
}

const char *collection_resource(struct check *c, const char *db, const char *collection) {
  if (!db || !collection) return NULL;
  // The buckets of a time series collection are another form of its measurements, and need the same privileges.
  const char *series = buckets_owner(collection);
  if (series && *series && strcmp(db, "admin") != 0 && strcmp(db, "config") != 0) collection = series;
  if (db == c->r->db && collection == c->r->coll) return c->r->ns;
  return namespace_resource(c, arena_printf(c->arena, "%s.%s", db, collection));
}

void replace_field(struct check *c, const char *field, bson_value_t value) {
  struct request *r = c->r;
  bson_t *body = arena_bson(c->arena);
  if (strcmp(field, r->name) != 0) doc_append_iter(body, NULL, &r->first);
  doc_append_value(body, field, &value);
  bson_copy_to_excluding_noinit(r->body, body, r->name, field, NULL);
  c->body = r->body = body;
  (void)doc_get(body, r->name, &r->first);
}
