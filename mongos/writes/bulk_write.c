// bulkWrite on a router. Each of its batches is routed like an ordinary write (common/service/requests/bulk_write.h).
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/with_id.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/routing/forward.h"
#include "mongos/writes/write_command.h"
#include "mongos/writes/write_commands.h"

static const bson_t *base_for(struct bulk *b, const struct bulk_op *op, const char *coll) {
  static const char *const own[] = {"bulkWrite", "ops", "nsInfo", "errorsOnly", "cursor", "stmtId", "stmtIds", NULL};
  bson_t *base = arena_bson(b->r->op->arena);
  bson_append_utf8(base, write_command_name(op->kind), -1, coll, -1);
  bson_concat(base, b->ns_options[op->ns]);
  forward_fields(base, b->r->body, own);
  return base;
}

// Runs the `n` operations from `from` on as one write. `late` collects the write concern errors.
[[nodiscard]] static bool run_batch(struct bulk *b, size_t from, size_t n, struct write_result *late,
                                    struct error *err) {
  struct arena *a = b->r->op->arena;
  const struct bulk_op *first = &b->ops[from];
  const char *ns = b->ns[first->ns], *coll = strchr(ns, '.') + 1;
  struct write_command w = {.kind = first->kind,
                            .db = arena_strndup(a, ns, (size_t)(coll - 1 - ns)),
                            .coll = coll,
                            .ns = ns,
                            .ordered = b->ordered,
                            .creates = first->kind == WRITE_INSERT,
                            .alone = b->n == 1,
                            .follows = from > 0,
                            .n = n};
  w.statements = arena_alloc(a, n * sizeof *w.statements);
  for (size_t i = 0; i < n; i++) {
    const bson_t *s = b->ops[from + i].as_sent;
    if (w.kind == WRITE_INSERT) s = doc_with_id(a, s);
    w.statements[i] = (struct write_statement){.data = bson_get_data(s), .len = s->len, .stmt_id = (int32_t)(from + i)};
    w.creates = w.creates || doc_bool(s, "upsert", false);
  }
  w.base = base_for(b, first, coll);
  struct write_result x;
  write_result_init(&x, a);
  if (!write_execute(b->r, &w, &x, err)) {
    if (write_ends_command(b->r, err)) return false;
    bulk_add_failure(b, from, n, err);
    return true;
  }
  bson_t reply = BSON_INITIALIZER;
  write_result_append(&x, w.kind, b->ordered, &reply);
  bulk_add_reply(b, from, n, &reply);
  bson_destroy(&reply);
  write_result_take_concern_errors(late, &x);
  return true;
}

// Creates all databases first, so that an invalid one fails the command before anything is written.
[[nodiscard]] static bool make_databases(struct bulk *b, struct error *err) {
  for (size_t i = 0; i < b->n_ns; i++) {
    struct placement ignored;
    const char *db = namespace_database(b->r->op->arena, b->ns[i]);
    if (!placement_get_database(b->r->op, router_of(b->r), db, true, &ignored, err)) return false;
  }
  return true;
}

bool run_bulk_write(struct request *r, bson_t *reply, struct error *err) {
  struct bulk b;
  struct write_result late;
  if (!bulk_parse(r, &b, err) || !make_databases(&b, err)) return false;
  write_result_init(&late, r->op->arena);
  for (size_t at = 0, n; (n = bulk_batch_length(&b, at)) > 0; at += n)
    if (!run_batch(&b, at, n, &late, err)) return false;
  struct router_cursor *c = router_cursor_new(router_of(r), r, "admin.$cmd.bulkWrite");
  cursor_add_documents(c, b.rows, b.n_rows);
  if (!router_cursor_reply(r->op, c, true, bulk_first_batch(&b), false, reply, err)) return false;
  bulk_append_counts(&b, reply);
  write_result_append_concern_error(&late, reply);
  return true;
}
