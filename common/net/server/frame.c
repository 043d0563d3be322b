// See frame.h.
#include "common/net/server/frame.h"

#include <string.h>

#include "common/base/memory_shares.h"

enum {
  SMALL_BYTES = 1000,        // the initial capacity when a header arrives, which suffices for most messages
  FIRST_BYTES = 64 * 1024,   // the initial capacity once the length is known, before more of the message has arrived
  DIRECT_BYTES = 128 * 1024, // at least this much must be missing for a read directly into the frame
  ADMITTED_BYTES = 1024 * 1024,
};

static size_t smaller(size_t a, size_t b) {
  return a < b ? a : b;
}

static size_t missing(const struct frame *f) {
  return (f->total ? f->total : MESSAGE_HEADER_BYTES) - f->bytes.len - f->discarded;
}

static void take(struct frame *f, const uint8_t *data, size_t len, size_t *used) {
  size_t n = smaller(missing(f), len - *used);
  if (f->discarded)
    f->discarded += n;
  else
    buf_add(&f->bytes, data + *used, n);
  *used += n;
}

bool frame_feed(struct frame *f, const uint8_t *data, size_t len, size_t *used, struct error *err) {
  *used = 0;
  if (!f->total) {
    (void)buf_reserve(&f->bytes, SMALL_BYTES - f->bytes.len);
    take(f, data, len, used);
    if (missing(f)) return true;
    if (!message_length(f->bytes.data, &f->total, err)) return false;
    (void)buf_reserve(&f->bytes, smaller(missing(f), FIRST_BYTES));
  }
  take(f, data, len, used);
  return true;
}

bool frame_whole(const struct frame *f) {
  return f->total && !missing(f);
}

size_t frame_weight(const struct frame *f) {
  struct {
    uint32_t length, request_id, response_to, opcode, original_opcode, expanded;
  } head;
  if (f->bytes.len < sizeof head || f->bytes.len < smaller(f->total, FIRST_BYTES)) return 0;
  memcpy(&head, f->bytes.data, sizeof head);
  size_t expanded = BSON_UINT32_FROM_LE(head.opcode) == OP_COMPRESSED ? BSON_UINT32_FROM_LE(head.expanded) : 0;
  return expanded > f->total ? smaller(expanded, MESSAGE_MAX_BYTES) : f->total;
}

bool frame_admit(struct frame *f, struct error *err) {
  if (f->bytes.len < f->admitted) return true;
  f->admitted = f->bytes.len + ADMITTED_BYTES;
  size_t weight = frame_weight(f);
  return memory_admits(missing(f) + (weight > f->total ? weight : 0), 1, err);
}

void frame_discard(struct frame *f) {
  struct buf header = {0};
  buf_add(&header, f->bytes.data, MESSAGE_HEADER_BYTES + sizeof(uint32_t));
  f->discarded = f->bytes.len - header.len;
  buf_free(&f->bytes);
  f->bytes = header;
}

struct buf frame_take(struct frame *f) {
  struct buf bytes = f->bytes;
  *f = (struct frame){0};
  return bytes;
}

uint8_t *frame_room(struct frame *f, size_t *room) {
  if (!f->total || f->discarded || missing(f) < DIRECT_BYTES) return NULL;
  // The buffer grows in proportion to the bytes that have arrived.
  *room = smaller(missing(f), f->bytes.len + DIRECT_BYTES);
  return buf_reserve(&f->bytes, *room);
}

void frame_filled(struct frame *f, size_t n) {
  f->bytes.len += n;
}
