// Reads the config server's catalog over the network, and builds a namespace's routing table from the documents.
#include "common/sharding/catalog_client.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/sharding/catalog_scan.h"

enum {
  INCONSISTENT_READS_MAX = 3, // the attempts if a collection is dropped or recreated between two reads
};

struct routing *routing_ref(struct routing *r) {
  r->refs++;
  return r;
}

void routing_unref(struct routing *r) {
  if (!r || --r->refs > 0) return;
  chunk_map_unref(r->chunks);
  arena_free(r->arena); // this also frees `r`
}

struct routing *routing_new(const char *ns) {
  struct arena *a = arena_new();
  struct routing *r = arena_zalloc(a, sizeof *r);
  r->arena = a;
  r->refs = 1;
  r->ns = arena_strdup(a, ns);
  return r;
}

// --- documents ---

struct list {
  struct arena *arena;
  const bson_t **docs;
  size_t n, cap;
};

[[nodiscard]] static bool keep(void *ctx, const bson_t *doc, struct error *err) {
  struct list *l = ctx;
  ARENA_PUSH(l->arena, l->docs, l->n, l->cap, doc_copy(l->arena, doc));
  return true;
}

bool catalog_find(struct operation *op, struct replica_set *config, const char *collection, const bson_t *filter,
                  const bson_t *sort, int64_t limit, const bson_t ***docs, size_t *n, struct error *err) {
  struct list l = {.arena = op->arena};
  struct catalog_query q = {collection, filter, sort, limit};
  if (!catalog_scan(op, config, &q, keep, &l, err)) return false;
  *docs = l.docs;
  *n = l.n;
  return true;
}

[[nodiscard]] static bool find_by_id(struct operation *op, struct replica_set *config, const char *collection,
                                     const char *id, bool confirm_empty, const bson_t **doc, struct error *err) {
  bson_t *filter = doc_of_str(op->arena, "_id", id);
  struct list l = {.arena = op->arena};
  struct catalog_query q = {.collection = collection, .filter = filter, .limit = 1, .confirm_empty = confirm_empty};
  if (!catalog_scan(op, config, &q, keep, &l, err)) return false;
  *doc = l.n ? l.docs[0] : NULL;
  return true;
}

// --- chunks ---

struct chunk_list { // all chunks read so far, in order of lastmod
  struct arena *arena;
  const struct shard_key *key;
  struct chunk *chunks;
  size_t n, cap;
  uint64_t placed_at; // the latest onCurrentShardSince
};

[[nodiscard]] static bool add_chunk(void *ctx, const bson_t *doc, struct error *err) {
  struct chunk_list *l = ctx;
  if (l->n == l->cap) l->chunks = array_grow(l->chunks, &l->cap, l->n + 1, sizeof *l->chunks);
  bson_t min, max; // only the encoding of min is kept, because a million documents take 160 MB
  uint64_t lastmod, since;
  const char *shard = doc_str(doc, "shard", NULL);
  if (!shard || !doc_doc(doc, "min", &min) || !doc_doc(doc, "max", &max) || !doc_timestamp(doc, "lastmod", &lastmod)) {
    return error_set(err, ERR_IncompatibleShardingMetadata,
                     "A document of config.chunks lacks shard, min, max or lastmod");
  }
  if (bson_count_keys(&max) != l->key->n) // the shard key was refined between the two reads
    return error_set(err, ERR_IncompatibleShardingMetadata, "A document of config.chunks is of another shard key");
  if (doc_timestamp(doc, "onCurrentShardSince", &since) && since > l->placed_at) l->placed_at = since;
  struct chunk *c = &l->chunks[l->n++];
  *c = (struct chunk){.max_doc = doc_copy(l->arena, &max),
                      .shard = arena_strdup(l->arena, shard),
                      .major = (uint32_t)(lastmod >> 32),
                      .minor = (uint32_t)lastmod,
                      .jumbo = doc_bool(doc, "jumbo", false)};
  c->min = bound_key(l->arena, &min);
  c->max = bound_key(l->arena, c->max_doc);
  return true;
}

static int by_min(const void *a, const void *b) {
  return key_compare(((const struct chunk *)a)->min, ((const struct chunk *)b)->min);
}

static bool is_newer(const struct chunk *a, const struct chunk *b) {
  return a->major != b->major ? a->major > b->major : a->minor > b->minor;
}

// Removes the chunks that newer ones overlap. A scan of several batches may return a chunk and later, in the order of
// lastmod, the chunks that have replaced it meanwhile. It misses no change, because each change gets a lastmod beyond
// the scan's position.
static void drop_superseded(struct chunk_list *l) {
  if (l->n == 0) return; // the array is NULL then, which qsort() does not accept
  qsort(l->chunks, l->n, sizeof *l->chunks, by_min);
  size_t kept = 0;
  for (size_t i = 0; i < l->n; i++) {
    struct chunk c = l->chunks[i];
    bool superseded = false;
    while (kept > 0 && key_compare(l->chunks[kept - 1].max, c.min) > 0) {
      if (is_newer(&l->chunks[kept - 1], &c)) {
        superseded = true;
        break;
      }
      kept--;
    }
    if (!superseded) l->chunks[kept++] = c;
  }
  l->n = kept;
}

[[nodiscard]] static bool read_chunks(struct operation *op, struct replica_set *config,
                                      const struct collection_type *coll, uint64_t since, struct chunk_list *l,
                                      struct error *err) {
  bson_t *filter = arena_bson(op->arena), *sort = arena_bson(op->arena), from;
  doc_append_uuid(filter, "uuid", coll->uuid);
  bson_append_document_begin(filter, "lastmod", -1, &from);
  doc_append_ts(&from, "$gte", since);
  bson_append_document_end(filter, &from);
  bson_append_int32(sort, "lastmod", -1, 1);
  struct catalog_query q = {"chunks", filter, sort, 0};
  return catalog_scan(op, config, &q, add_chunk, l, err);
}

struct build_job {
  const struct collection_type *coll;
  const struct chunk_map *known;
  struct chunk_list *list;
  struct chunk_map *result;
  struct error err;
};

static void build_map(void *arg) {
  struct build_job *j = arg;
  drop_superseded(j->list);
  struct chunk_version generation = {.epoch = j->coll->epoch, .timestamp = j->coll->timestamp};
  j->result = j->known ? chunk_map_update(j->known, j->list->chunks, j->list->n, &j->err)
                       : chunk_map_make(j->coll->key, &generation, j->list->chunks, j->list->n, &j->err);
}

// Builds the map from the chunks. `known` is a map of the same generation to update, or NULL.
[[nodiscard]] static struct chunk_map *make_map(struct operation *op, const struct collection_type *coll,
                                                const struct chunk_map *known, struct chunk_list *l,
                                                struct error *err) {
  struct build_job job = {coll, known, l, NULL, {0}};
  // Building a large table takes a second, which would block the event loop, so it runs in the thread pool. An update
  // stays on the loop's thread, because it is fast and shares blocks with maps that are in use there.
  if (!known && l->n > (size_t)tunables.threaded_table_chunks) {
    op_run_in_pool(op, build_map, &job);
  } else {
    build_map(&job);
  }
  if (!job.result) *err = job.err;
  return job.result;
}

[[nodiscard]] static struct chunk_map *load_map(struct operation *op, struct replica_set *config, struct routing *r,
                                                struct error *err) {
  const struct collection_type *coll = &r->collection;
  // Separate from the operation's arena, because it may become large.
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct shard_key key;
  struct chunk_map *m = NULL;
  struct chunk_list l = {.arena = a, .key = &key, .placed_at = coll->timestamp};
  if (shard_key_parse(a, coll->key, &key, err) && read_chunks(op, config, coll, 0, &l, err))
    m = make_map(op, coll, NULL, &l, err);
  free(l.chunks);
  r->placed_at = l.placed_at;
  return m;
}

static bool same_generation(const struct routing *known, const struct collection_type *coll) {
  return known->collection.timestamp == coll->timestamp && bson_oid_equal(&known->collection.epoch, &coll->epoch);
}

// Reads the collection's document and, in parallel, the chunks that have changed since the known table. Those chunks
// are useful only if the generation is still the same. The two reads share one barrier on the config server.
struct parallel_read {
  struct replica_set *config;
  const char *ns;
  const struct routing *known; // NULL = read only the collection's document
  const bson_t *row;           // NULL = there is none
  struct chunk_list newer;
  bool row_read, newer_read;
  struct error row_error, newer_error;
};

static void read_branch(struct operation *op, size_t i, void *ctx) {
  struct parallel_read *p = ctx;
  if (i == 0) {
    p->row_read = find_by_id(op, p->config, "collections", p->ns, false, &p->row, &p->row_error);
  } else {
    struct chunk_version v = chunk_map_version(p->known->chunks);
    p->newer_read =
        read_chunks(op, p->config, &p->known->collection, chunk_version_lastmod(&v), &p->newer, &p->newer_error);
  }
}

// Returns the chunk map for the collection document that was read, or NULL on failure.
[[nodiscard]] static struct chunk_map *chunks_of(struct operation *op, struct parallel_read *p, struct routing *r,
                                                 bool *incremental, struct error *err) {
  const struct collection_type *coll = &r->collection;
  *incremental = p->known && same_generation(p->known, coll);
  if (!*incremental) return load_map(op, p->config, r, err);
  r->placed_at = p->newer.placed_at > p->known->placed_at ? p->newer.placed_at : p->known->placed_at;
  if (p->newer_read) return make_map(op, coll, p->known->chunks, &p->newer, err);
  *err = p->newer_error;
  return NULL;
}

// Unsharding in place changes the row and the chunks without a new epoch (shardd/ranges/merge.c). If the row was read
// before that change and the chunks after it, the table would stay sharded, because no later version corrects it.
[[nodiscard]] static bool confirm_sharded(struct operation *op, struct parallel_read *p, struct routing *r,
                                          struct error *err) {
  const bson_t *row;
  bson_oid_t epoch;
  if (r->collection.unsplittable || chunk_map_count(r->chunks) > 1 || chunk_map_key(r->chunks)->hashed != 0)
    return true;
  if (!find_by_id(op, p->config, "collections", p->ns, false, &row, err)) return false;
  if (row && doc_oid(row, "epoch", &epoch) && bson_oid_equal(&epoch, &r->collection.epoch))
    r->collection.unsplittable = doc_bool(row, "unsplittable", false);
  return true;
}

[[nodiscard]] static struct routing *routing_of(struct operation *op, struct parallel_read *p, bool *incremental,
                                                struct error *err) {
  if (!p->row_read) {
    *err = p->row_error;
    return NULL;
  }
  struct routing *r = routing_new(p->ns);
  if (!p->row) return r; // not tracked
  r->tracked = true;
  if (collection_type_parse(r->arena, p->row, &r->collection, err)) r->chunks = chunks_of(op, p, r, incremental, err);
  if (r->chunks && confirm_sharded(op, p, r, err)) return r;
  routing_unref(r);
  return NULL;
}

// Makes one attempt to load the table. Fails with IncompatibleShardingMetadata if the documents are inconsistent.
[[nodiscard]] static struct routing *load_once(struct operation *op, struct replica_set *config, const char *ns,
                                               struct routing *known, bool *incremental, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct parallel_read p = {.config = config, .ns = ns, .known = known && known->tracked ? known : NULL};
  p.newer.arena = a;
  if (p.known) p.newer.key = chunk_map_key(p.known->chunks);
  *incremental = false;
  op_parallel(op, p.known ? 2 : 1, read_branch, &p);
  struct routing *r = routing_of(op, &p, incremental, err);
  free(p.newer.chunks);
  return r;
}

bool catalog_load_routing(struct operation *op, struct replica_set *config, const char *ns, struct routing *known,
                          struct routing **out, bool *incremental, struct error *err) {
  for (int tries = 1;; tries++) {
    *out = load_once(op, config, ns, known, incremental, err);
    if (*out) return true;
    if (err->code != ERR_IncompatibleShardingMetadata || tries == INCONSISTENT_READS_MAX) return false;
    log_warn("SHARDING", "Inconsistent chunks were read, reading them again", "namespace:s error:e", ns, err);
    known = NULL;
  }
}

bool catalog_routing_after(const struct routing *known, const bson_t *row, const bson_t *chunks, struct routing **out,
                           struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct chunk_list l = {.arena = a, .key = chunk_map_key(known->chunks)};
  struct routing *r = routing_new(known->ns);
  bool ok = collection_type_parse(r->arena, row, &r->collection, err);
  if (ok && !same_generation(known, &r->collection))
    ok = error_set(err, ERR_IncompatibleShardingMetadata, "%s was dropped and recreated during the operation",
                   known->ns);
  bson_iter_t it = doc_iter(chunks);
  while (ok && bson_iter_next(&it)) {
    const bson_t *doc = ITER_DOC(&it);
    ok = add_chunk(&l, doc, err);
  }
  r->tracked = true;
  if (ok) r->chunks = chunk_map_update(known->chunks, l.chunks, l.n, err);
  free(l.chunks);
  *out = r->chunks ? r : NULL;
  if (!r->chunks) routing_unref(r);
  return *out != NULL;
}

// --- databases, shards ---

static void fixed_database(struct arena *a, const char *db, struct database_type *out) {
  *out = (struct database_type){.name = arena_strdup(a, db), .primary = "config"};
}

bool catalog_load_database(struct operation *op, struct replica_set *config, const char *db, struct database_type *out,
                           bool *exists, struct error *err) {
  *exists = true;
  if (strcmp(db, "config") == 0 || strcmp(db, "admin") == 0) {
    fixed_database(op->arena, db, out);
    return true;
  }
  const bson_t *doc;
  // Shards reject a request that was routed by stale metadata. But no shard is contacted for a database that seems not to
  // exist, so a lagging secondary must not decide that.
  if (!find_by_id(op, config, "databases", db, true, &doc, err)) return false;
  *exists = doc != NULL;
  return !doc || database_type_parse(op->arena, doc, out, err);
}

bool catalog_load_shards(struct operation *op, struct replica_set *config, struct shard_type **out, size_t *n,
                         struct error *err) {
  const bson_t **docs;
  bson_t none = BSON_INITIALIZER;
  if (!catalog_find(op, config, "shards", &none, NULL, 0, &docs, n, err)) return false;
  *out = arena_alloc(op->arena, *n * sizeof **out);
  for (size_t i = 0; i < *n; i++) {
    if (!shard_type_parse(op->arena, docs[i], &(*out)[i], err)) return error_prefix(err, "config.shards");
  }
  return true;
}
