// Marks an operation that coordinates work on several replica sets, such as a drop or a migration.
// common/net/remote/frozen.h explains the effect. No function here yields.
#ifndef SHARDLET_NET_COORDINATED_WORK_H
#define SHARDLET_NET_COORDINATED_WORK_H

#include "common/net/loop/operation.h"

struct coordinated_work {
  const char *noun; // names the work for users, as in "the drop of shop.orders"
  const char *ns;   // the collection or database, or NULL
  int64_t until_ms; // the loop time from which the timeouts of its calls apply to a frozen member too; 0 = never
};

struct coordination_state {
  const struct coordinated_work *work; // NULL if the operation has no mark of its own
  const char *awaited;                 // the host of the marked call that this fiber is making, or NULL
  const char *awaited_shard;           // the shard whose primary this fiber needs for a DDL command, or NULL
};

// Returns the operation's own state, and not that of its parent.
struct coordination_state *operation_coordination(struct operation *op);
// Returns the mark of the operation or of its nearest marked parent, or NULL.
const struct coordinated_work *operation_work(struct operation *op);

struct work_scope {
  struct coordinated_work work;
  struct coordination_state *state;
  const struct coordinated_work *outer;
};

static inline void work_scope_enter(struct work_scope *s, struct operation *op) {
  s->state = operation_coordination(op);
  s->outer = s->state->work;
  if (s->work.noun) s->state->work = &s->work;
}

static inline void work_scope_leave(struct work_scope *s) {
  s->state->work = s->outer;
}

// Marks the operation for the rest of the block, unless `noun` is NULL. The further arguments initialize a struct
// coordinated_work, and its strings must outlive the block.
#define COORDINATED_WORK(op, ...)                                                                                      \
  __attribute__((cleanup(work_scope_leave))) struct work_scope work_scope = {.work = {__VA_ARGS__}};                   \
  work_scope_enter(&work_scope, op)

#endif
