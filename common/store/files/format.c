// See format.h.
#include "common/store/files/format.h"

#include "common/store/files/disk_space.h"
#include "common/store/internal.h"

int64_t store_format(struct store *s) {
  return db_meta_i64(&s->catalog, "format", STORE_FORMAT);
}

void store_raise_format(struct store *s, int64_t format) {
  if (store_format(s) >= format) return;
  scans_save_all(s);
  db_write(&s->catalog);
  db_meta_set_i64(&s->catalog, "format", format);
  if (!store_may_commit(s)) return;
  db_commit(&s->catalog);
  db_sync_wal(&s->catalog);
}
