// Options that count as absent, such as readConcern: null. Programs send them when they pass on an unset setting. The
// dispatcher removes them from the request, so that no handler sees or forwards them.
#ifndef SHARDLET_SERVICE_UNSET_OPTIONS_H
#define SHARDLET_SERVICE_UNSET_OPTIONS_H

#include "common/base/arena.h"

// Returns true if this top-level field of a command is an unset option, or a concern that contains one.
bool unset_options_in(const bson_iter_t *field);
// Returns a copy of the command without unset options. A concern that has no other fields is removed as well.
const bson_t *unset_options_remove(struct arena *a, const bson_t *command);

#endif
