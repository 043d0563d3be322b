// The waits of a request. A wait is named once, by a scope that begins where the wait does:
//
//   WAITING(op, criticalSection, "the end of the critical section on {on}", .on = ns);
//   while (section_blocks(n)) if (!event_wait(op, &n->changed, err)) return false;
//
// The scope names all waits in the rest of its block, including those of parallel branches. The name completes a timeout
// error, and it appears in currentOp, in the slow-query line and in the request's record. A scope that has waited becomes
// a step in the request's trace. A wait outside any scope has the kind `other`. No function here yields.
#ifndef SHARDLET_NET_TRACE_H
#define SHARDLET_NET_TRACE_H

#include "common/net/loop/operation.h"

// Each kind, and whether even a short wait of that kind is remarkable. Records and notices contain these names.
#define WAIT_KINDS(X)                                                                                                  \
  X(other, false)                                                                                                      \
  X(reply, false)       /* a call to the member `on`, including the opening of a connection */                         \
  X(refresh, false)     /* the routing metadata of `on` */                                                             \
  X(replication, false) /* other members must store, apply or confirm something */                                     \
  X(catchUp, false)     /* this member must reach the time of a read */                                                \
  X(lock, false)        /* `detail` names the holder */                                                                \
  X(session, false)     /* another command of the same session */                                                      \
  X(work, false)        /* internal work that `detail` names, such as a checkpoint or the command's own migration */   \
  X(newData, false)     /* an awaiting cursor has nothing to return */                                                 \
  X(silence, true)      /* the member `on` has sent nothing, although it had promised notices */                       \
  X(stoodStill, true)   /* this process did not run */                                                                 \
  X(primary, true)      /* the replica set `on` has no known primary, or this member hands over its role */            \
  X(member, true)       /* the replica set `on` has no member that fits the read preference */                         \
  X(criticalSection, true) /* on the collection or database `on` */                                                    \
  X(prepared, true)        /* the decision on a prepared transaction; `detail` names its coordinator */                \
  X(hold, true)            /* `shardlet hold` or a fail point; `detail` names the step or the fail point */            \
  X(stall, true)           /* an injected stall */                                                                     \
  X(delay, true)           /* an injected delay of the reply */                                                        \
  X(cut, true)    /* `shardlet cut` has silenced the client's connection, and holds back the request or its reply */   \
  X(repeat, true) /* no wait: a member has answered a retry with the stored reply */                                   \
  X(ddl, true)    /* another DDL command on `on` */                                                                    \
  X(diskSpace, true)                                                                                                   \
  X(fsyncLock, true)                                                                                                   \
  X(idleShard, true) /* a change event is held until the idle shard `on` has logged something later */

#define X(name, remarkable) WAITS_##name,
enum wait_kind { WAIT_KINDS(X) WAIT_KIND_COUNT };
#undef X

bool wait_kind_is_remarkable(enum wait_kind kind);

enum {
  TRACE_STEPS = 24,
  TRACE_SLOW_US = 100000, // a request that takes this long is slow, and a step that does is listed by itself
};

// The strings of a step are never NULL. They belong to the trace's arena, or in a snapshot to an open scope.
struct trace_step {
  const char *on, *detail;
  const char *by;       // the "host:port" of the member that has waited, or "" for this process
  const bson_t *stale;  // see trace_explain_refusal(); may be NULL
  int64_t start_us, us; // in clock_mono_us() time; `us` is the sum if similar steps were merged
  int32_t count, error; // the number of merged steps, and the code with which a call has failed
  int32_t distance_ms;  // see struct wait_scope
  uint8_t kind, depth;
  bool running;
  // For a failed call: nothing of it has left this process, no reply has arrived, and it has surely written nothing.
  bool unsent, lost, harmless;
};

struct trace_steps {
  size_t n;
  int64_t omitted;
  struct trace_step at[TRACE_STEPS]; // in no order
};

// The state of one request or job, which its nested commands and its parallel branches share.
struct trace {
  struct operation *op;
  struct arena *arena;
  void *request; // belongs to the caller of trace_begin()
  int64_t start_us;
  int64_t start_wall_ms;   // 0 until the request is first described, so that all descriptions agree
  struct wait_scope *open; // the scopes that have waited and not ended, newest first
  int64_t calls;           // the number of calls to other daemons
  const char *gave_up;     // see trace_give_up(); may be NULL
  bool is_job;             // see trace_begin_job()
  bool remarkable;         // a call has failed, or a wait had a remarkable kind
  bool distant;            // a step has a distance
  bool may_have_written;   // it has proposed a write, or has made a call that is not known to be harmless
  bool uncommitted;        // a member has acknowledged its write before the commit, so a rollback can undo the write
  bool repeated;           // see trace_note_repeat()
  bool in_doubt;           // see trace_doubt_commit()
  struct {
    int64_t round_trips; // the round trips of a router's batches of writes
    int64_t splits;      // how often their order made the router wait for one shard before it called the next
  } bulk;
  struct trace_clock { // measures the time during which at least one scope of some kinds was open
    int64_t us, since_us;
    int open;
  } waited, remote;
  struct {                         // internal to trace_notices.c
    struct connection *connection; // NULL if the caller wants no notices
    int32_t request_id;
    int64_t due_us;
    struct trace *next, *prev;
  } notices;
  struct trace_steps done; // must be last, because its array is not zeroed
};

// The detail of a `refresh` in which a secondary waits for its primary. Other refreshes wait for the config servers.
#define REFRESH_FROM_PRIMARY "from the primary"

// The strings and the job must outlive the scope, and may be NULL. The owner of a scope may change them between two waits.
struct wait_scope {
  enum wait_kind kind;
  const char *condition; // completes "while waiting for"; "{on}" and "{detail}" stand for those fields
  const char *on, *detail;
  const struct trace *job; // the job that the request awaits, whose long waits then become steps of the request
  int64_t distance_ms;     // the injected round trip to the called daemon or to the nearest majority
  // The remaining fields are internal.
  struct operation *op;
  struct trace *trace; // NULL until the first wait, and if the operation has no trace
  struct wait_scope *outer, *next, *prev;
  struct traced_call *call; // see trace_notices.h
  int64_t start_us;
  uint8_t depth;
};

// The optional arguments after the condition set the other public fields. No string may contain a value from a
// document or a filter. The variable `waiting` is the scope. A scope that never waits costs a few stores, and leaves no step.
#define WAITING(operation, name, ...)                                                                                  \
  __attribute__((cleanup(wait_scope_leave))) struct wait_scope waiting = {WAITS_##name, __VA_ARGS__};                  \
  wait_scope_enter(&waiting, operation)

void wait_scope_enter(struct wait_scope *s, struct operation *op);
void wait_scope_leave(struct wait_scope *s);
// Writes the scope's condition with its fields filled in, and returns `text`. Cuts it at a whole character.
const char *wait_scope_text(const struct wait_scope *s, char *text, size_t size);

// Appends " while waiting for <condition>" to a timeout error that names no condition yet. The waits of operation.h do
// that themselves. If the operation's deadline has passed, later errors of op_check() name the same condition, also in
// the parent operations. Leaves other errors unchanged, accepts NULL for `err`, and returns false.
[[nodiscard]] bool wait_name_timeout(struct operation *op, struct error *err) __attribute__((cold));

// Returns the trace of the operation or of its parent, or NULL if it runs neither a request nor a traced job.
struct trace *operation_trace(const struct operation *op);

// Notes why a failed call is not repeated: "unsafe", "cursor", "attempts" or "time". `why` must be a literal. The first reason stays.
void trace_give_up(struct operation *op, const char *why);
// Notes that the request is a retry of a write that this member has already applied.
void trace_note_repeat(struct operation *op);
// Notes that the request's transaction may have committed, even if the reply is NoSuchTransaction.
void trace_doubt_commit(struct operation *op);
// Attaches a copy of `fields` to the finished call that `host` has refused with the stale version error `code`. If several
// such calls were merged into one step, the first explanation stays.
void trace_explain_refusal(struct operation *op, const char *host, int32_t code, const bson_t *fields);

// Copies the finished and the running steps. The result is valid until the caller yields.
void trace_snapshot(const struct trace *t, int64_t now_us, struct trace_steps *out);
// Returns the innermost wait whose steps took half of the request's time, or NULL. A standstill and then a silence take
// precedence. A successful call and a wait for new data are no cause, and a fast request has none.
const struct trace_step *trace_cause(const struct trace_steps *steps, int64_t request_us);
int64_t trace_clock_read(const struct trace_clock *c, int64_t now_us);

// Appends {for, on?, by?}, which identifies a wait.
void trace_step_append_name(const struct trace_step *s, bson_t *to);
// Sorts the steps by their start, and appends them as `steps` with times in milliseconds since `zero_us`. The steps that
// do not fit within `max_bytes` of the document are counted in `omittedSteps`.
void trace_steps_append(struct trace_steps *steps, int64_t zero_us, size_t max_bytes, bson_t *to);

#endif
