// Only fresh answers of a majority of the voters confirm a leader.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/repl/consensus/roll_call.h"

enum { LEADER = 1, STANDBY = 6, TERM = 7 };

static struct member list[] = {{LEADER, NULL, ROLE_VOTER}, {2, NULL, ROLE_VOTER}, {3, NULL, ROLE_VOTER},
                               {4, NULL, ROLE_VOTER},      {5, NULL, ROLE_VOTER}, {STANDBY, NULL, ROLE_STANDBY}};
static const struct members five = {list, sizeof list / sizeof *list};

static bool confirms(const struct roll_call *c, struct roll_call_frame call) {
  return roll_call_confirms(c, &five, LEADER, call.term, call.round);
}

static void answer_by_majority(struct roll_call *c, struct roll_call_frame call) {
  roll_call_note(c, 2, &call);
  roll_call_note(c, 3, &call);
}

static void test_each_voter_counts_once(void **state) {
  struct roll_call c = {0};
  struct roll_call_frame call = roll_call_begin(&c, TERM, 0);
  roll_call_note(&c, 2, &call);
  roll_call_note(&c, 2, &call);
  roll_call_note(&c, STANDBY, &call);
  roll_call_note(&c, STANDBY + 1, &call);
  assert_false(confirms(&c, call));
  assert_false(roll_call_confirms(&c, &(struct members){list, 4}, LEADER, TERM, call.round)); // half is no majority
  roll_call_note(&c, 5, &call);
  assert_true(confirms(&c, call));
}

static void test_late_answers(void **state) {
  struct roll_call c = {0};
  struct roll_call_frame first = roll_call_begin(&c, TERM, 0), second = roll_call_begin(&c, TERM, 0);
  answer_by_majority(&c, first);
  assert_true(confirms(&c, first));
  assert_false(confirms(&c, second));
  answer_by_majority(&c, roll_call_begin(&c, TERM, 0));
  answer_by_majority(&c, first);
  assert_true(confirms(&c, second));
}

// The answers to an earlier process of the same member can have any round.
static void test_other_terms(void **state) {
  struct roll_call c = {0};
  struct roll_call_frame old = roll_call_begin(&c, TERM, 0), call = roll_call_begin(&c, TERM + 1, 0);
  answer_by_majority(&c, (struct roll_call_frame){ROLL_ANSWER_KIND, TERM, call.round});
  answer_by_majority(&c, (struct roll_call_frame){ROLL_ANSWER_KIND, call.term, call.round + 1});
  assert_false(confirms(&c, call));
  answer_by_majority(&c, call);
  assert_true(confirms(&c, call));
  assert_false(confirms(&c, old));
}

static void test_former_members_make_room(void **state) {
  struct roll_call c = {0};
  struct roll_call_frame call = roll_call_begin(&c, TERM, 0);
  for (uint64_t id = 100; id < 100 + CONSENSUS_MAX_MEMBERS; id++) roll_call_note(&c, id, &call);
  call = roll_call_begin(&c, TERM, 0);
  answer_by_majority(&c, call);
  assert_true(confirms(&c, call));
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_each_voter_counts_once),
      cmocka_unit_test(test_late_answers),
      cmocka_unit_test(test_other_terms),
      cmocka_unit_test(test_former_members_make_room),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
