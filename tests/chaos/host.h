// What the fleet needs from the machine on which a daemon runs. host.c implements it for the real machine, and the
// cluster simulation has its own implementation.
#ifndef SHARDLET_CHAOS_HOST_H
#define SHARDLET_CHAOS_HOST_H

#include <stdio.h>

#include "tests/support/harness.h"

void host_print_last_lines(const struct process *p);
// Returns a stream with lines that include the daemon's log, or NULL. The caller closes it.
FILE *host_open_log(const struct process *p);
void host_erase_data(const struct process *p);
// Returns the latest time that the wall clock of any daemon can have shown. A TTL index goes by that clock.
int64_t host_latest_wall_ms(void);

// Gives the data directory a file system of its own, which can be filled. Returns false if that is not permitted.
bool host_mount_disk(const struct process *p);
void host_unmount_disk(const struct process *p);
void host_fill_disk(const struct process *p, int64_t leave_bytes);
void host_free_disk(const struct process *p);

#endif
