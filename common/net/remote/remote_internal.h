// All pools of a loop, as remote.c, exchange.c and stream.c see them. Internal to common/net.
#ifndef SHARDLET_NET_REMOTE_INTERNAL_H
#define SHARDLET_NET_REMOTE_INTERNAL_H

#include "common/base/map.h"
#include "common/net/remote/channel.h"
#include "common/net/remote/remote.h"

enum { CONNECT_MS = 10000 };

struct remotes {
  struct loop *loop;
  const char *app_name;
  struct arena *arena; // for data that lives as long as the pools
  struct map *pools;   // struct pool *, by host
  struct map *probes;  // the same for remote_command.probe
  struct stream *streams;
  void (*close_streams)(struct remotes *r); // set by stream.c, which depends on remote.c; NULL before the first stream
  struct {
    int64_t id; // 0 unless this daemon is a router
    void (*unanswered)(void *ctx, const char *host);
    void *ctx;
  } cursor_owner; // cursor_owner.h
  struct buf out; // where messages are put together
  void (*incoming)(void *ctx, const bson_t *reply);
  void (*outgoing)(void *ctx, bson_t *body);
  void *gossip_ctx;
  // Returns true if the host replies to a ping within two seconds. It is a hook, because exchange.c is below remote.c.
  bool (*answers_probe)(struct operation *op, struct remotes *r, const char *host);
  int64_t next_sweep_ms; // the loop's time from which a call closes unused connections
  bool is_application;   // application.h
  bool closed;
  uint8_t scratch[CHANNEL_READ_BYTES];
};

// Sends one command on a channel and waits for the reply. Sets *sent if any part of the command was sent.
[[nodiscard]] bool exchange(struct operation *op, struct remotes *r, struct channel *c,
                            const struct remote_command *cmd, int64_t until_ms, bool *sent, const bson_t **reply,
                            struct error *err);

// Authenticates a new channel, if this daemon has a key file. Both sides prove that they have the cluster's key. Fails
// with HostUnreachable if the keys differ.
[[nodiscard]] bool log_in(struct operation *op, struct remotes *r, struct channel *c, const char *host,
                          int64_t until_ms, struct error *err);

#endif
