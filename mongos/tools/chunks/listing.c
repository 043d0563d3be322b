#include "mongos/tools/chunks/listing.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/election.h"
#include "mongos/tools/chunks/routers.h"

enum {
  ATTEMPTS = 3,     // if a migration commits while the shards count
  COUNT_MS = 60000, // for a shard's reply
  ROW_BYTES = 150,  // of a chunk's row without its bounds
};

struct row {
  struct chunk chunk;
  const bson_t *min, *max;
};

struct shard_part {
  const char *name;
  const struct roster_daemon *primary; // NULL if there is none
  bool asked;
  const bson_t *reply; // NULL after an error
  struct error err;
  struct array_reader ranges; // the position in the reply
};

struct listing {
  struct arena *arena;
  const struct cluster_outline *cluster;
  const struct listing_request *request;
  struct routing *routing;
  const bson_t *pattern;
  const bson_t *point;  // the shard key of request->find, or NULL
  const bson_t *prefix; // the leading fields of the shard key, unhashed, if request->find has only those, or NULL
  struct row *rows;
  size_t n_rows, capacity, bytes;
  const bson_t *rest; // the lower bound of the first chunk that is not listed, or NULL
  struct shard_part *shards;
};

bool listing_catalog_failed(struct error *err) {
  struct error cause = *err;
  return error_set(err, cause.code, "Cannot read the chunks from the config servers. %s", cause.message);
}

static bool is_sharded(const struct routing *r) {
  return r->tracked && !r->collection.unsplittable;
}

// --- the chunks ---

static void release_routing(void *routing) {
  routing_unref(routing);
}

[[nodiscard]] static bool load_routing(struct operation *op, const struct listing *l, struct routing **out,
                                       struct error *err) {
  bool incremental;
  struct routing *known = l->routing && l->routing->tracked ? l->routing : NULL;
  if (!catalog_load_routing(op, l->cluster->rt->config, l->request->ns, known, out, &incremental, err))
    return listing_catalog_failed(err);
  arena_on_free(l->arena, release_routing, *out);
  return true;
}

static void add_row(struct listing *l, struct row row) {
  ARENA_PUSH(l->arena, l->rows, l->n_rows, l->capacity, row);
  l->bytes += ROW_BYTES + row.min->len + row.max->len;
}

static bool add_chunk(void *ctx, const struct chunk *c) {
  struct listing *l = ctx;
  struct row row = {.chunk = *c};
  chunk_docs(l->routing->chunks, l->arena, c, &row.min, &row.max);
  if (l->n_rows && l->bytes > l->request->bytes)
    l->rest = row.min;
  else
    add_row(l, row);
  return !l->rest;
}

[[nodiscard]] static bool not_found(const struct listing *l, struct error *err) {
  return error_set(err, ERR_NamespaceNotFound, "There is no collection %s.", l->request->ns);
}

// An untracked collection has no chunk. Its only row covers all values of _id on the database's primary shard.
[[nodiscard]] static bool select_untracked(struct operation *op, struct listing *l, struct error *err) {
  struct database_type db;
  struct shard_key key;
  bool exists;
  bson_t *pattern = doc_of_int32(l->arena, "_id", 1);
  if (!catalog_load_database(op, l->cluster->rt->config, namespace_database(l->arena, l->request->ns), &db, &exists,
                             err))
    return listing_catalog_failed(err);
  if (!exists) return not_found(l, err);
  if (!shard_key_parse(l->arena, l->pattern = pattern, &key, err)) return false;
  add_row(l, (struct row){.chunk = {.shard = db.primary},
                          .min = shard_key_global_min(&key, l->arena),
                          .max = shard_key_global_max(&key, l->arena)});
  return true;
}

static bool find_field(const bson_t *find, const char *path, bson_iter_t *field) {
  bson_iter_t it;
  return doc_get(find, path, field) || (bson_iter_init(&it, find) && bson_iter_find_descendant(&it, path, field));
}

// Copies the shard key's fields from request->find. Fails unless they form a prefix of the key. A stored document may
// lack a field, but a missing field does not count as null here, because a misspelled name would select a wrong file.
[[nodiscard]] static bool read_prefix(const struct listing *l, const struct shard_key *key, bson_t *prefix,
                                      struct error *err) {
  const char *missing = NULL;
  bool has_gap = false;
  for (size_t i = 0; i < key->n && !has_gap; i++) {
    bson_iter_t it, field;
    if (!find_field(l->request->find, key->paths[i], &field)) {
      if (!missing) missing = key->paths[i];
      continue;
    }
    has_gap = missing != NULL;
    const bson_t *value = ITER_DOC(&field);
    if (doc_first(value, &it) && *bson_iter_key(&it) == '$')
      return error_set(err, ERR_BadValue, "--find needs a value for %s, and not a condition.", key->paths[i]);
    doc_append_iter(prefix, key->paths[i], &field);
  }
  return (!has_gap && !bson_empty(prefix)) ||
         error_set(err, ERR_BadValue, "--find needs the field %s, because the shard key of %s is %s.", missing,
                   l->request->ns, doc_text(l->arena, key->pattern));
}

// Returns the lowest or the highest shard key that begins with the first n fields. A hash is always a 64-bit integer.
static const bson_t *complete_key(struct arena *a, const struct shard_key *key, const bson_t *start, size_t n,
                                  bool highest) {
  bson_t *out = arena_bson(a);
  (void)bson_concat(out, start);
  for (size_t i = n; i < key->n; i++) {
    if (key->hashed == (int)i)
      BSON_APPEND_INT64(out, key->paths[i], highest ? INT64_MAX : INT64_MIN);
    else
      (void)(highest ? bson_append_maxkey : bson_append_minkey)(out, key->paths[i], -1);
  }
  return out;
}

// Sets the inclusive bounds of the shard keys that request->find selects.
[[nodiscard]] static bool select_keys(struct listing *l, const struct shard_key *key, const bson_t **low,
                                      const bson_t **high, struct error *err) {
  bson_t *prefix = arena_bson(l->arena), *filter = arena_bson(l->arena);
  if (!read_prefix(l, key, prefix, err)) return false;
  for (bson_iter_t it = doc_iter(prefix); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    bson_t *equality = DOC_BEGIN(filter, path);
    doc_append_iter(equality, "$eq", &it);
    bson_append_document_end(filter, equality);
  }
  struct shard_key leading = *key;
  const bson_t *start;
  leading.n = bson_count_keys(prefix);
  const struct match *m = match_parse(l->arena, filter, &(struct match_options){0}, err);
  if (!m) return false;
  if (!shard_key_of_filter(&leading, l->arena, m, &start))
    return error_set(err, ERR_BadValue, "%s is not a valid value of the shard key.",
                     doc_text(l->arena, l->request->find));
  l->point = leading.n == key->n ? start : NULL;
  l->prefix = l->point ? NULL : prefix;
  *low = complete_key(l->arena, key, start, leading.n, false);
  *high = complete_key(l->arena, key, start, leading.n, true);
  return true;
}

[[nodiscard]] static bool select_chunks(struct operation *op, struct listing *l, struct error *err) {
  const struct routing *r = l->routing;
  const bson_t *next = l->request->next;
  uint8_t uuid[16];
  bson_t from;
  l->n_rows = l->bytes = 0;
  l->rest = l->point = l->prefix = NULL;
  if (next && !(r->tracked && doc_uuid(next, "uuid", uuid) && !memcmp(uuid, r->collection.uuid, sizeof uuid) &&
                doc_doc(next, "min", &from) && shard_key_is_bound(chunk_map_key(r->chunks), &from)))
    return error_set(err, ERR_ConflictingOperationInProgress, "%s has changed while it was listed. Try again.", r->ns);
  if (!r->tracked) return select_untracked(op, l, err);
  const struct shard_key *key = chunk_map_key(r->chunks);
  const bson_t *low = shard_key_global_min(key, l->arena), *high = shard_key_global_max(key, l->arena);
  l->pattern = r->collection.key;
  if (l->request->find && is_sharded(r) && !select_keys(l, key, &low, &high, err)) return false;
  if (next) low = &from;
  chunk_map_each(r->chunks, bound_point(l->arena, low), bound_point(l->arena, high), add_chunk, l);
  return true;
}

// --- the shards ---

static const bson_t *files_request(struct arena *a, const struct listing *l, struct shard_part *part) {
  bool with_tasks = l->routing->tracked && !l->request->next && !l->point && !l->prefix;
  bson_t *body = arena_bson(a), range;
  BCON_APPEND(body, "_shardletRangeFiles", BCON_UTF8(l->request->ns), "key", BCON_DOCUMENT(l->pattern), "count",
              BCON_BOOL(true), "tasks", BCON_BOOL(with_tasks));
  if (l->routing->tracked) doc_append_uuid(body, "uuid", l->routing->collection.uuid);
  if (l->point) BSON_APPEND_DOCUMENT(body, "point", l->point);
  struct bson_array ranges = BSON_ARRAY_BEGIN(body, "ranges");
  for (const struct row *row = l->rows; row < l->rows + l->n_rows; row++) {
    if (strcmp(row->chunk.shard, part->name) != 0) continue;
    bson_array_begin_doc(&ranges, &range);
    BCON_APPEND(&range, "min", BCON_DOCUMENT(row->min), "max", BCON_DOCUMENT(row->max));
    bson_array_end_doc(&ranges, &range);
  }
  part->asked = with_tasks || ranges.n;
  bson_array_end(body, &ranges);
  return body;
}

static void explain_no_primary(const struct roster *roster, struct shard_part *part) {
  struct daemon_list members = roster_set(roster, part->name);
  bool any_available = false;
  for (size_t i = 0; i < members.n; i++) any_available |= daemon_is_available(members.items[i]);
  (void)error_set(&part->err, ERR_FailedToSatisfyReadPreference, "%s %s.", part->name,
                  any_available ? "has no primary" : "is down");
}

static void ask_shard(struct operation *op, size_t i, void *ctx) {
  struct listing *l = ctx;
  struct shard_part *part = &l->shards[i];
  const bson_t *reply;
  *part = (struct shard_part){.name = l->cluster->shards[i].name};
  const bson_t *body = files_request(op->arena, l, part);
  if (!part->asked) return;
  part->primary = election_primary(l->cluster->roster, part->name);
  if (!part->primary) {
    explain_no_primary(l->cluster->roster, part);
  } else if (daemon_call(op, part->primary, body, COUNT_MS, &reply, &part->err)) {
    part->reply = doc_copy(l->arena, reply);
    part->ranges = array_at(part->reply, "ranges");
  }
}

static struct shard_part *find_shard(const struct listing *l, const char *name) {
  for (size_t i = 0; i < l->cluster->n_shards; i++)
    if (!strcmp(l->shards[i].name, name)) return &l->shards[i];
  return NULL;
}

// Returns false if a range may have migrated or lost its file since the chunks were read.
static bool is_settled(const struct listing *l, const struct routing *now) {
  for (size_t i = 0; i < l->cluster->n_shards; i++)
    if (!l->shards[i].reply && l->shards[i].err.code == ERR_QueryPlanKilled) return false;
  if (!now->tracked || !l->routing->tracked) return now->tracked == l->routing->tracked;
  struct chunk_version before = chunk_map_version(l->routing->chunks), after = chunk_map_version(now->chunks);
  return chunk_version_compatible(&before, &after);
}

// --- the result ---

static void append_files(const bson_t *range, bson_t *row) {
  int64_t documents = 0;
  bson_t files, file;
  for (struct array_reader r = array_at(range, "files"); array_next_doc(&r, &file);)
    documents += doc_i64(&file, "documents", 0);
  BSON_APPEND_INT64(row, "documents", documents);
  BSON_APPEND_ARRAY(row, "files", doc_doc(range, "files", &files) ? &files : &(bson_t)BSON_INITIALIZER);
}

static void append_chunks(const struct listing *l, bson_t *out) {
  struct bson_array rows = BSON_ARRAY_BEGIN(out, "chunks");
  for (const struct row *row = l->rows; row < l->rows + l->n_rows; row++) {
    struct shard_part *part = find_shard(l, row->chunk.shard);
    bson_t range;
    bson_t *doc = BSON_ARRAY_BEGIN_DOC(&rows);
    BCON_APPEND(doc, "min", BCON_DOCUMENT(row->min), "max", BCON_DOCUMENT(row->max));
    if (l->routing->tracked)
      BSON_APPEND_UTF8(doc, "version", arena_printf(l->arena, "%u|%u", row->chunk.major, row->chunk.minor));
    BSON_APPEND_UTF8(doc, "shard", row->chunk.shard);
    if (row->chunk.jumbo) BSON_APPEND_BOOL(doc, "jumbo", true);
    if (part && part->reply) append_files(array_next_doc(&part->ranges, &range) ? &range : arena_bson(l->arena), doc);
    bson_array_end_doc(&rows, doc);
  }
  bson_array_end(out, &rows);
}

// During a migration, both shards have a task for the range. The task of the range's owner stands for no second copy.
static void append_copies(const struct listing *l, const char *field, bool incoming, bson_t *out) {
  struct bson_array rows = BSON_ARRAY_BEGIN(out, field);
  bson_t task, min, max;
  for (const struct shard_part *part = l->shards; part < l->shards + l->cluster->n_shards; part++) {
    if (!part->reply || !l->routing->tracked) continue;
    for (struct array_reader r = array_at(part->reply, "tasks"); array_next_doc(&r, &task);) {
      if (doc_bool(&task, "incoming", false) != incoming || !doc_doc(&task, "min", &min) ||
          !doc_doc(&task, "max", &max) ||
          chunk_map_owned_by(l->routing->chunks, bound_point(l->arena, &min), part->name))
        continue;
      bson_t *doc = BSON_ARRAY_BEGIN_DOC(&rows);
      BCON_APPEND(doc, "min", BCON_DOCUMENT(&min), "max", BCON_DOCUMENT(&max), "shard", BCON_UTF8(part->name));
      append_files(&task, doc);
      bson_array_end_doc(&rows, doc);
    }
  }
  bson_array_end(out, &rows);
}

static void append_shards(const struct listing *l, bson_t *out) {
  struct bson_array rows = {.bson = arena_bson(l->arena)};
  for (const struct shard_part *part = l->shards; part < l->shards + l->cluster->n_shards; part++) {
    const char *directory = part->reply ? doc_str(part->reply, "directory", NULL) : NULL;
    if (!part->asked || (part->reply && !directory)) continue;
    bson_t *row = ARENA_BCON(l->arena, "name", BCON_UTF8(part->name));
    if (part->primary) BSON_APPEND_UTF8(row, "primary", part->primary->name);
    if (directory)
      BSON_APPEND_UTF8(row, "directory", directory);
    else
      BSON_APPEND_UTF8(row, "error", part->err.message);
    bson_array_add(&rows, row);
    if (directory && doc_has(part->reply, "file"))
      BSON_APPEND_UTF8(out, "file", arena_printf(l->arena, "%s/%s", directory, doc_str(part->reply, "file", "")));
  }
  BSON_APPEND_ARRAY(out, "shards", rows.bson);
}

static const bson_t *next_position(const struct listing *l) {
  if (!l->rest) return NULL;
  bson_t *next = ARENA_BCON(l->arena, "ns", BCON_UTF8(l->request->ns), "min", BCON_DOCUMENT(l->rest));
  doc_append_uuid(next, "uuid", l->routing->collection.uuid);
  return next;
}

[[nodiscard]] static bool collect(struct operation *op, struct listing *l, struct error *err) {
  struct routing *now;
  if (!load_routing(op, l, &now, err)) return false;
  for (int attempt = 1;; attempt++) {
    l->routing = now;
    if (!select_chunks(op, l, err)) return false;
    if (l->cluster->n_shards) op_parallel(op, l->cluster->n_shards, ask_shard, l);
    if (attempt == ATTEMPTS) return op_check(op, err);
    if (!load_routing(op, l, &now, err)) return false;
    if (is_settled(l, now)) return true;
  }
}

bool listing_append(struct operation *op, const struct cluster_outline *cluster, const struct listing_request *request,
                    bson_t *out, const bson_t **next, struct error *err) {
  struct listing l = {.arena = op->arena, .cluster = cluster, .request = request};
  l.shards = arena_zalloc(l.arena, (cluster->n_shards + 1) * sizeof *l.shards);
  if (!collect(op, &l, err)) return false;
  if (!l.routing->tracked) {
    const struct shard_part *part = l.n_rows ? find_shard(&l, l.rows[0].chunk.shard) : NULL;
    if (!part || (part->reply && !doc_has(part->reply, "directory"))) return not_found(&l, err);
  }
  BSON_APPEND_BOOL(out, "sharded", is_sharded(l.routing));
  if (is_sharded(l.routing)) BSON_APPEND_DOCUMENT(out, "key", l.pattern);
  if (l.routing->tracked) {
    struct chunk_version v = chunk_map_version(l.routing->chunks);
    BSON_APPEND_UTF8(out, "version", arena_printf(l.arena, "%u|%u", v.major, v.minor));
  }
  if (l.prefix) BSON_APPEND_DOCUMENT(out, "prefix", l.prefix);
  append_chunks(&l, out);
  append_copies(&l, "incoming", true, out);
  append_copies(&l, "orphans", false, out);
  append_shards(&l, out);
  routers_append(op, &cluster->routers, l.routing, out);
  *next = next_position(&l);
  return true;
}
