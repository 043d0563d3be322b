// The errors, the statements and the meta table of a database. See db.h.
#include <stdarg.h>
#include <stdlib.h>

#include "common/base/log.h"
#include "common/store/files/db.h"

struct cached_statement {
  const char *sql;
  sqlite3_stmt *statement;
  struct cached_statement *next;
};

// --- errors ---

const char *db_advice(int code) {
  switch (code & 0xff) {
  case SQLITE_FULL: return "the disk is full: free some space and start again, nothing acknowledged is lost";
  case SQLITE_IOERR: return "the device fails: check it (dmesg) and start again, nothing acknowledged is lost";
  case SQLITE_CORRUPT:
  case SQLITE_NOTADB:
    return "the file is damaged: restore the data directory, or empty it and let this member sync from its set";
  case SQLITE_BUSY:
  case SQLITE_LOCKED: return "another process keeps the file locked: stop it and start again";
  case SQLITE_READONLY:
  case SQLITE_PERM:
  case SQLITE_CANTOPEN: return "make the file and its directory writable for this process's user and start again";
  case SQLITE_NOMEM: return "no memory left: give the process more, or less cache";
  default: return "this is a fault in the program: please report it with this line";
  }
}

void db_fatal(const struct db *d, const char *operation) {
  int code = d->sql ? sqlite3_extended_errcode(d->sql) : SQLITE_CANTOPEN;
  log_fatal("STORAGE", "SQLite failed; exiting", "path:s operation:s code:d error:s advice:s", d->path, operation, code,
            d->sql ? sqlite3_errmsg(d->sql) : "not open", db_advice(code));
}

// --- statements ---

sqlite3_stmt *db_prepare(struct db *d, const char *sql) {
  sqlite3_stmt *s = NULL;
  if (sqlite3_prepare_v3(d->sql, sql, -1, SQLITE_PREPARE_PERSISTENT, &s, NULL) != SQLITE_OK) db_fatal(d, sql);
  return s;
}

sqlite3_stmt *db_preparef(struct db *d, const char *fmt, ...) {
  va_list ap;
  va_start(ap, fmt);
  char *sql = sqlite3_vmprintf(fmt, ap);
  va_end(ap);
  sqlite3_stmt *s = db_prepare(d, sql ? sql : "");
  sqlite3_free(sql);
  return s;
}

void db_exec(struct db *d, const char *sql) {
  if (sqlite3_exec(d->sql, sql, NULL, NULL, NULL) != SQLITE_OK) db_fatal(d, sql);
}

void db_execf(struct db *d, const char *fmt, ...) {
  va_list ap;
  va_start(ap, fmt);
  char *sql = sqlite3_vmprintf(fmt, ap);
  va_end(ap);
  db_exec(d, sql ? sql : "");
  sqlite3_free(sql);
}

void db_create_table(struct db *d, const char *name, const char *definition) {
  if (!d->in_memory)
    db_execf(d, "CREATE TABLE %s %s", name, definition);
  else if (!memory_db_create_table(d->in_memory, name, definition))
    db_fatal(d, "creating a table");
}

void db_drop_table(struct db *d, const char *name) {
  if (!d->in_memory)
    db_execf(d, "DROP TABLE %s", name);
  else if (!memory_db_drop_table(d->in_memory, name))
    db_fatal(d, "dropping a table");
}

sqlite3_stmt *db_cached(struct db *d, const char *sql) {
  for (const struct cached_statement *c = d->cached; c; c = c->next)
    if (c->sql == sql) return c->statement;
  struct cached_statement *c = object_new(sizeof *c);
  *c = (struct cached_statement){.sql = sql, .statement = db_prepare(d, sql), .next = d->cached};
  d->cached = c;
  return c->statement;
}

void db_finalize_cached(struct db *d) {
  while (d->cached) {
    struct cached_statement *c = d->cached;
    d->cached = c->next;
    sqlite3_finalize(c->statement);
    free(c);
  }
}

void db_do(struct db *d, const char *sql, const char *types, ...) {
  sqlite3_stmt *s = db_cached(d, sql);
  va_list ap;
  va_start(ap, types);
  for (int n = 1; types[n - 1]; n++) {
    switch (types[n - 1]) {
    case 'i': sqlite3_bind_int64(s, n, va_arg(ap, int64_t)); break;
    case 't': sqlite3_bind_text(s, n, va_arg(ap, const char *), -1, SQLITE_STATIC); break;
    case 'k': bind_key(s, n, va_arg(ap, struct key)); break;
    default: {
      const bson_t *doc = va_arg(ap, const bson_t *);
      bind_blob(s, n, bson_get_data(doc), doc->len);
    }
    }
  }
  va_end(ap);
  db_run(d, s);
}

bool db_step(struct db *d, sqlite3_stmt *s) {
  int rc = sqlite3_step(s);
  if (rc == SQLITE_ROW) return true;
  if (rc != SQLITE_DONE) db_fatal(d, sqlite3_sql(s));
  return false;
}

void db_run(struct db *d, sqlite3_stmt *s) {
  while (db_step(d, s)) continue;
  sqlite3_reset(s);
}

bool db_run_unique(struct db *d, sqlite3_stmt *s) {
  int rc = sqlite3_step(s);
  if (rc != SQLITE_DONE && (rc & 0xff) != SQLITE_CONSTRAINT) db_fatal(d, sqlite3_sql(s));
  sqlite3_reset(s);
  return rc == SQLITE_DONE;
}

void bind_blob(sqlite3_stmt *s, int n, const void *data, size_t len) {
  // A NULL pointer would bind NULL instead of a blob of no bytes.
  sqlite3_bind_blob64(s, n, data ? data : "", len, SQLITE_STATIC);
}

void bind_key(sqlite3_stmt *s, int n, struct key k) {
  bind_blob(s, n, k.data, k.len);
}

struct key column_key(sqlite3_stmt *s, int n) {
  sqlite3_value *value = sqlite3_column_value(s, n); // needs no protection, because the connection has no mutex
  const void *data = sqlite3_value_blob(value);
  return (struct key){.data = data ? data : "", .len = (size_t)sqlite3_value_bytes(value)};
}

// --- meta ---

int64_t db_meta_i64(struct db *d, const char *name, int64_t otherwise) {
  sqlite3_reset(d->get_meta);
  sqlite3_bind_text(d->get_meta, 1, name, -1, SQLITE_TRANSIENT);
  int64_t value = db_step(d, d->get_meta) ? sqlite3_column_int64(d->get_meta, 0) : otherwise;
  sqlite3_reset(d->get_meta);
  return value;
}

struct key db_meta_blob(struct db *d, const char *name) {
  sqlite3_reset(d->get_meta);
  sqlite3_bind_text(d->get_meta, 1, name, -1, SQLITE_TRANSIENT);
  return db_step(d, d->get_meta) ? column_key(d->get_meta, 0) : (struct key){0};
}

void db_meta_set_i64(struct db *d, const char *name, int64_t value) {
  sqlite3_bind_text(d->set_meta, 1, name, -1, SQLITE_STATIC);
  sqlite3_bind_int64(d->set_meta, 2, value);
  db_run(d, d->set_meta);
}

void db_meta_set_blob(struct db *d, const char *name, const void *data, size_t len) {
  sqlite3_bind_text(d->set_meta, 1, name, -1, SQLITE_STATIC);
  bind_blob(d->set_meta, 2, data, len);
  db_run(d, d->set_meta);
}

void db_meta_remove(struct db *d, const char *name) {
  db_do(d, "DELETE FROM meta WHERE name = ?", "t", name);
}
