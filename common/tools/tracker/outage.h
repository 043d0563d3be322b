// A daemon's part of `shardlet test --outage`. It reports the application's work, and it fails that work during the
// outages that the run orders. ../outage_files.h describes the files.
#ifndef SHARDLET_WORKLOAD_TESTING_OUTAGE_H
#define SHARDLET_WORKLOAD_TESTING_OUTAGE_H

#include "common/service/requests/command.h"

struct outage;

// Returns NULL unless the daemon belongs to a run with --outage. Does not yield.
struct outage *outage_new(void);
void outage_free(struct outage *o); // Accepts NULL.

// Looks at a request after it has entered its transaction. During an outage, it waits briefly and fails the request as
// lasting_error_reject() does.
[[nodiscard]] bool outage_admit(struct outage *o, struct request *r, struct error *err);
// Reports a finished request. `*err` is NULL after a success. Replaces the reply and *err if outage_admit() has
// rejected the request, or if a getMore ends during an outage. Returns false if the request has lost its connection.
// Does not yield.
bool outage_finish(struct outage *o, const struct request *r, bson_t *reply, const struct error **err);

#endif
