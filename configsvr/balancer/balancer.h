// The interface through which the daemon's main thread controls the balancer.
//
// The balancer runs in its own thread, with its own event loop. It reads the catalog and sends commands over the
// network like any client, even to its own node. The two threads share no state, and post messages to each other's loop
// instead. The balancer runs only while this member is primary, and each round belongs to the term in which it began.
//
// The functions accept a NULL balancer, which is what callers have while the process is stopping.
#ifndef SHARDLET_CONFIGSVR_BALANCER_H
#define SHARDLET_CONFIGSVR_BALANCER_H

#include "configsvr/config_server.h"

struct balancer *balancer_new(struct loop *l); // Starts the thread, which is idle until balancer_start().
void balancer_free(struct operation *op, struct balancer *b); // Stops the thread and waits for it.

void balancer_start(struct balancer *b, int64_t term, const char *config_string); // Call it after a step-up.
void balancer_stop(struct balancer *b); // Call it after a step-down. Abandons the running round.
void balancer_wake(struct balancer *b); // Starts the next round at once, for example after a change of settings.

struct balancer_state {
  bool in_round;
  int64_t rounds; // the rounds that have ended in this term
  int64_t term;   // 0 = not running
};
struct balancer_state balancer_state(const struct balancer *b);
// Waits until the round that is running now, if any, has ended. Later rounds see everything that was committed before
// the call.
[[nodiscard]] bool balancer_wait_for_round(struct operation *op, struct balancer *b, struct error *err);

struct collection_balance {
  int64_t chunk_bytes;
  bool compliant;
  const char *violation; // "draining", "zoneViolation", "chunksImbalance"; NULL when compliant
};
// Evaluates a collection's balance as a round would. Fails with NamespaceNotSharded if it is not sharded.
[[nodiscard]] bool balancer_ask(struct operation *op, struct balancer *b, const char *ns,
                                struct collection_balance *out, struct error *err);
// Appends what the balancer will do with the sharded collections from `first` to `last`, as forecast.h describes.
[[nodiscard]] bool balancer_forecast(struct operation *op, struct balancer *b, const char *first, const char *last,
                                     bson_t *reply, struct error *err);

#endif
