// An outgoing connection: connect, send a message, receive one; or raw bytes. Internal to common/net.
#ifndef SHARDLET_NET_CHANNEL_H
#define SHARDLET_NET_CHANNEL_H

#include "common/base/buf.h"
#include "common/net/remote/cluster_id.h"
#include "common/net/server/frame.h"
#include "common/net/loop/operation.h"

enum { CHANNEL_READ_BYTES = 64 * 1024 };

struct channel {
  uv_tcp_t tcp;
  struct loop *loop;
  struct channel *next, *prev; // its owner's list
  uint8_t *scratch;            // CHANNEL_READ_BYTES, shared by the channels of a loop
  struct frame frame;          // the message that is arriving
  struct buf early;            // what came behind it
  struct event progress;       // connected, a message is whole, failed
  struct tls_session *tls;     // NULL = none
  struct silence *silence;     // the traffic that a cut link holds back (links.h), or NULL
  uint16_t port;               // of the other side; 0 for IPv6, which the launcher does not use
  char *host;                  // the name by which it was opened
  bool control;                // see control.h
  bool connected, direct;
  int connect_error;              // libuv's code if the connection attempt has failed, else 0
  bool logged_in;                 // as a member of the cluster
  bool movable;                   // what waits here may be asked of another host instead
  bool patient;                   // the call keeps waiting if the host stops answering
  const bool *patience_has_ended; // NULL, or a flag of the running call that overrides `patient`
  int64_t idle_since_ms;          // the loop's time when it was returned to its pool
  int32_t last_id;
  int32_t fail_code; // 0 = usable
  const char *fail_text;
  struct cluster_id cluster; // of the other side
  bool sends_notices;        // the other side's handshake has promised them (trace_notices.h)
  struct traced_call *call;  // receives the notices of the running call; NULL if it has asked for none

  bool ignores_input; // It is a stream, on which the other side sends nothing.
  // A channel without a reader that waits reports its failure here, unless this is NULL.
  void (*on_fail)(void *ctx, struct channel *c);
  void *ctx;
};

// A connection that is being made, for those who may give up on it from outside. It lives on the stack of who makes it.
struct opening {
  struct channel *c; // NULL while a name is looked up
  bool control;      // set by the caller, to open a control connection (control.h)
  bool patient;      // set by the caller, as in struct channel
  bool refused;      // every address that this machine can use has refused the connection
  int32_t fail_code; // given up: no other address is tried
  const char *fail_text;
  struct opening *next, *prev; // its owner's list
};
void opening_fail(struct opening *o, int32_t code, const char *text);

// Connects to the first address of `host` that answers, with TLS if the loop is so secured. until_ms: as loop_now_ms().
// o: NULL, or how to give it up; its channel stays there when this has succeeded. NULL: HostUnreachable, HostNotFound,
// NetworkTimeout, or the operation's end.
struct channel *channel_open(struct operation *op, const char *host, uint8_t *scratch, struct opening *o,
                             int64_t until_ms, struct error *err);
// Ends it; what is unsent is dropped. No callback comes afterwards. Not for a channel that somebody waits on.
void channel_close(struct channel *c);
// Makes it unusable and wakes who waits on it.
void channel_fail(struct channel *c, int32_t code, const char *text);

// Sends bytes. What does not go at once is taken over: *bytes is empty then, else unchanged. false: it has failed, and
// *sent says whether any byte was given to the socket.
bool channel_send(struct channel *c, struct buf *bytes, bool *sent);
size_t channel_backlog(const struct channel *c);
// Waits for one whole message other than a notice. The message then belongs to the caller.
bool channel_receive(struct operation *op, struct channel *c, int64_t until_ms, struct buf *message, struct error *err);

#endif
