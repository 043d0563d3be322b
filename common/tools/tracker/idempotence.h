// Decides whether an update that was just applied would change a document again if the application sent it again.
#ifndef SHARDLET_WORKLOAD_TESTING_IDEMPOTENCE_H
#define SHARDLET_WORKLOAD_TESTING_IDEMPOTENCE_H

#include "common/service/requests/command.h"

// Returns true if a statement of the request computes a field from a field that it writes, and a dry run confirms that
// it would modify a document again. Returns false if in doubt. May yield.
bool repetition_changes_documents(const struct request *r);

#endif
