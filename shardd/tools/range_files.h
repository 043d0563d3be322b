// Reports the files that store ranges of the shard key, for `shardlet chunks` and the live view. The command reads only
// the store and the range deletion tasks. It neither checks nor loads a routing table.
//
// The request is {_shardletRangeFiles: NAMESPACE} with these fields:
//
//   uuid     the collection's UUID; without it, the namespace selects the collection
//   key      the shard key pattern
//   ranges   [{min, max}], ascending and disjoint
//   count    if true, counts the documents of each range, which reads their index keys
//   tasks    if true, also reports the tasks of config.rangeDeletions
//   point    a value of the shard key, with its hashed field already hashed
//
// The reply has no fields if the shard does not have the collection. Otherwise it has these:
//
//   directory   the directory of the collection's files
//   ranges      [{files: [{name, documents}]}], in the order of the request
//   tasks       [{min, max, incoming, files}]; `incoming` marks an undecided migration to this shard
//   file        the name of the file for `point`
#ifndef SHARDLET_SHARDD_TOOLS_RANGE_FILES_H
#define SHARDLET_SHARDD_TOOLS_RANGE_FILES_H

#include "shardd/shard.h"

extern const struct command shardd_range_file_commands[];

#endif
