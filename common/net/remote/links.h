// The links that `shardlet cut A --from B` has silenced, and those that `shardlet delay` has made slow.
//
// The launcher shares a table in memory with its daemons, so a change also applies to a daemon that is paused or starts
// later. The table has a row for each daemon, and a row has a bit for each port. A daemon holds back the traffic of its
// outgoing connections to the marked ports (channel.c). The launcher marks both directions.
//
// Without a launcher, each daemon keeps its own list of hosts (common/service/faults/cut_state.h).
//
// A daemon also delays only its outgoing connections, in both directions. It always keeps its own list of these hosts
// (common/service/faults/link_delays.h).
#ifndef SHARDLET_NET_LINKS_H
#define SHARDLET_NET_LINKS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#define LINKS_VARIABLE "SHARDLET_LINKS" // "DESCRIPTOR:ROW"

struct link_row {
  atomic_uchar ports[(UINT16_MAX + 1) / 8];
};

// Creates a table without cuts, which lives as long as the process. Sets *fd to its descriptor, which has FD_CLOEXEC.
// Returns NULL if the system offers no shared memory.
struct link_row *links_create(size_t rows, int *fd);
bool link_row_get(const struct link_row *row, uint16_t port);
void link_row_set(struct link_row *row, uint16_t port, bool cut);

// Maps the row that LINKS_VARIABLE names, if it is set. Call it before the process starts a thread.
void links_inherit(void);
// Cuts or repairs the connections that this process opens under the name "host:port".
void link_set_cut(const char *host, bool cut);
// Returns whether the link from this process to a daemon is cut. Any thread may call it.
bool link_is_cut(const char *host, uint16_t port);

struct link_delay {
  const char *host;
  int64_t ms; // the round trip, which is not 0
};

// Replaces the delays of this process's links, and copies the list. `longest_ms` covers the whole cluster.
void links_set_delays(const struct link_delay *list, size_t n, int64_t longest_ms);
// Returns the injected round trip between this process and "host:port", or 0. Any thread may call it.
int64_t link_delay_ms(const char *host);
// Returns the longest injected round trip between any two daemons, or 0. Any thread may call it.
int64_t link_longest_delay_ms(void);

#endif
