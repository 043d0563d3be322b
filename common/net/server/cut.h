// Takes this process off the network and puts it back, so that people see what a cluster does without it. It goes on
// running: its connections break, and new ones, in either direction, end at once.
//
// `shardlet cut` and `join` ask for it by signal: SIGRTMIN+1 and SIGRTMIN+2. Every loop obeys for its own sockets, and
// says in loop->cut what holds. Internal to common/net.
#ifndef SHARDLET_NET_CUT_H
#define SHARDLET_NET_CUT_H

#include "common/net/loop/loop_internal.h"

void cut_init(struct loop *l);
void cut_close(struct loop *l);
void cut_refuse(uv_stream_t *listener); // in place of uv_accept()

#endif
