// A member that was away gets what it lacks once, however often raft asks for it to be sent.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "tests/integration/sets.h"

enum { MISSED_BYTES = 20 * 1000 * 1000, DOCUMENTS = 100, AWAY_MS = 3000 };

static int64_t figure_of(const struct process *p, const char *name, const char *path) {
  mongoc_client_t *c = client_of(p);
  bson_t reply;
  must_answer(c, "admin", &reply, "{'%s':1}", name);
  int64_t n = reply_i64(&reply, path);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return n;
}

static void is_away(bool paused) {
  struct set set, *s = &set;
  set_start(s);
  set_await_all(s);
  mongoc_client_t *c = set_client(s);
  struct process *away = set_secondary(s, 0);
  int64_t before = paused ? figure_of(away, "serverStatus", "network.bytesIn") : 0;
  int64_t term = figure_of(away, "replSetGetStatus", "term");
  if (paused)
    set_pause(s, away, true);
  else
    (void)process_end(away, SIGKILL);
  static char pad[MISSED_BYTES / DOCUMENTS];
  memset(pad, 'x', sizeof pad - 1);
  mongoc_collection_t *coll = mongoc_client_get_collection(c, "test", "c");
  bson_t *doc = BCON_NEW("pad", BCON_UTF8(pad));
  for (int i = 0; i < DOCUMENTS; i++) assert_true(mongoc_collection_insert_one(coll, doc, NULL, NULL, NULL));
  wait_ms(AWAY_MS); // the absence: its leader begins to probe for it
  if (paused)
    set_pause(s, away, false);
  else
    process_start(away);
  set_await_all(s);
  int64_t got = figure_of(away, "serverStatus", "network.bytesIn") - before;
  int64_t leaders = figure_of(away, "replSetGetStatus", "term") - term + 1; // none knows what another one has sent
  print_message("it missed %d bytes and was sent %lld\n", MISSED_BYTES, (long long)got);
  assert_in_range(got, MISSED_BYTES, leaders * MISSED_BYTES * 5 / 4);
  bson_destroy(doc);
  mongoc_collection_destroy(coll);
  mongoc_client_destroy(c);
  set_stop(s);
}

static void a_member_that_was_killed(void **state) {
  is_away(false);
}

static void a_member_that_was_paused(void **state) {
  is_away(true);
}

int main(void) {
  mongoc_init();
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(a_member_that_was_killed),
      cmocka_unit_test(a_member_that_was_paused),
  };
  int failed = cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
