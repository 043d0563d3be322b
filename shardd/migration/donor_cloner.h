// The donor's side of the data transfer: answers the recipient's _migrateClone, _transferMods and _getNextSessionMods.
//
// The cloner owns the clone's scan of the shard key index and the capture of changes, which both start in the same
// step.
#ifndef SHARDLET_SHARDD_MIGRATION_CLONER_H
#define SHARDLET_SHARDD_MIGRATION_CLONER_H

#include "shardd/migration/donor_capture.h"
#include "shardd/shard.h"

struct cloner;

struct cloner_spec {
  struct collection *collection;
  const struct index *index; // the shard key index
  const bson_t *min, *max;
};

// Starts the capture and the scan. Does not yield, so no change can fall between the two.
struct cloner *cloner_new(struct shard *sh, const struct cloner_spec *spec);
void cloner_free(struct cloner *c); // No call may be running. Accepts NULL.
struct capture *cloner_capture(struct cloner *c);

// The next three functions send batches of `factor` times the usual size.

// Replies {objects: [...]} with the next documents in shard key order. The array is empty when all have been sent.
// Concurrent calls are served one at a time.
[[nodiscard]] bool cloner_clone(struct operation *op, struct cloner *c, int factor, bson_t *reply, struct error *err);
// Replies {deleted: [{_id}], reload: [documents], size, more, records} with the changes since the previous call. `size`
// is 0 if nothing has changed, and `records` says whether there are new records of retryable writes.
[[nodiscard]] bool cloner_mods(struct operation *op, struct cloner *c, int factor, bson_t *reply, struct error *err);
// Replies {oplog: [...], more} with the range's records of retryable writes: first all existing ones, and later the new
// ones. The records that remain in the critical section are sent with _recvChunkCommit.
[[nodiscard]] bool cloner_sessions(struct operation *op, struct cloner *c, int factor, bson_t *reply,
                                   struct error *err);

// Roughly the bytes of captured changes that the recipient has not fetched.
int64_t cloner_untransferred(const struct cloner *c);

#endif
