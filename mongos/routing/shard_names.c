// See shard_names.h.
#include "mongos/routing/shard_names.h"

#include <string.h>

#include "common/bson/doc.h"

static bool is_address_of(struct arena *a, const char *given, const struct shard_type *shard) {
  const char *set, **hosts, *slash = strchr(given, '/');
  size_t n;
  struct error ignored;
  if (!replica_set_parse(a, shard->host, &set, &hosts, &n, &ignored)) return false;
  if (slash && strcmp(arena_strndup(a, given, (size_t)(slash - given)), set) != 0) return false;
  const char *list = arena_printf(a, ",%s,", slash ? slash + 1 : given);
  for (size_t i = 0; i < n; i++)
    if (strstr(list, arena_printf(a, ",%s,", hosts[i]))) return true;
  return false;
}

[[nodiscard]] static bool resolve(struct request *r, const char **name, struct error *err) {
  struct shard_type *shards;
  size_t n;
  const char *given = *name;
  if (!strchr(given, ':')) return true;
  if (!shard_registry_all(r->op, router_of(r)->shards, true, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++)
    if (!strcmp(shards[i].name, given)) return true;
  for (size_t i = 0; i < n; i++)
    if (is_address_of(r->op->arena, given, &shards[i])) *name = shards[i].name;
  return true;
}

[[nodiscard]] static bool append_resolved(struct request *r, const bson_t *doc, const char *field, bson_t *out,
                                          struct error *err);

[[nodiscard]] static bool append_list(struct request *r, const bson_iter_t *array, bson_t *out, struct error *err) {
  bson_t *list = arena_bson(r->op->arena);
  for (bson_iter_t it = iter_children(array); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
      doc_append_iter(list, NULL, &it);
      continue;
    }
    bson_t *resolved = arena_bson(r->op->arena);
    if (!append_resolved(r, ITER_DOC(&it), "shard", resolved, err)) return false;
    BSON_APPEND_DOCUMENT(list, bson_iter_key(&it), resolved);
  }
  doc_append_array(out, bson_iter_key(array), list);
  return true;
}

static bool append_resolved(struct request *r, const bson_t *doc, const char *field, bson_t *out, struct error *err) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    bool meant = !strcmp(bson_iter_key(&it), field);
    if (meant && BSON_ITER_HOLDS_UTF8(&it)) {
      const char *name = bson_iter_utf8(&it, NULL);
      if (!resolve(r, &name, err)) return false;
      BSON_APPEND_UTF8(out, field, name);
    } else if (meant && BSON_ITER_HOLDS_ARRAY(&it) && doc == r->body) {
      if (!append_list(r, &it, out, err)) return false;
    } else {
      doc_append_iter(out, NULL, &it);
    }
  }
  return true;
}

bool shard_name_resolve(struct request *r, const char *field, struct error *err) {
  bson_t *body = arena_bson(r->op->arena);
  if (!append_resolved(r, r->body, field, body, err)) return false;
  r->body = body;
  return doc_first(body, &r->first);
}
