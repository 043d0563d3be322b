// The waits of a migration's recipient for its secondaries. All of them end before the donor blocks writes.
//
// The field `secondaryThrottle` of the requests between the daemons is a boolean or a write concern. If the recipient's set
// can never satisfy that write concern, it is ignored, because earlier releases accepted such a migration.
#ifndef SHARDLET_SHARDD_MIGRATION_THROTTLE_H
#define SHARDLET_SHARDD_MIGRATION_THROTTLE_H

#include "common/repl/repl.h"

// Returns the write concern of a request's `secondaryThrottle` in `a`, or NULL if the migration is not throttled.
const bson_t *throttle_read(struct arena *a, const bson_t *request);
// Waits until the applied entries satisfy `throttle`, which may be NULL. A timeout only causes a warning.
[[nodiscard]] bool throttle_await_batch(struct operation *op, struct repl *r, const bson_t *throttle,
                                        struct error *err);
// Waits until the applied entries satisfy `throttle`, and with realisticFailures until a majority has applied them. Fails
// with WriteConcernFailed if one of these waits takes more than a minute.
[[nodiscard]] bool throttle_await_copy(struct operation *op, struct repl *r, const bson_t *throttle, struct error *err);

#endif
