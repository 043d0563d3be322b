// See watch.h.
#include "common/store/watch.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/store/internal.h"

void store_watch(struct store *s, struct store_watcher *w) {
  w->next = s->watchers;
  s->watchers = w;
}

void store_unwatch(struct store *s, struct store_watcher *w) {
  struct store_watcher **at = &s->watchers;
  while (*at != w) at = &(*at)->next;
  *at = w->next;
}

static bool watches(const struct store_watcher *w, const struct store_file *f) {
  return memcmp(w->collection, f->table.uuid, sizeof w->collection) == 0 &&
         (w->file ? w->file == f->table.file : f->state == FILE_ACTIVE);
}

void watchers_notify(struct store_file *f, enum watched_version version, int64_t rid) {
  for (const struct store_watcher *w = f->store->watchers; w; w = w->next) {
    sqlite3_stmt *held;
    struct key bytes;
    if (!watches(w, f) || rid >= f->table.next_rid || !table_get(&f->table, rid, &held, &bytes)) continue;
    const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
    w->see(w->ctx, version, rid, doc);
    table_cursor_back(&f->table, CURSOR_GET, held);
  }
}
