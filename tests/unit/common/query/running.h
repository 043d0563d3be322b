// Running pipelines over lists of documents, which are documents whose fields have no names.
#ifndef SHARDLET_TEST_QUERY_RUNNING_H
#define SHARDLET_TEST_QUERY_RUNNING_H

#include "json.h"

#include "common/query/pipeline/pipeline.h"

static inline struct pipeline *parse(struct arena *a, const bson_t *stages, bool optimize) {
  struct error err = {0};
  struct pipeline *p = pipeline_parse(a, stages, variables_new(a, NULL, 1, NULL), &err);
  if (!p || (optimize && !pipeline_optimize(p, (struct optimize_options){0}, &err)))
    fail_msg("%s: %s", doc_text(a, stages), err.message);
  return p;
}

struct list_reader {
  bson_iter_t at;
  bson_t doc;
};

static bool next_listed(void *ctx, const bson_t **doc, struct error *err) {
  struct list_reader *r = ctx;
  *doc = r->at.raw && bson_iter_next(&r->at) ? &r->doc : NULL;
  if (*doc) iter_doc(&r->doc, &r->at);
  return true;
}

static bool run(struct pipeline *p, const bson_t *input, bson_t *out, struct error *err) {
  struct list_reader reader;
  bson_iter_init(&reader.at, input);
  pipeline_start(p, (struct doc_source){next_listed, &reader});
  for (const bson_t *doc; pipeline_next(p, &doc, err);) {
    if (!doc) return true;
    BSON_APPEND_DOCUMENT(out, "", doc);
  }
  return false;
}

#endif
