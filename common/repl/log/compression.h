// Compression of large entries in raft.sqlite, with Zstandard. Entries in memory and in messages are not compressed.
#ifndef SHARDLET_REPL_COMPRESSION_H
#define SHARDLET_REPL_COMPRESSION_H

#include "common/repl/log/entry.h"

struct compressor { // all zero at first; one thread at a time may use it
  struct ZSTD_CCtx_s *context;
};
void compressor_free(struct compressor *c);

// Returns the compressed data of an entry, which the caller frees, and its size in *len. Returns NULL if the entry is
// small or does not shrink enough.
void *entry_compress(struct compressor *c, const struct entry *e, size_t *len);
// Returns the command entry of `entry_len` bytes that `data` contains, or NULL if the data is damaged.
struct entry *entry_decompress(uint64_t term, const void *data, size_t len, size_t entry_len);

#endif
