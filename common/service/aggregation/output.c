// See output.h.
#include "common/service/aggregation/output.h"

#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/concern_state.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/requests/concern_error.h"

enum { BATCH_DOCUMENTS = 1000, BATCH_BYTES = 8 * 1024 * 1024 };

bool output_documents(struct pipeline_output *o, const bson_t ***docs, size_t *n, struct error *err) {
  struct arena *a = o->r->op->arena;
  size_t cap = 0;
  *docs = NULL;
  *n = 0;
  for (size_t bytes = 0; *n < BATCH_DOCUMENTS && bytes < memory_for_batch(BATCH_BYTES);) {
    const bson_t *doc;
    if (!o->host->next(o->read, &doc, err)) return false;
    if (doc == NULL) return true;
    bytes += doc->len;
    *docs = arena_grow(a, *docs, *n, &cap, sizeof(const bson_t *));
    (*docs)[(*n)++] = arena_bson_copy(a, bson_get_data(doc), doc->len);
  }
  return true;
}

// Runs a command in the request's session. *reply is allocated from op->arena.
[[nodiscard]] static bool output_command(struct pipeline_output *o, const char *db, bson_t *body, const bson_t **reply,
                                         struct error *err) {
  doc_append_field(body, NULL, o->r->body, "lsid");
  return o->by->command(o->r->op, o->r->daemon, db, body, reply, err);
}

bool output_define(struct pipeline_output *o, bson_t *body, const bson_t **reply, struct error *err) {
  if (o->r->has_write_concern) concern_append_limit(body, concern_commit_limit_ms(&o->r->write_concern));
  return output_command(o, o->db, body, reply, err);
}

bool output_change(struct pipeline_output *o, const char *db, bson_t *body, const bson_t **reply, struct error *err) {
  bson_t concern;
  uint64_t time;
  if (doc_doc(o->r->body, "writeConcern", &concern)) BSON_APPEND_DOCUMENT(body, "writeConcern", &concern);
  if (!operation_may_write(o->r->op, err) || !output_command(o, db, body, reply, err)) return false;
  if (doc_timestamp(*reply, "operationTime", &time) && time > o->r->operation_time) o->r->operation_time = time;
  if (doc_doc(*reply, "writeConcernError", &concern) && bson_empty(o->concern_error)) {
    bson_concat(o->concern_error, &concern);
  }
  return true;
}

bool output_write(struct pipeline_output *o, const uint8_t *uuid, bson_t *body, const bson_t **reply,
                  struct error *err) {
  bson_iter_t it;
  bson_t errors;
  doc_append_field(body, NULL, o->r->body, "bypassDocumentValidation");
  if (uuid) doc_append_uuid(body, COLLECTION_UUID, uuid);
  if (!output_change(o, o->db, body, reply, err)) return false;
  if (!doc_doc(*reply, "writeErrors", &errors) || !doc_first(&errors, &it)) return true;
  const bson_t *first = ITER_DOC(&it);
  bson_t *details = DOC_WITHOUT(o->r->op->arena, first, "index", "code", "codeName", "errmsg");
  error_set(err, (int32_t)doc_i64(first, "code", ERR_UnknownError), "%s", doc_str(first, "errmsg", ""));
  return error_extra(err, o->r->op->arena, details);
}

bool output_insert(struct pipeline_output *o, const char *collection, const uint8_t *uuid, const bson_t *const *docs,
                   size_t n, struct error *err) {
  bson_t *body = arena_bson(o->r->op->arena), list;
  bson_append_utf8(body, "insert", -1, collection, -1);
  bson_append_array_begin(body, "documents", -1, &list);
  struct bson_array array = {.bson = &list};
  for (size_t i = 0; i < n; i++) bson_array_add(&array, docs[i]);
  bson_append_array_end(body, &list);
  bson_append_bool(body, "ordered", -1, false);
  const bson_t *reply;
  return output_write(o, uuid, body, &reply, err);
}

bool output_list(struct pipeline_output *o, const char *db, bson_t *body, bson_t *array, struct error *err) {
  const bson_t *reply;
  bson_t cursor;
  if (!output_command(o, db, body, &reply, err)) return false;
  return (doc_doc(reply, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", array)) ||
         error_set(err, ERR_CommandResultSchemaViolation, "a reply has no cursor");
}
