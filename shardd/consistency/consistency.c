// See consistency.h.
#include "shardd/consistency/consistency.h"

#include <string.h>

#include "common/base/arena_map.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/coordinated_work.h"
#include "common/sharding/shard_key.h"
#include "shardd/consistency/ranges.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/metadata/version_check.h"
#include "shardd/peer.h"

enum { PASSES = 3, BETWEEN_MS = 100 };

struct check {
  struct shard *sh;
  struct request *r;       // r->coll is NULL if all collections are checked
  struct bson_array found; // the findings that every pass so far has reported
  int passes;
  // The state of the current pass:
  struct shard_list shards;
  // For each shard, a map from a collection's name to its listCollections entry. Tracked collections are removed as
  // they are checked.
  struct map **listed;
  const bson_t **tracked;
  size_t n_tracked, at;
  struct bson_array findings;
};

// Returns {} if the field is missing.
static const bson_t *part_of(struct arena *a, const bson_t *doc, const char *name) {
  bson_t part;
  return doc_doc(doc, name, &part) ? arena_bson_view(a, bson_get_data(&part), part.len) : arena_bson(a);
}

// Runs listCollections or listIndexes on a shard, and returns its entries by name. Returns NULL on failure.
[[nodiscard]] static struct map *list(struct operation *op, const struct check *c, size_t shard, bson_t *body,
                                      struct error *err) {
  const bson_t *reply;
  BCON_APPEND(body, "cursor", "{", "batchSize", BCON_INT32(INT32_MAX), "}");
  if (!peer_call(op, c->sh, c->shards.names[shard], c->r->db, body, PEER_TIMEOUT_MS, true, &reply, err)) return NULL;
  const bson_t *cursor = part_of(op->arena, reply, "cursor");
  if (doc_i64(cursor, "id", 0))
    return error_null(err, ERR_BSONObjectTooLarge, "%s has too many collections: check them one by one", c->r->db);
  struct map *by_name = map_in_arena(op->arena);
  for (bson_iter_t it = doc_iter(part_of(op->arena, cursor, "firstBatch")); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    (void)map_puts(by_name, doc_str(doc, "name", ""), (void *)doc_copy(op->arena, doc));
  }
  return by_name;
}

// Adds {k, v} for each field of `a` that is missing in `b` or has another value there.
static void add_differences(const bson_t *a, const bson_t *b, struct bson_array *to) {
  bson_value_t other;
  for (bson_iter_t it = doc_iter(a); bson_iter_next(&it);) {
    if (doc_value(b, bson_iter_key(&it), &other) && value_compare(bson_iter_value(&it), &other) == 0) continue;
    bson_t *pair = BCON_NEW("k", BCON_UTF8(bson_iter_key(&it)), "v", BCON_ITER(&it));
    bson_array_add(to, pair);
    bson_destroy(pair);
  }
}

// --- a tracked collection ---

struct tracked {
  struct check *check;
  struct arena *arena;
  const bson_t *row;
  const char *ns, *name;
  struct map *owners;
  struct map **indexes;  // for each shard, its index specifications by name; NULL if it has no chunk
  const bson_t *options; // the options on the first shard that must have the collection
  const char *options_of;
  struct shard_key key;
  bool has_key_index;
};

static bool look_for_key(void *ctx, const void *name, size_t len, void *spec) {
  struct tracked *t = ctx;
  t->has_key_index = shard_key_leads(&t->key, part_of(t->arena, spec, "key")) && !doc_bool(spec, "sparse", false) &&
                     !doc_has(spec, "partialFilterExpression");
  return !t->has_key_index;
}

[[nodiscard]] static bool check_key_index(struct operation *op, struct tracked *t, size_t shard, struct error *err) {
  struct check *c = t->check;
  bson_t *body = doc_of_str(t->arena, "listIndexes", t->name);
  t->indexes[shard] = list(op, c, shard, body, err);
  if (!t->indexes[shard]) return false;
  if (!t->has_key_index) map_each(t->indexes[shard], look_for_key, t);
  if (!t->has_key_index && t->key.hashed < 0) // the index of a hashed key may be dropped
    finding_add(&c->findings, t->ns, "MissingShardKeyIndex", "A shard has chunks, but no index of the shard key",
                BCON_NEW("shard", BCON_UTF8(c->shards.names[shard]), "shardKey", BCON_DOCUMENT(t->key.pattern)));
  return true;
}

static void check_options(struct tracked *t, const char *shard, const bson_t *options) {
  struct bson_array differences = {.bson = arena_bson(t->arena)};
  if (!t->options) {
    t->options = options;
    t->options_of = shard;
  }
  add_differences(options, t->options, &differences);
  add_differences(t->options, options, &differences);
  if (!differences.n) return;
  finding_add(
      &t->check->findings, t->ns, "CollectionOptionsMismatch", "Shards have the collection with different options",
      BCON_NEW("options", "[", "{", "shards", "[", BCON_UTF8(t->options_of), "]", "options", BCON_DOCUMENT(t->options),
               "}", "{", "shards", "[", BCON_UTF8(shard), "]", "options", BCON_DOCUMENT(options), "}", "]"));
}

[[nodiscard]] static bool check_on_shard(struct operation *op, struct tracked *t, size_t i, struct error *err) {
  struct check *c = t->check;
  const char *shard = c->shards.names[i];
  const bson_t *local = map_removes(c->listed[i], t->name);
  bool owns = map_gets(t->owners, shard), needed = owns || !strcmp(shard, c->sh->name);
  uint8_t uuid[16] = {0}, local_uuid[16] = {0};
  if (!local && needed)
    finding_add(&c->findings, t->ns, "MissingLocalCollection",
                "The primary shard, or one with chunks, lacks the collection", BCON_NEW("shard", BCON_UTF8(shard)));
  if (!local) return true;
  (void)doc_uuid(t->row, "uuid", uuid);
  (void)doc_uuid(part_of(t->arena, local, "info"), "uuid", local_uuid);
  if (memcmp(uuid, local_uuid, sizeof uuid) != 0) {
    finding_add(&c->findings, t->ns, "CollectionUUIDMismatch", "A shard has another collection under this name",
                BCON_NEW("shard", BCON_UTF8(shard), "localUUID", BCON_BIN(BSON_SUBTYPE_UUID, local_uuid, 16), "uuid",
                         BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16)));
    return true;
  }
  if (needed) check_options(t, shard, part_of(t->arena, local, "options"));
  // An unsharded collection needs no index on its key, and a time series collection does not list its _id index.
  t->has_key_index = doc_bool(t->row, "unsplittable", false);
  return !owns || check_key_index(op, t, i, err);
}

// Compares an index across the shards, and removes it from every shard's map so that it is reported only once.
static bool check_index(void *ctx, const void *key, size_t len, void *spec) {
  struct tracked *t = ctx;
  const struct shard_list *shards = &t->check->shards;
  const char *name = doc_str(spec, "name", "");
  struct bson_array differences = {.bson = arena_bson(t->arena)};
  struct bson_array missing = {.bson = arena_bson(t->arena)};
  for (size_t i = 0; i < shards->n; i++) {
    const bson_t *other = t->indexes[i] ? map_removes(t->indexes[i], name) : spec;
    if (other) {
      add_differences(spec, other, &differences);
      add_differences(other, spec, &differences);
    } else {
      bson_array_add_str(&missing, shards->names[i]);
    }
  }
  if (missing.n || differences.n)
    finding_add(&t->check->findings, t->ns, "InconsistentIndex",
                "An index is not the same on all shards that have chunks",
                BCON_NEW("info", "{", "missingFromShards", BCON_ARRAY(missing.bson), "inconsistentProperties",
                         BCON_ARRAY(differences.bson), "indexName", BCON_UTF8(name), "}"));
  return true;
}

[[nodiscard]] static bool check_tracked(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct check *c = ctx;
  *more = c->at < c->n_tracked;
  if (!*more) return true;
  struct tracked t = {.check = c, .arena = op->arena, .row = c->tracked[c->at++], .owners = map_in_arena(op->arena)};
  t.ns = doc_str(t.row, "_id", "");
  t.name = t.ns + strlen(c->r->db) + 1;
  t.indexes = arena_zalloc(t.arena, c->shards.n * sizeof *t.indexes);
  if (c->r->coll && strcmp(c->r->coll, t.name) != 0) return true;
  if (!ranges_check(op, c->sh, t.row, t.owners, &c->findings, err) ||
      !shard_key_parse(t.arena, part_of(t.arena, t.row, "key"), &t.key, err))
    return false;
  for (size_t i = 0; i < c->shards.n; i++)
    if (!check_on_shard(op, &t, i, err)) return false;
  for (size_t i = 0; i < c->shards.n && doc_bool(c->r->body, "checkIndexes", false); i++)
    if (t.indexes[i]) map_each(t.indexes[i], check_index, &t);
  return true;
}

// --- the database ---

// Reports an untracked collection on shard c->at. Skips entries without a UUID, which are views and collections that
// are local to a member.
static bool add_misplaced(void *ctx, const void *name, size_t len, void *local) {
  struct check *c = ctx;
  struct arena *a = c->r->op->arena;
  uint8_t uuid[16];
  if (doc_uuid(part_of(a, local, "info"), "uuid", uuid))
    finding_add(
        &c->findings, arena_printf(a, "%s.%s", c->r->db, doc_str(local, "name", "")), "MisplacedCollection",
        "An untracked collection is on another shard than the primary: no router reads it",
        BCON_NEW("shard", BCON_UTF8(c->shards.names[c->at]), "localUUID", BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16)));
  return true;
}

[[nodiscard]] static bool check_database(struct operation *op, struct check *c, struct error *err) {
  if (!version_check_database(op, c->sh, c->r, c->r->db, err) || !ddl_all_shards(op, c->sh, &c->shards, err) ||
      !ddl_tracked_of(op, c->sh, c->r->db, &c->tracked, &c->n_tracked, err))
    return false;
  c->listed = arena_alloc(op->arena, c->shards.n * sizeof *c->listed);
  for (size_t i = 0; i < c->shards.n; i++) {
    bson_t *body = ARENA_BCON(op->arena, "listCollections", BCON_INT32(1), "rawData", BCON_BOOL(true));
    if (c->r->coll) BCON_APPEND(body, "filter", "{", "name", BCON_UTF8(c->r->coll), "}");
    c->listed[i] = list(op, c, i, body, err);
    if (!c->listed[i]) return false;
  }
  c->at = 0;
  if (!op_in_batches(op, check_tracked, c, err)) return false;
  for (c->at = 0; c->at < c->shards.n; c->at++)
    if (strcmp(c->shards.names[c->at], c->sh->name) != 0) map_each(c->listed[c->at], add_misplaced, c);
  return true;
}

static void keep_repeated(struct arena *a, struct check *c) {
  struct map *before = map_in_arena(a);
  for (bson_iter_t it = doc_iter(c->found.bson); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    (void)map_put(before, bson_get_data(doc), doc->len, c);
  }
  bson_reinit(c->found.bson);
  c->found = (struct bson_array){.bson = c->found.bson};
  for (bson_iter_t it = doc_iter(c->findings.bson); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (!c->passes || map_get(before, bson_get_data(doc), doc->len)) bson_array_add(&c->found, doc);
  }
}

[[nodiscard]] static bool pass(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct check *c = ctx;
  c->findings = (struct bson_array){.bson = arena_bson(op->arena)};
  if (!ddl_lock_scope(op, c->sh->ddl_locks, (struct ddl_scope){.ns = c->r->db}, err)) return false;
  bool ok = check_database(op, c, err);
  ddl_unlock_scope(c->sh->ddl_locks, c->r->db);
  if (!ok) return false;
  keep_repeated(op->arena, c);
  *more = ++c->passes < PASSES && c->found.n;
  return !*more || op_sleep(op, BETWEEN_MS, err);
}

[[nodiscard]] static bool run_check(struct request *r, bson_t *reply, struct error *err) {
  struct check c = {.sh = shard_of(r), .r = r, .found = {.bson = arena_bson(r->op->arena)}};
  COORDINATED_WORK(r->op, "consistency check", r->db);
  return shard_require_identity(c.sh, err) && op_in_batches(r->op, pass, &c, err) &&
         BSON_APPEND_ARRAY(reply, "inconsistencies", c.found.bson);
}

const struct command shardd_consistency_commands[] = {
    {"_shardsvrCheckMetadataConsistency", NULL, CMD_READ | CMD_INTERNAL, run_check,
     "Compares the catalog of a database with what the shards have."},
    {0},
};
