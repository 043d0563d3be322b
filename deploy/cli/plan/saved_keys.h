// Writes the recommended keys of a plan as a configuration file for `shardlet test`.
#ifndef SHARDLET_CLI_PLAN_SAVED_KEYS_H
#define SHARDLET_CLI_PLAN_SAVED_KEYS_H

#include "common/base/buf.h"
#include "deploy/cli/plan/plan.h"
#include "deploy/cli/test/report.h"

// Creates or updates the file. A number of shards that the file already has is replaced only if the user gave --shards.
[[nodiscard]] bool saved_keys_write(const struct plan *p, const struct output_file *file, struct error *err);
// Appends the message that leads the user to the tests. `file` has no path if the keys were not saved.
void saved_keys_announce(const struct plan *p, const struct output_file *file, struct buf *out);

#endif
