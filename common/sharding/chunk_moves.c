// See chunk_moves.h.
#include "common/sharding/chunk_moves.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

static bool next_move(bson_iter_t *it, bson_t *move) {
  while (bson_iter_next(it)) {
    if (!BSON_ITER_HOLDS_DOCUMENT(it)) continue;
    iter_doc(move, it);
    return true;
  }
  return false;
}

static bool read_bound(const struct chunk_map *m, struct arena *a, const bson_t *move, const char *name,
                       const bson_t **out) {
  bson_t bound;
  if (!doc_doc(move, name, &bound) || bson_count_keys(&bound) != chunk_map_key(m)->n) return false;
  *out = doc_copy(a, &bound);
  return true;
}

static struct chunk chunk_at(const struct chunk_map *m, struct arena *a, struct key bound) {
  struct chunk c;
  chunk_map_find(m, (struct shard_point){bound}, &c);
  chunk_docs(m, a, &c, &c.min_doc, &c.max_doc);
  return c;
}

// Gives the range back to its donor. After a merge, a bound of the range can lie inside a chunk, which is then cut.
[[nodiscard]] static struct chunk_map *undo(const struct chunk_map *m, const bson_t *move, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct chunk range = {.shard = doc_str(move, "from", NULL), .major = 1};
  if (!range.shard || !read_bound(m, a, move, "min", &range.min_doc) ||
      !read_bound(m, a, move, "max", &range.max_doc)) {
    return error_null(err, ERR_IncompatibleShardingMetadata, "The move %s does not fit the routing table",
                      doc_text(a, move));
  }
  range.min = bound_key(a, range.min_doc);
  range.max = bound_key(a, range.max_doc);
  struct chunk changed[3] = {range}, left = chunk_at(m, a, range.min), right = chunk_at(m, a, range.max);
  size_t n = 1;
  if (key_compare(left.min, range.min) < 0) {
    left.max = range.min;
    left.max_doc = range.min_doc;
    changed[n++] = left;
  }
  if (key_compare(right.min, range.max) < 0 && key_compare(range.max, right.max) < 0) {
    right.min = range.max;
    right.min_doc = range.max_doc;
    changed[n++] = right;
  }
  return chunk_map_update(m, changed, n, err);
}

struct chunk_map *chunk_moves_undo(struct chunk_map *current, const bson_t *moves, struct error *err) {
  struct chunk_map *m = chunk_map_ref(current);
  bson_iter_t it;
  bson_t move;
  for (bool more = bson_iter_init(&it, moves); more && m && next_move(&it, &move);) {
    struct chunk_map *earlier = undo(m, &move, err);
    chunk_map_unref(m);
    m = earlier;
  }
  return m;
}

static bool names(const bson_t *move, const char *side, const char *shard) {
  return strcmp(doc_str(move, side, ""), shard) == 0;
}

void chunk_moves_append_for(const bson_t *moves, const char *shard, bson_t *body) {
  bson_iter_t it;
  bson_t move;
  struct bson_array list = BSON_ARRAY_BEGIN(body, MOVES_FIELD);
  for (bool more = bson_iter_init(&it, moves); more && next_move(&it, &move);) {
    if (!names(&move, "from", shard) && !names(&move, "to", shard)) continue;
    bson_array_add(&list, &move);
  }
  bson_array_end(body, &list);
}

bool chunk_moves_reach(const bson_t *moves, const char *shard) {
  bson_iter_t it;
  bson_t move;
  for (bool more = bson_iter_init(&it, moves); more && next_move(&it, &move);)
    if (names(&move, "to", shard)) return true;
  return false;
}

bool chunk_moves_predate_sharding(const bson_t *moves) {
  return chunk_moves_reach(moves, "");
}
