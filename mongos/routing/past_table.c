// See past_table.h.
#include "mongos/routing/past_table.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/sharding/chunk_moves.h"
#include "mongos/routing/shard_call.h"

enum { CACHED_TABLES = 16 };

struct entry {
  struct arena *arena; // holds the entry
  size_t refs;
  uint64_t time;
  struct past_table table;
};

struct past_tables {
  struct entry *entries[CACHED_TABLES];
  size_t added; // the oldest entry is replaced first
};

static void entry_unref(void *entry) {
  struct entry *e = entry;
  if (e == NULL || --e->refs > 0) return;
  chunk_map_unref(e->table.chunks);
  arena_free(e->arena);
}

static void release_all(void *cache) {
  for (size_t i = 0; i < CACHED_TABLES; i++) entry_unref(((struct past_tables *)cache)->entries[i]);
}

static struct entry *find_cached(const struct past_tables *cache, uint64_t time) {
  for (size_t i = 0; cache != NULL && i < CACHED_TABLES; i++)
    if (cache->entries[i] != NULL && cache->entries[i]->time == time) return cache->entries[i];
  return NULL;
}

// Takes over the caller's reference.
static void add_cached(struct routing *routing, struct entry *e) {
  if (routing->past == NULL) {
    routing->past = arena_zalloc(routing->arena, sizeof *routing->past);
    arena_on_free(routing->arena, release_all, routing->past);
  }
  struct entry **slot = &routing->past->entries[routing->past->added++ % CACHED_TABLES];
  entry_unref(*slot);
  *slot = e;
}

// Adds the move that gives all keys to `shard`, for a collection whose first chunks were placed on several shards.
static void add_origin(struct arena *a, const struct shard_key *key, const char *shard, bson_t *moves) {
  struct bson_array list = bson_array_resume(moves);
  BCON_APPEND(list.bson, BCON_UTF8(bson_array_next_key(&list)), "{", "min", BCON_DOCUMENT(shard_key_global_min(key, a)),
              "max", BCON_DOCUMENT(shard_key_global_max(key, a)), "from", BCON_UTF8(shard), "}");
}

[[nodiscard]] static bool build(struct entry *e, const struct routing *routing, const bson_t *reply,
                                struct error *err) {
  bson_t listed, *moves = arena_bson(e->arena);
  if (doc_doc(reply, "moves", &listed)) bson_concat(moves, &listed);
  struct chunk_map *m = chunk_moves_undo(routing->chunks, moves, err);
  const char *primary = doc_str(reply, "untrackedOn", NULL);
  if (m != NULL && primary != NULL && chunk_map_shard_count(m, primary) != chunk_map_count(m)) {
    chunk_map_unref(m);
    add_origin(e->arena, chunk_map_key(routing->chunks), primary, moves);
    m = chunk_moves_undo(routing->chunks, moves, err);
  }
  e->table = (struct past_table){.chunks = m, .moves = moves};
  return m != NULL;
}

[[nodiscard]] static struct entry *load(struct operation *op, struct router *rt, struct routing *routing, uint64_t time,
                                        struct error *err) {
  const bson_t *reply;
  bson_t *command = ARENA_BCON(op->arena, "_configsvrGetChunkMoves", BCON_UTF8(routing->ns), "epoch",
                               BCON_OID(&routing->collection.epoch));
  doc_append_ts(command, "after", time);
  if (!config_call(op, rt, "admin", command, true, &reply, err)) return NULL;
  struct arena *a = arena_new();
  struct entry *e = arena_zalloc(a, sizeof *e);
  *e = (struct entry){.arena = a, .refs = 1, .time = time};
  if (!build(e, routing, reply, err)) {
    entry_unref(e);
    return NULL;
  }
  add_cached(routing, e);
  return e;
}

bool past_table_get(struct operation *op, struct router *rt, struct routing *routing, uint64_t time,
                    struct past_table *out, struct error *err) {
  // If the table misses a migration before `time`, the donor rejects its version and the router refreshes it.
  if (routing->placed_at <= time) {
    *out = (struct past_table){.chunks = routing->chunks, .moves = arena_bson(op->arena)};
    return true;
  }
  struct entry *e = find_cached(routing->past, time);
  if (e == NULL) e = load(op, rt, routing, time, err);
  if (e == NULL) return false;
  e->refs++;
  arena_on_free(op->arena, entry_unref, e);
  *out = e->table;
  return true;
}
