// See roll_call.h.
#include "common/repl/consensus/roll_call.h"

#include <endian.h>
#include <string.h>

#include "common/base/invariant.h"

enum { FRAME_BYTES = 1 + 2 * sizeof(uint64_t) };

void roll_call_encode(struct buf *out, const struct roll_call_frame *frame) {
  buf_add_u32le(out, FRAME_BYTES);
  buf_add_byte(out, frame->kind);
  buf_add_u64be(out, frame->term);
  buf_add_u64be(out, frame->round);
}

bool roll_call_decode(const uint8_t *data, size_t len, struct roll_call_frame *out) {
  uint64_t words[2];
  if (len != FRAME_BYTES) return false;
  memcpy(words, data + 1, sizeof words);
  *out = (struct roll_call_frame){data[0], be64toh(words[0]), be64toh(words[1])};
  return true;
}

struct roll_call_frame roll_call_begin(struct roll_call *c, uint64_t term, int64_t now_ms) {
  INVARIANT(term);
  if (term != c->term) memset(c->answers, 0, sizeof c->answers);
  c->term = term;
  c->begun_ms = now_ms;
  return (struct roll_call_frame){ROLL_CALL_KIND, term, ++c->round};
}

// A member without an earlier answer takes the place of the oldest one.
void roll_call_note(struct roll_call *c, uint64_t id, const struct roll_call_frame *answer) {
  if (answer->term != c->term || answer->round > c->round) return;
  struct roll_answer *slot = c->answers;
  for (struct roll_answer *a = c->answers; a < c->answers + CONSENSUS_MAX_MEMBERS && slot->id != id; a++)
    if (a->id == id || a->round < slot->round) slot = a;
  if (answer->round > slot->round) *slot = (struct roll_answer){id, answer->round};
}

static bool has_answered(const struct roll_call *c, uint64_t id, uint64_t round) {
  for (const struct roll_answer *a = c->answers; a < c->answers + CONSENSUS_MAX_MEMBERS; a++)
    if (a->id == id) return a->round >= round;
  return false;
}

bool roll_call_confirms(const struct roll_call *c, const struct members *m, uint64_t leader, uint64_t term,
                        uint64_t round) {
  size_t n = 0;
  for (const struct member *v = m->list; v < m->list + m->n; v++)
    n += v->role == ROLE_VOTER && (v->id == leader || has_answered(c, v->id, round));
  return c->term == term && 2 * n > members_voters(m);
}
