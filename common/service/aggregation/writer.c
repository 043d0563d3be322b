// See writer.h.
#include "common/service/aggregation/writer.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/service/aggregation/output.h"
#include "common/service/requests/concern_error.h"

// Returns the client's command without the last stage of its pipeline.
static const bson_t *reading_part(const struct request *r) {
  bson_t *body = arena_bson(r->op->arena), stages, list;
  bson_copy_to_excluding_noinit(r->body, body, "pipeline", "cursor", "writeConcern", "bypassDocumentValidation",
                                "txnNumber", "$db", "$clusterTime", NULL);
  (void)doc_doc(r->body, "pipeline", &stages);
  bson_append_array_begin(body, "pipeline", -1, &list);
  bson_iter_t it;
  uint32_t left = bson_count_keys(&stages);
  for (bson_iter_init(&it, &stages); left > 1 && bson_iter_next(&it); left--) doc_append_iter(&list, NULL, &it);
  bson_append_array_end(body, &list);
  BCON_APPEND(body, "cursor", "{", "}");
  return body;
}

// Makes the pipeline's reads wait for earlier writes, as the search of an update does (rule F1).
static void read_for_write(const struct request *r) {
  struct concern_state *state = operation_concern(r->op);
  state->reads_for_write = true;
  if (state->for_client && r->has_write_concern) state->limit_ms = concern_commit_limit_ms(&r->write_concern);
}

bool pipeline_write(struct request *r, const struct writing_stage *w, const struct pipeline_writer *by,
                    const struct pipeline_host *reads, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  if (r->autocommit_given) {
    return error_set(err, ERR_OperationNotSupportedInTransaction, "%s cannot be used in a transaction",
                     w->replaces ? "$out" : "$merge");
  }
  struct pipeline_output o = {
      .r = r, .w = w, .by = by, .host = reads, .db = w->db != NULL ? w->db : r->db, .collection = w->collection};
  o.ns = arena_printf(a, "%s.%s", o.db, o.collection);
  o.concern_error = arena_bson(a);
  if (r->ns != NULL && strcmp(r->ns, o.ns) == 0) read_for_write(r);
  if (!namespace_valid(o.ns, err) || !foreign_read_command(reads, reading_part(r), &o.read, err)) return false;
  bool ok = w->replaces ? output_replace(&o, err) : output_merge(&o, err);
  reads->end(o.read);
  if (!ok) return false;
  const char *ns = r->ns != NULL ? r->ns : arena_printf(a, "%s.$cmd.aggregate", r->db);
  BCON_APPEND(reply, "cursor", "{", "firstBatch", "[", "]", "id", BCON_INT64(0), "ns", BCON_UTF8(ns), "}");
  if (!bson_empty(o.concern_error)) bson_append_document(reply, "writeConcernError", -1, o.concern_error);
  return true;
}
