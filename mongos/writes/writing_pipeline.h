// Pipelines that end with $merge or $out: what comes out of the stages before it is written by commands that this
// router gives itself.
#ifndef SHARDLET_MONGOS_WRITING_PIPELINE_H
#define SHARDLET_MONGOS_WRITING_PIPELINE_H

#include "common/query/pipeline/writing.h"
#include "mongos/router.h"

// The documents that are to be written, and where.
struct pipeline_output {
  struct request *r;
  const struct writing_stage *w;
  const char *db, *collection, *ns; // of the target
  const struct pipeline_host *host;
  struct foreign_read *read;
  bson_t *concern_error; // the first writeConcernError of a write, empty = none
};

// Runs the request's pipeline, of which w is the last stage. Appends an empty cursor.
bool run_writing_pipeline(struct request *r, const bson_t *stages, const struct writing_stage *w, bson_t *reply,
                          struct error *err);

// writing_merge.c, writing_out.c
bool output_merge(struct pipeline_output *o, struct error *err);
bool output_replace(struct pipeline_output *o, struct error *err);

// Gives the next documents, copied into op->arena: as many as go into one command; *n is 0 at the end.
bool output_documents(struct pipeline_output *o, const bson_t ***docs, size_t *n, struct error *err);
// A command of this router's own for the request's session and write concern. *reply is in op->arena.
bool output_command(struct pipeline_output *o, const char *db, bson_t *body, const bson_t **reply, struct error *err);
// The same for a write: its first write error is the failure.
bool output_write(struct pipeline_output *o, bson_t *body, const bson_t **reply, struct error *err);
// {insert: collection, documents: docs}
bool output_insert(struct pipeline_output *o, const char *collection, const bson_t *const *docs, size_t n,
                   struct error *err);
// The documents of a cursor that has them all in its first batch (listIndexes...), as an array.
bool output_list(struct pipeline_output *o, const char *db, bson_t *body, bson_t *array, struct error *err);

#endif
