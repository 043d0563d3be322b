// The declarations that wait.c, trace.c and trace_notices.c share.
#ifndef SHARDLET_NET_TRACE_INTERNAL_H
#define SHARDLET_NET_TRACE_INTERNAL_H

#include "common/net/loop/trace.h"

// Starts the clocks of the scope and of its outer scopes, unless they are running.
void wait_scope_begin(struct wait_scope *s);

// Adds a step to a snapshot, or to the finished steps of `owner` if that is not NULL. Those get copies of the strings.
void trace_steps_add(struct trace_steps *all, const struct trace_step *step, struct trace *owner);

#endif
