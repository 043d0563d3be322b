// Recognizes a finding of a baseline again if the suite has generated other names for its collections.
#ifndef SHARDLET_LAUNCHER_BASELINE_VARIANTS_H
#define SHARDLET_LAUNCHER_BASELINE_VARIANTS_H

#include "common/base/error.h"

struct variants;

struct variants *variants_new(struct arena *a);
void variants_add(struct variants *all, const bson_t *finding); // Copies the finding.
// Returns whether each function of the finding has an accepted finding that differs only in generated parts of names.
// If a function is unknown, its file counts instead. If the file is unknown too, the names decide alone.
bool variants_cover(const struct variants *all, const bson_t *finding);

#endif
