// A node without a port: the primary of a set of one, on a store and a log of its own, for tests of what writes below
// the commands.
#ifndef SHARDLET_TEST_LONE_NODE_H
#define SHARDLET_TEST_LONE_NODE_H

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/node/internal.h"
#include "common/node/transactions/transaction.h"
#include "tests/support/folders.h"

typedef void (*lone_node_test)(struct operation *op, struct node *n);

struct lone_node {
  struct node *node;
  lone_node_test test;
  char dir[FOLDER_BYTES];
};

static void lone_node_stepping_up(struct operation *op, void *ctx) {
  local_role_changed(ctx);
}

static void lone_node_applied(void *ctx, uint64_t index, const bson_t *entry) {
  local_applied(ctx);
}

static void lone_node_start(struct operation *op, struct lone_node *l) {
  struct node *n = l->node;
  struct error err = {0};
  folder_make(l->dir);
  n->loop = op->loop;
  n->program = "shardd";
  n->own = calloc(1, sizeof *n->own);
  n->own->usage = map_new();
  n->own->transactions = transactions_new(n);
  local_role_changed(n);
  n->store = store_open(&(struct store_options){.dbpath = l->dir, .role = n->program}, &err);
  assert_non_null(n->store);
  struct repl_options options = {.set_name = "rs0",
                                 .dbpath = l->dir,
                                 .role = n->program,
                                 .store = n->store,
                                 .clock = &n->clock,
                                 .self = "127.0.0.1:27018"};
  n->repl = repl_start(
      op, op->loop, &options,
      &(struct repl_hooks){.ctx = n, .applied = lone_node_applied, .stepping_up = lone_node_stepping_up}, &err);
  assert_non_null(n->repl);
  assert_true(repl_initiate(op, n->repl, NULL, &err) && repl_wait_primary(op, n->repl, &err));
}

static void lone_node_stop(struct operation *op, struct lone_node *l) {
  struct node *n = l->node;
  transactions_free(n->own->transactions);
  n->own->transactions = NULL;
  parameters_free(&n->parameters);
  repl_stop(op, n->repl);
  store_close(n->store);
  local_free(n);
  usage_free(n);
  free(n->own);
  folder_remove(l->dir);
}

// In an operation of its own, so that its writes are gone before the node stops.
static void lone_node_branch(struct operation *op, size_t i, void *ctx) {
  struct lone_node *l = ctx;
  if (i == 0) l->test(op, l->node);
}

static void lone_node_run(struct operation *op, void *arg) {
  lone_node_start(op, arg);
  op_parallel(op, 2, lone_node_branch, arg);
  lone_node_stop(op, arg);
  loop_stop(op->loop);
}

// `n`: all zero.
static void with_lone_node(struct node *n, lone_node_test test) {
  struct lone_node l = {.node = n, .test = test};
  struct loop *loop = loop_new();
  (void)log_open("/dev/null", true, NULL);
  (void)operation_start(loop, "test", lone_node_run, &l);
  loop_run(loop);
  loop_free(loop);
}

#endif
