#include "deploy/cli/plan/input/evidence.h"

#include <string.h>

#include "common/workload/key_traits.h"

static int64_t operations(const struct collection_queries *r) {
  return r ? r->count + r->inserts : 0;
}

// A shard's profile and its entries for write statements do not show that a router has sent them.
static bool lacks_router(const struct collection_queries *r) {
  return r->of_mongod && operations(r) - r->of_mongod < ENOUGH_OPERATIONS;
}

// The logs of a router and of its shards describe the same operations, so only one of them counts. A shard sees all
// operations on an unsharded collection, and its log also has the filters of batched writes.
static enum channel best_channel(const struct queried_collection *c) {
  const struct collection_queries *direct = c->records[CHANNEL_DIRECT], *shard = c->records[CHANNEL_SHARD];
  if (!c->has_fair_sample) {
    if (operations(c->records[CHANNEL_SLOW])) return CHANNEL_SLOW;
    return direct || !shard ? CHANNEL_DIRECT : CHANNEL_SHARD;
  }
  if (c->is_sharded && operations(direct) >= ENOUGH_OPERATIONS && !lacks_router(direct)) return CHANNEL_DIRECT;
  return operations(direct) >= operations(shard) ? CHANNEL_DIRECT : CHANNEL_SHARD;
}

// Returns true if the channel's operations were recorded by a mongod. If that is a shard, it sees only a part of them.
static bool channel_lacks_router(enum channel channel, const struct collection_queries *r) {
  if (channel == CHANNEL_SHARD) return operations(r) > 0;
  return channel == CHANNEL_DIRECT && lacks_router(r);
}

static struct evidence describe(const struct queries *q, const struct queried_collection *c, enum channel channel) {
  const struct collection_queries *r = c->records[channel];
  const struct collection_queries *slow = c->records[CHANNEL_SLOW], *shard = c->records[CHANNEL_SHARD];
  struct evidence e = {.ns = c->ns,
                       .lacks_router = channel_lacks_router(channel, r),
                       .has_test_report = r->of_test_report > 0,
                       .ignored_slow = slow && slow != r ? slow->count : 0,
                       .ignored_of_shards = shard && shard != r ? shard->count : 0,
                       .without_values = r->without_values};
  memcpy(e.unread, r->unread, sizeof e.unread);
  if (channel == CHANNEL_SLOW)
    e.bias = r->filtered ? BIAS_FILTER : BIAS_SLOW;
  else if (e.lacks_router && c->is_sharded)
    e.bias = BIAS_SHARD;
  else if (!q->has_sample_of_primary && 2 * r->of_secondary > r->count)
    e.bias = BIAS_SECONDARY;
  return e;
}

const struct collection_queries *evidence_choose(const struct queries *q, const char *ns, struct evidence *out) {
  const struct queried_collection *c = queries_find(q, ns);
  enum channel channel = c ? best_channel(c) : CHANNEL_DIRECT;
  const struct collection_queries *r = c ? c->records[channel] : NULL;
  if (out) *out = r ? describe(q, c, channel) : (struct evidence){0};
  return r;
}
