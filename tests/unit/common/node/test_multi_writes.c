// A multi-write remembers the documents that it has changed. That map grows and is freed without yielding, so it must
// stay much smaller than the number of documents.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/bson/doc.h"
#include "common/node/crud/crud.h"
#include "common/node/crud/write_batch.h"
#include "tests/unit/common/node/lone_node.h"

enum { DOCUMENTS = 6400, FILE_ID = 1000 };

#define NS "db.c"

static size_t entries;

typeof(target_each) __real_target_each, __wrap_target_each;
enum step __wrap_target_each(struct batch *b, struct collection *c, const struct query *q,
                             const struct key_ranges *only, struct map *done, act_on act, void *ctx,
                             struct error *err) {
  enum step step = __real_target_each(b, c, q, only, done, act, ctx, err);
  entries = map_count(done);
  return step;
}

static void fill(struct operation *op, struct node *n) {
  struct write *w = write_begin(op, n->repl);
  struct collection c = {.uuid = {2}};
  const bson_t *none = arena_bson(op->arena);
  change_create(write_changes(w), c.uuid, NS, none, FILE_ID, none, none);
  for (int32_t i = 1; i <= DOCUMENTS; i++)
    change_put(write_changes(w), &c, FILE_ID, i, doc_of_int32(op->arena, "_id", i));
  assert_true(write_commit(op, w, NULL));
}

static void update_all(struct operation *op, struct node *n) {
  fill(op, n);
  struct request r = {.op = op,
                      .daemon = n,
                      .message = &(struct message){0},
                      .body = ARENA_BCON(op->arena, "update", "c", "updates", "[", "{", "q", "{", "}", "u", "{", "$inc",
                                         "{", "n", BCON_INT32(1), "}", "}", "multi", BCON_BOOL(true), "}", "]"),
                      .name = "",
                      .command = &(struct command){.name = ""},
                      .db = "db",
                      .coll = "c",
                      .ns = NS};
  bson_t *reply = arena_bson(op->arena);
  // The dispatcher counts the collection scans.
  n->dispatcher = dispatcher_new((const struct command *const[]){NULL}, &(struct dispatch_hooks){0});
  assert_true(update_run(&r, reply, &(struct error){0}));
  dispatcher_free(n->dispatcher);
  n->dispatcher = NULL;
  assert_int_equal(doc_i64(reply, "nModified", 0), DOCUMENTS);
  assert_true(entries > 0 && entries <= DOCUMENTS / 30);
}

static void few_entries_for_many_documents(void **state) {
  with_lone_node(&(struct node){0}, update_all);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(few_entries_for_many_documents)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
