// Parses and prints durations.
#ifndef SHARDLET_CONTROL_DURATION_H
#define SHARDLET_CONTROL_DURATION_H

#include "common/base/error.h"

// Parses "0", "200ms", "1.5s" or "2m" into milliseconds. Fails with BadValue.
[[nodiscard]] bool duration_parse(const char *text, int64_t *ms, struct error *err);
// Returns a text such as "12 ms" or "2.1 s".
const char *duration_text(struct arena *a, int64_t ms);

#endif
