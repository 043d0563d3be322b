// The compressors of OP_COMPRESSED, behind one pair of functions.
#ifndef SHARDLET_PROTO_COMPRESS_H
#define SHARDLET_PROTO_COMPRESS_H

#include "proto/message.h"

// Decompresses `len` bytes into exactly `out_len` bytes at `out`. Fails with ProtocolError if the data is invalid or
// has another length.
[[nodiscard]] bool compressor_expand(enum compressor c, const uint8_t *data, size_t len, uint8_t *out, size_t out_len,
                                     struct error *err);

// Returns the maximum compressed size of `len` bytes, or 0 for COMPRESSOR_NONE.
size_t compressor_bound(enum compressor c, size_t len);
// Compresses into `out`, which has room for compressor_bound(). Returns the length, 0 when it failed.
size_t compressor_pack(enum compressor c, const uint8_t *data, size_t len, uint8_t *out, size_t room);

#endif
