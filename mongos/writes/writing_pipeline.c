// Reading what is to be written, and the commands that write it. See writing_pipeline.h.
#include "mongos/writes/writing_pipeline.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/foreign_reads.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/reads/read_find.h"
#include "mongos/routing/forward.h"

enum { BATCH_DOCUMENTS = 1000, BATCH_BYTES = 8 * 1024 * 1024 };

bool output_documents(struct pipeline_output *o, const bson_t ***docs, size_t *n, struct error *err) {
  struct arena *a = o->r->op->arena;
  size_t cap = 0;
  *docs = NULL;
  *n = 0;
  for (size_t bytes = 0; *n < BATCH_DOCUMENTS && bytes < BATCH_BYTES;) {
    const bson_t *doc;
    if (!o->host->next(o->read, &doc, err)) return false;
    if (doc == NULL) return true;
    bytes += doc->len;
    *docs = arena_grow(a, *docs, *n, &cap, sizeof(const bson_t *));
    (*docs)[(*n)++] = arena_bson_copy(a, bson_get_data(doc), doc->len);
  }
  return true;
}

bool output_command(struct pipeline_output *o, const char *db, bson_t *body, const bson_t **reply, struct error *err) {
  bson_iter_t it;
  if (doc_get(o->r->body, "lsid", &it)) doc_append_iter(body, NULL, &it);
  bson_t *answer = arena_bson(o->r->op->arena);
  *reply = answer;
  return dispatch_local(router_of(o->r)->dispatcher, o->r->op, db, body, answer, err);
}

bool output_write(struct pipeline_output *o, bson_t *body, const bson_t **reply, struct error *err) {
  bson_iter_t it;
  bson_t errors, concern;
  if (doc_get(o->r->body, "writeConcern", &it)) doc_append_iter(body, NULL, &it);
  if (doc_get(o->r->body, "bypassDocumentValidation", &it)) doc_append_iter(body, NULL, &it);
  if (!output_command(o, o->db, body, reply, err)) return false;
  note_operation_time(o->r, *reply);
  if (doc_doc(*reply, "writeConcernError", &concern) && bson_empty(o->concern_error)) {
    bson_concat(o->concern_error, &concern);
  }
  if (!doc_doc(*reply, "writeErrors", &errors) || !bson_iter_init(&it, &errors) || !bson_iter_next(&it)) return true;
  bson_t first;
  iter_doc(&first, &it);
  return error_set(err, (int32_t)doc_i64(&first, "code", ERR_UnknownError), "%s", doc_str(&first, "errmsg", ""));
}

bool output_insert(struct pipeline_output *o, const char *collection, const bson_t *const *docs, size_t n,
                   struct error *err) {
  bson_t *body = arena_bson(o->r->op->arena), list;
  bson_append_utf8(body, "insert", -1, collection, -1);
  bson_append_array_begin(body, "documents", -1, &list);
  for (size_t i = 0; i < n; i++) {
    char text[16];
    const char *key;
    size_t len = bson_uint32_to_string((uint32_t)i, &key, text, sizeof text);
    bson_append_document(&list, key, (int)len, docs[i]);
  }
  bson_append_array_end(body, &list);
  bson_append_bool(body, "ordered", -1, false);
  const bson_t *reply;
  return output_write(o, body, &reply, err);
}

bool output_list(struct pipeline_output *o, const char *db, bson_t *body, bson_t *array, struct error *err) {
  const bson_t *reply;
  bson_t cursor;
  if (!output_command(o, db, body, &reply, err)) return false;
  return (doc_doc(reply, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", array)) ||
         error_set(err, ERR_CommandResultSchemaViolation, "a reply has no cursor");
}

// The client's command without its last stage.
static const bson_t *reading_part(const struct request *r, const bson_t *stages) {
  static const char *const replaced[] = {"pipeline",  "cursor", "writeConcern", "bypassDocumentValidation",
                                         "txnNumber", NULL};
  bson_t *body = arena_bson(r->op->arena), list, options;
  forward_fields(body, r->body, replaced);
  bson_append_array_begin(body, "pipeline", -1, &list);
  bson_iter_t it;
  uint32_t left = bson_count_keys(stages);
  for (bool more = bson_iter_init(&it, stages); more && bson_iter_next(&it) && left > 1; left--) {
    doc_append_iter(&list, NULL, &it);
  }
  bson_append_array_end(body, &list);
  bson_append_document_begin(body, "cursor", -1, &options);
  bson_append_document_end(body, &options);
  return body;
}

static void end_cursor(void *daemon, int64_t id) {
  (void)cursor_kill(daemon, id);
}

bool run_writing_pipeline(struct request *r, const bson_t *stages, const struct writing_stage *w, bson_t *reply,
                          struct error *err) {
  struct arena *a = r->op->arena;
  struct router *rt = router_of(r);
  struct pipeline_output o = {.r = r, .w = w, .db = w->db != NULL ? w->db : r->db, .collection = w->collection};
  o.ns = arena_printf(a, "%s.%s", o.db, o.collection);
  o.concern_error = arena_bson(a);
  if (!namespace_valid(o.ns, err)) return false;
  const struct foreign_reads_options options = {
      .dispatcher = rt->dispatcher, .op = &r->op, .end_cursor = end_cursor, .stopping = &rt->stopping};
  o.host = foreign_reads_new(a, r, &options);
  if (!foreign_read_command(o.host, reading_part(r, stages), &o.read, err)) return false;
  bool ok = w->replaces ? output_replace(&o, err) : output_merge(&o, err);
  o.host->end(o.read);
  if (!ok) return false;
  reply_empty_cursor(reply, r->ns != NULL ? r->ns : arena_printf(a, "%s.$cmd.aggregate", r->db), false);
  if (!bson_empty(o.concern_error)) bson_append_document(reply, "writeConcernError", -1, o.concern_error);
  return true;
}
