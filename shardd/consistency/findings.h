// What checkMetadataConsistency has found: {type, description, details: {namespace...}}.
#ifndef SHARDLET_SHARDD_CONSISTENCY_FINDINGS_H
#define SHARDLET_SHARDD_CONSISTENCY_FINDINGS_H

#include "common/base/arena.h"
#include "common/bson/doc_array.h"

enum { FINDINGS_BYTES = 8 << 20 }; // of one database: more are not told

// details: from BCON_NEW(), destroyed here.
static inline void finding_add(struct bson_array *findings, const char *ns, const char *type, const char *description,
                               bson_t *details) {
  bson_t *doc = BCON_NEW("type", type, "description", description, "details", "{", "namespace", BCON_UTF8(ns),
                         BCON(details), "}");
  if (findings->bytes + doc->len < FINDINGS_BYTES) bson_array_add(findings, doc);
  bson_destroy(doc);
  bson_destroy(details);
}

#endif
