// A daemon's temporary files for sorts, groups and windows (query/spill/spill.h), and the parameters about them.
//
// The files have no names, so they vanish with their cursor or with the process, however it ends. They are made,
// written, read and closed in the thread pool.
#ifndef SHARDLET_SERVICE_SPILL_FILES_H
#define SHARDLET_SERVICE_SPILL_FILES_H

#include "common/service/parameters/parameters.h"
#include "common/query/spill/spill.h"

struct spill_files;

// Allocates the result from `a`, which must outlive every query. If `directory` is NULL, the files are created in
// $TMPDIR, or else in /var/tmp.
struct spill_files *spill_files_new(struct arena *a, struct loop *l, const char *directory, struct parameters *p);
// Returns the options for spilling that apply to a command, according to its allowDiskUse.
struct spill_options spill_files_for(const struct spill_files *f, const bson_t *command);
// Appends the memory limits, for the serverParameters section of explain.
void spill_files_describe(const struct spill_files *f, bson_t *out);

#endif
