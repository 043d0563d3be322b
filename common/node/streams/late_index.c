// The summary of decision times in the log. See late_index.h.
#include "common/node/streams/late_index.h"

#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"

struct late_index {
  struct node *node;
  struct map *earliest; // block number -> struct block
  uint64_t known_from;  // the summary covers the entries from this index on; 0 = none yet
};

struct late_index *late_index_new(struct node *n) {
  struct late_index *x = object_new(sizeof *x);
  x->node = n;
  x->earliest = map_new();
  return x;
}

void late_index_free(struct late_index *x) {
  if (x) map_free(x->earliest, free);
  free(x);
}

void late_index_reset(struct late_index *x) {
  map_free(x->earliest, free);
  x->earliest = map_new();
  x->known_from = 0;
}

struct block {
  uint64_t number, earliest;
};

static uint64_t block_of(uint64_t index) {
  return index / (uint64_t)tunables.late_block_entries;
}

static bool drop_if_cut(void *ctx, const void *key, size_t len, void *value) {
  struct late_index *x = ctx;
  const struct block *b = value;
  uint64_t first, last;
  repl_log_bounds(x->node->repl, &first, &last);
  if (b->number < block_of(first)) free(map_remove(x->earliest, key, len));
  return true;
}

static void note(struct late_index *x, uint64_t index, const bson_t *entry) {
  uint64_t decided, number = block_of(index);
  if (!doc_timestamp(entry, "at", &decided)) return;
  struct block *b = map_get(x->earliest, &number, sizeof number);
  if (!b) {
    // node->repl is not set while the log is replayed at startup.
    if (x->node->repl) map_each(x->earliest, drop_if_cut, x);
    b = object_new(sizeof *b);
    *b = (struct block){number, decided};
    (void)map_put(x->earliest, &number, sizeof number, b);
  }
  if (decided < b->earliest) b->earliest = decided;
}

void late_index_applied(struct late_index *x, uint64_t index, const bson_t *entry) {
  if (!x->known_from) x->known_from = index;
  note(x, index, entry);
}

static bool note_older(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct late_index *x = ctx;
  note(x, index, entry);
  return index < x->known_from;
}

bool late_index_end(struct operation *op, struct late_index *x, uint64_t from, uint64_t time, uint64_t *end,
                    struct error *err) {
  uint64_t first, last;
  repl_log_bounds(x->node->repl, &first, &last);
  if (!x->known_from) x->known_from = last + 1;
  if (from < x->known_from && !repl_read_log(op, x->node->repl, from, note_older, x, err)) return false;
  if (from < x->known_from) x->known_from = from;
  *end = from;
  for (uint64_t number = block_of(from); number <= block_of(last); number++) {
    const struct block *b = map_get(x->earliest, &number, sizeof number);
    if (b && b->earliest <= time) *end = (number + 1) * (uint64_t)tunables.late_block_entries;
  }
  return true;
}
