// Splits a byte stream into messages. Internal to common/net.
#ifndef SHARDLET_NET_FRAME_H
#define SHARDLET_NET_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/error.h"
#include "proto/message.h"

// A message that is being received. A zeroed frame is empty.
struct frame {
  struct buf bytes; // grows with the bytes that arrive, and not with the length in the header
  size_t total;     // 0 until the header is whole
  size_t discarded; // bytes that have arrived but are not in `bytes`; 0 unless frame_discard() was called
  size_t admitted;  // frame_admit() checks the memory again when this many bytes have arrived
};

// Takes this message's bytes from `data`, and sets *used to their number. Fails if message_length() rejects the header,
// which `bytes` then holds.
[[nodiscard]] bool frame_feed(struct frame *f, const uint8_t *data, size_t len, size_t *used, struct error *err);
bool frame_whole(const struct frame *f);
// Returns the size of the whole message after decompression. Returns 0 until enough of it has arrived, so that a header
// alone reserves no memory.
size_t frame_weight(const struct frame *f);
// Checks that a small container has room for the rest of a message whose weight is known. Call it whenever the message has
// grown, because other messages use the same memory. Fails with ExceededMemoryLimit.
[[nodiscard]] bool frame_admit(struct frame *f, struct error *err);
// Frees a message whose weight is known, except for its header and flags, and makes the frame skip its remaining bytes.
void frame_discard(struct frame *f);
// Returns the whole message, which now belongs to the caller. The frame is then ready for the next message.
struct buf frame_take(struct frame *f);

// These functions read a large message without a copy. frame_room() returns the place for the next bytes, or NULL if
// few are missing. frame_filled() records how many were read there.
uint8_t *frame_room(struct frame *f, size_t *room);
void frame_filled(struct frame *f, size_t n);

#endif
