// A primary that was replaced and does not hear of it: its network brings nothing from the others. It may believe in
// its office for as long as an election takes, which is made a minute here, and must not answer from its past
// meanwhile.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/chaos/proxy.h"
#include "tests/integration/raw.h"
#include "tests/integration/sets.h"

enum { MEMBERS = 3, ELECTION_MS = 4 * WAIT_LIMIT_MS, ANSWER_MS = 1000, EXCEEDED_TIME_LIMIT = 262 };

struct past {
  char folder[256];
  struct set set;
  struct proxies *proxies; // before the first member, under the address that the others know
};

static void start(struct past *x) {
  char config[400];
  *x = (struct past){.set = {.name = "s", .n = MEMBERS}, .proxies = proxies_start(MEMBERS)};
  folder_make(x->folder);
  for (int i = 0; i < MEMBERS; i++) {
    struct process *p = &x->set.members[i];
    *p = (struct process){.program = "shardd", .port = free_port(), .arguments = "--replSet s"};
    (void)snprintf(p->name, sizeof p->name, "m%d", i);
    (void)snprintf(p->folder, sizeof p->folder, "%s", x->folder);
    process_launch(p);
    proxies_pid(x->proxies, i, p->pid);
  }
  const struct process *m = x->set.members;
  (void)snprintf(config, sizeof config,
                 "{'replSetInitiate':{'_id':'s','members':[{'_id':0,'host':'127.0.0.1:%d'},"
                 "{'_id':1,'host':'127.0.0.1:%d'},{'_id':2,'host':'127.0.0.1:%d'}],"
                 "'settings':{'electionTimeoutMillis':%d}}}",
                 proxies_add(x->proxies, 0, m->port), m[1].port, m[2].port, ELECTION_MS);
  bool ok = false;
  WAIT_WHILE(!ok) { // all have to be up
    mongoc_client_t *c = client_of(m);
    bson_t reply;
    ok = command(c, "admin", &reply, "%s", config);
    bson_destroy(&reply);
    mongoc_client_destroy(c);
  }
  assert_ptr_equal(set_primary(&x->set), m);
}

static void stop(struct past *x) {
  for (int i = 0; i < MEMBERS; i++) (void)process_end(&x->set.members[i], SIGTERM);
  proxies_stop(x->proxies);
  folder_remove(x->folder);
}

// What a read of the one document finds; -1: it is refused.
static int64_t read_v(struct raw *r, const char *level) {
  bson_t reply;
  bool ok =
      raw_command(r, "test", &reply, "{'find':'c','readConcern':{'level':'%s'},'maxTimeMS':%d}", level, ANSWER_MS);
  int64_t v = ok ? reply_i64(&reply, "cursor.firstBatch.0.v") : -1;
  bson_destroy(&reply);
  return v;
}

static void no_answer_from_the_past(void **state) {
  struct past x;
  start(&x);
  struct process *old = &x.set.members[0];
  struct raw r = raw_dial(old);
  assert_int_equal(raw_code(&r, "test", "{'insert':'c','documents':[{'_id':1,'v':0}],'writeConcern':{'w':3}}"), 0);
  // When this is acknowledged, the primary knows that the others have caught up, so it can hand over.
  assert_int_equal(
      raw_code(&r, "test", "{'update':'c','updates':[{'q':{'_id':1},'u':{'$set':{'v':1}}}],'writeConcern':{'w':3}}"),
      0);
  for (int i = 1; i < MEMBERS; i++) proxies_rule(x.proxies, i, 0, RULE_SILENT, 0);
  // It hands over, hears of no successor, and so stays what it is.
  assert_int_equal(raw_code(&r, "admin", "{'replSetStepDown':2,'secondaryCatchUpPeriodSecs':1}"), EXCEEDED_TIME_LIMIT);
  struct raw successor = raw_dial(set_other_primary(&x.set, old));
  set_pause(&x.set, old, true);
  assert_int_equal(raw_code(&successor, "test", "{'update':'c','updates':[{'q':{'_id':1},'u':{'$set':{'v':2}}}]}"), 0);
  set_pause(&x.set, old, false);
  assert_int_equal(read_v(&r, "local"), 1); // so it is a primary of the past
  assert_int_equal(read_v(&r, "majority"), -1);
  assert_int_equal(read_v(&r, "linearizable"), -1);
  assert_int_not_equal(raw_code(&r, "test", "{'insert':'c','documents':[{'_id':2}],'maxTimeMS':%d}", ANSWER_MS), 0);
  // Nothing to write: what was found would be from the past.
  assert_int_not_equal(
      raw_code(&r, "test", "{'delete':'c','deletes':[{'q':{'v':2},'limit':1}],'maxTimeMS':%d}", ANSWER_MS), 0);
  assert_int_not_equal(
      raw_code(&r, "test", "{'findAndModify':'c','query':{'v':2},'update':{'$set':{'v':3}},'maxTimeMS':%d}", ANSWER_MS),
      0);
  assert_int_equal(read_v(&r, "local"), 1); // and was one all the time
  proxies_pass_all(x.proxies);
  WAIT_UNTIL(read_v(&r, "local") == -1);
  raw_close(&successor);
  raw_close(&r);
  stop(&x);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(no_answer_from_the_past)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
