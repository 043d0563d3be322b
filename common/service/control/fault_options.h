// The options that several fault commands share. No function yields.
#ifndef SHARDLET_CONTROL_FAULT_OPTIONS_H
#define SHARDLET_CONTROL_FAULT_OPTIONS_H

#include "common/base/arena.h"
#include "common/base/error.h"

// Checks the options of the request `name`. Fails with BadValue if one is invalid, or if the command would ignore it.
bool fault_options_check(struct arena *a, const char *name, const bson_t *request, struct error *err);
// Fails with BadValue if the request has `from`, `duration`, `step` or `next`. Released versions ignore these fields in
// the requests that they know, so fault_options_check() must accept them there.
bool fault_options_check_target_only(const char *name, const bson_t *request, struct error *err);
// Returns `duration`, `for` or `jitter` of a checked request in milliseconds, or 0 if the field is missing.
int64_t fault_option_ms(struct arena *a, const bson_t *request, const char *field);
// Returns a phrase such as " for 1.5 s", or "" if `ms` is 0.
const char *fault_time_phrase(struct arena *a, int64_t ms);

#endif
