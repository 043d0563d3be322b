// The routing table of an earlier time, for snapshot reads. No function here yields.
//
// A list of moves is a BSON array of {min, max, from, to}, newest first. It has the migrations of a collection that
// were committed after the time of a snapshot. Splits and merges change no owner, so they do not matter.
//
// If the collection was not sharded yet at that time, the list can end with a move without `to`. That move covers all
// keys, and its `from` is the database's primary shard.
#ifndef SHARDLET_SHARDING_CHUNK_MOVES_H
#define SHARDLET_SHARDING_CHUNK_MOVES_H

#include "common/sharding/chunk_map.h"

// The field in which a router sends a shard its moves. Its presence states that the read was routed by the table of the
// snapshot's time, so it is sent even if the list is empty.
#define MOVES_FIELD "$_moves"
// A router adds this field to writes while chaos injects migrations. An insert then replaces an orphan with the same _id
// even if a cursor could still return that orphan.
#define REPLACES_ORPHANS_FIELD "$_replacesOrphans"

// Returns a reference to the map that results from undoing the moves in `current`. Only its owners are meaningful, and
// not its versions. Fails with IncompatibleShardingMetadata if a move is malformed.
[[nodiscard]] struct chunk_map *chunk_moves_undo(struct chunk_map *current, const bson_t *moves, struct error *err);
// Appends MOVES_FIELD with the moves from or to `shard`. Undoing these yields the correct ranges of that shard.
void chunk_moves_append_for(const bson_t *moves, const char *shard, bson_t *body);
// Returns true if a move has brought a range to `shard`.
bool chunk_moves_reach(const bson_t *moves, const char *shard);
// Returns true if the list has a move without `to`.
bool chunk_moves_predate_sharding(const bson_t *moves);

#endif
