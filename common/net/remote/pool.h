// The connections to one host. Internal to common/net.
#ifndef SHARDLET_NET_POOL_H
#define SHARDLET_NET_POOL_H

#include "common/net/remote/channel.h"

struct pool;

struct pool *pool_new(void);
void pool_free(void *pool);

// A call passes through these in order: take_idle or, when there is none, add_busy with a new one; at the end check_in.
// There are as many connections as calls: with a limit, calls that wait for something on the other side would keep
// everybody else from it.
enum { POOL_IDLE_MAX = 64 };
struct channel *pool_take_idle(struct pool *p); // the one used last; NULL: none
void pool_add_busy(struct pool *p, struct channel *c);
void pool_check_in(struct pool *p, struct channel *c,
                   bool usable); // closes it when it is not, or when too many are idle

// The new one is known here while it is made.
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
