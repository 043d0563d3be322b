// A survivor whose data files are ahead of its Raft log, as release 0.2 could leave one, cannot be forced to be primary.
#include <setjmp.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "tests/integration/sets.h"

static void advance_a_file(const struct process *p) {
  char path[400];
  sqlite3 *sql;
  (void)snprintf(path, sizeof path, "%s/%s/internal.sqlite", p->folder, p->name);
  assert_int_equal(sqlite3_open(path, &sql), SQLITE_OK);
  assert_int_equal(sqlite3_exec(sql, "INSERT OR REPLACE INTO meta VALUES ('applied', 1000)", NULL, NULL, NULL),
                   SQLITE_OK);
  assert_int_equal(sqlite3_close(sql), SQLITE_OK);
}

static void a_survivor_that_is_ahead_says_how_to_recover(void **state) {
  struct set s, *all = &s;
  bson_t reply;
  set_start(&s);
  set_await_all(&s);
  set_kill_all(&all, 1);
  struct process *survivor = &s.members[0];
  advance_a_file(survivor);
  process_launch(survivor);
  mongoc_client_t *c = client_of(survivor);
  WAIT_WHILE(!command(c, "admin", &reply, "{'replSetGetConfig':1}")) {
    bson_destroy(&reply);
  }
  bson_destroy(&reply);
  assert_false(command(c, "admin", &reply,
                       "{'replSetReconfig':{'_id':'rs','version':9,'members':[{'_id':0,'host':'127.0.0.1:%d'}]},"
                       "'force':true,'maxTimeMS':20000}",
                       survivor->port));
  assert_int_equal(reply_i64(&reply, "code"), ERR_UserDataInconsistent);
  assert_non_null(strstr(doc_str(&reply, "errmsg", ""), "restore a backup"));
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  set_stop(&s);
}

int main(void) {
  mongoc_init();
  const struct CMUnitTest tests[] = {cmocka_unit_test(a_survivor_that_is_ahead_says_how_to_recover)};
  int failed = cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
