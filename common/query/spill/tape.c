// See tape.h. Only the process that wrote a tape can read it, so the tape uses the machine's byte order and is not
// validated.
#include "common/query/spill/tape.h"

#include <string.h>

struct header {
  uint32_t key_len, value_len;
};

struct tape tape_empty(struct spill *s) {
  return (struct tape){.spill = s, .file = SPILL_NO_FILE};
}

void tape_clear(struct tape *t) {
  if (t->file != SPILL_NO_FILE) t->spill->disk->close(t->spill->disk, t->file);
  buf_free(&t->tail);
  *t = tape_empty(t->spill);
}

uint64_t tape_end(const struct tape *t) {
  return t->written + t->tail.len;
}

[[nodiscard]] static bool transfer(struct tape *t, bool write, uint64_t at, const struct buf *bytes,
                                   struct error *err) {
  struct spill_transfer what = {&t->file, write, at, bytes->data, bytes->len};
  return t->spill->disk->transfer(t->spill->disk, t->spill->budget, &what, err);
}

[[nodiscard]] static bool write_tail(struct tape *t, struct error *err) {
  if (!transfer(t, true, t->written, &t->tail, err)) return false;
  t->written += t->tail.len;
  t->spill->bytes += (int64_t)t->tail.len;
  buf_clear(&t->tail);
  return true;
}

bool tape_add(struct tape *t, struct tape_record r, struct error *err) {
  struct header h = {(uint32_t)r.key.len, (uint32_t)r.value.len};
  buf_add(&t->tail, &h, sizeof h);
  buf_add(&t->tail, r.key.data, r.key.len);
  buf_add(&t->tail, r.value.data, r.value.len);
  return t->tail.len < spill_block_bytes(t->spill) ? budget_spend(t->spill->budget, 2, err) : write_tail(t, err);
}

// Returns the next `len` bytes, or NULL after setting err.
[[nodiscard]] static const uint8_t *look_at(struct tape_reader *r, size_t len, struct error *err) {
  if (r->at < r->buffer_at || r->at + len > r->buffer_at + r->buffer.len) {
    size_t wanted = len + spill_block_bytes(r->tape->spill);
    if (wanted > r->end - r->at) wanted = (size_t)(r->end - r->at);
    if (r->at + wanted > r->tape->written && !write_tail(r->tape, err)) return NULL;
    buf_clear(&r->buffer);
    buf_reserve(&r->buffer, wanted);
    r->buffer.len = wanted;
    r->buffer_at = r->at;
    if (!transfer(r->tape, false, r->at, &r->buffer, err)) return NULL;
  }
  return r->buffer.data + (r->at - r->buffer_at);
}

bool tape_read(struct tape_reader *r, struct tape_record *out, struct error *err) {
  struct header h;
  const uint8_t *bytes = look_at(r, sizeof h, err);
  if (!bytes) return false;
  memcpy(&h, bytes, sizeof h);
  size_t len = sizeof h + h.key_len + h.value_len;
  bytes = look_at(r, len, err);
  if (!bytes) return false;
  *out = (struct tape_record){{bytes + sizeof h, h.key_len}, {bytes + sizeof h + h.key_len, h.value_len}};
  r->at += len;
  return budget_spend(r->tape->spill->budget, 2, err);
}
