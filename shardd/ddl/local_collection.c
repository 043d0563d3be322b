// See local_collection.h.
#include "shardd/ddl/local_collection.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/query/index/index_form.h"
#include "common/node/catalog/clustered.h"
#include "common/node/catalog/options_news.h"
#include "shardd/metadata/metadata.h"

static const bson_t *child_or_empty(struct arena *a, const bson_t *doc, const char *name) {
  bson_t view;
  return doc_doc(doc, name, &view) ? doc_copy(a, &view) : arena_bson(a);
}

bool collection_plan_parse(struct arena *a, const char *ns, const bson_t *doc, struct collection_plan *out,
                           struct error *err) {
  *out = (struct collection_plan){.ns = ns,
                                  .options = child_or_empty(a, doc, "options"),
                                  .indexes = child_or_empty(a, doc, "indexes"),
                                  .shard_key = child_or_empty(a, doc, "shardKey")};
  return doc_uuid(doc, "uuid", out->uuid) ||
         error_set(err, ERR_NoSuchKey, "Missing or invalid field 'uuid' in the description of %s", ns);
}

void collection_plan_append(bson_t *to, const struct collection *c) {
  bson_t indexes;
  doc_append_uuid(to, "uuid", c->uuid);
  BSON_APPEND_DOCUMENT(to, "options", c->options);
  BSON_APPEND_ARRAY_BEGIN(to, "indexes", &indexes);
  struct bson_array out = {.bson = &indexes};
  for (size_t i = 1; i < c->n_indexes; i++)
    if (c->indexes[i]->ready) bson_array_add(&out, c->indexes[i]->spec);
  bson_append_array_end(to, &indexes);
  BSON_APPEND_DOCUMENT(to, "shardKey", c->shard_key);
}

// --- Outdated indexes and options ---

static bool is_stale(const bson_t *specs, const struct index *i) {
  for (bson_iter_t it = doc_iter(specs); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_compare(spec, i->spec) == 0) return false;
  }
  return true;
}

static size_t count_stale(const struct collection *c, const bson_t *specs) {
  size_t n = 0;
  for (size_t i = 1; c && i < c->n_indexes; i++) n += is_stale(specs, c->indexes[i]);
  return n;
}

bool local_collection_has_chunks(struct operation *op, struct shard *sh, const char *ns, bool *has, struct error *err) {
  struct routing *r;
  if (!metadata_load(op, sh->metadata, ns, &r, err)) return false;
  *has = r->tracked && chunk_map_shard_count(r->chunks, sh->name) > 0;
  routing_unref(r);
  return true;
}

static bool has_stale_options(const struct collection *c, const struct collection_plan *plan) {
  return c && !doc_equal_bytes(c->options, plan->options);
}

// Replaces outdated options, and drops outdated indexes if `indexes` is set. dropIndexes and collMod go to the shards
// that have chunks, so a shard that had none at that time still has the old definition.
[[nodiscard]] static bool drop_what_is_stale(struct operation *op, struct shard *sh, const struct collection_plan *plan,
                                             bool indexes, struct error *err) {
  struct ddl d = {.op = op, .node = &sh->node, .quiet = true};
  bool concerned;
  const struct collection *before = store_collection_by_uuid(sh->node.store, plan->uuid);
  if (!(indexes && count_stale(before, plan->indexes)) && !has_stale_options(before, plan)) return true;
  if (!local_collection_has_chunks(op, sh, plan->ns, &concerned, err)) return false;
  if (concerned) return true;
  struct write *w = write_begin(op, sh->node.repl);
  if (!ddl_lock(&d, w, plan->ns, err)) return false;
  const struct collection *c = store_collection_by_uuid(sh->node.store, plan->uuid);
  for (size_t i = 1; indexes && c && i < c->n_indexes; i++) {
    const struct index *x = c->indexes[i];
    if (!is_stale(plan->indexes, x)) continue;
    change_unindex(write_changes(w), c->uuid, x->id, c->ns, x->name);
    ddl_announce_indexes(op->arena, w, "dropIndexes", c, &x->spec, 1);
  }
  if (has_stale_options(c, plan)) {
    change_options(write_changes(w), c->uuid, plan->options);
    options_announce(op->arena, write_changes(w), c, plan->options);
    if (c->traits->clustered)
      change_respec(write_changes(w), c->uuid, 0, clustered_id_index(op->arena, c, plan->options));
  }
  return write_commit(op, w, err);
}

bool local_collection_update_options(struct operation *op, struct shard *sh, const struct collection_plan *plan,
                                     struct error *err) {
  return drop_what_is_stale(op, sh, plan, false, err);
}

// --- the collection ---

bool local_collection_ensure(struct operation *op, struct shard *sh, const struct collection_plan *plan,
                             struct error *err) {
  struct ddl d = {.op = op, .node = &sh->node, .quiet = true};
  struct collection_spec spec = {.ns = plan->ns,
                                 .uuid = plan->uuid,
                                 .options = plan->options,
                                 .shard_key = plan->shard_key,
                                 .indexes = plan->indexes};
  struct create_indexes_result ignored;
  // A view with this name is left over from a time when this shard was the database's primary shard.
  const struct collection *before = store_view(sh->node.store, plan->ns);
  if (before && memcmp(before->uuid, plan->uuid, 16) != 0 &&
      !local_collection_drop(op, sh, plan->ns, before->uuid, err))
    return false;
  if (!drop_what_is_stale(op, sh, plan, true, err) || !ddl_create(&d, &spec, err)) return false;
  if (!bson_empty(plan->indexes) && !ddl_create_indexes(&d, plan->ns, plan->indexes, &ignored, err)) return false;
  return bson_empty(plan->shard_key) ||
         local_collection_set_shard_key(op, sh, plan->ns, plan->uuid, plan->shard_key, err);
}

bool local_collection_set_shard_key(struct operation *op, struct shard *sh, const char *ns, const uint8_t uuid[16],
                                    const bson_t *key, struct error *err) {
  struct ddl d = {.op = op, .node = &sh->node, .quiet = true};
  struct write *w = write_begin(op, sh->node.repl);
  if (!ddl_lock(&d, w, ns, err)) return false;
  const struct collection *c = store_collection_by_uuid(sh->node.store, uuid);
  if (c && doc_compare(c->shard_key, key) != 0) {
    change_shard_key(write_changes(w), uuid, key);
    return write_commit(op, w, err);
  }
  write_abandon(w);
  return c || error_set(err, ERR_NamespaceNotFound, "Collection %s not found", ns);
}

bool local_collection_drop(struct operation *op, struct shard *sh, const char *ns, const uint8_t *uuid,
                           struct error *err) {
  struct ddl d = {.op = op, .node = &sh->node, .quiet = true};
  bool existed;
  int32_t n_indexes;
  return ddl_drop(&d, ns, uuid, &existed, &n_indexes, err);
}

// The automatic index of a time series collection can have the usual name, and the collection's collation.
static const char *name_for_index(struct arena *a, const struct collection *c, const bson_t *key) {
  const char *name = index_name_of(a, key);
  const struct index *other = c && c->kind == COLLECTION_TIME_SERIES ? collection_index(c, name) : NULL;
  return other && other->form->collation ? arena_printf(a, "%s_simple", name) : name;
}

bool local_create_index(struct operation *op, struct shard *sh, const char *ns, const bson_t *key, bool unique,
                        struct error *err) {
  struct ddl d = {.op = op, .node = &sh->node, .quiet = true};
  struct create_indexes_result ignored;
  bson_t *specs = arena_bson(op->arena), spec;
  BSON_APPEND_DOCUMENT_BEGIN(specs, "0", &spec);
  BSON_APPEND_DOCUMENT(&spec, "key", key);
  BSON_APPEND_UTF8(&spec, "name", name_for_index(op->arena, store_collection(sh->node.store, ns), key));
  if (unique) BSON_APPEND_BOOL(&spec, "unique", true);
  bson_append_document_end(specs, &spec);
  return ddl_create_indexes(&d, ns, specs, &ignored, err);
}
