// The beginning and end of a request's trace (trace.h), and the notices with which a member reports that trace to its
// caller. No function here yields.
//
// A caller asks for notices with the flag exhaustAllowed. The member then sends its steps every NOTICE_PERIOD_MS on the
// request's own connection, with the flag moreToCome, so the two need neither request ids nor a common clock. A last
// notice precedes the reply if the request was slow, remarkable or failed. If the member dies, the caller keeps its last
// notice. Routers ignore the flag, and their handshake lacks NOTICES_FIELD.
//
// One fiber, the ticker, sends all notices, because waking a waiting fiber would lose the signals that it waits for. If
// the ticker is late, the process has stood still, and it must not blame another daemon for the silence.
#ifndef SHARDLET_NET_TRACE_NOTICES_H
#define SHARDLET_NET_TRACE_NOTICES_H

#include "common/net/loop/trace.h"

#define NOTICES_FIELD "shardletNotices"

enum {
  NOTICE_PERIOD_MS = 500,
  SILENCE_US = 2 * NOTICE_PERIOD_MS * 1000,
};

// Makes `t` the trace of the operation, which must have neither a trace nor a scope. `conn` is the request's connection, or NULL.
void trace_begin(struct trace *t, struct operation *op, struct connection *conn, void *request);
// Traces a job that requests await (see `job` in struct wait_scope) until trace_end(). `t` must be zeroed, or must have
// ended in an earlier operation of the same job, whose steps it keeps. `a` must live as long as `t`.
void trace_begin_job(struct trace *t, struct operation *op, struct arena *a);
// Sends notices as replies to the message `request_id`, until the trace ends.
void trace_start_notices(struct trace *t, struct connection *conn, int32_t request_id);
// Detaches the trace from its operation, and returns the time. The trace's steps stay readable.
int64_t trace_end(struct trace *t);
// Sends a notice if the caller wants them. `harmless` tells the caller that the failed request has written nothing.
void trace_send_notice(struct trace *t, int64_t now_us, bool harmless);
// Returns the first running trace, or NULL. The others follow through `notices.next`.
struct trace *traces_running(struct loop *l);

// A call to another daemon. It belongs to a scope of the kind `reply`.
struct traced_call {
  struct wait_scope *scope;
  bool expects_messages;        // the other side would send something every second if it ran
  int64_t heard_us;             // when the last message arrived
  int64_t gap_start_us, gap_us; // the longest earlier time without a message
  bson_t *notice;               // the last one, or NULL
  int64_t notice_us;
  const bool *sent; // the caller's flag, which is true once a part of the command has left this process
  int32_t error;
  bool unsent, lost, harmless;
  bool wrote_nothing; // the caller sets this before traced_call_end() if it needs no notice to know that
};

// Starts the scope's clock. Returns false if the operation has no trace. `call` must otherwise outlive the scope, and the
// caller must pass it to traced_call_free() after the scope has ended.
bool traced_call_begin(struct traced_call *call, struct wait_scope *scope, const bool *sent);
// Notes that a message has arrived. `notice` is NULL if the message is no notice.
void traced_call_hear(struct traced_call *call, const bson_t *notice);
// Notes the result. `code` is the reply's first error, or the reason why there is no reply, or 0.
void traced_call_end(struct traced_call *call, int32_t code, bool has_reply);
void traced_call_free(struct traced_call *call);
// Returns true if the request has surely written nothing so far, and has no command in flight that could write.
bool trace_is_unwritten(const struct trace *t);

#endif
