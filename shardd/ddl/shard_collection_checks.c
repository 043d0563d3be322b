// The checks of shardCollection, with MongoDB's error messages.
#include "shardd/ddl/shard_collection_checks.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/query/index/index_form.h"
#include "common/store/catalog/description.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/migration/migration_documents.h"
#include "shardd/ranges/shard_index.h"

// --- the request ---

[[nodiscard]] static bool collation_is_simple(const struct request *r, struct error *err) {
  bson_t collation;
  if (!doc_doc(r->body, "collation", &collation) || bson_empty(&collation) ||
      !strcmp(doc_str(&collation, "locale", ""), "simple"))
    return true;
  return error_set(err, ERR_BadValue, "The collation for shardCollection must be {locale: 'simple'}, but found: %s",
                   doc_text(r->op->arena, &collation));
}

[[nodiscard]] static bool may_be_sharded(const struct request *r, struct error *err) {
  bool system =
      !strncmp(r->coll, "system.", 7) || !strcmp(r->db, "config") || !strcmp(r->db, "admin") || !strcmp(r->db, "local");
  return !system || error_set(err, ERR_IllegalOperation, "can't shard system namespaces");
}

bool shard_collection_parse(struct request *r, struct shard_collection *out, struct error *err) {
  struct arena *a = r->op->arena;
  bson_t key;
  *out = (struct shard_collection){.ns = r->ns};
  if (!may_be_sharded(r, err) || !request_required_doc(r, "shardKey", &key, err) ||
      !shard_key_parse(a, &key, &out->key, err) || !collation_is_simple(r, err) ||
      !time_series_parse(a, "shardCollection", r->body, &out->time_series, err))
    return false;
  out->simple_collation = doc_has(r->body, "collation");
  out->unique = doc_bool(r->body, "unique", false);
  out->presplit_hashed_zones = doc_bool(r->body, "presplitHashedZones", false);
  out->implicitly_create_index = doc_bool(r->body, "implicitlyCreateIndex", true);
  out->enforce_uniqueness_check = doc_bool(r->body, "enforceUniquenessCheck", true);
  out->has_expected_uuid = doc_uuid(r->body, "collectionUUID", out->expected_uuid);
  out->has_db_version = r->has_database_version;
  if (out->has_db_version && !database_version_parse(&r->database_version, &out->db_version, err)) return false;
  if (out->unique && out->key.hashed >= 0)
    return error_set(err, ERR_InvalidOptions,
                     "Hashed shard keys cannot be declared unique. It's possible to ensure "
                     "uniqueness on the hashed field by declaring an additional (non-hashed) "
                     "unique index on the field.");
  return true;
}

// Checks the request against the options that the collection has or will have.
[[nodiscard]] static bool check_time_series(const struct shard_collection *x, const bson_t *options,
                                            struct error *err) {
  struct time_series series;
  if (x->time_series && !time_series_matches(options, x->time_series))
    return error_set(err, ERR_InvalidOptions,
                     "The `timeseries` options provided must match the ones of the existing collection.");
  if (!time_series_of(options, &series)) return true;
  if (x->unique)
    return error_set(err, ERR_InvalidOptions, "The shard key of a time-series collection cannot be unique");
  return time_series_check_shard_key(&series, x->key.pattern, err);
}

// --- Collections that are already tracked ---

bool shard_collection_check_tracked(struct arena *a, const struct shard *sh, struct shard_collection *x,
                                    const struct routing *r, bool *done, const char **elsewhere, struct error *err) {
  *done = false;
  *elsewhere = NULL;
  if (!r->tracked) return true;
  if (r->collection.unsplittable) {
    struct chunk c;
    chunk_map_find(r->chunks, bound_point(a, shard_key_global_min(chunk_map_key(r->chunks), a)), &c);
    if (strcmp(c.shard, sh->name) != 0) *elsewhere = arena_strdup(a, c.shard);
    return true; // sharding will replace its single chunk
  }
  if (!shard_key_equal_patterns(r->collection.key, x->key.pattern) || r->collection.unique != x->unique)
    return error_set(err, ERR_AlreadyInitialized,
                     "Collection '%s' already exists with a differnt shard key. Requested %s but found %s", x->ns,
                     doc_text(a, x->key.pattern), doc_text(a, r->collection.key));
  const struct collection *here = store_collection(sh->node.store, x->ns);
  if (here && !check_time_series(x, here->options, err)) return false;
  *done = true;
  x->version = chunk_map_version(r->chunks);
  memcpy(x->uuid, r->collection.uuid, 16);
  return true;
}

// --- the collection ---

// Shard keys compare strings byte by byte. If the collection has another default collation, the request must therefore
// specify the simple collation explicitly.
[[nodiscard]] static bool check_collation(struct arena *a, const struct shard_collection *x, const struct collection *c,
                                          struct error *err) {
  if (!c->collation_spec) return true;
  if (!x->simple_collation)
    return error_set(
        err, ERR_BadValue,
        "If no collation was specified, the collection collation must be {locale: 'simple'}, but found: %s",
        doc_text(a, c->collation_spec));
  if (!shard_key_leads(&x->key, c->indexes[0]->key)) return true;
  return error_set(err, ERR_BadValue,
                   "The _id index must have the same collation as the collection. Index collation: { locale: "
                   "\"simple\" }, collection collation: %s",
                   doc_text(a, c->collation_spec));
}

[[nodiscard]] static bool check_options(const struct shard_collection *x, const struct collection *c,
                                        struct error *err) {
  if (!check_time_series(x, c->options, err)) return false;
  if (!collection_allows(c, FEATURE_SHARDING, err)) return false;
  if (x->has_expected_uuid && memcmp(x->expected_uuid, c->uuid, 16) != 0)
    return error_set(err, ERR_CollectionUUIDMismatch, "Collection UUID does not match that specified");
  return true;
}

// Checks that every unique index begins with the shard key or with _id, because uniqueness can be enforced only within
// a shard.
[[nodiscard]] static bool check_unique_indexes(struct arena *a, const struct shard_collection *x,
                                               const struct collection *c, struct error *err) {
  for (size_t i = 1; x->enforce_uniqueness_check && i < c->n_indexes; i++) {
    const struct index *index = c->indexes[i];
    if (!index->unique || (!index->form->collation && shard_key_allows_unique(&x->key, index->key))) continue;
    return error_set(
        err, ERR_InvalidOptions,
        "can't shard collection '%s' with unique index on %s and proposed shard key %s. Uniqueness can't be "
        "maintained unless shard key is a prefix",
        x->ns, doc_text(a, index->key), doc_text(a, x->key.pattern));
  }
  return true;
}

bool shard_collection_check_key(struct arena *a, const struct shard_collection *x, const struct collection *c,
                                struct error *err) {
  if (!check_time_series(x, c->options, err)) return false;
  return check_collation(a, x, c, err) && check_unique_indexes(a, x, c, err);
}

// A unique index with further fields does not make the shard key unique.
static bool key_is_unique(const struct shard_collection *x, const struct collection *c) {
  for (size_t n = 0; n < c->n_indexes; n++) {
    const struct index *i = c->indexes[n];
    if (i->unique && i->ready && !i->sparse && !i->partial_filter && !i->form->collation &&
        shard_key_equal_patterns(i->key, x->key.pattern))
      return true;
  }
  return false;
}

// MongoDB's automatic index of a time series collection has no collation, so it can always serve a key on the meta field.
static bool has_collated_series_index(const struct shard_collection *x, const struct collection *c) {
  for (size_t n = 1; c->kind == COLLECTION_TIME_SERIES && n < c->n_indexes; n++)
    if (c->indexes[n]->form->collation && shard_key_leads(&x->key, c->indexes[n]->key)) return true;
  return false;
}

// Sets *missing if the index for the shard key has to be created.
[[nodiscard]] static bool check_index(const struct shard_collection *x, const struct collection *c, bool *missing,
                                      struct error *err) {
  struct buf why __attribute__((cleanup(buf_cleanup))) = {0};
  const struct index *i = shard_index_find(c, &x->key, &why);
  if (i && (!x->unique || key_is_unique(x, c))) return true;
  bool exact = i && bson_count_keys(i->key) == x->key.n;
  *missing = (x->empty && !exact) || (!i && has_collated_series_index(x, c));
  if (*missing)
    return x->implicitly_create_index ||
           error_set(err, ERR_InvalidOptions,
                     "Please create an index that starts with the proposed shard key before sharding the collection. ");
  if (i && !x->enforce_uniqueness_check && i->unique) return true;
  if (i)
    return error_set(err, ERR_InvalidOptions,
                     "can't shard collection '%s' with the unique option: the index %s that serves the shard key %s",
                     x->ns, i->name, i->unique ? "has further fields" : "is not unique");
  return error_set(err, ERR_InvalidOptions,
                   "Please create an index that starts with the proposed shard key before sharding the collection. %s",
                   buf_str(&why));
}

[[nodiscard]] static bool check_collection(struct arena *a, struct shard_collection *x, struct collection *c,
                                           bool *needs_index, struct error *err) {
  struct collection_stats stats;
  *needs_index = false;
  if (!check_options(x, c, err) || !shard_collection_check_key(a, x, c, err)) return false;
  collection_stats(c, &stats);
  x->empty = stats.count == 0;
  return check_index(x, c, needs_index, err);
}

bool shard_collection_check_early(struct arena *a, struct shard *sh, struct shard_collection *x, struct error *err) {
  struct collection *c = store_collection(sh->node.store, x->ns);
  bool needs_index;
  return !c || check_collection(a, x, c, &needs_index, err);
}

bool shard_collection_prepare(struct operation *op, struct shard *sh, struct shard_collection *x, struct error *err) {
  struct collection *c = store_collection(sh->node.store, x->ns);
  if (!namespace_allows(sh->node.store, x->ns, FEATURE_SHARDING, err)) return false;
  if (!c) {
    struct ddl d = {.op = op, .node = &sh->node};
    if (x->has_expected_uuid)
      return error_set(err, ERR_CollectionUUIDMismatch, "Collection UUID does not match that specified");
    bson_t *options = arena_bson(op->arena);
    if (x->time_series) BSON_APPEND_DOCUMENT(options, "timeseries", x->time_series);
    struct collection_spec spec = {
        .ns = x->ns, .uuid = x->uuid, .options = options, .indexes = time_series_first_indexes(op->arena, options)};
    if (!check_time_series(x, options, err) || !ddl_create(&d, &spec, err)) return false;
    x->created = true;
    c = store_collection(sh->node.store, x->ns);
  }
  bool needs_index;
  if (!c || !check_collection(op->arena, x, c, &needs_index, err)) return false;
  x->key_before = doc_copy(op->arena, c->shard_key);
  x->created |= needs_index;
  return !needs_index || local_create_index(op, sh, x->ns, x->key.pattern, x->unique, err);
}
