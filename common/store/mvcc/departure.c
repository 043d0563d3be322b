// See departure.h.
#include "common/store/mvcc/departure.h"

#include "common/bson/doc.h"
#include "common/store/change_reader.h"
#include "common/store/internal.h"

// The limit for one range. It is half of the history's usual size, so that a deletion leaves room for other changes.
enum { RANGE_BYTES = 16 << 20 };

static void give_up(struct departures *d) {
  if (d->left_at > d->lost_at) d->lost_at = d->left_at;
}

void departure_apply(struct store *s, const struct change *c) {
  struct collection_core *core = map_get(s->by_uuid, c->uuid, sizeof c->uuid);
  uint64_t left_at = c->left_at;
  if (!core || !c->has_left_at) return;
  struct departures *d = &core->departures;
  if (d->left_at != left_at) d->bytes = 0;
  d->entry = s->entry;
  d->left_at = left_at;
  if (!s->history.on || (left_at >> 32) + HISTORY_SECONDS < s->last_ts >> 32)
    give_up(d);
  else if (left_at > d->kept_at)
    d->kept_at = left_at;
}

// Returns true if the current entry deletes orphans that a view may still need.
static bool is_keeping(const struct collection_core *c) {
  return c->departures.entry == c->store->entry && c->departures.left_at > c->departures.lost_at;
}

void departure_remove_document(struct collection_core *c, int64_t rid, const bson_t *doc) {
  if (!is_keeping(c)) return;
  c->departures.bytes += sizeof(struct old_version) + doc->len;
  if (c->departures.bytes > RANGE_BYTES)
    give_up(&c->departures);
  else
    history_add(&c->store->history, c->store->entry_at, c->number, rid, doc);
}

void departure_remove_file(struct store_file *f) {
  struct collection_core *c = f->core;
  struct table *t = &f->table;
  if (!is_keeping(c)) return;
  size_t bytes = (size_t)t->bytes + (size_t)t->count * sizeof(struct old_version);
  if (c->departures.bytes + bytes > RANGE_BYTES || !file_read(f)) return give_up(&c->departures);
  sqlite3_stmt *rows = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(rows, 1, 0);
  while (db_step(t->db, rows)) {
    struct key stored = column_document(t->db, rows);
    const bson_t *doc = DOC_VIEW(stored.data, stored.len);
    departure_remove_document(c, sqlite3_column_int64(rows, 0), doc);
  }
  table_cursor_back(t, CURSOR_FORWARD, rows);
}

bool departure_is_readable(const struct collection_core *c) {
  return c->departures.kept_at > c->departures.lost_at && c->departures.kept_at > c->store->history.since;
}
