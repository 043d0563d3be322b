// The parameter syncFiles. If it is false, the process does not wait for its writes to reach the disk. Its data then
// survives the end of the process, but not a crash of the machine.
#ifndef SHARDLET_BASE_DURABILITY_H
#define SHARDLET_BASE_DURABILITY_H

// The default is true. The value may change only before the first file is opened, so any thread may read it.
extern bool sync_files;

#endif
