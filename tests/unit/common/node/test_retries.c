// A retryable write that comes a second time while the first attempt is still at it: it answers what the first one did,
// also when it has looked for that before it was done, and sees its effects.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/node/crud/crud.h"
#include "common/repl/repl_internal.h"
#include "tests/unit/common/node/lone_node.h"
#include "tests/unit/tables.h"

enum {
  DOCUMENTS = 1000,
  HELD_BYTES = 64 << 20,
};

#define NS "db.c"

static const uint8_t LSID[16] = {1};

struct attempts {
  struct node *node;
  struct write *first;
  void (*finish)(struct operation *op, struct attempts *x); // the first one
  bool (*run)(struct request *r, bson_t *reply, struct error *err);
  const bson_t *body; // of the second one
  bson_t *reply;
  bool ok;
};

static void second(struct operation *op, struct attempts *x) {
  struct message message = {0};
  struct error err;
  struct request r = {.op = op,
                      .daemon = x->node,
                      .message = &message,
                      .body = x->body,
                      .name = "",
                      .command = &(struct command){.name = ""},
                      .db = "db",
                      .coll = "c",
                      .ns = NS,
                      .has_lsid = true,
                      .has_txn_number = true,
                      .txn_number = 1};
  memcpy(r.lsid, LSID, sizeof LSID);
  // The dispatcher counts the collection scans.
  x->node->dispatcher = dispatcher_new((const struct command *const[]){NULL}, &(struct dispatch_hooks){0});
  x->ok = x->run(&r, x->reply, &err);
  dispatcher_free(x->node->dispatcher);
  x->node->dispatcher = NULL;
}

static void attempt(struct operation *op, size_t i, void *ctx) {
  struct attempts *x = ctx;
  if (i == 0)
    second(op, x);
  else
    x->finish(op, x);
}

static void check_answer(const struct attempts *x, const char *field) {
  assert_true(x->ok);
  assert_int_equal(doc_i64(x->reply, field, 0), 1);
  assert_false(doc_has(x->reply, "writeErrors"));
  assert_true(doc_has(x->reply, "retriedStmtIds"));
}

static const bson_t *json(struct arena *a, const char *text) {
  bson_t *made = bson_new_from_json((const uint8_t *)text, -1, NULL);
  const bson_t *doc = arena_bson_copy(a, bson_get_data(made), made->len);
  bson_destroy(made);
  return doc;
}

// --- an insert that waits to create the collection ---

static void create_and_insert(struct operation *op, struct attempts *x) {
  struct collection c = {.uuid = {2}};
  const bson_t *none = arena_bson(op->arena);
  assert_true(op_sleep(op, 20, NULL));
  struct change_list *l = write_changes(x->first);
  uint32_t file = store_next_file_id(x->node->store);
  change_create(l, c.uuid, NS, none, file, none, none);
  change_put(l, &c, file, 1, json(op->arena, "{\"_id\": 1}"));
  change_session(l, LSID, 1, 0, json(op->arena, "{\"n\": 1}"), NULL, NULL);
  assert_true(write_commit(op, x->first, NULL));
}

static void inserted(struct operation *op, struct node *n) {
  struct attempts x = {.node = n, .finish = create_and_insert, .run = insert_run, .reply = arena_bson(op->arena)};
  x.first = write_begin(op, n->repl);
  x.body = json(op->arena, "{\"insert\": \"c\", \"documents\": [{\"_id\": 1}]}");
  assert_true(write_await_namespace(op, x.first, NS, true, NULL));
  op_parallel(op, 2, attempt, &x);
  check_answer(&x, "n");
}

// --- an update whose document does not match any more when its search gets there ---

static const bson_t *document(struct arena *a, int32_t id, bool new) {
  bson_t *doc = arena_bson(a);
  BSON_APPEND_INT32(doc, "_id", id);
  BSON_APPEND_BOOL(doc, "new", new);
  return doc;
}

static void fill(struct operation *op, struct write *w) {
  struct collection c = {.uuid = {2}};
  const bson_t *none = arena_bson(op->arena);
  change_create(write_changes(w), c.uuid, NS, none, 1000, none, none);
  for (int32_t i = 1; i <= DOCUMENTS; i++)
    change_put(write_changes(w), &c, 1000, i, document(op->arena, i, i == DOCUMENTS));
  assert_true(write_commit(op, w, NULL));
}

static bool yields_after_lookup;

const bson_t *real_session_answer(const struct request *r, struct arena *a,
                                  int32_t id) __asm__("__real_session_answer");

// Ends the time slice after the second attempt has looked for an earlier answer, so that it yields during its search
// however fast the machine is.
REPLACE(session_answer, const bson_t *, const struct request *r, struct arena *a, int32_t id) {
  if (yields_after_lookup) tunables.slice_us = 0;
  return real_session_answer(r, a, id);
}

// The second one pauses now. It goes on when this is applied: who writes waits while too much is on its way.
static void update_last(struct operation *op, struct attempts *x) {
  struct proposals *ps = &x->node->repl->proposals;
  struct collection c = {.uuid = {2}};
  ps->bytes += HELD_BYTES;
  struct change_list *l = write_changes(x->first);
  change_replace(l, &c, 1000, DOCUMENTS, document(op->arena, DOCUMENTS, false));
  change_session(l, LSID, 1, 0, json(op->arena, "{\"n\": 1, \"nModified\": 1}"), NULL, NULL);
  assert_true(write_commit(op, x->first, NULL));
  ps->bytes -= HELD_BYTES;
  event_signal(&ps->room);
}

static void updated(struct operation *op, struct node *n) {
  struct attempts x = {.node = n, .finish = update_last, .run = update_run, .reply = arena_bson(op->arena)};
  x.first = write_begin(op, n->repl);
  x.body = json(op->arena,
                "{\"update\": \"c\", \"updates\": [{\"q\": {\"new\": true}, \"u\": {\"$set\": {\"new\": false}}}]}");
  fill(op, x.first);
  int64_t slice_us = tunables.slice_us;
  tunables.slice_us = INT64_MAX;
  yields_after_lookup = true;
  op_parallel(op, 2, attempt, &x);
  yields_after_lookup = false;
  tunables.slice_us = slice_us;
  check_answer(&x, "nModified");
}

// --- an update that changes nothing, while an earlier write of the session is under way ---

static void end_earlier(struct operation *op, struct attempts *x) {
  assert_true(op_sleep(op, 20, NULL));
  change_noop(write_changes(x->first));
  assert_true(write_commit(op, x->first, NULL));
}

static void unchanged(struct operation *op, struct node *n) {
  struct attempts x = {.node = n, .finish = end_earlier, .run = update_run, .reply = arena_bson(op->arena)};
  x.first = write_begin(op, n->repl);
  x.body =
      json(op->arena, "{\"update\": \"c\", \"updates\": [{\"q\": {\"_id\": 1}, \"u\": {\"$set\": {\"new\": false}}}]}");
  fill(op, x.first);
  assert_true(write_lock_session(x.first, LSID));
  op_parallel(op, 2, attempt, &x);
  assert_true(x.ok);
  assert_int_equal(doc_i64(x.reply, "n", 0), 1);
  assert_int_equal(doc_i64(x.reply, "nModified", -1), 0);
}

static void test_inserted(void **state) {
  with_lone_node(&(struct node){0}, inserted);
}

static void test_updated(void **state) {
  with_lone_node(&(struct node){0}, updated);
}

static void test_unchanged(void **state) {
  with_lone_node(&(struct node){0}, unchanged);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_inserted),
      cmocka_unit_test(test_updated),
      cmocka_unit_test(test_unchanged),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
