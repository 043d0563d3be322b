// The list of all tables of stages.
#include <string.h>

#include "common/query/pipeline/pipeline_internal.h"

static const struct stage_type *find_in(const struct stage_type *table, const char *name) {
  for (; table->name; table++) {
    if (strcmp(table->name, name) == 0) return table;
  }
  return NULL;
}

const struct stage_type *stage_type_find(const char *name) {
  const struct stage_type *const tables[] = {
      STAGES_SIMPLE,   STAGES_GROUP,       STAGES_DERIVED,  STAGES_UNWIND,     STAGES_FACET,
      STAGES_SAMPLE,   STAGES_LOOKUP,      STAGES_GRAPH,    STAGES_UNION,      STAGES_WRITING,
      STAGES_REDACT,   STAGES_BUCKET_AUTO, STAGES_DENSIFY,  STAGES_WINDOW,     STAGES_FILL,
      STAGES_GEO_NEAR, STAGES_METADATA,    STAGES_EXTERNAL, STAGES_GROUP_ENDS,
  };
  for (size_t i = 0; i < sizeof tables / sizeof(const struct stage_type *); i++) {
    const struct stage_type *t = find_in(tables[i], name);
    if (t) return t;
  }
  return NULL;
}

bool pipeline_knows_stage(const char *name) {
  return stage_type_find(name) != NULL;
}
