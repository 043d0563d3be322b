// See memory_db.h.
#include "common/store/files/memory_db.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/memory.h"

enum { MAX_KEPT = 32, KEPT_MS = 1000 };

struct memory_table {
  char *name, *definition;
  bool used; // the current user has created it
};

struct memory_db {
  sqlite3 *sql;
  struct memory_pool *pool;
  struct memory_db *next; // in the pool
  struct memory_table *tables;
  size_t n_tables, tables_cap;
  int changes_before; // sqlite3_total_changes() when the current user took the connection
  bool reusable;      // a rollback leaves exactly `tables`, and all of them are empty
};

static bool run(const struct memory_db *m, const char *sql) {
  return sqlite3_exec(m->sql, sql, NULL, NULL, NULL) == SQLITE_OK;
}

// --- connections ---

static struct memory_db *open_new(struct memory_pool *pool) {
  struct memory_db *m = object_new(sizeof *m);
  m->pool = pool;
  m->reusable = true;
  if (sqlite3_open_v2(":memory:", &m->sql, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL) != SQLITE_OK ||
      !run(m, "PRAGMA page_size = 4096; PRAGMA auto_vacuum = NONE"))
    memory_exhausted(0);
  sqlite3_extended_result_codes(m->sql, 1);
  return m;
}

static void forget_table(struct memory_db *m, struct memory_table *t) {
  free(t->name);
  free(t->definition);
  *t = m->tables[--m->n_tables];
}

static void destroy(struct memory_db *m) {
  sqlite3_close_v2(m->sql);
  while (m->n_tables) forget_table(m, &m->tables[0]);
  free(m->tables);
  free(m);
}

struct memory_db *memory_db_take(struct memory_pool *pool) {
  struct memory_db *m = pool->first;
  if (!m) return open_new(pool);
  pool->first = m->next;
  pool->n--;
  m->changes_before = sqlite3_total_changes(m->sql);
  for (size_t i = 0; i < m->n_tables; i++) m->tables[i].used = false;
  return m;
}

sqlite3 *memory_db_connection(const struct memory_db *m) {
  return m->sql;
}

void memory_db_release(struct memory_db *m) {
  struct memory_pool *pool = m->pool;
  INVARIANT(!sqlite3_next_stmt(m->sql, NULL));
  if (!m->reusable || pool->n == MAX_KEPT || !run(m, "ROLLBACK")) {
    destroy(m);
    return;
  }
  m->next = pool->first;
  pool->first = m;
  pool->n++;
  pool->released_ms = clock_mono_ms();
}

void memory_pool_trim(struct memory_pool *pool, int64_t now_ms) {
  while (pool->first && now_ms - pool->released_ms >= KEPT_MS) destroy(memory_db_take(pool));
}

// --- tables ---

static struct memory_table *find_table(const struct memory_db *m, const char *name) {
  for (size_t i = 0; i < m->n_tables; i++)
    if (!strcmp(m->tables[i].name, name)) return &m->tables[i];
  return NULL;
}

// Runs and frees `sql`. The change is committed if no row has been written, so that it survives the rollback.
static bool change_schema(struct memory_db *m, char *sql) {
  bool ok = run(m, sql);
  free(sql);
  if (sqlite3_total_changes(m->sql) != m->changes_before) m->reusable = false;
  return ok && (!m->reusable || run(m, "COMMIT; BEGIN"));
}

bool memory_db_drop_table(struct memory_db *m, const char *name) {
  struct memory_table *t = find_table(m, name);
  INVARIANT(t);
  char *sql = string_new("DROP TABLE %s", name);
  forget_table(m, t);
  return change_schema(m, sql);
}

bool memory_db_create_table(struct memory_db *m, const char *name, const char *definition) {
  struct memory_table *t = find_table(m, name);
  INVARIANT(!t || !t->used);
  if (t && !strcmp(t->definition, definition)) {
    t->used = true;
    return true;
  }
  if (t && !memory_db_drop_table(m, name)) return false;
  ARRAY_PUSH(m->tables, m->n_tables, m->tables_cap,
             (struct memory_table){string_new("%s", name), string_new("%s", definition), true});
  return change_schema(m, string_new("CREATE TABLE %s %s", name, definition));
}

bool memory_db_finish(struct memory_db *m) {
  m->reusable = false;
  for (size_t i = m->n_tables; i-- > 0;)
    if (!m->tables[i].used && !memory_db_drop_table(m, m->tables[i].name)) return false;
  return true;
}
