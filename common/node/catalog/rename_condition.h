// The condition under which the rename at the end of $out may replace its target.
//
// The field `$_condition` of renameCollection is {source: UUID, options, indexes}. The source must still have the UUID,
// because an insert recreates a temporary collection that was dropped. The target must still have the options and the
// indexes, and an empty array of indexes means that it did not exist. The target's UUID does not matter, so that
// several $out stages can replace one collection at the same time. None of these functions yields.
#ifndef SHARDLET_NODE_RENAME_CONDITION_H
#define SHARDLET_NODE_RENAME_CONDITION_H

#include "common/store/store.h"

#define RENAME_CONDITION "$_condition"

// Checks the source's UUID and that the target `to` is not sharded.
[[nodiscard]] bool rename_condition_check_names(const bson_t *condition, const uint8_t source[16], const char *to,
                                                bool target_sharded, struct error *err);
// Checks the options and indexes on the shard that stores the target. `target` is NULL if it does not exist.
[[nodiscard]] bool rename_condition_check_target(const bson_t *condition, const char *to,
                                                 const struct collection *target, struct error *err);

#endif
