// Reads the daemons' events into the history, and passes orders to them. common/workload/outage_files.h describes the
// files.
#ifndef SHARDLET_CLI_TEST_OUTAGE_DAEMON_FILES_H
#define SHARDLET_CLI_TEST_OUTAGE_DAEMON_FILES_H

#include "common/base/error.h"
#include "deploy/cli/test/outage/history.h"

struct daemon_files;

// Opens the files in the run's directory. The history's contents are allocated from `a` too. Returns NULL after an error.
[[nodiscard]] struct daemon_files *daemon_files_open(struct arena *a, const char *run, struct error *err);
void daemon_files_close(struct daemon_files *f);
// Adds the new events to the history, and notes whether the last round's outage has begun.
void daemon_files_read(struct daemon_files *f, struct outage_history *h);
// Adds a round to the history, and orders its outage.
[[nodiscard]] bool daemon_files_order(struct daemon_files *f, struct outage_history *h, size_t work, struct error *err);

#endif
