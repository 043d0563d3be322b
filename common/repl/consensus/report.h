// The reports that the members of a set send to each other between Raft's messages. No function yields.
//
// A frame has a u32 length, the bytes REPORT_KIND, state and flags, and the u64 values applied, ts, term and wall_ms.
// All numbers are little-endian.
#ifndef SHARDLET_REPL_REPORT_H
#define SHARDLET_REPL_REPORT_H

#include "common/base/buf.h"
#include "common/repl/repl.h"
#include "common/repl/space_rules.h"

enum { REPORT_KIND = 100 }; // differs from each enum message_kind

struct report {
  enum member_state state;
  uint64_t applied; // the index of the last applied entry
  struct optime last;
  int64_t wall_ms; // the wall time of that entry
  bool electable;  // the member has a priority and is not frozen
  bool disk_full;  // the member accepts few entries; see full_disk.h
  enum space_level space;
  bool in_minority; // the member reaches too few voters to win an election
  bool prompt;      // see distance_applies_promptly(); it is the highest bit of the state's byte
  bool ping, pong;  // a ping requests an immediate report with `pong`
};

// Appends the report's frame to `out`.
void report_encode(struct buf *out, const struct report *report);
// Decodes a frame without its length. Returns false and leaves *out unchanged if the size is wrong.
bool report_decode(const uint8_t *data, size_t len, struct report *out);

#endif
