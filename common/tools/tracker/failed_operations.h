// Selects the operations that `shardlet test --errors` fails, and fails their retries too. README.md describes the rules.
#ifndef SHARDLET_WORKLOAD_TESTING_FAILED_OPERATIONS_H
#define SHARDLET_WORKLOAD_TESTING_FAILED_OPERATIONS_H

#include "common/service/requests/command.h"

struct failed_operations;

struct failed_operations *failed_operations_new(void);    // Returns NULL outside a run with --errors.
void failed_operations_free(struct failed_operations *f); // Accepts NULL.
// Looks at any request after it has entered its transaction. Returns false and sets *err if it injects an error. May
// yield in that case.
bool failed_operations_admit(struct failed_operations *f, struct request *r, struct error *err);
// Looks at any finished request. May replace the reply of a write with an error, and then sets *err. Does not yield.
void failed_operations_finish(struct failed_operations *f, const struct request *r, bson_t *reply,
                              const struct error **err);

#endif
