// The balancer's policy, which chooses migrations. These are pure functions of one collection's state.
//
// The policy balances either data size, like MongoDB 8.0, or chunk counts, like MongoDB before 6.0.3. It first empties
// draining shards, then moves chunks that violate their zone, and then evens out the load. A shard takes part in at
// most one migration in a round. If a shard cannot receive a chunk now, the policy takes another shard or another chunk.
#ifndef SHARDLET_SHARDING_BALANCER_POLICY_H
#define SHARDLET_SHARDING_BALANCER_POLICY_H

#include "common/sharding/catalog_types.h"
#include "common/sharding/chunk_map.h"

enum move_reason { REASON_NONE, REASON_DRAINING, REASON_ZONE, REASON_IMBALANCE };

struct policy_shard {
  const char *name;
  bool draining;
  const bson_t *tags; // array of zones, or NULL
  int64_t size;       // the collection's bytes on this shard, without orphans
  bool available;     // it has no migration in this round yet; the policy clears this when it chooses the shard
};

struct policy_zone { // zones are sorted by min, do not overlap, and have full shard keys as bounds
  struct key min, max;
  const char *name;
};

struct policy_block { // the shard must not receive a chunk that overlaps [min, max)
  const char *shard;
  struct key min, max;
};

struct policy_move {
  const char *from, *to;
  struct chunk chunk; // points into the map
  bool whole;         // moves the whole chunk; otherwise the donor moves up to one chunk size from the lower bound
  int force_jumbo;    // as in move_request.h
  enum move_reason reason;
};

struct policy_input {
  const struct chunk_map *chunks;
  struct policy_shard *shards; // their order breaks ties
  size_t n_shards;
  const struct policy_zone *zones;
  size_t n_zones;
  int64_t chunk_bytes;
  bool attempt_jumbo; // also tries to move jumbo chunks that are in the wrong zone
  bool classic;       // balances chunk counts instead of sizes
  const struct policy_block *blocks;
  size_t n_blocks;
  // If this is not NULL, it must be zeroed, and it receives the first migration that a block or a jumbo flag has
  // prevented. The jumbo chunks of a draining shard do not count.
  struct policy_move *prevented;
};

// What remains wrong with a collection for which policy_balance() finds no migration. All shards must be available.
struct policy_findings {
  // The most and the least loaded of the shards that are not draining. Both are NULL unless there are two such shards.
  const struct policy_shard *largest, *smallest;
  int64_t threshold;      // the difference that starts a migration, in bytes, or in chunks under the classic policy
  int64_t average;        // of the sizes of all shards
  bool uneven;            // the two shards would need a migration if the collection had no zones
  const char *zone;       // a zone that has a chunk on the largest shard and excludes the smallest one, or NULL
  struct chunk stranded;  // a chunk that must leave its shard, but that no shard may receive; `shard` is NULL if none
  struct chunk undrained; // a jumbo chunk of a draining shard; `shard` is NULL if there is none
};

// Fills `moves`, which must have room for n_shards / 2 elements, and returns their number. If a zone bound lies inside
// a chunk, that chunk must be split first. The function then returns 0, and sets *crossing unless `crossing` is NULL.
size_t policy_balance(const struct policy_input *in, struct policy_move *moves, struct chunk *crossing);
struct policy_findings policy_examine(const struct policy_input *in);
// Finds the zone bounds inside a chunk, in order, and returns their number, which is at most `limit`.
size_t policy_zone_bounds_within(const struct policy_input *in, const struct chunk *c, const struct key **out,
                                 size_t limit);
// Returns the zone that the chunk belongs to, or NULL.
const char *policy_zone_of(const struct policy_input *in, const struct chunk *c);
bool policy_block_applies(const struct policy_block *b, const char *shard, const struct chunk *c);
const char *move_reason_text(enum move_reason r); // Returns the reason as firstComplianceViolation reports it.

#endif
