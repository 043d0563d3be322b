// Creates operations without starting a fiber, and provides waits that cannot be interrupted. Internal to net and
// service.
#ifndef SHARDLET_NET_OPERATION_INTERNAL_H
#define SHARDLET_NET_OPERATION_INTERNAL_H

#include "common/net/loop/operation.h"

// Creates an operation, which is in the loop's list until operation_end(). It uses `a` as its arena. The caller must
// set its fiber.
struct operation *operation_new(struct loop *l, struct arena *a, const char *what);
void operation_end(struct operation *op);
void operation_has_thread(struct operation *op); // Starts a new time slice. Call it when the operation's fiber resumes.

// These functions return when an operation began, and the command that it is running (NULL = none). Code that lists
// operations uses them.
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

// Works like event_wait(), but ignores kills and deadlines. Use it for cleanup that must not be left half done.
void event_await(struct operation *op, struct event *e);

// Works like op_parallel(), but gives even a single branch its own fiber. Use it for recursive work that could overflow
// one stack.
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
