// Ranges are moved to and fro under writers while donor, recipient, config server and router are killed at every step:
// every acknowledged write is there exactly once afterwards, every document on exactly one shard, and the next move
// succeeds.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/integration/moves.h"
#include "tests/support/case_filter.h"

enum { WRITERS = 4 };

static struct cluster cluster;
static mongoc_client_t *router; // the one that is not killed
static int owner;               // of the moving range: 0 or 1

static const char admin[] = "admin";

static int start(void **state) {
  cluster_start(&cluster, 2, 2,
                "--setParameter enableTestCommands=true --setParameter orphanCleanupDelaySecs=0 "
                "--setParameter receiveChunkWaitForRangeDeleterTimeoutMS=30000");
  router = client_of(&cluster.routers[0]);
  moves_setup(router);
  owner = 0;
  return 0;
}

static int stop(void **state) {
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

static const struct process *const *all_routers(void) {
  static const struct process *list[WRITERS];
  for (int i = 0; i < WRITERS; i++) list[i] = &cluster.routers[i % 2];
  return list;
}

static void move_in_the_end(int to) {
  moves_until_on(router, to);
  owner = to;
}

static void wait_until_settled(void) {
  moves_wait_settled(router, &cluster.shards[0], &cluster.shards[1]);
}

// --- tests ---

static void moving_under_writers(void **state) {
  struct writers *w = writers_start(all_routers(), WRITERS);
  for (int i = 0; i < test_rounds(4, 12); i++) {
    move_in_the_end(1 - owner);
    writers_await(w, 50);
  }
  writers_stop(w);
  wait_until_settled();
  writers_verify(w, router);
  print_message("%lld writes were acknowledged meanwhile\n", (long long)writers_acknowledged(w));
  writers_free(w);
  moves_delete_all(router);
}

// Begins a move, waits until it stands at the named point of `at`, kills `victim`, starts it again, lets everything go
// on.
static void interrupt_move(struct process *at, const char *point, struct process *victim, int signal_number) {
  struct mover m;
  mover_start_until(&m, &cluster.routers[0], 1 - owner, at, point);
  wait_ms(100); // lets writes arrive; they cannot be counted, because some steps block them
  (void)process_end(victim, signal_number);
  process_start(victim);
  (void)point_set(at, point, "off");
  mover_join(&m);
}

static void interrupt_at(struct process *at, const char *point, struct process *victim) {
  struct writers *w = writers_start(all_routers(), WRITERS);
  writers_await(w, 100);
  interrupt_move(at, point, victim, SIGKILL);
  move_in_the_end(1 - owner);
  move_in_the_end(1 - owner);
  writers_stop(w);
  wait_until_settled();
  writers_verify(w, router);
  writers_free(w);
  moves_delete_all(router);
  owner = moves_owner(router);
}

static void kill_at_donor_steps(void **state) {
  for (int step = 2; step <= 5; step++) {
    char point[40];
    (void)snprintf(point, sizeof point, "moveChunkHangAtStep%d", step);
    struct process *victims[] = {&cluster.shards[owner], &cluster.shards[1 - owner], &cluster.config,
                                 &cluster.routers[1]};
    static const char *const names[] = {"donor", "recipient", "config server", "router"};
    for (int v = 0; v < 4; v++) {
      if ((step + v) % test_rounds(2, 1)) continue; // a quick run has half of the combinations
      owner = moves_owner(router);
      struct process *donor = &cluster.shards[owner];
      if (v == 0) victims[0] = donor;
      if (v == 1) victims[1] = &cluster.shards[1 - owner];
      print_message("step %d of the donor: kill the %s\n", step, names[v]);
      interrupt_at(donor, point, victims[v]);
    }
  }
}

static void kill_at_recipient_steps(void **state) {
  for (int step = 3; step <= 7; step++) {
    char point[40];
    (void)snprintf(point, sizeof point, "migrateThreadHangAtStep%d", step);
    for (int v = 0; v < 2; v++) {
      if ((step + v) % test_rounds(2, 1)) continue;
      owner = moves_owner(router);
      struct process *recipient = &cluster.shards[1 - owner], *victim = v ? recipient : &cluster.shards[owner];
      print_message("step %d of the recipient: kill the %s\n", step, v ? "recipient" : "donor");
      interrupt_at(recipient, point, victim);
    }
  }
}

// After the config server has committed, before the donor's section ends.
static void kill_after_commit(void **state) {
  for (int v = 0; v < 3; v++) {
    owner = moves_owner(router);
    struct process *donor = &cluster.shards[owner];
    struct process *victims[] = {donor, &cluster.shards[1 - owner], &cluster.config};
    interrupt_at(donor, "hangBeforeLeavingCriticalSection", victims[v]);
  }
}

// What is acknowledged under a transaction number is answered the same way on the range's new owner.
static void retry_after_move(void **state) {
  static const char update[] = "{'update':'moving','updates':[{'q':{'customerId':77},'u':{'$inc':{'n':1}},'upsert':"
                               "true}],'txnNumber':{'$numberLong':'5'},"
                               "'lsid':{'id':{'$binary':{'base64':'AAECAwQFRgeICQoLDA0ODw==','subType':'04'}}}}";
  must(router, "test", "%s", update);
  move_in_the_end(1 - owner);
  must(router, "test", "%s", update);
  assert_int_equal(count_documents(router, "test", "moving", "{\"customerId\": 77, \"n\": 1}"), 1);
  assert_int_equal(count_documents(router, "test", "moving", "{\"customerId\": 77}"), 1);
  moves_delete_all(router);
}

// An index that is created while a range moves would be missing on the recipient: the move gives way, and says why.
static void index_during_move(void **state) {
  struct process *donor = &cluster.shards[owner];
  struct mover m;
  mover_start_until(&m, &cluster.routers[0], 1 - owner, donor, "moveChunkHangAtStep4");
  must(router, "test", "{'createIndexes':'moving','indexes':[{'key':{'extra':1},'name':'extra_1'}]}");
  // These changes make the recipient send another request to the donor, so the recipient notices the index first.
  must(router, "test", "{'insert':'moving','documents':[{'_id':'late','customerId':500}]}");
  must(router, "test", "{'delete':'moving','deletes':[{'q':{'_id':'late','customerId':500},'limit':1}]}");
  (void)point_set(donor, "moveChunkHangAtStep4", "off");
  mover_join(&m);
  assert_non_null(strstr(m.error, "indexes or options were changed"));
  assert_null(strstr(m.error, "recipient"));
  assert_int_equal(moves_owner(router), owner);
  mongoc_client_t *c = client_of(donor);
  bson_t reply;
  must_answer(c, admin, &reply, "{'serverStatus':1}");
  assert_int_equal(reply_i64(&reply, "shardingStatistics.countDonorMoveChunkAbortConflictingIndexOperation"), 1);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  move_in_the_end(1 - owner); // with the index
  wait_until_settled();
}

// Documents that a unique index does not hold may have a key that another one has there.
static void outside_of_a_unique_index(void **state) {
  must(router, admin, "{'shardCollection':'test.parts','key':{'k':1}}");
  must(router, "test",
       "{'createIndexes':'parts','indexes':[{'key':{'k':1,'e':1},'name':'active','unique':true,"
       "'partialFilterExpression':{'active':true}}]}");
  must(router, "test",
       "{'insert':'parts','documents':[{'k':1,'e':1,'active':true},{'k':1,'e':1},{'k':1,'e':1,'active':false}]}");
  must(router, admin, "{'moveRange':'test.parts','min':{'k':0},'max':{'k':9},'toShard':'sh2'}");
  assert_int_equal(count_documents(router, "test", "parts", "{}"), 3);
}

static int64_t count_on(const struct process *shard, const char *filter) {
  mongoc_client_t *c = client_of(shard);
  int64_t n = count_documents(c, "test", "moving", filter);
  mongoc_client_destroy(c);
  return n;
}

// An `_id` that a document of the range has is inserted into another range of the recipient, after the first one was
// copied: both may exist, but not on one shard.
static void same_id_in_another_range(void **state) {
  static const char twins[] = "{\"_id\": \"twin\"}";
  move_in_the_end(1); // sh1 has what is outside of the range
  wait_until_settled();
  struct process *recipient = &cluster.shards[0];
  struct mover m;
  must(router, "test", "{'insert':'moving','documents':[{'_id':'twin','customerId':10}]}");
  mover_start_until(&m, &cluster.routers[0], 0, recipient, "migrateThreadHangAtStep4");
  must(router, "test", "{'insert':'moving','documents':[{'_id':'twin','customerId':5000}]}");
  (void)point_set(recipient, "migrateThreadHangAtStep4", "off");
  mover_join(&m);
  assert_false(m.ok);
  assert_non_null(strstr(m.error, "E11000"));
  assert_int_equal(count_on(&cluster.shards[0], twins), 1);
  assert_int_equal(count_on(&cluster.shards[1], twins), 1);
  wait_until_settled();

  // The same, but the donor's document is deleted before the range is adopted.
  mover_start_until(&m, &cluster.routers[0], 0, recipient, "migrateThreadHangAtStep4");
  must(router, "test", "{'delete':'moving','deletes':[{'q':{'_id':'twin','customerId':10},'limit':1}]}");
  (void)point_set(recipient, "migrateThreadHangAtStep4", "off");
  mover_join(&m);
  if (!m.ok) fail_msg("%s", m.error);
  owner = moves_owner(router);
  wait_until_settled();
  assert_int_equal(count_on(&cluster.shards[0], twins), 1);
  moves_delete_all(router);
}

// killOp on everything that currentOp lists: commits, checkpoints, the removal of orphans go on.
static void end_all_operations(const struct process *p) {
  mongoc_client_t *c = client_of(p);
  bson_t reply;
  bson_iter_t it, list, op;
  must_answer(c, admin, &reply, "{'currentOp':1,'$all':true,'op':'none'}");
  assert_true(bson_iter_init_find(&it, &reply, "inprog") && bson_iter_recurse(&it, &list));
  while (bson_iter_next(&list))
    if (bson_iter_recurse(&list, &op) && bson_iter_find(&op, "opid"))
      must(c, admin, "{'killOp':1,'op':%lld}", (long long)bson_iter_as_int64(&op));
  bson_destroy(&reply);
  mongoc_client_destroy(c);
}

static void internal_work_is_not_killed(void **state) {
  for (int i = 0; i < 2; i++) end_all_operations(&cluster.shards[i]);
  end_all_operations(&cluster.config);
  must(router, "test", "{'insert':'moving','documents':[{'_id':'k','customerId':10}]}");
  move_in_the_end(1 - owner);
  wait_until_settled();
  moves_delete_all(router);
}

static int64_t shown(const struct process *p, const char *filter) {
  mongoc_client_t *c = client_of(p);
  bson_t reply;
  must_answer(c, admin, &reply, "{'currentOp':1,'ns':'test.moving',%s}", filter);
  int64_t id = reply_i64(&reply, "inprog.0.opid");
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return id;
}

static void a_move_is_shown_on_both_sides(void **state) {
  struct mover m;
  struct process *donor = &cluster.shards[owner], *recipient = &cluster.shards[1 - owner];
  must(router, "test", "{'insert':'moving','documents':[{'_id':'shown','customerId':10}]}");
  mover_start_until(&m, &cluster.routers[0], 1 - owner, donor, "moveChunkHangAtStep4");
  assert_true(shown(donor, "'msg':'step 4 of 6'") > 0);
  assert_true(shown(recipient, "'command.receiveRange':'test.moving'") > 0);
  (void)point_set(donor, "moveChunkHangAtStep4", "off");
  mover_join(&m);
  owner = moves_owner(router);
  wait_until_settled();
  // Its copy is no write of a user's, nor is the deletion of what it leaves behind.
  mongoc_client_t *to = client_of(recipient), *from = client_of(donor);
  assert_int_equal(
      count_documents(to, "local", "oplog.rs", "{\"op\": \"i\", \"o._id\": \"shown\", \"fromMigrate\": true}"), 1);
  assert_int_equal(count_documents(from, "local", "oplog.rs",
                                   "{\"op\": \"i\", \"o._id\": \"shown\", \"fromMigrate\": {\"$exists\": false}}"),
                   1);
  mongoc_client_destroy(to);
  mongoc_client_destroy(from);
  moves_delete_all(router);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(internal_work_is_not_killed),
      cmocka_unit_test(a_move_is_shown_on_both_sides),
      cmocka_unit_test(moving_under_writers),
      cmocka_unit_test(retry_after_move),
      cmocka_unit_test(index_during_move),
      cmocka_unit_test(outside_of_a_unique_index),
      cmocka_unit_test(same_id_in_another_range),
      SLOW_ONLY(cmocka_unit_test(kill_at_donor_steps)),
      SLOW_ONLY(cmocka_unit_test(kill_at_recipient_steps)),
      SLOW_ONLY(cmocka_unit_test(kill_after_commit)),
  };
  return cmocka_run_group_tests(tests, start, stop);
}
