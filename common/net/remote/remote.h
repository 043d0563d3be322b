// Sends commands to other daemons. Each host has a pool of connections, and each connection carries one command at a
// time.
#ifndef SHARDLET_NET_REMOTE_H
#define SHARDLET_NET_REMOTE_H

#include "common/net/loop/operation.h"
#include "proto/message.h"

struct remotes; // all pools of a loop

// Creates the pools, which are freed with the loop. `app_name` is sent in the handshake, for the peer's log.
struct remotes *remotes_new(struct loop *l, const char *app_name);
// Closes connections and streams, fails running and later calls (InterruptedAtShutdown), ends the monitors of replica
// sets. The gossip hooks are not called afterwards.
void remotes_close(struct remotes *r);

struct remote_command {
  const char *db;
  const bson_t *body;               // sent unchanged, except that $db and the gossip fields are added
  const struct sequence *sequences; // kind-1 sections, forwarded without copying
  size_t n_sequences;
  int64_t timeout_ms; // 0 = only the operation's deadline
  bool movable;       // another host can answer it too, so the call is abandoned as soon as this host stops replying
  bool optional;      // replica_set_call() waits for a suitable member only while some member of the set answers
  bool probe;         // a health check, which uses a separate pool so that other calls cannot occupy its connections
  // The call carries a client's request, and realisticFailures is set. If the host stops answering after the call has
  // started, the call keeps waiting.
  bool for_client;
  bool needs_cluster_id; // the host must have this process's cluster id, even if it belongs to no other cluster
  bool *may_have_run;    // if not NULL, it is set to false if no part of the command can have reached the host
};

// Sends a command and waits for its reply, which is a view allocated from op->arena. There are two kinds of failure.
// After a transport failure (error_is_network()), *reply is NULL, and the command may or may not have run (see
// may_have_run). If the host has replied with ok: 0, *reply is that whole reply.
// If a pooled connection fails before anything is written, the call silently tries one new connection. A call that is
// abandoned at a deadline or a kill closes its connection, which ends the command on the host. If the host belongs to
// another cluster (cluster_id.h), only probes and _isSelf are sent. Other calls fail with HostUnreachable.
[[nodiscard]] bool remote_call(struct operation *op, struct remotes *r, const char *host,
                               const struct remote_command *cmd, const bson_t **reply, struct error *err);

// Tries to connect to the host and returns true if all its addresses refuse the connection. The machine is then reachable,
// and no process listens on the port. Returns false if the attempt succeeds, times out or fails in another way.
bool remote_is_refused(struct operation *op, struct remotes *r, const char *host, int64_t timeout_ms);

// Drops a host's idle connections, after it was found dead.
void remotes_forget(struct remotes *r, const char *host);
// Fails the calls that wait for an unresponsive host with HostUnreachable. Set `all` if another member has replaced the
// host. Otherwise only the movable calls and those that wait for a connection fail. Calls with for_client continue,
// unless they started after such an interruption and before the host's next reply to a probe.
void remotes_interrupt(struct remotes *r, const char *host, bool all);
size_t remotes_waiting(const struct remotes *r, const char *host); // calls that wait for an answer, without probes

// Sets the hooks for the gossip fields ($clusterTime, $configTime and $topologyTime). incoming() reads them from every
// reply, and outgoing() adds them to every command.
void remotes_set_gossip(struct remotes *r, void (*incoming)(void *ctx, const bson_t *reply),
                        void (*outgoing)(void *ctx, bson_t *body), void *ctx);

// Opens a long-lived one-way stream, which Raft uses as its transport. The command `hello` turns the connection into a
// stream, and on_open() runs once when the peer has accepted it.
// on_close() runs exactly once, whether the stream fails to connect, is refused, is ended by either side or is closed
// with stream_close(). It never runs inside one of these functions, and the stream is freed afterwards. The callbacks
// must not yield.
struct stream;
struct stream *remote_stream(struct remotes *r, const char *host, const char *db, const bson_t *hello,
                             void (*on_open)(void *ctx), void (*on_close)(void *ctx), void *ctx);
// Copies the data and sends it. The data is dropped entirely if the backlog would exceed 64 MiB. Before on_open(), it
// is queued until the stream opens.
void stream_send(struct stream *s, const void *data, size_t len);
size_t stream_backlog(const struct stream *s);
void stream_close(struct stream *s);

// Appends writeConcern: {w: "majority", wtimeout: 60000}, for commands between daemons.
void append_majority(bson_t *body);

#endif
