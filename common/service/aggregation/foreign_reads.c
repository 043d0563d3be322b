// Reads other collections with commands that the daemon sends to itself. See foreign_reads.h.
#include "common/service/aggregation/foreign_reads.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/query/expression/expression.h"
#include "common/query/pipeline/stages/foreign.h"

struct foreign_reads {
  struct pipeline_host host;
  struct foreign_reads_options o;
  struct loop *loop;
  void *daemon;
  const char *db;
  const bson_t *envelope; // the fields that are appended to each aggregate command
};

struct foreign_read {
  struct foreign_reads *all;
  struct arena *arena; // holds this struct, because a bson_t needs more alignment than malloc() gives
  char *collection;    // as the reply names it
  int64_t id;          // the cursor's id, or 0 if this batch is the last
  struct buf batch;    // the bytes of the reply's array
  bool is_random;
  bson_iter_t at;
  bson_t doc; // view into batch
};

// --- one command ---

struct call {
  struct foreign_read *read;
  const bson_t *body;
  struct arena *errors;
  bool ok;
  struct error err;
};

[[nodiscard]] static bool take_batch(struct foreign_read *f, const bson_t *reply, struct error *err) {
  bson_t cursor, batch;
  if (!doc_doc(reply, "cursor", &cursor) ||
      (!doc_doc(&cursor, "firstBatch", &batch) && !doc_doc(&cursor, "nextBatch", &batch))) {
    return error_set(err, ERR_CommandResultSchemaViolation, "the reply to an aggregate has no cursor");
  }
  f->id = doc_i64(&cursor, "id", 0);
  const char *ns = doc_str(&cursor, "ns", ""), *dot = strchr(ns, '.');
  if (!f->collection) f->collection = string_new("%s", dot ? dot + 1 : ns);
  buf_set(&f->batch, bson_get_data(&batch), batch.len);
  return true;
}

// Runs in a separate fiber, because pipelines that read through other pipelines can nest deeply. It also uses a
// temporary arena, because one operation may make many calls.
static void run_call(struct operation *op, size_t i, void *ctx) {
  struct call *c = ctx;
  const struct foreign_reads *all = c->read->all;
  struct arena *outer = op->arena;
  struct error err;
  bson_t reply = BSON_INITIALIZER;
  op->arena = arena_new();
  c->ok = dispatch_local(all->o.dispatcher, op, all->db, c->body, &reply, &err) && take_batch(c->read, &reply, &err);
  if (!c->ok) error_copy(&c->err, &err, c->errors);
  c->read->is_random |= operation_has_random_input(op);
  bson_destroy(&reply);
  arena_free(op->arena);
  op->arena = outer;
}

[[nodiscard]] static bool call(struct foreign_read *f, const bson_t *body, struct error *err) {
  struct operation *op = *f->all->o.op;
  struct call c = {.read = f, .body = body, .errors = op->arena};
  if (f->all->o.waits) f->all->o.waits(f->all->o.ctx);
  op_apart(op, 1, run_call, &c);
  if (!c.ok) {
    *err = c.err;
    return false;
  }
  const bson_t *array = DOC_VIEW(f->batch.data, f->batch.len);
  return bson_iter_init(&f->at, array) && op_check(op, err);
}

// --- the host ---

static void free_read(struct foreign_read *f) {
  buf_free(&f->batch);
  free(f->collection);
  arena_free(f->arena);
}

struct ending {
  void (*end_cursor)(void *daemon, int64_t id);
  const bool *stopping;
  void *daemon;
  int64_t id;
};

static void end_cursor(void *arg) {
  struct ending *e = arg;
  if (!*e->stopping) e->end_cursor(e->daemon, e->id);
  free(e);
}

// Defers the closing of the cursor, because this function may be called while the daemon iterates over its cursors.
static void end_read(struct foreign_read *f) {
  const struct foreign_reads *all = f->all;
  if (f->id && !*all->o.stopping) {
    struct ending *e = object_new(sizeof *e);
    *e = (struct ending){all->o.end_cursor, all->o.stopping, all->daemon, f->id};
    loop_defer(all->loop, end_cursor, e);
  }
  free_read(f);
}

bool foreign_read_command(const struct pipeline_host *host, const bson_t *body, struct foreign_read **out,
                          struct error *err) {
  struct arena *a = arena_new();
  struct foreign_read *f = arena_zalloc(a, sizeof *f);
  f->arena = a;
  f->all = host->ctx;
  *out = call(f, body, err) ? f : NULL;
  if (f->id) f->all->o.adopt_cursor(f->all->daemon, f->id);
  if (!*out) end_read(f);
  return *out != NULL;
}

[[nodiscard]] static bool open_read(void *ctx, const char *collection, const bson_t *stages, const bson_t *let,
                                    struct foreign_read **out, struct error *err) {
  struct foreign_reads *all = ctx;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  bson_t *body = arena_bson(a), nothing = BSON_INITIALIZER;
  if (collection)
    bson_append_utf8(body, "aggregate", -1, collection, -1);
  else
    bson_append_int32(body, "aggregate", -1, 1);
  doc_append_array(body, "pipeline", stages);
  bson_append_document(body, "cursor", -1, &nothing);
  if (let && !bson_empty(let)) let_append_values(body, let);
  bson_concat(body, all->envelope);
  return foreign_read_command(&all->host, body, out, err);
}

static void append_session(bson_t *to, const bson_t *envelope) {
  static const char *const fields[] = {"lsid", "txnNumber", "autocommit"};
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) doc_append_field(to, NULL, envelope, fields[i]);
}

[[nodiscard]] static bool next_read(struct foreign_read *f, const bson_t **doc, struct error *err) {
  *doc = NULL;
  while (!bson_iter_next(&f->at)) {
    if (!f->id) return true;
    struct arena *a = arena_new();
    bson_t *body = arena_bson(a);
    bson_append_int64(body, "getMore", -1, f->id);
    bson_append_utf8(body, "collection", -1, f->collection, -1);
    append_session(body, f->all->envelope);
    bool ok = call(f, body, err);
    arena_free(a);
    if (!ok) return false;
  }
  iter_doc(&f->doc, &f->at);
  *doc = &f->doc;
  return true;
}

void foreign_reads_note_view(const struct request *r, const bson_t *stages) {
  if (!r->conn && !stages_are_repeatable(stages)) operation_note_random_input(r->op);
}

static bool is_repeatable(const struct foreign_read *f) {
  return !f->is_random;
}

// Always appends a collation, because the other collection's default collation would otherwise apply.
static void append_collation(bson_t *to, const bson_t *holder) {
  bson_t collation;
  if (doc_doc(holder, "collation", &collation) && !bson_empty(&collation)) {
    BSON_APPEND_DOCUMENT(to, "collation", &collation);
    return;
  }
  BCON_APPEND(to, "collation", "{", "locale", "simple", "}");
}

const struct pipeline_host *foreign_reads_new(struct arena *a, const struct request *r,
                                              const struct foreign_reads_options *o) {
  static const char *const repeated[] = {"lsid", "readConcern", "allowDiskUse"};
  struct foreign_reads *all = arena_zalloc(a, sizeof *all);
  all->host = (struct pipeline_host){all, open_read, next_read, end_read, is_repeatable, r->autocommit_given};
  all->o = *o;
  all->loop = r->op->loop;
  all->daemon = r->daemon;
  all->db = arena_strdup(a, r->db);
  bson_t *envelope = arena_bson(a);
  // Under explain, r->body is the explained command, which lacks the read preference.
  if (r->has_read_preference) BSON_APPEND_DOCUMENT(envelope, "$readPreference", &r->read_preference);
  for (size_t i = 0; i < sizeof repeated / sizeof *repeated; i++) {
    // Only the first statement of a transaction may have a read concern.
    if (r->autocommit_given && !strcmp(repeated[i], "readConcern")) continue;
    doc_append_field(envelope, NULL, r->body, repeated[i]);
  }
  append_collation(envelope, o->collated ? o->collated : r->body);
  if (r->autocommit_given) {
    if (!doc_has(envelope, "lsid")) bson_append_document(envelope, "lsid", -1, &r->lsid_doc);
    bson_append_int64(envelope, "txnNumber", -1, r->txn_number);
    bson_append_bool(envelope, "autocommit", -1, false);
  }
  all->envelope = envelope;
  return &all->host;
}

void foreign_reads_set_snapshot(struct arena *a, const struct pipeline_host *host, uint64_t ts) {
  struct foreign_reads *all = host->ctx;
  bson_t *envelope = arena_bson(a), concern;
  bson_copy_to_excluding_noinit(all->envelope, envelope, "readConcern", NULL);
  BSON_APPEND_DOCUMENT_BEGIN(envelope, "readConcern", &concern);
  BSON_APPEND_UTF8(&concern, "level", "snapshot");
  doc_append_ts(&concern, "atClusterTime", ts);
  bson_append_document_end(envelope, &concern);
  all->envelope = envelope;
}
