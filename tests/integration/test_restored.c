// A member whose folder is put back from a backup catches up by itself, though its primary knew it to have more.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/integration/sets.h"

// Ends the member, copies one folder beside its own over another, and starts it again.
static void copy_folder(struct process *p, const char *from, const char *to) {
  char line[500];
  (void)process_end(p, SIGKILL);
  (void)snprintf(line, sizeof line, "cd '%s' && rm -rf %s && cp -a %s %s", p->folder, to, from, to);
  assert_int_equal(system(line), 0);
  process_launch(p);
}

static void await_document(const struct process *p) {
  mongoc_client_t *c = client_of(p);
  int64_t n = 0;
  WAIT_WHILE(n != 1) {
    bson_t reply;
    (void)command(c, "db", &reply, "{'count':'c'}");
    n = reply_i64(&reply, "n");
    bson_destroy(&reply);
  }
  mongoc_client_destroy(c);
}

static void test_restored(void **state) {
  static struct set s;
  bson_t reply;
  set_start(&s);
  set_await_all(&s);
  struct process *member = set_secondary(&s, 0);
  copy_folder(member, member->name, "backup");
  set_must_answer(&s, "db", &reply, "{'insert':'c','documents':[{'_id':1}]}");
  bson_destroy(&reply);
  set_await_all(&s);
  copy_folder(member, "backup", member->name);
  await_document(member);
  set_stop(&s);
}

int main(void) {
  mongoc_init();
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_restored)};
  int failed = cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
