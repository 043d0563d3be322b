// Writes config.cache.*.
//
// A few changed rows are written in one log entry. A larger change is written in batches, while the collection's row
// has `refreshing: true`. A secondary that finds this flag reads the rows again later.
#include "shardd/metadata/cache_writer.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/repl/pause.h"
#include "shardd/background.h"
#include "shardd/migration/migration_documents.h"

enum {
  ENTRY_ROWS = 64, // the most changed chunks that one entry takes, besides its other changes
};

// --- Comparing the stored rows with the routing table ---

struct cached {
  bool exists, refreshing;
  bson_oid_t epoch;
  uint64_t timestamp, version;
};

static struct cached read_cached(struct shard *sh, struct arena *a, const char *ns) {
  struct cached c = {0};
  const bson_t *row;
  bson_value_t id = value_str(ns);
  if (!local_find_id(&sh->node, a, CACHE_COLLECTIONS_NS, &id, &row)) return c;
  c.exists = doc_oid(row, "epoch", &c.epoch) && doc_timestamp(row, "timestamp", &c.timestamp);
  c.refreshing = doc_bool(row, "refreshing", false);
  doc_timestamp(row, "lastRefreshedCollectionVersion", &c.version);
  return c;
}

static bool same_generation(const struct cached *c, const struct routing *r) {
  return c->exists && c->timestamp == r->collection.timestamp && bson_oid_equal(&c->epoch, &r->collection.epoch);
}

struct row {
  const bson_t *min, *max;
  const char *shard;
  uint64_t lastmod;
};

struct rows {
  struct arena *a;
  const struct chunk_map *map;
  uint64_t since;
  struct row *rows;
  size_t n, cap;
};

static bool add_newer(void *ctx, const struct chunk *c) {
  struct rows *l = ctx;
  uint64_t lastmod = (uint64_t)c->major << 32 | c->minor;
  if (lastmod <= l->since) return true;
  l->rows = arena_grow(l->a, l->rows, l->n, &l->cap, sizeof *l->rows);
  struct row *row = &l->rows[l->n++];
  *row = (struct row){.shard = arena_strdup(l->a, c->shard), .lastmod = lastmod};
  chunk_docs(l->map, l->a, c, &row->min, &row->max);
  return true;
}

static struct rows newer_rows(struct arena *a, const struct routing *r, uint64_t since) {
  struct rows l = {.a = a, .map = r->chunks, .since = since};
  chunk_map_all(r->chunks, add_newer, &l);
  return l;
}

// --- rows ---

[[nodiscard]] static bool put_collection(struct operation *op, struct shard *sh, struct write *w,
                                         const struct routing *r, bool refreshing, struct error *err) {
  const struct collection_type *t = &r->collection;
  struct chunk_version v = chunk_map_version(r->chunks);
  bson_t *row = ARENA_BCON(op->arena, "_id", BCON_UTF8(r->ns));
  doc_append_uuid(row, "uuid", t->uuid);
  BSON_APPEND_DOCUMENT(row, "key", t->key);
  BSON_APPEND_DOCUMENT(row, "defaultCollation", t->default_collation ? t->default_collation : arena_bson(op->arena));
  BSON_APPEND_BOOL(row, "unique", t->unique);
  BSON_APPEND_BOOL(row, "refreshing", refreshing);
  BSON_APPEND_OID(row, "epoch", &t->epoch);
  doc_append_ts(row, "timestamp", t->timestamp);
  // Omit the version until all rows are written, so that an incomplete cache cannot look complete after a crash.
  if (!refreshing) doc_append_ts(row, "lastRefreshedCollectionVersion", chunk_version_lastmod(&v));
  if (t->unsplittable) BSON_APPEND_BOOL(row, "unsplittable", true);
  return local_put(&sh->node, w, CACHE_COLLECTIONS_NS, row, err);
}

// Deletes the cached chunks that begin inside the row's range, because the row supersedes them.
[[nodiscard]] static bool delete_covered(struct operation *op, struct shard *sh, struct write *w, const char *ns,
                                         const struct row *row, struct error *err) {
  bson_t *filter =
      ARENA_BCON(op->arena, "_id", "{", "$gt", BCON_DOCUMENT(row->min), "$lt", BCON_DOCUMENT(row->max), "}");
  const bson_t **docs;
  size_t n = local_find(&sh->node, op->arena, ns, filter, NULL, 0, &docs);
  for (size_t i = 0; i < n; i++) {
    bson_value_t id;
    if (doc_value(docs[i], "_id", &id) && !local_delete(&sh->node, w, ns, &id, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool put_rows(struct operation *op, struct shard *sh, struct write *w, const char *ns,
                                   const struct row *rows, size_t n, bool fresh, struct error *err) {
  const char *to = cache_chunks_ns(op->arena, ns);
  for (size_t i = 0; i < n; i++) {
    bson_t *row = ARENA_BCON(op->arena, "_id", BCON_DOCUMENT(rows[i].min), "max", BCON_DOCUMENT(rows[i].max), "shard",
                             BCON_UTF8(rows[i].shard));
    doc_append_ts(row, "lastmod", rows[i].lastmod);
    if (!fresh && !delete_covered(op, sh, w, to, &rows[i], err)) return false;
    if (!local_put(&sh->node, w, to, row, err)) return false;
  }
  return true;
}

// Forgets all cached chunks at once.
static void drop_chunks(struct operation *op, struct shard *sh, struct write *w, const char *ns) {
  const struct collection *c = store_collection(sh->node.store, cache_chunks_ns(op->arena, ns));
  if (c) change_drop(write_changes(w), c->uuid, c->ns);
}

bool cache_add(struct operation *op, struct shard *sh, struct write *w, const char *ns, struct error *err) {
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  const struct routing *r = n ? n->routing : NULL;
  if (!r || !r->tracked) return true;
  struct cached c = read_cached(sh, op->arena, ns);
  struct chunk_version v = chunk_map_version(r->chunks);
  if (!same_generation(&c, r) || c.refreshing || c.version >= chunk_version_lastmod(&v)) return true;
  struct rows l = newer_rows(op->arena, r, c.version);
  if (l.n > ENTRY_ROWS) return true;
  return put_rows(op, sh, w, ns, l.rows, l.n, false, err) && put_collection(op, sh, w, r, false, err);
}

// --- flushing ---

[[nodiscard]] static bool remove_cached(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  write_atomic(w);
  bson_value_t id = value_str(ns);
  drop_chunks(op, sh, w, ns);
  return local_delete(&sh->node, w, CACHE_COLLECTIONS_NS, &id, err) && write_commit(op, w, err);
}

[[nodiscard]] static bool write_at_once(struct operation *op, struct shard *sh, const struct routing *r,
                                        const struct rows *l, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  write_atomic(w);
  return put_rows(op, sh, w, r->ns, l->rows, l->n, false, err) && put_collection(op, sh, w, r, false, err) &&
         write_commit(op, w, err);
}

[[nodiscard]] static bool write_marker(struct operation *op, struct shard *sh, const struct routing *r, bool refreshing,
                                       bool drop, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  write_atomic(w);
  if (drop) drop_chunks(op, sh, w, r->ns);
  return put_collection(op, sh, w, r, refreshing, err) && write_commit(op, w, err);
}

[[nodiscard]] static bool write_in_batches(struct operation *op, struct shard *sh, const struct routing *r,
                                           const struct rows *l, bool fresh, struct error *err) {
  if (!write_marker(op, sh, r, true, fresh, err)) return false;
  for (size_t at = 0, batch = (size_t)tunables.cached_chunk_rows; at < l->n; at += batch) {
    size_t n = BSON_MIN(l->n - at, batch);
    struct write *w = write_begin(op, sh->node.repl);
    if (!put_rows(op, sh, w, r->ns, l->rows + at, n, fresh, err) || !write_commit(op, w, err)) return false;
  }
  return write_marker(op, sh, r, false, false, err);
}

[[nodiscard]] static bool flush_routing(struct operation *op, struct shard *sh, const struct routing *r,
                                        struct error *err) {
  struct cached c = read_cached(sh, op->arena, r->ns);
  if (!r->tracked) return !c.exists || remove_cached(op, sh, r->ns, err);
  bool fresh = !same_generation(&c, r) || c.refreshing;
  struct chunk_version v = chunk_map_version(r->chunks);
  if (!fresh && c.version >= chunk_version_lastmod(&v)) return true;
  struct rows l = newer_rows(op->arena, r, fresh ? 0 : c.version);
  return fresh || l.n > (size_t)tunables.cached_chunk_rows ? write_in_batches(op, sh, r, &l, fresh, err)
                                                           : write_at_once(op, sh, r, &l, err);
}

// A secondary asks for these rows if it does not know the table of a sharded collection. If there are none, only a former
// primary can have the table. It discards that table at a critical section or a range deletion, as it does whatever it
// knew before the collection was sharded or renamed.
static bool is_unwanted(struct operation *op, struct shard *sh, const struct routing *r) {
  return r->tracked && !r->collection.unsplittable && !read_cached(sh, op->arena, r->ns).exists;
}

[[nodiscard]] static bool flush(struct operation *op, struct shard *sh, const char *ns, bool asked, struct error *err) {
  if (!mutex_lock(op, &sh->cache_writing, err)) return false;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  struct routing *r = n && n->routing ? routing_ref(n->routing) : NULL;
  bool ok = !r || (!asked && is_unwanted(op, sh, r)) || flush_routing(op, sh, r, err);
  routing_unref(r);
  mutex_unlock(&sh->cache_writing);
  return ok;
}

bool cache_flush(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  return flush(op, sh, ns, true, err);
}

bool cache_forget(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  if (!mutex_lock(op, &sh->cache_writing, err)) return false;
  bool ok = !read_cached(sh, op->arena, ns).exists || remove_cached(op, sh, ns, err);
  mutex_unlock(&sh->cache_writing);
  return ok;
}

struct flush {
  struct shard *sh;
  char ns[]; // copied
};

static void flush_in_background(struct operation *op, void *arg) {
  struct flush *f = arg;
  struct error err = {0};
  if (!repl_await_resume(op, f->sh->node.repl, &err) || !flush(op, f->sh, f->ns, false, &err))
    log_debug("SH_REFR", "Failed to write a collection's cached routing table", "namespace:s error:e", f->ns, &err);
  free(f);
}

void cache_flush_soon(struct shard *sh, const char *ns) {
  size_t len = strlen(ns) + 1;
  struct flush *f = object_new(sizeof *f + len);
  f->sh = sh;
  memcpy(f->ns, ns, len);
  background_start(sh, "cacheWriter", flush_in_background, f);
}

// Returns true if the stored row equals the cached metadata. Such a row must not be written again: a secondary discards
// its metadata whenever the row is written, and would then request yet another write.
static bool database_is_cached(struct shard *sh, struct arena *a, const char *db, const struct db_metadata *d) {
  const bson_t *row;
  bson_value_t id = value_str(db);
  if (!local_find_id(&sh->node, a, CACHE_DATABASES_NS, &id, &row)) return !d->exists;
  bson_t doc;
  struct database_version v;
  return d->exists && !strcmp(doc_str(row, "primary", ""), d->primary) && doc_doc(row, "version", &doc) &&
         database_version_parse(&doc, &v, NULL) && database_version_equal(&v, &d->version);
}

[[nodiscard]] static bool write_database(struct operation *op, struct shard *sh, const char *db, struct error *err) {
  const struct db_metadata *d = metadata_database(sh->metadata, db);
  if (!d || database_is_cached(sh, op->arena, db, d)) return true;
  bson_value_t id = value_str(db);
  if (!d->exists) return local_delete_now(op, &sh->node, CACHE_DATABASES_NS, &id, err);
  bson_t *row = ARENA_BCON(op->arena, "_id", BCON_UTF8(db), "primary", BCON_UTF8(d->primary));
  database_version_append(row, "version", &d->version);
  return local_put_now(op, &sh->node, CACHE_DATABASES_NS, row, err);
}

bool cache_flush_database(struct operation *op, struct shard *sh, const char *db, bool *written, struct error *err) {
  if (!mutex_lock(op, &sh->cache_writing, err)) return false;
  *written = !metadata_database_blocked(sh->metadata, db);
  bool ok = !*written || write_database(op, sh, db, err);
  mutex_unlock(&sh->cache_writing);
  return ok;
}

bool cache_forget_database(struct operation *op, struct shard *sh, const char *db, struct error *err) {
  bson_value_t id = value_str(db);
  if (!mutex_lock(op, &sh->cache_writing, err)) return false; // waits for a flush that began before the block
  bool ok = local_delete_now(op, &sh->node, CACHE_DATABASES_NS, &id, err);
  mutex_unlock(&sh->cache_writing);
  return ok;
}
