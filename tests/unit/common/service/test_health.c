// The verdict on a replica set, from the replies of its members. tests/acceptance/watching/verdicts.test.mjs compares
// the verdicts with real sets.
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/service/control/health.h"

#include <cmocka.h>

// A set is described by two strings with one letter for each member. The members are named a, b, c and so on.
//
// Kinds:  e has priority 1, f has 0.001, t has 1000, z has 0, h is hidden, n has no vote, v has a pending vote, and
//         a is an arbiter.
// States: P is a primary, O is a primary of an older term, s runs, - is down, i is cut off, m is mismatched,
//         l lags, S and L are a stalled and a locked primary, and x is a stalled secondary.
struct example {
  const char *kinds, *states;
  const char *cuts; // pairs of names, as in "ab ac"
  const char *condition, *primary, *majority_awaits, *index_awaits;
};

static bool is_cut(const struct roster_daemon *a, const struct roster_daemon *b) {
  return strstr(a->source, (char[]){*a->name, *b->name, 0}) || strstr(a->source, (char[]){*b->name, *a->name, 0});
}

static struct member_replies replies_of(struct arena *a, const char *host, char kind, char state) {
  bson_t *own = arena_bson(a), *faults = arena_bson(a), *config = arena_bson(a), *status = arena_bson(a);
  double priority = strchr("zhn", kind) ? 0 : kind == 'f' ? 0.001 : kind == 't' ? 1000 : 1;
  int32_t role = strchr("POSL", state) ? 1 : kind == 'a' ? 7 : 2;
  BCON_APPEND(own, "myState", BCON_INT32(role), "term", BCON_INT64(state == 'O' ? 1 : 2));
  BCON_APPEND(faults, "stalled", BCON_BOOL(state == 'S' || state == 'x'), "fsyncLocked", BCON_BOOL(state == 'L'),
              "lagMs", BCON_INT64(state == 'l'));
  BCON_APPEND(config, "members", "[", "{", "host", BCON_UTF8(host), "priority", BCON_DOUBLE(priority), "votes",
              BCON_INT32(kind != 'n'), "hidden", BCON_BOOL(kind == 'h'), "arbiterOnly", BCON_BOOL(kind == 'a'), "}",
              "]");
  BCON_APPEND(status, "members", "[", "{", "name", BCON_UTF8(host), "votePending", BCON_BOOL(kind == 'v'), "}", "]");
  return (struct member_replies){own, faults, config, status};
}

static struct set_verdict judge(struct arena *a, const char *kinds, const char *states, const char *cuts) {
  struct roster r = {.arena = a, .is_cut = is_cut};
  assert_int_equal(strlen(kinds), strlen(states));
  for (int i = 0; kinds[i]; i++) {
    struct roster_daemon *d = arena_alloc(a, sizeof *d);
    *d = (struct roster_daemon){.name = arena_printf(a, "%c", 'a' + i),
                                .set = "rs0",
                                .responds = states[i] != '-',
                                .isolated = states[i] == 'i',
                                .mismatch = states[i] == 'm' ? "foreign" : NULL,
                                .source = arena_strdup(a, cuts)};
    member_facts_read(&d->member, d->name, replies_of(a, d->name, kinds[i], states[i]));
    d->state = d->member.role;
    daemon_list_add(a, &r.all, d);
  }
  return health_judge(&r, "rs0");
}

static const struct example examples[] = {
    {"e", "P", "", "writable", "a", "", ""},
    {"e", "-", "", "no majority", "", "", ""},
    {"ee", "P-", "", "no majority", "", "", ""},
    {"eee", "sP-", "", "writable", "b", "", "c"},
    {"eee", "-si", "", "no majority", "", "", ""},
    {"eee", "OPs", "", "writable", "b", "", ""},
    {"eee", "POs", "", "writable", "a", "", ""},
    {"eee", "Pss", "ab", "writable", "a", "", "b"},
    {"eee", "Pss", "ab ac", "electing", "", "", ""},
    {"eee", "Pss", "ab ac bc", "partitioned", "", "", ""},
    {"ezz", "sss", "ab ac", "partitioned", "", "", ""},
    {"ezh", "-ss", "", "no candidate", "", "", ""},
    {"tfz", "-ss", "", "electing", "", "", ""},
    {"eza", "-ss", "", "no candidate", "", "", ""},
    {"eea", "P-s", "", "no write majority", "a", "", ""},
    {"eea", "Pss", "ab", "no write majority", "a", "", ""},
    {"eea", "Ps-", "", "writable", "a", "", ""},
    {"ea", "Ps", "", "writable", "a", "", ""},
    {"eeeea", "Ps--s", "", "no write majority", "a", "", ""},
    {"enn", "P--", "", "writable", "a", "", ""},
    {"eev", "-ss", "", "no majority", "", "", ""},
    {"eee", "Sss", "", "stalled", "a", "", ""},
    {"eee", "Pxx", "", "writable", "a", "", ""},
    {"eee", "Lss", "", "locked", "a", "", ""},
    {"eee", "Pls", "", "writable", "a", "", "b"},
    {"eee", "Pl-", "", "writable", "a", "b", "b, c"},
    {"eean", "Plss", "", "writable", "a", "b", "b"},
    {"eee", "mmm", "", "mismatched", "", "", ""},
    {"eee", "Psm", "", "writable", "a", "", "c"},
};

static void test_examples(void **state) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  for (const struct example *e = examples; e < examples + sizeof examples / sizeof *examples; e++) {
    struct set_verdict v = judge(a, e->kinds, e->states, e->cuts);
    assert_string_equal(arena_printf(a, "%s %s: %s|%s|%s|%s", e->kinds, e->states, health_condition_name(v.condition),
                                     v.primary ? v.primary->name : "", daemon_list_text(a, &v.majority_awaits),
                                     daemon_list_text(a, &v.index_awaits)),
                        arena_printf(a, "%s %s: %s|%s|%s|%s", e->kinds, e->states, e->condition, e->primary,
                                     e->majority_awaits, e->index_awaits));
  }
}

// Tries every choice of failed voters. Members without a vote follow the voters, and they must change nothing.
static void try_failures(struct arena *a, int electable, int passive, int arbiters) {
  static const int tolerated[] = {[1] = 0, 0, 1, 1, 2, 2, 3}; // failures, by the number of voters
  int voters = electable + passive + arbiters;
  for (unsigned down = 0; down < 1U << voters; down++) {
    arena_reset(a);
    char *kinds = arena_printf(a, "%.*s%.*s%.*snnv", electable, "fetfetf", passive, "zhzhzh", arbiters, "a");
    char *states = arena_printf(a, "%.*ss-s", voters, "sssssss");
    for (int i = 0; i < voters; i++)
      if (down >> i & 1) states[i] = '-';
    int failures = __builtin_popcount(down), first = __builtin_ctz(~down);
    enum set_condition expected = failures > tolerated[voters] ? SET_NO_MAJORITY
                                  : first >= electable         ? SET_NO_CANDIDATE
                                                               : SET_ELECTING;
    struct set_verdict v = judge(a, kinds, states, "");
    assert_int_equal(v.condition, expected);
    assert_int_equal(v.can_elect, expected == SET_ELECTING);
    assert_int_equal(v.missing.n, failures);
    if (!v.can_elect) continue;
    bool needs_arbiter = arbiters && states[voters - 1] == 's' && failures && failures == tolerated[voters];
    assert_int_equal(v.has_write_majority, !needs_arbiter);
    states[first] = 'P';
    assert_int_equal(judge(a, kinds, states, "").condition, needs_arbiter ? SET_NO_WRITE_MAJORITY : SET_WRITABLE);
  }
}

static void test_all_legal_configurations(void **state) {
  enum { MAX_VOTERS = 7 };
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  for (int arbiters = 0; arbiters <= 1; arbiters++)
    for (int electable = 1; electable + arbiters <= MAX_VOTERS; electable++)
      for (int passive = 0; electable + arbiters + passive <= MAX_VOTERS; passive++)
        try_failures(a, electable, passive, arbiters);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_examples), cmocka_unit_test(test_all_legal_configurations)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
