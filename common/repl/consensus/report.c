#include "common/repl/consensus/report.h"

enum { REPORT_BYTES = 3 + 4 * 8, STATE_PROMPT = 128 };
enum {
  FLAG_ELECTABLE = 1,
  FLAG_DISK_FULL = 2,
  FLAG_PING = 4,
  FLAG_PONG = 8,
  FLAG_LACKS_SPACE = 16,
  FLAG_HAS_SPACE = 32,
  FLAG_IN_MINORITY = 64,
  FLAG_ACCEPTS_WRITES = 128
};

static const int space_flags[] = {
    [SPACE_FOR_DROPS] = FLAG_LACKS_SPACE | FLAG_HAS_SPACE,
    [SPACE_FOR_DELETES] = FLAG_LACKS_SPACE,
    [SPACE_FOR_WRITES] = FLAG_LACKS_SPACE | FLAG_ACCEPTS_WRITES,
    [SPACE_FOR_TAKEOVER] = FLAG_HAS_SPACE,
};

static enum space_level decode_space(int flags) {
  if (flags & FLAG_DISK_FULL) return SPACE_FOR_DROPS;
  if (!(flags & FLAG_LACKS_SPACE)) return SPACE_FOR_TAKEOVER;
  if (flags & FLAG_HAS_SPACE) return SPACE_FOR_DROPS;
  return flags & FLAG_ACCEPTS_WRITES ? SPACE_FOR_WRITES : SPACE_FOR_DELETES;
}

static void put_u64(struct buf *to, uint64_t v) {
  buf_add_u32le(to, (uint32_t)v);
  buf_add_u32le(to, (uint32_t)(v >> 32));
}

static uint64_t get_u64(const uint8_t *p) {
  uint64_t v = 0;
  for (int i = 7; i >= 0; i--) v = v << 8 | p[i];
  return v;
}

void report_encode(struct buf *out, const struct report *report) {
  buf_add_u32le(out, REPORT_BYTES);
  buf_add_byte(out, REPORT_KIND);
  buf_add_byte(out, (uint8_t)((int)report->state | (report->prompt ? STATE_PROMPT : 0)));
  buf_add_byte(out, (uint8_t)((report->electable ? FLAG_ELECTABLE : 0) | (report->disk_full ? FLAG_DISK_FULL : 0) |
                              (report->ping ? FLAG_PING : 0) | (report->pong ? FLAG_PONG : 0) |
                              space_flags[report->space] | (report->in_minority ? FLAG_IN_MINORITY : 0)));
  put_u64(out, report->applied);
  put_u64(out, report->last.ts);
  put_u64(out, (uint64_t)report->last.term);
  put_u64(out, (uint64_t)report->wall_ms);
}

bool report_decode(const uint8_t *data, size_t len, struct report *out) {
  if (len != REPORT_BYTES) return false;
  *out = (struct report){
      .state = (enum member_state)(data[1] & ~STATE_PROMPT),
      .prompt = data[1] & STATE_PROMPT,
      .electable = data[2] & FLAG_ELECTABLE,
      .disk_full = data[2] & FLAG_DISK_FULL,
      .space = decode_space(data[2]),
      .in_minority = data[2] & FLAG_IN_MINORITY,
      .ping = data[2] & FLAG_PING,
      .pong = data[2] & FLAG_PONG,
      .applied = get_u64(data + 3),
      .last = {.ts = get_u64(data + 11), .term = (int64_t)get_u64(data + 19), .index = get_u64(data + 3)},
      .wall_ms = (int64_t)get_u64(data + 27)};
  return true;
}
