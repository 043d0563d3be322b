// Selects the operations that `shardlet test --errors` fails, and fails their retries too.
//
// A daemon fails the first occurrence of each operation that no run has tried. An operation is a command with all its
// positions outside the test files, because each caller may handle the error differently. Without a position, it is the
// command, the library's file, and the collection's name without generated parts and digits. A getMore has the
// positions of the command that opened its cursor, and a commit has the positions of its transaction's start.
//
// A retry has the same session and transaction number, or it is the same read in the same session within 5 seconds.
// After a change stream's getMore, the aggregate that resumes the stream fails, and so does its retry. All daemons read
// one journal (common/workload/error_journal.h) before they decide, so a retry also fails on another router.
#ifndef SHARDLET_WORKLOAD_TESTING_FAILED_OPERATIONS_H
#define SHARDLET_WORKLOAD_TESTING_FAILED_OPERATIONS_H

#include "common/service/requests/command.h"

struct failed_operations;

struct failed_operations *failed_operations_new(void);    // Returns NULL outside a run with --errors.
void failed_operations_free(struct failed_operations *f); // Accepts NULL.
// Looks at any request after it has entered its transaction. Returns false and sets *err if it injects an error. May
// yield in that case.
[[nodiscard]] bool failed_operations_admit(struct failed_operations *f, struct request *r, struct error *err);
// Looks at any finished request. May replace the reply of a write with an error, and then sets *err. Does not yield.
void failed_operations_finish(struct failed_operations *f, const struct request *r, bson_t *reply,
                              const struct error **err);

#endif
