// The format of a data directory, which the catalog stores. common/ARCHITECTURE.md lists the contents of each format.
#ifndef SHARDLET_STORE_FORMAT_H
#define SHARDLET_STORE_FORMAT_H

// Raise this if the last release would misread files that this one writes. Opening an older directory upgrades it.
enum { STORE_FORMAT = 3 };

#endif
