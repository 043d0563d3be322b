#include "common/node/crud/local_database.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/net/loop/work.h"
#include "common/node/crud/delete_step.h"
#include "common/node/crud/update_step.h"
#include "common/node/internal.h"
#include "common/query/index/index_form.h"
#include "proto/reply.h"

enum { MOST_BYTES = 16 * 1024 * 1024 };

struct own {
  char *ns;
  bson_t *doc;
};

struct own_documents {
  char *path; // the file, which is a sequence of {ns, doc} documents
  struct own *all;
  size_t n, cap, bytes;
  struct map *ids; // the set of the namespaces and _ids in `all`; the values are unused
  // A statement holds this mutex, also while it yields. Readers do not need it, because they copy the documents without
  // yielding.
  struct mutex changing;
  struct mutex saving;
};

// --- in memory ---

static void id_key(struct buf *to, const char *ns, const bson_t *doc) {
  bson_value_t id;
  if (!document_id(doc, &id)) id = value_null();
  buf_add(to, ns, strlen(ns) + 1);
  key_append(to, &id, false);
}

static bool has_id(const struct own_documents *d, const char *ns, const bson_t *doc) {
  __attribute__((cleanup(buf_cleanup))) struct buf key = {0};
  id_key(&key, ns, doc);
  return map_get(d->ids, key.data, key.len) != NULL;
}

static void add(struct own_documents *d, const char *ns, const bson_t *doc) {
  __attribute__((cleanup(buf_cleanup))) struct buf key = {0};
  id_key(&key, ns, doc);
  (void)map_put(d->ids, key.data, key.len, d);
  ARRAY_PUSH(d->all, d->n, d->cap, (struct own){.ns = bson_strdup(ns), .doc = bson_copy(doc)});
  d->bytes += doc->len;
}

static void replace(struct own_documents *d, struct own *o, const bson_t *doc) {
  d->bytes += doc->len - o->doc->len;
  bson_destroy(o->doc);
  o->doc = bson_copy(doc);
}

// Removes the namespace's documents whose positions are set in `chosen`, or all of them if it is NULL. Returns their
// number.
static size_t take_out(struct own_documents *d, const char *ns, const bool *chosen) {
  size_t kept = 0, n = d->n;
  for (size_t i = 0; i < n; i++) {
    struct own o = d->all[i];
    if (strcmp(o.ns, ns) != 0 || (chosen && !chosen[i])) {
      d->all[kept++] = o;
      continue;
    }
    __attribute__((cleanup(buf_cleanup))) struct buf key = {0};
    id_key(&key, ns, o.doc);
    (void)map_remove(d->ids, key.data, key.len);
    d->bytes -= o.doc->len;
    bson_free(o.ns);
    bson_destroy(o.doc);
  }
  d->n = kept;
  return n - kept;
}

size_t own_documents_list(const struct node *n, struct arena *a, const char *ns, const bson_t ***docs) {
  const struct own_documents *d = n->own->documents;
  size_t found = 0;
  *docs = arena_alloc(a, (d->n + 1) * sizeof **docs);
  for (size_t i = 0; i < d->n; i++) {
    if (!strcmp(d->all[i].ns, ns)) (*docs)[found++] = doc_copy(a, d->all[i].doc);
  }
  return found;
}

void own_documents_each(const struct node *n, void (*fn)(void *ctx, const char *name), void *ctx) {
  const struct own_documents *d = n->own->documents;
  struct map *seen = map_new();
  for (size_t i = 0; i < d->n; i++) {
    if (map_gets(seen, d->all[i].ns)) continue;
    map_puts(seen, d->all[i].ns, d->all[i].ns);
    fn(ctx, strchr(d->all[i].ns, '.') + 1);
  }
  map_free(seen, NULL);
}

// --- on disk ---

static bool read_all(struct own_documents *d, const struct buf *from) {
  bson_t doc;
  uint32_t len;
  for (size_t at = 0; at < from->len; at += len) {
    if (from->len - at < sizeof len) return false;
    memcpy(&len, from->data + at, sizeof len);
    if (len > from->len - at || !doc_validate(from->data + at, len, NULL)) return false;
    const bson_t *row = DOC_VIEW(from->data + at, len);
    if (!doc_doc(row, "doc", &doc)) return false;
    add(d, doc_str(row, "ns", "local.unknown"), &doc);
  }
  return true;
}

struct own_documents *own_documents_open(const char *dbpath, struct error *err) {
  struct own_documents *d = object_new(sizeof *d);
  __attribute__((cleanup(buf_cleanup))) struct buf bytes = {0};
  d->path = bson_strdup_printf("%s/local.bson", dbpath);
  d->ids = map_new();
  int fd = open(d->path, O_RDONLY | O_CLOEXEC);
  // An unreadable file must not count as empty, because the next write would replace it.
  ssize_t n = fd < 0 && errno != ENOENT ? -1 : 0;
  while (fd >= 0 && (n = read(fd, buf_reserve(&bytes, 65536), 65536)) > 0) bytes.len += (size_t)n;
  if (fd >= 0) (void)close(fd);
  if (n == 0 && read_all(d, &bytes)) return d;
  (void)error_set(
      err, ERR_InvalidPath,
      "cannot read %s: check its permissions, or remove it if you do not need the contents of the database local",
      d->path);
  own_documents_free(d);
  return NULL;
}

void own_documents_free(struct own_documents *d) {
  if (!d) return;
  for (size_t i = 0; i < d->n; i++) {
    bson_free(d->all[i].ns);
    bson_destroy(d->all[i].doc);
  }
  free(d->all);
  map_free(d->ids, NULL);
  bson_free(d->path);
  free(d);
}

struct saving {
  const char *path;
  struct buf bytes;
  int failed; // errno
};

// Syncs the file's directory, so that its new name is durable.
static bool sync_folder(const char *path) {
  char folder[4096];
  (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
  int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  bool ok = fd >= 0 && fsync(fd) == 0;
  if (fd >= 0) (void)close(fd);
  return ok;
}

// Writes a temporary file and renames it, so the old file stays intact until the new one is complete.
static void save_file(void *arg) {
  struct saving *s = arg;
  char fresh[4096];
  (void)snprintf(fresh, sizeof fresh, "%s.new", s->path);
  int fd = open(fresh, O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
  bool ok = fd >= 0;
  for (size_t at = 0; ok && at < s->bytes.len;) {
    ssize_t n = write(fd, s->bytes.data + at, s->bytes.len - at);
    ok = n > 0;
    if (ok) at += (size_t)n;
  }
  ok = ok && fsync(fd) == 0;
  if (!ok) s->failed = errno ? errno : EIO;
  if (fd >= 0) (void)close(fd);
  if (ok && (rename(fresh, s->path) != 0 || !sync_folder(s->path))) s->failed = errno;
}

// invariant: when a write is acknowledged, the file contains it and all earlier writes.
[[nodiscard]] static bool save(struct operation *op, struct own_documents *d, struct error *err) {
  struct saving s = {.path = d->path};
  if (!mutex_lock(op, &d->saving, err)) return false;
  for (size_t i = 0; i < d->n; i++) {
    bson_t row = BSON_INITIALIZER;
    BSON_APPEND_UTF8(&row, "ns", d->all[i].ns);
    BSON_APPEND_DOCUMENT(&row, "doc", d->all[i].doc);
    buf_add(&s.bytes, bson_get_data(&row), row.len);
    bson_destroy(&row);
  }
  op_run_in_pool(op, save_file, &s);
  mutex_unlock(&d->saving);
  buf_free(&s.bytes);
  return !s.failed || error_set(err, ERR_OutOfDiskSpace, "cannot write %s: %s", d->path, strerror(s.failed));
}

// --- the commands ---

struct result {
  struct request *r;
  struct own_documents *documents;
  struct arena *arena;
  bson_t *errors;
  uint32_t n_errors;
  struct bson_array upserted;
  int32_t n, modified;
};

[[nodiscard]] static bool check_room(const struct own_documents *d, const bson_t *doc, struct error *err) {
  return d->bytes + doc->len <= MOST_BYTES ||
         error_set(err, ERR_ExceededMemoryLimit, "the database local holds %d MiB at most", MOST_BYTES >> 20);
}

[[nodiscard]] static bool insert_one(struct result *x, const bson_t *given, bson_value_t *id, struct error *err) {
  const bson_t *doc;
  if (!document_for_insert(x->arena, document_with_times(x->r, x->arena, given), &doc, err) ||
      !check_room(x->documents, doc, err))
    return false;
  (void)document_id(doc, id);
  if (has_id(x->documents, x->r->ns, doc)) {
    bson_t *pattern = doc_of_int32(x->arena, "_id", 1);
    const struct index_form form = {.pattern = pattern};
    const struct index index = {.name = "_id_", .key = pattern, .form = &form};
    return duplicate_error(err, x->arena, x->r->ns, &index, doc, (struct key){0});
  }
  add(x->documents, x->r->ns, doc);
  return true;
}

[[nodiscard]] static bool insert_statement(struct result *x, uint32_t i, const bson_t *given, struct error *err) {
  bson_value_t id;
  if (!insert_one(x, given, &id, err)) return false;
  x->n++;
  return true;
}

[[nodiscard]] static bool upsert(struct result *x, uint32_t i, const struct update_statement *s, struct error *err) {
  const bson_t *doc;
  bson_value_t id;
  if (!update_upsert_document(s->update, x->arena, s->query.match, s->now_ms, &doc, err) ||
      !insert_one(x, doc, &id, err))
    return false;
  bson_t *one = BSON_ARRAY_BEGIN_DOC(&x->upserted);
  BSON_APPEND_INT32(one, "index", (int32_t)i);
  doc_append_value(one, "_id", &id);
  bson_array_end_doc(&x->upserted, one);
  x->n++;
  return true;
}

[[nodiscard]] static bool update_statement(struct result *x, uint32_t i, const bson_t *spec, struct error *err) {
  struct update_statement s;
  struct own_documents *d = x->documents;
  if (!update_statement_parse(x->r, x->arena, spec, &s, err)) return false;
  if (s.query.sort) return error_set(err, ERR_CommandNotSupported, "a sorted update in the database local");
  work_yields(x->r->op, s.query.options.budget, NULL, NULL);
  int32_t found = 0;
  for (size_t k = 0; k < d->n && (s.multi || !found); k++) {
    const bson_t *after;
    bool modified;
    int position;
    if (!budget_spend(s.query.options.budget, 10, err)) return false;
    if (strcmp(d->all[k].ns, x->r->ns) != 0 || !match_doc_position(s.query.match, d->all[k].doc, &position)) continue;
    if (!update_apply(s.update, x->arena, d->all[k].doc, position, s.now_ms, false, &after, &modified, err) ||
        !check_room(d, after, err))
      return false;
    if (modified) replace(d, &d->all[k], after);
    found++;
    x->modified += modified;
  }
  x->n += found;
  return match_ok(s.query.match, err) && (found || !s.upsert || upsert(x, i, &s, err));
}

[[nodiscard]] static bool delete_statement(struct result *x, uint32_t i, const bson_t *spec, struct error *err) {
  struct delete_statement s;
  if (!delete_statement_parse(x->r, x->arena, spec, &s, err)) return false;
  work_yields(x->r->op, s.query.options.budget, NULL, NULL);
  const struct own_documents *d = x->documents;
  bool *chosen = arena_zalloc(x->arena, d->n * sizeof *chosen);
  for (size_t k = 0; k < d->n && match_ok(s.query.match, NULL); k++) {
    chosen[k] = !strcmp(d->all[k].ns, x->r->ns) && match_doc(s.query.match, d->all[k].doc);
    if (chosen[k] && !s.multi) break;
  }
  x->n += (int32_t)take_out(x->documents, x->r->ns, chosen);
  return match_ok(s.query.match, err);
}

[[nodiscard]] static bool run_all(struct request *r, struct documents *given, struct result *x,
                                  bool (*run)(struct result *x, uint32_t i, const bson_t *one, struct error *err),
                                  struct error *err) {
  bson_t one;
  struct error why;
  bool ordered = doc_bool(r->body, "ordered", true);
  *x = (struct result){.r = r, .documents = request_node(r)->own->documents, .arena = arena_child(r->op->arena)};
  x->errors = arena_bson(r->op->arena);
  x->upserted.bson = arena_bson(r->op->arena);
  struct trace *trace = operation_trace(r->op);
  if (trace) trace->may_have_written = true; // These writes bypass the log.
  for (uint32_t i = 0; documents_next(given, &one); i++) {
    bool ok = !r->has_txn_number ||
              error_set(&why, ERR_IllegalOperation, "retryable writes is not supported for unreplicated ns: %s", r->ns);
    if (!mutex_lock(r->op, &x->documents->changing, err)) return false;
    arena_reset(x->arena);
    ok = ok && run(x, i, &one, &why);
    mutex_unlock(&x->documents->changing);
    if (!op_check(r->op, err) || !op_yield_if_due(r->op, err)) return false;
    if (ok) continue;
    reply_append_write_error(x->errors, x->n_errors++, (int32_t)i, &why);
    if (ordered) break;
  }
  return save(r->op, x->documents, err);
}

static void append_errors(const struct result *x, bson_t *reply) {
  if (x->n_errors) BSON_APPEND_ARRAY(reply, "writeErrors", x->errors);
}

bool own_insert(struct request *r, struct documents *docs, bson_t *reply, struct error *err) {
  struct result x;
  if (!run_all(r, docs, &x, insert_statement, err)) return false;
  BSON_APPEND_INT32(reply, "n", x.n);
  append_errors(&x, reply);
  return true;
}

bool own_update(struct request *r, struct documents *specs, bson_t *reply, struct error *err) {
  struct result x;
  if (!run_all(r, specs, &x, update_statement, err)) return false;
  BSON_APPEND_INT32(reply, "n", x.n);
  if (x.upserted.n) BSON_APPEND_ARRAY(reply, "upserted", x.upserted.bson);
  BSON_APPEND_INT32(reply, "nModified", x.modified);
  append_errors(&x, reply);
  return true;
}

bool own_delete(struct request *r, struct documents *specs, bson_t *reply, struct error *err) {
  struct result x;
  if (!run_all(r, specs, &x, delete_statement, err)) return false;
  BSON_APPEND_INT32(reply, "n", x.n);
  append_errors(&x, reply);
  return true;
}

bool own_drop(struct request *r, bson_t *reply, struct error *err) {
  struct own_documents *d = request_node(r)->own->documents;
  if (!mutex_lock(r->op, &d->changing, err)) return false;
  size_t n = take_out(d, r->ns, NULL);
  mutex_unlock(&d->changing);
  if (!n) return true; // as in MongoDB, dropping a missing collection succeeds
  BSON_APPEND_INT32(reply, "nIndexesWas", 1);
  BSON_APPEND_UTF8(reply, "ns", r->ns);
  return save(r->op, d, err);
}
