// The locks that DDL operations hold on a database's primary shard. A lock names a collection or a database, and a
// database includes its collections. Conflicting requests are granted in the order of their arrival. Only ddl_lock_scope()
// yields.
#ifndef SHARDLET_SHARDD_DDL_LOCKS_H
#define SHARDLET_SHARDD_DDL_LOCKS_H

#include "shardd/shard.h"

struct ddl_locks {
  struct lock_request *oldest; // the list of holders and waiters
  bool resuming, resume_again; // ddl_resume_soon()
};

// The collection or database that an operation changes.
struct ddl_scope {
  const char *ns;
  const char *target; // the new name in a rename, or NULL
};
bool ddl_scopes_overlap(struct ddl_scope a, struct ddl_scope b);
struct ddl_scope ddl_scope_copy(struct arena *a, struct ddl_scope scope);

struct ddl_locks *ddl_locks_new(void);
void ddl_locks_free(struct ddl_locks *l); // No lock may be held. Accepts NULL.

// Locks all names of the scope at once. It does not stop migrations. Fails if the operation ends, or with
// FailedToSatisfyReadPreference if a conflicting holder is stuck.
[[nodiscard]] bool ddl_lock_scope(struct operation *op, struct ddl_locks *l, struct ddl_scope scope, struct error *err);
// Releases the lock whose scope has this `ns`.
void ddl_unlock_scope(struct ddl_locks *l, const char *ns);
// Makes the requests that are waiting for a name of the scope fail with this error. scope.ns must not be NULL.
void ddl_fail_waiters(struct ddl_locks *l, struct ddl_scope scope, const struct error *why);
bool ddl_holds_lock(const struct ddl_locks *l, const struct operation *op);

// Notes why the recorded steps of a lock's holder have failed. `why` is NULL if they have ended.
void ddl_note_stuck(struct ddl_locks *l, const struct operation *holder, const struct error *why);
// Returns true and sets err if those steps have been failing for longer than a failover takes.
[[nodiscard]] bool ddl_is_stuck(const struct ddl_locks *l, const struct operation *holder, struct error *err);

#endif
