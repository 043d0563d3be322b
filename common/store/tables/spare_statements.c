// See spare_statements.h.
#include "common/store/tables/spare_statements.h"

#include <string.h>

enum { MAX_SPARES = 512 };

static struct spare {
  const void *owner;
  sqlite3_stmt *statement;
} spares[MAX_SPARES]; // the oldest first
static size_t n_spares;

static sqlite3_stmt *remove_at(size_t i) {
  sqlite3_stmt *s = spares[i].statement;
  n_spares--;
  memmove(spares + i, spares + i + 1, (n_spares - i) * sizeof *spares);
  return s;
}

void spare_statements_add(const void *owner, sqlite3_stmt *s) {
  if (n_spares == MAX_SPARES) sqlite3_finalize(remove_at(0));
  spares[n_spares++] = (struct spare){owner, s};
}

sqlite3_stmt *spare_statements_take(const void *owner) {
  for (size_t i = n_spares; i-- > 0;) {
    if (spares[i].owner == owner) return remove_at(i);
  }
  return NULL;
}

void spare_statements_discard(const void *owner) {
  for (size_t i = n_spares; i-- > 0;) {
    if (spares[i].owner == owner) sqlite3_finalize(remove_at(i));
  }
}
