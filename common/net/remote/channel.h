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
  struct channel *next, *prev;         // its owner's list
  uint8_t *scratch;                    // CHANNEL_READ_BYTES, shared by the channels of a loop
  struct frame frame;                  // the message that is being received
  struct buf early;                    // bytes that have arrived after that message
  struct event progress;               // signalled when the channel connects, completes a message or fails
  struct tls_session *tls;             // NULL = none
  struct silence *silence;             // the traffic that a cut link holds back (links.h), or NULL
  struct delay_line *outward, *inward; // the traffic that is under way on a slow link; NULL until there is some
  uint16_t port;                       // the peer's port; 0 for IPv6, which the launcher does not use
  char *host;                          // the name by which it was opened
  bool control;                        // see control.h
  bool connected, direct;
  bool window_is_full;            // it has stopped reading because `inward` is full
  int connect_error;              // libuv's code if the connection attempt has failed, else 0
  bool logged_in;                 // it has authenticated as a member of the cluster
  bool movable;                   // the running call may be sent to another host instead
  bool patient;                   // the call keeps waiting if the host stops answering
  const bool *patience_has_ended; // NULL, or a flag of the running call that overrides `patient`
  int64_t idle_since_ms;          // the loop's time when it was returned to its pool
  int32_t last_id;
  int32_t fail_code; // 0 = usable
  const char *fail_text;
  struct cluster_id cluster; // the peer's cluster id
  bool sends_notices;        // the other side's handshake has promised them (trace_notices.h)
  struct traced_call *call;  // receives the notices of the running call; NULL if it has asked for none

  bool ignores_input; // It is a stream, on which the other side sends nothing.
  // Reports a failure if no reader is waiting on the channel. May be NULL.
  void (*on_fail)(void *ctx, struct channel *c);
  void *ctx;
};

// A connection attempt, which another fiber can cancel with opening_fail(). It lives on the connecting fiber's stack.
struct opening {
  struct channel *c; // NULL while a name is looked up
  bool control;      // set by the caller, to open a control connection (control.h)
  bool patient;      // set by the caller, as in struct channel
  bool refused;      // every address that this machine can use has refused the connection
  int32_t fail_code; // nonzero if the attempt was cancelled; no further address is tried
  const char *fail_text;
  struct opening *next, *prev; // its owner's list
};
void opening_fail(struct opening *o, int32_t code, const char *text);

// Connects to the first address of `host` that accepts, with TLS if the loop's settings require it. `until_ms` is in
// loop_now_ms() time. `o` lets another fiber cancel the attempt, and it may be NULL. After a success, o->c is still the
// channel. Returns NULL with HostUnreachable, HostNotFound, NetworkTimeout or the operation's interruption.
[[nodiscard]] struct channel *channel_open(struct operation *op, const char *host, uint8_t *scratch, struct opening *o,
                                           int64_t until_ms, struct error *err);
// Closes the channel and drops its unsent bytes. No callback runs afterwards. No fiber may be waiting on it.
void channel_close(struct channel *c);
// Makes the channel unusable, and wakes the fiber that waits on it.
void channel_fail(struct channel *c, int32_t code, const char *text);

// Sends bytes. If they cannot all be written at once, the channel takes over the buffer and leaves *bytes empty.
// Otherwise *bytes is unchanged. Returns false if the channel has failed, and *sent then says whether any byte has
// reached the socket.
[[nodiscard]] bool channel_send(struct channel *c, struct buf *bytes, bool *sent);
// Returns the number of bytes that wait because the peer or the link does not take them.
size_t channel_backlog(const struct channel *c);
// Waits for one whole message other than a notice. The message then belongs to the caller.
[[nodiscard]] bool channel_receive(struct operation *op, struct channel *c, int64_t until_ms, struct buf *message,
                                   struct error *err);

#endif
