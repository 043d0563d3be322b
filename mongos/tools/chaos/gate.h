// Keeps faults away from the commands that nobody would retry. A fault starts only while no such command runs on any
// router, and new ones wait until it is over. The gate also ensures that the cluster has only one fault at a time.
#ifndef SHARDLET_MONGOS_CHAOS_GATE_H
#define SHARDLET_MONGOS_CHAOS_GATE_H

#include "common/tools/tracker/retries.h"
#include "mongos/router.h"

enum gate_state {
  GATE_OPEN,
  GATE_MIGRATION, // closed to RETRY_NEVER_DEFINITION
  GATE_FAILOVER,  // closed to RETRY_NEVER_WRITE as well
};

struct gate_user {
  const struct request *request;
  enum retry_class class;
};

// A session whose transaction chaos spares.
struct gate_hold {
  uint8_t lsid[16];
  int64_t until_ms; // loop time after which the transaction counts as abandoned
};

struct gate { // all zero: open
  enum gate_state state;
  int64_t owner;    // identifies the fault that closed it
  int64_t until_ms; // loop time at which it opens by itself, in case the owner has gone or waits for the application
  struct event opened;
  struct gate_user *users;
  size_t n, cap;
  struct gate_hold *holds;
  size_t n_holds, holds_cap;
};

// Waits for an event for at most `ms`. The time does not count against the request's maxTimeMS.
[[nodiscard]] bool wait_uncharged(struct operation *op, struct event *e, int64_t ms, struct error *err);

// Waits while the gate is closed to the class, and then registers the request until gate_leave().
[[nodiscard]] bool gate_enter(struct gate *g, const struct request *r, enum retry_class class, struct error *err);
// Accepts any request, also one that never entered.
void gate_leave(struct gate *g, const struct request *r);

// Keeps all faults from starting until gate_release(), or until the request's session has been idle for ten seconds.
// If the request starts its transaction, also waits for the end of a running fault.
[[nodiscard]] bool gate_hold(struct gate *g, const struct request *r, struct error *err);
void gate_release(struct gate *g, const struct request *r); // The request must have a session.

// Returns whether gate_close() would succeed now.
bool gate_can_close(const struct gate *g, struct loop *l, enum gate_state state);
// Closes this router's gate. Returns false if it is closed already, or if a command runs that it would keep out.
bool gate_close(struct gate *g, struct loop *l, enum gate_state state, int64_t owner);
// Does nothing unless `owner` has closed the gate.
void gate_open(struct gate *g, int64_t owner);

// Closes or opens the gates of the other routers. Returns false if one of them refuses. Sets *others to their number.
// The fields of `news` are added to the command.
bool gate_tell_others(struct operation *op, struct router *rt, enum gate_state state, int64_t owner, const bson_t *news,
                      size_t *others);
// Runs the command that gate_tell_others() sends.
void gate_answer(struct gate *g, const struct request *r, bson_t *reply);

#endif
