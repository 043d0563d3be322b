// What a router sends to the shards of a transaction, and what it makes of their answers.
#include <setjmp.h> // cmocka wants these four first
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "mongos/transactions/transaction.h"

struct fixture {
  struct arena *arena;
  struct transaction t;
};

static int set_up(void **state) {
  struct arena *a = arena_new();
  struct fixture *f = arena_zalloc(a, sizeof *f);
  bson_t *lsid = BCON_NEW("id", BCON_INT32(7)), *concern = BCON_NEW("level", "snapshot");
  f->arena = a;
  f->t.arena = arena_new();
  transaction_reset(&f->t, lsid, 5, TRANSACTION_OPEN, concern);
  bson_destroy(lsid);
  bson_destroy(concern);
  *state = f;
  return 0;
}

static int tear_down(void **state) {
  struct fixture *f = *state;
  arena_free(f->t.arena);
  arena_free(f->arena);
  return 0;
}

// One more statement on a shard; whether it was told to begin a transaction.
static bool begins_on(struct fixture *f, const char *shard) {
  bson_t *body = arena_bson(f->arena);
  transaction_join(&f->t, shard, body);
  assert_int_equal(doc_i64(body, "txnNumber", 0), 5);
  assert_true(doc_has(body, "lsid"));
  assert_false(doc_bool(body, "autocommit", true));
  assert_int_equal(doc_has(body, "readConcern"), doc_bool(body, "startTransaction", false));
  return doc_bool(body, "startTransaction", false);
}

static void answer(struct fixture *f, const char *shard, bool read_only) {
  bson_t reply = BSON_INITIALIZER;
  bson_append_bool(&reply, "readOnly", -1, read_only);
  transaction_answered(&f->t, shard, &reply);
  bson_destroy(&reply);
}

static const bson_t *commit_for(struct fixture *f, size_t i) {
  bson_t *body = arena_bson(f->arena);
  transaction_append_commit(&f->t, &f->t.participants[i], body);
  return body;
}

static void test_each_shard_begins_once(void **state) {
  struct fixture *f = *state;
  assert_true(begins_on(f, "a"));
  answer(f, "a", true);
  assert_false(begins_on(f, "a"));
  assert_true(begins_on(f, "b"));
  answer(f, "b", true);
  assert_false(begins_on(f, "b"));
}

static void test_a_shard_that_refused_begins_anew(void **state) {
  struct fixture *f = *state;
  assert_true(begins_on(f, "a"));
  transaction_leave_shard(&f->t, "a");
  assert_int_equal(f->t.n, 0);
  assert_true(begins_on(f, "a"));
  answer(f, "a", false);
  // What it has answered is lost with its transaction: it must not begin another one.
  assert_false(begins_on(f, "a"));
  transaction_leave_shard(&f->t, "a");
  assert_false(begins_on(f, "a"));
  assert_int_equal(doc_i64(commit_for(f, 0), "statements", 0), 1);
}

static void test_commit_names_what_was_answered(void **state) {
  struct fixture *f = *state;
  for (int i = 0; i < 3; i++) {
    (void)begins_on(f, "a");
    answer(f, "a", true);
  }
  (void)begins_on(f, "b");
  answer(f, "b", false);
  assert_string_equal(f->t.recovery_shard, "b");
  assert_int_equal(doc_i64(commit_for(f, 0), "commitTransaction", 0), 1);
  assert_int_equal(doc_i64(commit_for(f, 0), "statements", 0), 3);
  assert_int_equal(doc_i64(commit_for(f, 1), "commitTransaction", 0), 1);
  assert_int_equal(doc_i64(commit_for(f, 1), "statements", 0), 1);

  (void)begins_on(f, "c");
  answer(f, "c", false);
  const bson_t *several = commit_for(f, 1);
  bson_t writers, first;
  assert_string_equal(f->t.recovery_shard, "b");
  assert_int_equal(doc_i64(several, "coordinateCommitTransaction", 0), 1);
  assert_true(doc_doc(several, "participants", &writers));
  assert_int_equal(bson_count_keys(&writers), 2);
  assert_true(doc_doc(&writers, "0", &first));
  assert_string_equal(doc_str(&first, "shardId", ""), "b");
  assert_int_equal(doc_i64(commit_for(f, 0), "commitTransaction", 0), 1); // it only read
}

static void test_labels(void **state) {
  static const struct command find = {.name = "find", .flags = CMD_TRANSACTION};
  static const struct command commit = {.name = "commitTransaction", .flags = CMD_ENDS_TRANSACTION};
  assert_string_equal(transaction_error_label(&find, ERR_WriteConflict), "TransientTransactionError");
  assert_string_equal(transaction_error_label(&find, ERR_HostUnreachable), "TransientTransactionError");
  assert_string_equal(transaction_error_label(&commit, ERR_NoSuchTransaction), "TransientTransactionError");
  assert_string_equal(transaction_error_label(&commit, ERR_HostUnreachable), "RetryableWriteError");
  assert_null(transaction_error_label(&find, ERR_DuplicateKey));
}

// A router's own transaction takes the place of the envelope that the client's write had, and names the client.
static void for_a_client(void **state) {
  struct fixture *f = *state;
  bson_t *client = BCON_NEW("txnNumber", BCON_INT64(9)), named;
  bson_t *body = BCON_NEW("insert", "c", "lsid", "{", "id", BCON_INT32(1), "}", "txnNumber", BCON_INT64(9), "stmtIds",
                          "[", BCON_INT32(3), "]", "writeConcern", "{", "w", BCON_INT32(1), "}");
  assert_ptr_equal(transaction_body(&f->t, f->arena, body), body); // of a client's own
  f->t.for_client = client;
  bson_t *own = transaction_body(&f->t, f->arena, body);
  transaction_join(&f->t, "sh1", own);
  assert_int_equal(doc_i64(own, "txnNumber", 0), 5);
  assert_true(doc_has(own, "stmtIds"));
  assert_false(doc_has(own, "writeConcern"));
  assert_true(doc_doc(own, "forClient", &named));
  assert_int_equal(doc_i64(&named, "txnNumber", 0), 9);
  bson_destroy(client);
  bson_destroy(body);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_each_shard_begins_once, set_up, tear_down),
      cmocka_unit_test_setup_teardown(test_a_shard_that_refused_begins_anew, set_up, tear_down),
      cmocka_unit_test_setup_teardown(test_commit_names_what_was_answered, set_up, tear_down),
      cmocka_unit_test_setup_teardown(for_a_client, set_up, tear_down),
      cmocka_unit_test(test_labels),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
