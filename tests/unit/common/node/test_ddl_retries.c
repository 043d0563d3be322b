// The rows of finished DDL commands expire, although most commands look only at the first row.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "tests/unit/common/node/lone_node.h"

static void add_row(struct operation *op, struct node *n, int32_t minutes_ago) {
  bson_t *row = arena_bson(op->arena);
  struct error err = {0};
  BSON_APPEND_INT32(row, "_id", minutes_ago);
  BSON_APPEND_DATE_TIME(row, "at", clock_wall_ms() - (int64_t)minutes_ago * 60000);
  assert_true(local_put_now(op, n, DONE_NS, row, &err));
}

// Adds the row of a command that looks for old rows, and returns the number of rows. Each call replaces the same row.
static int64_t rows_after_command(struct operation *op, struct node *n) {
  static const uint8_t key[16] = {0};
  struct write *w = write_begin(op, n->repl);
  struct error err = {0};
  assert_true(done_add(n, op->arena, w, key, NULL, &err) && write_commit(op, w, &err));
  return (int64_t)local_count(n, DONE_NS, arena_bson(op->arena));
}

static void assert_one_row_expires(struct operation *op, struct node *n) {
  struct done_mark *mark = &n->own->done_mark;
  // The row may only look old, because the clock has stepped.
  for (int i = 0; i < 2; i++) assert_int_equal(rows_after_command(op, n), 3);
  *mark = (struct done_mark){.term = mark->term + 1, .before_ms = mark->before_ms};
  assert_int_equal(rows_after_command(op, n), 3);
  *mark = (struct done_mark){.term = mark->term, .before_ms = clock_wall_ms() + 3600000}; // the clock has stepped back
  assert_int_equal(rows_after_command(op, n), 3);
  mark->due_ms = 0;
  assert_int_equal(rows_after_command(op, n), 2);
}

static void in_order(struct operation *op, struct node *n) {
  add_row(op, n, 11);
  add_row(op, n, 1);
  assert_one_row_expires(op, n);
}

static void clock_set_back(struct operation *op, struct node *n) {
  add_row(op, n, -60);
  add_row(op, n, 11);
  assert_one_row_expires(op, n);
}

static void test_in_order(void **state) {
  with_lone_node(&(struct node){0}, in_order);
}

static void test_clock_set_back(void **state) {
  with_lone_node(&(struct node){0}, clock_set_back);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_in_order), cmocka_unit_test(test_clock_set_back)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
