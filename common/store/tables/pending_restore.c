// Computes the pending rows of a loaded file from its newest documents. See pending_rows.h.
#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/store/tables/table.h"

static void restore_document(struct table_index *i, struct arena *a, int64_t rid, const bson_t *doc) {
  struct index_keys keys;
  int32_t failed;
  table_keys(i, a, doc, &keys, &failed);
  pending_rows_charge(&i->pending, &keys, doc->len);
  for (size_t n = 0; n < keys.n; n++) {
    if (keys.keys[n].len <= ROW_SET_KEY_BYTES) (void)row_set_add(i->pending.set, (struct index_row){keys.keys[n], rid});
  }
  arena_reset(a);
}

static void restore_documents(struct table *t, int64_t first_rid) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  sqlite3_stmt *s = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(s, 1, first_rid - 1);
  while (db_step(t->db, s)) {
    int64_t rid = sqlite3_column_int64(s, 0);
    struct key bytes = column_document(t->db, s);
    const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
    for (size_t n = 0; n < t->n_indexes; n++) {
      struct table_index *i = t->indexes[n];
      if (i->pending.set && rid >= i->pending.first_rid) restore_document(i, a, rid, doc);
    }
  }
  table_cursor_back(t, CURSOR_FORWARD, s);
}

void pending_rows_restore(struct table *t) {
  int64_t first_rid = INT64_MAX;
  // The result must not depend on the memory limit of the command that happens to open the file.
  struct memory_account *account = memory_charge_to(NULL);
  for (size_t n = 0; n < t->n_indexes; n++) {
    struct pending_rows *p = &t->indexes[n]->pending;
    if (!p->first_rid || t->indexes[n]->outdated) continue;
    INVARIANT(!p->set);
    pending_rows_open(p);
    if (p->first_rid < first_rid) first_rid = p->first_rid;
  }
  if (first_rid != INT64_MAX) restore_documents(t, first_rid);
  memory_charge_to(account);
}
