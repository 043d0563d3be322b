// The primary's lock table, which records the data that each pending write is about to change.
//
// The owner of a lock is a proposal. It holds the lock from the read on which its change is based until its entry is
// applied or fails. Several proposals can hold it at once, if each builds on the earlier ones (speculative_view.h).
// A write proposes its changes before it waits (write.h), so the release of a lock depends only on
// the log, and no deadlock is possible. A transaction keeps its locks between statements. It waits only for a namespace
// lock, and only briefly, so it can always finish.
#ifndef SHARDLET_REPL_LOCKS_H
#define SHARDLET_REPL_LOCKS_H

#include "common/net/loop/operation.h"

enum lock_kind { LOCK_DOCUMENT = 'd', LOCK_UNIQUE = 'u', LOCK_SESSION = 's', LOCK_NAMESPACE = 'n', LOCK_NAME = 'x' };

enum lock_mode {
  LOCK_SHARED,
  // Excludes all other owners, even an earlier proposal of the same writer, whose changes cannot be read yet.
  LOCK_EXCLUSIVE,
  LOCK_OWN, // other proposals of the same writer may have it as well
};

struct hold;

struct lock_owner {
  uint64_t writer; // identifies the write, so it is the same for all of its proposals
  uint64_t mark;   // holds with lower numbers belong to earlier statements, whose changes are not applied
  struct hold *holds;
  uint64_t shared_ts; // the time of its entry if other writes may build on it (dependencies.h), and otherwise 0
  uint64_t shown_ts;  // with `speculates`, its view shows the shared owners up to this time
  // These are a txnNumber plus 1, or 0. A request for a session ignores a hold whose `given_up` is below its `supersedes`.
  uint64_t given_up, supersedes;
  bool held;          // the owner is a transaction, which its client may never continue
  bool unwanted;      // another write has waited too long for one of its locks
  bool ended;         // its term has ended, so its remaining holds block no other owner
  bool published;     // see lock_publish()
  bool passes;        // it ignores the holds of published owners, except on namespaces
  bool speculates;    // it passes the holds on documents and keys whose changes its view shows (rule W1)
  bool may_speculate; // its wait also ends when lock_is_passable() becomes true
  bool patient; // its exclusive namespace locks, and its waits for them, are compatible with transactions' shared locks
  bool sealed;  // see lock_seal()
  int64_t sealed_ms; // monotonic
};

static inline bool lock_owner_is_shown(const struct lock_owner *o, uint64_t shown_ts) {
  return o->shared_ts && o->shared_ts <= shown_ts;
}

struct lock; // a resource that is locked or waited for

struct lock_table {
  struct lock **slots; // the hash table's chains, whose number is a power of two
  size_t n_slots, n;
  uint64_t next_hold; // the number of the next hold; holds are numbered in the order in which they are taken
};

void lock_table_init(struct lock_table *t);
void lock_table_free(struct lock_table *t);

// Takes a lock. Returns true if the owner gets it or already has it, and false if another owner holds it. Sets *lock in
// both cases. A refused exclusive request for a namespace blocks new shared requests until it succeeds or lock_forget()
// is called.
[[nodiscard]] bool lock_take(struct lock_table *t, struct lock_owner *o, enum lock_kind kind, const void *key,
                             size_t len, enum lock_mode mode, struct lock **lock);
void lock_release_all(struct lock_table *t, struct lock_owner *o); // Also wakes the waiters.
void lock_release_some(struct lock_table *t, struct lock_owner *o, size_t most);
// Prepares `to` to continue the write of `from`, whose entry is full. The holds from `from->mark` on move to `to`. Of the
// earlier holds, both owners keep those on sessions, namespaces and names, and those that a later statement has
// taken again.
void lock_continue(struct lock_table *t, struct lock_owner *from, struct lock_owner *to);

// Marks an owner whose changes are in the overlay, and wakes the waiters that may now pass it (rule U2 in
// overlay/overlay.h). It must take no further locks. Its holds are only counted from now on, so that the cost of a request
// does not depend on their number.
void lock_publish(struct lock_owner *o);

// --- waiting for a lock that was refused ---
struct lock *lock_ref(struct lock *l); // Keeps the lock's struct valid until lock_forget().
void lock_forget(struct lock_table *t, struct lock *l, uint64_t writer);
// Returns true if this writer's exclusive request is blocking new requests.
bool lock_intended(const struct lock *l, uint64_t writer);
// Waits until lock_take() would succeed for this writer. Unless `ms` is negative, it gives up after that time, sets
// *timed_out and returns false without an error. The wait closes the lock (rule W5 in dependencies.h).
[[nodiscard]] bool lock_wait(struct operation *op, struct lock *l, uint64_t writer, enum lock_mode mode, int64_t ms,
                             bool *timed_out, struct error *err);
// Works like lock_wait() for an owner with the writer and the flags of `o`.
[[nodiscard]] bool lock_wait_as(struct operation *op, struct lock *l, const struct lock_owner *o, enum lock_mode mode,
                                int64_t ms, bool *timed_out, struct error *err);
bool lock_is_namespace(const struct lock *l);
bool lock_is_unique_key(const struct lock *l);
// Returns true if other writers hold the lock, and a view of all shared entries would let this writer pass them.
bool lock_is_passable(const struct lock *l, uint64_t writer);
bool lock_has_writer(const struct lock *l, uint64_t writer); // Returns true if a proposal of the writer holds it.

// --- transactions ---
bool lock_held_by(struct lock_table *t, const struct lock_owner *o, enum lock_kind kind, const void *key, size_t len);
void lock_each(const struct lock_owner *o,
               void (*fn)(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len),
               void *ctx);
#define LOCK_HOLDER_TRANSACTION "an open or prepared transaction" // for the names of waits
bool lock_is_held(const struct lock *l);                          // Returns true if a transaction holds the lock.
void lock_unwanted(struct lock *l); // Marks the lock's owners as unwanted, so that their transactions abort.
// lock_step_back() lets new requests pass a writer that waits for an exclusive namespace lock, and lock_intend() blocks
// them again.
void lock_step_back(struct lock *l, uint64_t writer);
void lock_intend(struct lock *l, uint64_t writer);
// Marks a transaction that is preparing or committing (redirects.h).
void lock_seal(struct lock_owner *o);
// Waits until no sealed transaction has the namespace that is the only lock of the patient owner `o`, and sets *none_left
// accordingly. The writes of other transactions wait meanwhile. The wait ends when the oldest of the sealed transactions
// that it finds at first has been sealed for `limit_ms`, so a stuck transaction causes no further waits. Fails only if the
// operation is interrupted.
[[nodiscard]] bool lock_await_sealed(struct operation *op, struct lock_owner *o, int64_t limit_ms, bool *none_left,
                                     struct error *err);

// Calls fn for each namespace that is locked exclusively. It visits all locks.
void lock_each_exclusive_namespace(const struct lock_table *t, void (*fn)(void *ctx, const char *ns, size_t len),
                                   void *ctx);
size_t lock_count(const struct lock_table *t);
// Appends {resourceId, granted: [{mode, inTransaction}], numPending} for each namespace that is locked.
void lock_table_describe(const struct lock_table *t, bson_t *array);

#endif
