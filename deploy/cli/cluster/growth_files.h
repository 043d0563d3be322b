// Prepares a data directory for more members in each replica set (growth.h).
//
// The file cluster.growing exists from before the first change until all sets have their new members. Every step can
// be repeated, so the next start completes an interrupted growth.
#ifndef SHARDLET_LAUNCHER_GROWTH_FILES_H
#define SHARDLET_LAUNCHER_GROWTH_FILES_H

#include "common/base/arena.h"
#include "common/base/error.h"
#include "deploy/cli/cluster/shape.h"

struct growth {
  int from, to; // the numbers of members; 0 if the cluster does not grow
  bool adding;  // the sets' configurations may already list new members
  bool checked; // release 0.4.0 did not write this field
};

// Reads cluster.growing. Returns false if no growth is pending.
bool growth_read(struct arena *a, const char *folder, struct growth *g);
// Replaces cluster.growing durably.
[[nodiscard]] bool growth_write(struct arena *a, const char *folder, const struct growth *g, struct error *err);
// Checks that the new members' directories do not exist, and that the disk has room for them. Changes nothing.
[[nodiscard]] bool growth_check(struct arena *a, const char *folder, struct cluster_shape shape, const struct growth *g,
                                struct error *err);
// Writes cluster.growing, and renames the only member of each set, such as sh1, to sh1-1.
[[nodiscard]] bool growth_begin(struct arena *a, const char *folder, struct cluster_shape shape, const struct growth *g,
                                struct error *err);
// Deletes cluster.growing in the working directory.
[[nodiscard]] bool growth_end(struct error *err);

#endif
