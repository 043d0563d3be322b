// Reference counts of files. A file stays in memory while it is referenced, even if the catalog no longer lists it.
#include <stdlib.h>

#include "common/store/internal.h"

struct store_file *file_ref(struct store_file *f) {
  f->refs++;
  return f;
}

static void file_destroy(struct store_file *f) {
  if (f->forgotten) {
    f->store->n_kept -= f->kept_open;
    db_discard(&f->own_db);
  } else if (f->own_db.sql) {
    db_close(&f->own_db, false);
    store_closed(f->store, &f->own_db);
  }
  if (!f->table.prefixed) {
    if (!f->forgotten) store_remove_db(f->store, &f->own_db);
    db_free(&f->own_db);
  } else {
    table_finalize(&f->table);
  }
  table_free(&f->table);
  if (f->heir) file_unref(f->heir);
  free(f);
}

void file_unref(struct store_file *f) {
  if (--f->refs == 0) file_destroy(f);
}

struct store_file *file_now(struct store_file *f) {
  while (f->heir) f = f->heir;
  return f;
}
