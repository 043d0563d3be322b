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
  // The older entries from `older_from` up to `older_next` have been read, but not yet those after them. 0 = none.
  uint64_t older_from, older_next;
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
  x->known_from = x->older_from = 0;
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

struct older_step {
  struct late_index *x;
  uint64_t next; // 0 = the read has reached the end of the log
  size_t bytes;
};

static bool note_older(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  enum { STEP_BYTES = 1 << 20 };
  struct older_step *s = ctx;
  note(s->x, index, entry);
  s->bytes += entry->len;
  if (index + 1 >= s->x->known_from || s->bytes >= STEP_BYTES) s->next = index + 1;
  return !s->next;
}

// Continues to read the older entries. The progress is shared, so it outlasts a stream whose client has given up.
[[nodiscard]] static bool read_older(struct operation *op, struct late_index *x, uint64_t from, uint64_t first,
                                     struct error *err) {
  if (!x->older_from || x->older_next < first) x->older_from = x->older_next = from;
  uint64_t begun = x->older_from;
  struct older_step s = {x};
  if (!repl_read_log(op, x->node->repl, x->older_next, note_older, &s, err)) return false;
  if (x->older_from != begun) return true; // another stream has finished these entries
  x->older_next = s.next ? BSON_MAX(x->older_next, s.next) : x->known_from;
  if (x->older_next < x->known_from) return true;
  x->known_from = begun;
  x->older_from = 0;
  return true;
}

bool late_index_end(struct operation *op, struct late_index *x, uint64_t from, uint64_t time, uint64_t *end,
                    struct error *err) {
  uint64_t first, last;
  repl_log_bounds(x->node->repl, &first, &last);
  if (!x->known_from) x->known_from = last + 1;
  if (from < x->known_from && !read_older(op, x, from, first, err)) return false;
  *end = 0;
  if (from < x->known_from) return true;
  *end = from;
  for (uint64_t number = block_of(from); number <= block_of(last); number++) {
    const struct block *b = map_get(x->earliest, &number, sizeof number);
    if (b && b->earliest <= time) *end = (number + 1) * (uint64_t)tunables.late_block_entries;
  }
  return true;
}
