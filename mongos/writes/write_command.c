// Parses a client's insert, update or delete. The statements remain the bytes that the client has sent.
#include "mongos/writes/write_command.h"

#include "common/bson/doc.h"
#include "common/bson/with_id.h"
#include "mongos/routing/forward.h"

enum { STATEMENTS_MAX = MESSAGE_MAX_STATEMENTS };

// Assigns the statement ids that identify retries. A statement's id is its position, unless the client, such as another
// router, sends its own ids.
[[nodiscard]] static bool number_statements(struct request *r, struct write_command *w, struct error *err) {
  bson_t ids;
  uint64_t from = (uint64_t)doc_i64(r->body, "stmtId", 0);
  for (size_t i = 0; i < w->n; i++) w->statements[i].stmt_id = (int32_t)(from + i); // the client's id may wrap
  if (!doc_doc(r->body, "stmtIds", &ids)) return true;
  if (bson_count_keys(&ids) != w->n) {
    return error_set(err, ERR_InvalidLength,
                     "Number of statement ids must match the number of batch entries. Got %u "
                     "statement ids but %zu operations",
                     bson_count_keys(&ids), w->n);
  }
  size_t i = 0;
  for (bson_iter_t it = doc_iter(&ids); bson_iter_next(&it);) {
    w->statements[i++].stmt_id = (int32_t)iter_i64(&it);
  }
  return true;
}

// Returns the part of the command that each child batch repeats, which is all but the statements and their ids. It also
// omits w: 0, because the router needs the shards' replies.
static const bson_t *base_of(struct request *r, enum write_kind kind) {
  const char *const with_concern[] = {write_statements_field(kind), "stmtIds", "stmtId", NULL};
  const char *const without_concern[] = {write_statements_field(kind), "stmtIds", "stmtId", "writeConcern", NULL};
  bool unacknowledged = r->has_write_concern && doc_has(&r->write_concern, "w") &&
                        doc_str(&r->write_concern, "w", NULL) == NULL && doc_i64(&r->write_concern, "w", 1) == 0;
  return forward_body(r, unacknowledged ? without_concern : with_concern);
}

static bool any_upsert(const struct write_command *w) {
  for (size_t i = 0; i < w->n; i++) {
    const bson_t *statement = DOC_VIEW(w->statements[i].data, w->statements[i].len);
    if (doc_bool(statement, "upsert", false)) return true;
  }
  return false;
}

bool write_command_parse(struct request *r, enum write_kind kind, struct write_command *out, struct error *err) {
  *out = (struct write_command){.kind = kind, .db = r->db, .ordered = doc_bool(r->body, "ordered", true)};
  if (!request_needs_collection(r, err)) return false;
  out->coll = r->coll;
  out->ns = r->ns;
  struct documents documents;
  if (!request_documents(r, write_statements_field(kind), &documents, err)) return false;
  if (documents.count == 0 || documents.count > STATEMENTS_MAX) {
    return error_set(err, ERR_InvalidLength, "Write batch sizes must be between 1 and %d. Got %zu operations.",
                     STATEMENTS_MAX, documents.count);
  }
  out->statements = arena_alloc(r->op->arena, documents.count * sizeof *out->statements);
  bson_t doc;
  while (documents_next(&documents, &doc)) {
    const bson_t *s = kind == WRITE_INSERT ? doc_with_id(r->op->arena, &doc) : &doc;
    out->statements[out->n++] = (struct write_statement){.data = bson_get_data(s), .len = s->len};
  }
  if (!number_statements(r, out, err)) return false;
  out->creates = kind == WRITE_INSERT || (kind == WRITE_UPDATE && any_upsert(out));
  out->alone = out->n == 1;
  out->base = base_of(r, kind);
  enum opcounter counter = kind == WRITE_INSERT ? OPS_INSERT : kind == WRITE_UPDATE ? OPS_UPDATE : OPS_DELETE;
  router_of(r)->ops[counter] += (int64_t)out->n;
  return true;
}
