// The migrations of this shard. It takes part in one at a time, as donor (donor_steps.c) or as recipient
// (recipient_steps.c). DDL and splits exclude the migrations of their namespace. Only migrations_hold() may yield.
//
// One log entry of the config servers changes the owner. The following rules ensure that the new owner then has every
// acknowledged write, and that the old owner no longer serves the range.
//
// Safety rules
// M1. The donor captures every change from the start of the clone (donor_capture.h).
// M2. The last transfer starts after the critical section has waited for all earlier writes and transactions.
// M3. The commit is sent only if the recipient has adopted the range with the donor's checksum.
// M4. From the commit on, the donor blocks reads and writes until its metadata reflects the outcome.
// M5. Before the donor aborts a commit that may have been sent, it raises the chunk's version. The config servers
//     reject a commit that names an older version.
// M6. A new primary of the donor serves the collection only after it has decided the migration (migration_recovery.h).
// M7. The recipient keeps an adopted range and its critical section until the decision, even across a failover.
// M8. The donor keeps the decision until the recipient has acknowledged it.
// M9. The donor waits for the multi-document writes on the range, or else kills them (shardd/metadata/long_writes.h).
#ifndef SHARDLET_SHARDD_MIGRATIONS_H
#define SHARDLET_SHARDD_MIGRATIONS_H

#include "shardd/shard.h"

struct migration_donor;     // donor.h
struct migration_recipient; // recipient.h

enum { MOST_BATCH_FACTOR = 12 }; // a recipient may request batches of this many times the usual size

struct migrations {
  struct shard *sh;
  struct migration_donor *donor;              // the outgoing migration, or NULL
  struct migration_recipient *recipient;      // the incoming migration, or NULL
  struct migration_recipient *last_recipient; // the previous one, whose status the donor may still query, or NULL
  uint8_t called_off[16];                     // the last migration whose decision arrived while it was not running
  uint8_t recovered[16];                      // the last migration whose outcome the recovery has logged
  struct move *ordered;                       // the running moveCollection commands (ddl/move_collection.c)
  struct map *holds;                          // namespace -> the number of unreleased calls of migrations_hold()
  bool recovering;                            // the fiber of migration_recover_soon() is running
  bool recover_again;                         // that fiber must make another pass
  void (*left_over)(struct shard *sh);        // starts the recovery of an unfinished migration
  struct event changed;                       // signals the end of a migration or of a hold
};

struct migrations *migrations_new(struct shard *sh, void (*left_over)(struct shard *sh));
void migrations_free(struct migrations *m); // Accepts NULL.

// Returns true if this shard is donating or receiving a range of `ns`. That includes the wait for the decision.
bool migrations_running(const struct migrations *m, const char *ns);

// Checks that a migration of `ns` may start now. Fails with ConflictingOperationInProgress, which names the conflict.
[[nodiscard]] bool migrations_may_start(const struct migrations *m, const char *ns, struct error *err);

// Prevents migrations of `ns` until migrations_release(), and waits for a running one. If `interrupt` is set, kills that
// migration unless it is in its critical section. A failed call needs no release.
[[nodiscard]] bool migrations_hold(struct operation *op, struct migrations *m, const char *ns, bool interrupt,
                                   struct error *err);
void migrations_release(struct migrations *m, const char *ns);

// Returns a step's description for currentOp (operation.about), in op's arena. A bound is NULL if it is not known yet.
bson_t *migration_about(struct operation *op, const char *command, const char *ns, const bson_t *min, const bson_t *max,
                        const char *from, const char *to, int step, int steps);

// Appends the field `migrations` of serverStatus.sharding if a migration is running.
void migrations_status(const struct migrations *m, bson_t *sharding);

#endif
