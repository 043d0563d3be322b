// The findings that an earlier JSON report has accepted.
#ifndef SHARDLET_LAUNCHER_BASELINE_H
#define SHARDLET_LAUNCHER_BASELINE_H

#include "deploy/cli/command_line.h"

struct baseline;

enum { BASELINE_VERSION = 4 };

// Reads the file that the setting names into the arena. Returns NULL and sets BadValue if it is not a report.
[[nodiscard]] const struct baseline *baseline_read(struct arena *a, const struct setting *s, struct error *err);
const struct baseline *baseline_of(struct arena *a, const bson_t *report);
const bson_t *baseline_spares(const struct baseline *b);      // Returns the array for the router's setting `spares`.
void baseline_append_version(bson_t *report, bool plain_set); // Appends `baselineVersion` and `kinds`.
// Returns true if an entry of `suspects` is only a transaction or a stream that chaos has interrupted.
bool suspect_is_guess(const bson_t *suspect);
// Returns the tokens in an entry's `spares`, without the aliases. The list ends with NULL.
const char **entry_tokens(struct arena *a, const bson_t *entry);
bool baseline_has(const struct baseline *b, const bson_t *finding, const char *group);

#endif
