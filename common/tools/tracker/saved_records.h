// Passes records to the daemon that writes the report, through one file for each process in the run's directory. The
// servers that a suite has started need this, and so do the daemons of the run, which may be killed or restarted.
#ifndef SHARDLET_WORKLOAD_TESTING_SAVED_RECORDS_H
#define SHARDLET_WORKLOAD_TESTING_SAVED_RECORDS_H

#include "common/tools/tracker/report_parts.h"

// Replaces this process's file with the records and with `fields`. Does nothing outside a run. Fails with
// OperationFailed. Does not yield.
[[nodiscard]] bool saved_records_write(struct arena *a, struct records *all, const bson_t *fields, struct error *err);
// Creates or removes the file which says that this process has unsaved records, so that a report notices a kill. `role`
// is "router" or "member". Does nothing outside a run. Does not yield.
void saved_records_mark(const char *role, bool has_unsaved);

// Reads the other fields of a file, and returns whether its records count. `saved` is valid only during the call.
typedef bool saved_records_fn(void *ctx, struct arena *a, const bson_t *saved);
// Adds the saved records to the draft, and notes the unsaved ones of the processes that have not replied. Returns the
// number of the suite's own servers. Such a server reads nothing. If `clear` is set, deletes the files. May yield.
size_t saved_records_read(struct operation *op, struct report_draft *x, bool clear, saved_records_fn *take, void *ctx);

#endif
