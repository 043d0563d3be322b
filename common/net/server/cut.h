// Cuts this process off the network and reconnects it, so that users can see how a cluster behaves without it. The
// process keeps running, but its connections break, and new ones end at their first request. Control connections
// (remote/control.h) and the live view's HTTP connections are exempt.
//
// `shardlet cut` and `join` request this with signals. Each loop applies a cut to its own sockets, and records the
// state in loop->cut. Pending signals can be handled in any order, so a loop counts them. A sender must therefore
// alternate between the two.
#ifndef SHARDLET_NET_CUT_H
#define SHARDLET_NET_CUT_H

#include <signal.h>

#include "common/net/loop/loop.h"

#define CUT_SIGNAL (SIGRTMIN + 1)
#define JOIN_SIGNAL (SIGRTMIN + 2)

// Returns both signals. They end a process that has no loop yet, so the launcher starts a daemon with them blocked.
sigset_t cut_signal_set(void);
// Unblocks them. A daemon calls this once all its loops exist, so that each loop counts the pending signals.
void cut_unblock_signals(void);

void cut_init(struct loop *l);
void cut_close(struct loop *l);
bool cut_is_active(const struct loop *l);
// Makes a cut spare a connection. The owner must end the exemption when it closes the handle.
void cut_set_exempt(struct loop *l, uv_tcp_t *tcp, bool exempt);

#endif
