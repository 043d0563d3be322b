// What wait.c, trace.c and trace_notices.c share.
#ifndef SHARDLET_NET_TRACE_INTERNAL_H
#define SHARDLET_NET_TRACE_INTERNAL_H

#include "common/net/loop/trace.h"

// Starts the clocks of the scope and of its outer scopes, unless they are running.
void wait_scope_begin(struct wait_scope *s);

// Adds a step to a snapshot, or to the finished steps of `owner` if that is not NULL. Those get copies of the strings.
void trace_steps_add(struct trace_steps *all, const struct trace_step *step, struct trace *owner);
// Adds the step of a call, its silence, and the steps that the member has reported.
void traced_call_add_steps(const struct traced_call *call, struct trace_step *step, struct trace_steps *all,
                           struct trace *owner);
// Returns the step that trace_steps_append() has written. Its strings point into `doc`.
struct trace_step trace_step_parse(const bson_t *doc, int64_t zero_us);

#endif
