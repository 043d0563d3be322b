// The findings of checkMetadataConsistency. Each has the form {type, description, details: {namespace...}}.
#ifndef SHARDLET_SHARDD_CONSISTENCY_FINDINGS_H
#define SHARDLET_SHARDD_CONSISTENCY_FINDINGS_H

#include "common/base/arena.h"
#include "common/bson/doc_array.h"

enum { FINDINGS_BYTES = 8 << 20 }; // the limit for one database; further findings are omitted

// Adds a finding if it fits. Destroys `details`, which must come from BCON_NEW().
static inline void finding_add(struct bson_array *findings, const char *ns, const char *type, const char *description,
                               bson_t *details) {
  bson_t *doc = BCON_NEW("type", BCON_UTF8(type), "description", BCON_UTF8(description), "details", "{", "namespace",
                         BCON_UTF8(ns), BCON(details), "}");
  if (findings->bytes + doc->len < FINDINGS_BYTES) bson_array_add(findings, doc);
  bson_destroy(doc);
  bson_destroy(details);
}

#endif
