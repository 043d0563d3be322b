// The connections to one host. Internal to common/net.
#ifndef SHARDLET_NET_POOL_H
#define SHARDLET_NET_POOL_H

#include "common/net/remote/channel.h"

struct pool;

struct pool *pool_new(void);
void pool_free(void *pool);

// A call takes a connection with pool_take_idle(). If there is none, it opens one and passes it to pool_add_busy(). It
// returns the connection with pool_check_in(). The number of connections is not limited, because calls that are blocked
// on the host would otherwise keep all other calls from reaching it.
enum { POOL_IDLE_MAX = 64 };
struct channel *pool_take_idle(struct pool *p); // Returns the most recently used idle connection, or NULL.
void pool_add_busy(struct pool *p, struct channel *c);
// Returns a connection to the pool. Closes it if it is not usable, or if too many are idle.
void pool_check_in(struct pool *p, struct channel *c, bool usable);

// These functions register a connection attempt while it runs, so that pool_fail_busy() can cancel it.
void pool_add_opening(struct pool *p, struct opening *o);
void pool_remove_opening(struct pool *p, struct opening *o);

void pool_close_idle(struct pool *p);
// Closes the connections that have been idle since this time of the loop, or for longer.
void pool_close_unused(struct pool *p, int64_t since_ms);
// Selects the connections that pool_fail_busy() fails.
enum pool_victims {
  POOL_MOVABLE,   // like POOL_IMPATIENT, but a busy connection must also be movable
  POOL_IMPATIENT, // those that are busy or being opened, unless they are patient
  POOL_ALL,       // all that are busy or being opened
};
void pool_fail_busy(struct pool *p, enum pool_victims victims, int32_t code, const char *text);
// Returns true if no call has received a reply since the last pool_fail_busy().
bool pool_is_silent(const struct pool *p);
size_t pool_busy(const struct pool *p);

struct pool_counts {
  size_t idle, busy, opening, created;
};
struct pool_counts pool_counts(const struct pool *p);

#endif
