// $merge and $out, parsed: what whoever runs the pipeline has to do with its documents.
#ifndef SHARDLET_QUERY_WRITING_H
#define SHARDLET_QUERY_WRITING_H

#include "common/query/pipeline/pipeline.h"

enum merge_matched { MATCHED_MERGE, MATCHED_REPLACE, MATCHED_KEEP, MATCHED_FAIL, MATCHED_PIPELINE };
enum merge_missing { MISSING_INSERT, MISSING_DISCARD, MISSING_FAIL };

struct writing_stage {
  bool replaces;               // $out: the collection becomes what the pipeline gives; what follows is $merge's
  const char *db, *collection; // db NULL: the pipeline's own
  const char **on;             // fields that tell a document; n_on 0: what the collection has for it
  size_t n_on;
  enum merge_matched matched;
  enum merge_missing missing;
  const bson_t *update; // the pipeline of MATCHED_PIPELINE
  struct writing_let *let;
  size_t n_let;
  const bson_t *time_series; // the normalized `timeseries` option of $out, or NULL
};

// The pipeline's last stage; NULL when it does not write.
const struct writing_stage *pipeline_writes(const struct pipeline *p);
// Appends the variables that `update` sees, {name: value}, for one of the pipeline's documents: `new` is itself.
bool writing_variables(const struct writing_stage *w, struct arena *scratch, const bson_t *doc, bson_t *to,
                       struct error *err);

#endif
