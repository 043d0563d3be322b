// The names that an entry gives to its collections. See change_names.h.
#include "common/store/change_names.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/store/change_reader.h"

bool change_names_find(struct change_names *n, struct store *s, struct arena *a, const struct change *c) {
  const char *ns = c->ns;
  if (!ns && n->ns && !memcmp(n->uuid, c->uuid, sizeof n->uuid)) return true;
  memcpy(n->uuid, c->uuid, sizeof n->uuid);
  n->ns = ns;
  n->time_series = c->time_series;
  n->keyed = ns && change_doc_view(c->shard_key, &n->shard_key);
  if (ns) return true;
  const struct collection *there = store_collection_by_uuid(s, c->uuid);
  if (!there) return false;
  n->ns = arena_strdup(a, there->ns);
  const bson_t *key = doc_copy(a, there->shard_key);
  doc_view(&n->shard_key, bson_get_data(key), key->len);
  n->keyed = true;
  n->time_series = there->kind == COLLECTION_TIME_SERIES;
  return true;
}

void change_names_append_key(const struct change_names *n, const struct change *c, const char *field, bson_t *to) {
  bson_t key;
  bson_iter_t it;
  bson_value_t v;
  if (change_doc_view(c->document_key, &key)) {
    BSON_APPEND_DOCUMENT(to, field, &key);
    return;
  }
  BSON_APPEND_DOCUMENT_BEGIN(to, field, &key);
  for (bool more = n->keyed && bson_iter_init(&it, &n->shard_key); more && bson_iter_next(&it);)
    if (path_get(&c->doc, bson_iter_key(&it), &v)) doc_append_value(&key, bson_iter_key(&it), &v);
  if (!doc_has(&key, "_id")) doc_append_value(&key, "_id", &c->id);
  bson_append_document_end(to, &key);
}

struct telling {
  bool (*fn)(void *ctx, const struct change *c);
  void *ctx;
};

static bool tell(void *ctx, const struct change *c) {
  const struct telling *t = ctx;
  bson_t ids;
  if (c->kind != CHANGE_NOOP || !change_doc_view(c->orphans, &ids)) return t->fn(t->ctx, c);
  struct change deletion;
  memcpy(&deletion, c, offsetof(struct change, doc)); // a bson_t cannot be copied
  deletion.kind = CHANGE_DELETE;
  deletion.kind_name = change_kind_name(CHANGE_DELETE);
  bson_init(&deletion.doc);
  doc_view(&deletion.raw, bson_get_data(&c->raw), c->raw.len);
  for (bson_iter_t it = doc_iter(&ids); bson_iter_next(&it);) {
    deletion.id = *bson_iter_value(&it);
    if (!t->fn(t->ctx, &deletion)) return false;
  }
  return true;
}

void changes_each_told(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx) {
  changes_each(entry, tell, &(struct telling){fn, ctx});
}
