// The parsed form of $merge and $out, which tells the pipeline's caller how to write the results.
#ifndef SHARDLET_QUERY_WRITING_H
#define SHARDLET_QUERY_WRITING_H

#include "common/query/pipeline/pipeline.h"

enum merge_matched { MATCHED_MERGE, MATCHED_REPLACE, MATCHED_KEEP, MATCHED_FAIL, MATCHED_PIPELINE };
enum merge_missing { MISSING_INSERT, MISSING_DISCARD, MISSING_FAIL };

struct writing_stage {
  bool replaces;               // true for $out, which replaces the collection with the results
  const char *db, *collection; // if `db` is NULL, the pipeline's database is used
  const char **on;             // the fields by which $merge identifies a document; if n_on is 0, the default applies
  size_t n_on;
  enum merge_matched matched;
  enum merge_missing missing;
  const bson_t *update; // the pipeline of MATCHED_PIPELINE
  struct writing_let *let;
  size_t n_let;
  const bson_t *time_series; // the normalized `timeseries` option of $out, or NULL
};

// Returns the pipeline's last stage if it writes, and NULL otherwise.
const struct writing_stage *pipeline_writes(const struct pipeline *p);
// Appends the variables that `update` sees for one result of the pipeline, as {name: value}. `new` is that document.
[[nodiscard]] bool writing_variables(const struct writing_stage *w, struct arena *scratch, const bson_t *doc,
                                     bson_t *to, struct error *err);

#endif
