#include "mongos/tools/chaos/schedule.h"

#include "common/base/fast_hash.h"

// All in operations. A fault waits for the moment that it aims at during one patience, and for any opportunity during a
// second one.
enum { GAP_MIN = 3, GAP_SPREAD = 5, GAP_GROWTH = 8, GAP_MAX = 2000, PATIENCE_MIN = 4 };

uint64_t random_below(uint64_t *state, uint64_t n) {
  return splitmix64(state) % n;
}

static int64_t growth(const struct schedule *s) {
  int64_t grown = s->rounds ? s->operations / GAP_GROWTH : 0;
  return grown < GAP_MAX ? grown : GAP_MAX;
}

static int64_t patience(const struct schedule *s) {
  return PATIENCE_MIN + growth(s) / 2;
}

static void shuffle(struct schedule *s) {
  s->n = s->turn = 0;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
    if (!(s->kinds & 1u << kind)) continue;
    uint64_t at = random_below(&s->random, (uint64_t)s->n + 1);
    s->order[s->n++] = s->order[at];
    s->order[at] = kind;
  }
}

static void plan_turn(struct schedule *s) {
  s->due = s->operations + GAP_MIN + (int64_t)random_below(&s->random, GAP_SPREAD) + growth(s);
  s->aim = (enum moment)random_below(&s->random, BEFORE_REPLY);
}

static void end_turn(struct schedule *s) {
  if (++s->turn == s->n) {
    s->rounds++;
    shuffle(s);
  }
  plan_turn(s);
}

void schedule_start(struct schedule *s, uint64_t seed, unsigned kinds) {
  *s = (struct schedule){.random = seed, .kinds = kinds};
  shuffle(s);
  plan_turn(s);
}

void schedule_count(struct schedule *s, enum moment moment) {
  s->last_seen[moment] = ++s->operations;
  if (s->operations < s->due + 2 * patience(s)) return;
  schedule_owe(s, s->order[s->turn]);
  end_turn(s);
}

bool schedule_is_due(const struct schedule *s) {
  return s->operations >= s->due;
}

static bool is_its_moment(const struct schedule *s, enum moment moment) {
  bool special = moment == BETWEEN_BATCHES || moment == IN_TRANSACTION;
  if (special && !s->hit[moment]) return true; // the suite may have only one cursor or transaction
  if (!schedule_is_due(s)) return false;
  if (moment == s->aim || moment == BEFORE_REPLY || s->aim == BEFORE_OPERATION) return true;
  return !s->last_seen[s->aim] || s->operations >= s->due + patience(s);
}

enum fault_kind schedule_take(struct schedule *s, enum moment moment, unsigned possible) {
  enum fault_kind kind = s->order[s->turn];
  if (possible & 1u << kind && is_its_moment(s, moment)) {
    end_turn(s);
  } else {
    for (kind = 0; kind < FAULT_KINDS && !(possible & s->owed & 1u << kind);) kind++;
    if (kind == FAULT_KINDS) return kind;
  }
  s->owed &= ~(1u << kind);
  s->hit[moment] = true;
  return kind;
}

void schedule_owe(struct schedule *s, enum fault_kind kind) {
  s->owed |= s->kinds & 1u << kind;
}
