// The shape of the cluster in a data directory: its ports and its numbers of members, shards and routers.
//
// A sharded cluster stores it in the file cluster.shape, and a plain replica set in cluster.shape/replica-set. Releases
// without plain sets would replace a file that they cannot parse. They cannot replace a directory, so they do not start.
#ifndef SHARDLET_LAUNCHER_SHAPE_H
#define SHARDLET_LAUNCHER_SHAPE_H

#include "common/base/arena.h"
#include "common/base/error.h"

struct cluster_shape {
  int port; // of the first router, or of the first member of a plain set; 0 if it is unknown
  int members, shards;
  int routers;           // 0 if it is unknown
  const char *plain_set; // the name of a plain replica set; NULL for a sharded cluster
};

// Reads the stored shape. Returns false if it is missing or damaged.
bool shape_read(struct arena *a, const char *folder, struct cluster_shape *shape);
// Derives the shape from the members' directories and command files. Returns false if no member has a directory.
bool shape_infer(struct arena *a, const char *folder, struct cluster_shape *shape);
// Stores the shape in the working directory, as file_replace() does. Writes nothing if it is unchanged, because a cluster
// must start on a full disk too.
[[nodiscard]] bool shape_write(const struct cluster_shape *shape, bool durable);
// Checks that a plain set can have this name, which also names its files and its targets. Fails with BadValue.
[[nodiscard]] bool shape_check_set_name(const char *name, struct error *err);

#endif
