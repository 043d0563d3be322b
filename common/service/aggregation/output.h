// The code that $merge and $out share. It reads the pipeline's results and runs the commands that write them.
#ifndef SHARDLET_SERVICE_OUTPUT_H
#define SHARDLET_SERVICE_OUTPUT_H

#include "common/service/aggregation/writer.h"

// The source of the documents, and the collection to which they are written.
struct pipeline_output {
  struct request *r;
  const struct writing_stage *w;
  const struct pipeline_writer *by;
  const char *db, *collection, *ns; // of the target
  const struct pipeline_host *host;
  struct foreign_read *read;
  bson_t *concern_error; // the first writeConcernError of a write, empty = none
};

// These functions run $merge (merge.c) and $out (out.c).
[[nodiscard]] bool output_merge(struct pipeline_output *o, struct error *err);
[[nodiscard]] bool output_replace(struct pipeline_output *o, struct error *err);

// Reads as many documents as fit into one command, and copies them into op->arena. Sets *n to 0 at the end.
[[nodiscard]] bool output_documents(struct pipeline_output *o, const bson_t ***docs, size_t *n, struct error *err);
// Runs a DDL command that prepares the output. Only the time limit of the client's write concern applies to it.
[[nodiscard]] bool output_define(struct pipeline_output *o, bson_t *body, const bson_t **reply, struct error *err);
// Runs a command with the request's write concern.
[[nodiscard]] bool output_change(struct pipeline_output *o, const char *db, bson_t *body, const bson_t **reply,
                                 struct error *err);
// Runs a write of documents like output_change(), and fails with its first write error. If `uuid` is not NULL, the write
// fails with CollectionUUIDMismatch instead of creating or changing any other collection.
[[nodiscard]] bool output_write(struct pipeline_output *o, const uint8_t *uuid, bson_t *body, const bson_t **reply,
                                struct error *err);
// Runs {insert: collection, documents: docs} with output_write().
[[nodiscard]] bool output_insert(struct pipeline_output *o, const char *collection, const uint8_t *uuid,
                                 const bson_t *const *docs, size_t n, struct error *err);
// Runs a command such as listIndexes, and returns its first batch as an array. All results must fit into that batch.
[[nodiscard]] bool output_list(struct pipeline_output *o, const char *db, bson_t *body, bson_t *array,
                               struct error *err);

#endif
