// Removes the rows of ids files that name a removed file. store_tick() does this in slices.
//
// Such rows are harmless, because every reader recognizes them as stale. The purge is therefore not logged, and each
// member runs it independently.
#include <stdlib.h>
#include <string.h>

#include "common/store/internal.h"

enum { PURGE_ROWS = 2000 }; // the rows that one slice examines, which takes about a millisecond

struct purge {
  uint8_t uuid[16];
  int64_t up_to;  // this pass covers the rows of stale_ids up to this number
  struct buf key; // of the last row seen
  int64_t file, rid;
};

static struct purge *next_pass(struct store *s) {
  sqlite3_stmt *q = db_prepare(&s->catalog, "SELECT uuid, max(n) FROM stale_ids GROUP BY uuid LIMIT 1");
  db_read(&s->catalog);
  struct purge *p = NULL;
  if (db_step(&s->catalog, q) && column_key(q, 0).len == 16) {
    p = object_new(sizeof *p);
    memcpy(p->uuid, column_key(q, 0).data, 16);
    p->up_to = sqlite3_column_int64(q, 1);
  }
  sqlite3_finalize(q);
  return p;
}

void ids_purge_free(struct purge *p) {
  if (!p) return;
  buf_free(&p->key);
  free(p);
}

static void end_pass(struct store *s) {
  struct purge *p = s->purge;
  db_write(&s->catalog);
  db_do(&s->catalog, "DELETE FROM stale_ids WHERE uuid = ? AND n <= ?", "ki", (struct key){.data = p->uuid, .len = 16},
        p->up_to);
  ids_purge_free(p);
  s->purge = NULL;
}

// Purges the next slice of rows. Returns true if more rows follow.
static bool purge_rows(struct collection_core *c, struct purge *p) {
  if (!ids_read(c)) return false;
  db_write(&c->ids->db);
  sqlite3_stmt *q = ids_cursor(c->ids, IDS_FORWARD);
  bind_key(q, 1, (struct key){.data = p->key.data, .len = p->key.len});
  sqlite3_bind_int64(q, 2, p->file);
  sqlite3_bind_int64(q, 3, p->rid);
  bind_key(q, 4, KEY_ABOVE_ALL);
  // Collect the stale rows first, because the table must not change under an open cursor.
  struct arena *a = arena_new();
  struct stale_row {
    struct key key;
    uint32_t file;
    int64_t rid;
  } *stale = arena_alloc(a, PURGE_ROWS * sizeof *stale);
  size_t n = 0, seen = 0;
  while (seen < PURGE_ROWS && db_step(&c->ids->db, q)) {
    struct key key = column_key(q, 0);
    uint32_t file = (uint32_t)sqlite3_column_int64(q, 1);
    if (++seen == PURGE_ROWS) break; // This row is the first of the next slice.
    if (core_file(c, file)) continue;
    stale[n++] = (struct stale_row){{arena_memdup(a, key.data, key.len), key.len}, file, sqlite3_column_int64(q, 2)};
  }
  if (seen == PURGE_ROWS) {
    struct key key = column_key(q, 0);
    buf_set(&p->key, key.data, key.len);
    p->file = sqlite3_column_int64(q, 1);
    p->rid = sqlite3_column_int64(q, 2) - 1;
  }
  ids_cursor_back(c->ids, IDS_FORWARD, q);
  for (size_t i = 0; i < n; i++) ids_erase(c->ids, stale[i].key, stale[i].file, stale[i].rid);
  // A crash can restore a catalog that still lists those files. The member must then serve no reads until the replay
  // has removed them again, so the ids file records the current applied index.
  if (n && c->ids->db.applied < c->store->applied) c->ids->db.applied = c->store->applied;
  arena_free(a);
  return seen == PURGE_ROWS;
}

void ids_purge(struct store *s) {
  if (!s->stale_ids || !s->replayed) return;
  if (!s->purge) {
    s->purge = next_pass(s);
    s->stale_ids = s->purge != NULL;
    if (!s->purge) return;
  }
  struct collection_core *c = map_get(s->by_uuid, s->purge->uuid, 16);
  if (!c || !purge_rows(c, s->purge)) end_pass(s);
}
