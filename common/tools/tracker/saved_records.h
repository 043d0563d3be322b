// Passes records to the daemon that writes the report, through one file for each process in the run's directory. The
// servers that a suite has started need this, and so do the daemons of the run, which may be killed or restarted.
#ifndef SHARDLET_WORKLOAD_TESTING_SAVED_RECORDS_H
#define SHARDLET_WORKLOAD_TESTING_SAVED_RECORDS_H

#include "common/tools/tracker/records.h"

// Replaces this process's file with the records and with `fields`. Does nothing outside a run. Fails with
// OperationFailed. Does not yield.
bool saved_records_write(struct arena *a, struct records *all, const bson_t *fields, struct error *err);

// Reads the other fields of a file, and returns whether its records count. `saved` is valid only during the call.
typedef bool saved_records_fn(void *ctx, struct arena *a, const bson_t *saved);
// Adds the saved records to `all`, and returns the number of the suite's own servers among them. Such a server reads
// nothing. If `clear` is set, deletes the files. May yield.
size_t saved_records_read(struct operation *op, struct records *all, bool clear, saved_records_fn *take, void *ctx);

#endif
