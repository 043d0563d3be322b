// The fields of the fault commands. No function yields.
#ifndef SHARDLET_CONTROL_FAULT_OPTIONS_H
#define SHARDLET_CONTROL_FAULT_OPTIONS_H

#include "common/base/arena.h"
#include "common/base/error.h"

// Checks the fields of the request `name`, and returns them in their standard forms, in `a`. A time becomes a number of
// milliseconds, and `from` becomes an array. The result omits the fields that are not set and those that drivers add.
// Fails with BadValue and returns NULL if a field is invalid, or if the command would ignore it.
[[nodiscard]] bson_t *fault_options_read(struct arena *a, const char *name, const bson_t *fields, struct error *err);
// Returns a phrase such as " for 1.5 s", or "" if `ms` is 0.
const char *fault_time_phrase(struct arena *a, int64_t ms);

#endif
