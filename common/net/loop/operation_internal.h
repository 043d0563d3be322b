// How common/net makes operations by hand, and waits that nothing cuts short. Internal to net and service.
#ifndef SHARDLET_NET_OPERATION_INTERNAL_H
#define SHARDLET_NET_OPERATION_INTERNAL_H

#include "common/net/loop/operation.h"

// In the loop's ring from new to end; its memory is the arena's. The fiber is the caller's to set.
struct operation *operation_new(struct loop *l, struct arena *a, const char *what);
void operation_end(struct operation *op);
void operation_has_thread(struct operation *op); // it got the thread just now: its slice begins

// For those who list operations: when it began, and the command that it runs now, NULL = none.
struct request;
int64_t operation_started_us(const struct operation *op);
struct request *operation_request(const struct operation *op);

// The command that an operation runs. The request is opaque in this layer, so the other fields point into it.
struct running_command {
  struct request *request; // NULL if the operation runs no command
  struct effort *effort;
  const struct user_name *const *user;
};
struct running_command operation_command(const struct operation *op);
void operation_runs(struct operation *op, struct running_command command);

// Marks an operation that runs a request from a connection.
void operation_note_connection(struct operation *op);
// Returns true if the operation or one of its ancestors runs a request from a connection that is not a control connection.
bool operation_serves_client(const struct operation *op);

// Records in the operation and in its ancestors that their results depend on random input, so they must not be cached.
void operation_note_random_input(struct operation *op);
bool operation_has_random_input(const struct operation *op);

// event_wait() that neither a kill nor a deadline ends: for ends that must not be left half done.
void event_await(struct operation *op, struct event *e);

// op_parallel(), but a single branch, too, has a fiber of its own: for work that nests in itself, of which one stack
// holds only so much.
void op_apart(struct operation *op, size_t n, void (*fn)(struct operation *op, size_t i, void *ctx), void *ctx);

// Returns the static message of an operation that ends with `code`. Any thread may call it.
const char *op_kill_text(int32_t code);

struct trace;
void operation_set_trace(struct operation *op, struct trace *t);
// Returns the place of the operation's innermost scope (trace.h), which holds NULL if there is none.
struct wait_scope **operation_scope(struct operation *op);
// Copies the text that op_check() appends to the error of the passed deadline. The first text stays.
void operation_keep_wait_reason(struct operation *op, const char *reason);

#endif
