// Parses bulkWrite and builds its reply. See bulk_write.h.
#include "common/service/requests/bulk_write.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/unacknowledged.h"
#include "common/service/requests/collection_uuid.h"

static const char *const kinds[] = {"insert", "update", "delete"};

const char *write_command_name(enum write_kind kind) {
  return kinds[kind];
}

const char *write_statements_field(enum write_kind kind) {
  return kind == WRITE_INSERT ? "documents" : kind == WRITE_UPDATE ? "updates" : "deletes";
}

// --- the command ---

[[nodiscard]] static bool read_namespaces(struct bulk *b, struct error *err) {
  struct documents docs;
  bson_t doc;
  if (!request_documents(b->r, "nsInfo", &docs, err)) return false;
  b->ns = arena_alloc(b->r->op->arena, (docs.count + 1) * sizeof *b->ns);
  b->ns_options = arena_alloc(b->arena, (docs.count + 1) * sizeof(const bson_t *));
  while (documents_next(&docs, &doc)) {
    const char *ns = doc_str(&doc, "ns", NULL);
    if (ns == NULL)
      return error_set(err, ERR_IDLFailedToParse, "BSON field 'bulkWrite.nsInfo.ns' is missing but a required field");
    if (!namespace_valid(ns, err)) return false;
    bson_t *options = arena_bson(b->arena);
    collection_uuid_copy(&doc, options);
    b->ns_options[b->n_ns] = options;
    b->ns[b->n_ns++] = arena_strdup(b->r->op->arena, ns);
  }
  return true;
}

// Rejects unknown fields. Ignoring a field such as "sort" could change a different document than the client intended.
[[nodiscard]] static bool check_fields(const bson_t *doc, enum write_kind kind, struct error *err) {
  static const char *const known[][12] = {
      [WRITE_INSERT] = {"insert", "document"},
      [WRITE_UPDATE] = {"update", "filter", "sort", "multi", "updateMods", "upsert", "arrayFilters", "hint",
                        "constants", "collation"},
      [WRITE_DELETE] = {"delete", "filter", "multi", "hint", "collation"},
  };
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    const char *const *field = known[kind];
    while (*field != NULL && strcmp(*field, bson_iter_key(&it)) != 0) field++;
    if (*field == NULL) {
      return error_set(err, ERR_IDLUnknownField, "BSON field 'bulkWrite.%s.%s' is an unknown field.", known[kind][0],
                       bson_iter_key(&it));
    }
  }
  return true;
}

[[nodiscard]] static bool read_op(struct bulk *b, const bson_t *doc, struct bulk_op *out, struct error *err) {
  static const char *const same[] = {"hint", "collation", "arrayFilters", "upsert", "sort", NULL};
  struct arena *a = b->r->op->arena;
  bson_iter_t it;
  if (!doc_first(doc, &it)) return error_set(err, ERR_BadValue, "an empty bulkWrite operation");
  size_t kind = 0;
  while (kind < 3 && strcmp(bson_iter_key(&it), kinds[kind]) != 0) kind++;
  if (kind == 3) return error_set(err, ERR_BadValue, "Unrecognized bulkWrite op: %s", bson_iter_key(&it));
  *out = (struct bulk_op){.kind = (enum write_kind)kind, .ns = iter_i64(&it)};
  if (!check_fields(doc, out->kind, err)) return false;
  if (out->ns < 0 || (size_t)out->ns >= b->n_ns) {
    return error_set(err, ERR_BadValue, "BulkWrite ops entry has an invalid nsInfo index: %" PRId64, out->ns);
  }
  if (out->kind == WRITE_INSERT) {
    bson_t document;
    if (!doc_doc(doc, "document", &document))
      return error_set(err, ERR_BadValue, "BSON field 'insert.document' is missing");
    out->as_sent = arena_bson_view(a, bson_get_data(&document), document.len);
    return true;
  }
  bson_t *to = arena_bson(a);
  bool multi = doc_bool(doc, "multi", false);
  doc_append_field(to, "q", doc, "filter");
  if (out->kind == WRITE_UPDATE) {
    doc_append_field(to, "u", doc, "updateMods");
    doc_append_field(to, "c", doc, "constants");
    bson_append_bool(to, "multi", -1, multi);
  } else {
    bson_append_int32(to, "limit", -1, multi ? 0 : 1);
  }
  for (const char *const *field = same; *field != NULL; field++) doc_append_field(to, *field, doc, *field);
  out->as_sent = to;
  return true;
}

[[nodiscard]] static bool read_ops(struct bulk *b, struct error *err) {
  struct documents docs;
  bson_t doc;
  if (!request_documents(b->r, "ops", &docs, err)) return false;
  if (docs.count == 0 || docs.count > MESSAGE_MAX_STATEMENTS) {
    return error_set(err, ERR_InvalidLength, "Write batch sizes must be between 1 and %d. Got %zu operations.",
                     MESSAGE_MAX_STATEMENTS, docs.count);
  }
  b->ops = arena_zalloc(b->r->op->arena, docs.count * sizeof *b->ops);
  while (documents_next(&docs, &doc)) {
    if (!read_op(b, &doc, &b->ops[b->n++], err)) return false;
  }
  return true;
}

bool bulk_parse(struct request *r, struct bulk *out, struct error *err) {
  *out = (struct bulk){.r = r,
                       .arena = r->op->arena,
                       .ordered = doc_bool(r->body, "ordered", true),
                       .errors_only = doc_bool(r->body, "errorsOnly", false)};
  if (!read_namespaces(out, err) || !read_ops(out, err)) return false;
  out->rows = arena_alloc(out->arena, out->n * sizeof *out->rows);
  return true;
}

static bool has_ended(const struct bulk *b) {
  return b->errors > 0 && (b->ordered || b->r->transaction != NULL);
}

size_t bulk_batch_length(const struct bulk *b, size_t from) {
  if (from == b->n || has_ended(b)) return 0;
  const struct bulk_op *first = &b->ops[from];
  // An update or a delete runs alone, because its row needs its own counts.
  if (!b->errors_only && first->kind != WRITE_INSERT) return 1;
  size_t n = 1;
  while (from + n < b->n && b->ops[from + n].kind == first->kind && b->ops[from + n].ns == first->ns) n++;
  return n;
}

// --- the reply ---

static bson_t *add_row(struct bulk *b, size_t index, bool ok) {
  bson_t *row = arena_bson(b->arena);
  BSON_APPEND_DOUBLE(row, "ok", ok);
  BSON_APPEND_INT32(row, "idx", (int32_t)index);
  b->errors += !ok;
  if (!request_is_unacknowledged(b->r)) b->rows[b->n_rows++] = row;
  return row;
}

// Adds the row of a successful statement. An insert always has n: 1. An update or a delete has run alone, so the counts
// in `reply` are its own.
static void add_success(struct bulk *b, size_t index, const bson_t *reply) {
  if (b->errors_only) return;
  enum write_kind kind = b->ops[index].kind;
  bson_t *row = add_row(b, index, true), list, first, upserted;
  doc_append_num(row, "n", kind == WRITE_INSERT ? 1 : doc_i64(reply, "n", 0));
  if (kind == WRITE_UPDATE) doc_append_num(row, "nModified", doc_i64(reply, "nModified", 0));
  if (!doc_doc(reply, "upserted", &list) || !doc_doc(&list, "0", &first)) return;
  BSON_APPEND_DOCUMENT_BEGIN(row, "upserted", &upserted);
  bson_copy_to_excluding_noinit(&first, &upserted, "index", NULL);
  bson_append_document_end(row, &upserted);
}

static void count(struct bulk *b, enum write_kind kind, const bson_t *reply) {
  bson_t list;
  int64_t n = doc_i64(reply, "n", 0), upserted = doc_doc(reply, "upserted", &list) ? bson_count_keys(&list) : 0;
  *(kind == WRITE_INSERT ? &b->inserted : kind == WRITE_DELETE ? &b->deleted : &b->matched) += n - upserted;
  b->upserted += upserted;
  b->modified += doc_i64(reply, "nModified", 0);
}

// Adds the rows in the order of the statements, in which a driver reads them. writeErrors has the same order.
void bulk_add_reply(struct bulk *b, size_t from, size_t n, const bson_t *reply) {
  bson_t errors, error;
  bson_iter_t it;
  count(b, b->ops[from].kind, reply);
  bool more = doc_doc(reply, "writeErrors", &errors) && doc_first(&errors, &it);
  for (size_t i = 0; i < n && !has_ended(b); i++) {
    if (more) iter_doc(&error, &it);
    if (!more || doc_i64(&error, "index", 0) != (int64_t)i) {
      add_success(b, from + i, reply);
      continue;
    }
    bson_t *row = add_row(b, from + i, false);
    bson_copy_to_excluding_noinit(&error, row, "index", NULL);
    BSON_APPEND_INT32(row, "n", 0);
    more = bson_iter_next(&it);
  }
}

void bulk_add_failure(struct bulk *b, size_t from, size_t n, const struct error *why) {
  for (size_t i = 0; i < n && !has_ended(b); i++) {
    bson_t *row = add_row(b, from + i, false);
    BSON_APPEND_INT32(row, "code", why->code);
    BSON_APPEND_UTF8(row, "errmsg", why->message);
    if (why->extra != NULL) bson_concat(row, why->extra);
    BSON_APPEND_INT32(row, "n", 0);
  }
}

int64_t bulk_first_batch(const struct bulk *b) {
  bson_t options;
  return doc_doc(b->r->body, "cursor", &options) ? doc_i64(&options, "batchSize", INT64_MAX) : INT64_MAX;
}

void bulk_append_counts(const struct bulk *b, bson_t *reply) {
  bson_append_int32(reply, "nErrors", -1, (int32_t)b->errors);
  bson_append_int32(reply, "nInserted", -1, (int32_t)b->inserted);
  bson_append_int32(reply, "nMatched", -1, (int32_t)b->matched);
  bson_append_int32(reply, "nModified", -1, (int32_t)b->modified);
  bson_append_int32(reply, "nUpserted", -1, (int32_t)b->upserted);
  bson_append_int32(reply, "nDeleted", -1, (int32_t)b->deleted);
}

// --- explain ---

bool bulk_explain(struct request *r, const bson_t *explained,
                  bool (*explain)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                  struct error *err) {
  struct arena *a = r->op->arena;
  struct request single = *r;
  struct bulk b;
  single.body = explained;
  if (!bulk_parse(&single, &b, err)) return false;
  if (b.n != 1) return error_set(err, ERR_InvalidLength, "explained bulkWrite must be of size 1");
  const char *ns = b.ns[b.ops->ns];
  bson_t *command = arena_bson(a), *body = arena_bson(a);
  BCON_APPEND(command, BCON_UTF8(write_command_name(b.ops->kind)), BCON_UTF8(strchr(ns, '.') + 1),
              BCON_UTF8(write_statements_field(b.ops->kind)), "[", BCON_DOCUMENT((bson_t *)b.ops->as_sent), "]");
  bson_concat(command, b.ns_options[b.ops->ns]);
  doc_append_field(command, NULL, explained, "let");
  BSON_APPEND_DOCUMENT(body, "explain", command);
  bson_copy_to_excluding_noinit(r->body, body, "explain", NULL);
  single.db = namespace_database(a, ns);
  single.body = body;
  return doc_get(body, "explain", &single.first) && explain(&single, reply, err);
}
