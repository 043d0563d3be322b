// The names that an entry gives to its collections. See change_names.h.
#include "common/store/change_names.h"

#include <string.h>

#include "common/bson/doc.h"

bool change_names_find(struct change_names *n, struct store *s, struct arena *a, const struct change *c) {
  const char *ns = doc_str(&c->raw, "ns", NULL);
  if (!ns && n->ns && !memcmp(n->uuid, c->uuid, sizeof n->uuid)) return true;
  memcpy(n->uuid, c->uuid, sizeof n->uuid);
  n->ns = ns;
  n->keyed = ns && doc_doc(&c->raw, "sk", &n->shard_key);
  if (ns) return true;
  const struct collection *there = store_collection_by_uuid(s, c->uuid);
  if (!there) return false;
  n->ns = arena_strdup(a, there->ns);
  const bson_t *key = doc_copy(a, there->shard_key);
  doc_view(&n->shard_key, bson_get_data(key), key->len);
  n->keyed = true;
  return true;
}
