// Returns the free pages of an SQLite database to the file system, by punching holes into the file.
//
// VACUUM would need space for a copy, and auto_vacuum cannot be turned on in an existing file. A hole needs no space, and it
// changes nothing that SQLite reads. The file keeps its length.
#ifndef SHARDLET_REPL_FREE_PAGES_H
#define SHARDLET_REPL_FREE_PAGES_H

#include <stdint.h>

// Releases a limited number of the free pages from page `from` on. Returns the page at which to continue, or 0 if none is
// left or the file system cannot punch holes. The WAL must be checkpointed completely, and nobody may write meanwhile.
// Blocks, so call it in the thread pool.
uint32_t free_pages_release(int fd, uint32_t page_bytes, uint32_t from);

#endif
