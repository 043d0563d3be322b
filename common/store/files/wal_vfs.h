// A SQLite VFS that writes many frames of a WAL with one system call, and waits if the disk is full (disk_space.h).
//
// SQLite writes each frame with two calls of pwrite(), one for a header of 24 bytes and one for the page. If an index
// has random keys, each document dirties at least one page, so these calls take much of a shard's time in an
// insertMany. This VFS buffers appended frames until the buffer is full or a frame ends the transaction.
//
// Invariant: when a commit returns, all of its frames have been written to the file. Killing the process then loses
// nothing, and an fsync through another descriptor covers them. A header that SQLite writes without a page is not
// buffered, and any other access to the file's content first writes the buffered frames.
#ifndef SHARDLET_STORE_WAL_VFS_H
#define SHARDLET_STORE_WAL_VFS_H

#include <stddef.h>

// Returns the name of the VFS for sqlite3_open_v2(). The first call registers it on top of the current default VFS.
// Returns NULL, which selects SQLite's default, if there is no memory.
const char *wal_vfs(void);
// Returns a variant for the connections that share the page cache, which only the event loop's thread uses. It also reads
// ahead for scans (read_ahead.h), and reports each read to the cache.
const char *wal_vfs_reading_ahead(void);

// Returns the size of all pages that the process has written to WAL files.
size_t wal_vfs_bytes_written(void);

#endif
