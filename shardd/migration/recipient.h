// The recipient's side of a migration. It copies the range into a staged file, adopts the file, and waits for the donor's
// decision. recipient_steps.c describes the steps. Only the functions that take an operation may yield.
//
// One writer clones a capped collection, and the catch-up phase appends its new documents in insertion order. A change
// of indexes or options aborts the migration. A shard without chunks takes the collection's current options when it
// receives a chunk or becomes the primary shard. If a recipient owns chunks but has no documents, it builds the indexes
// that it lacks.
#ifndef SHARDLET_SHARDD_MIGRATION_RECIPIENT_H
#define SHARDLET_SHARDD_MIGRATION_RECIPIENT_H

#include "common/net/loop/trace.h"
#include "common/store/change.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/migration/migration_documents.h"
#include "shardd/migration/migrations.h"
#include "shardd/ranges/checksum.h"

enum { RECEIVE_STEPS = 8 };

// A successful migration passes through the states up to RECIPIENT_DONE in this order.
enum recipient_state {
  RECIPIENT_READY,
  RECIPIENT_CLONE,
  RECIPIENT_CATCHUP,
  RECIPIENT_STEADY,
  RECIPIENT_COMMIT_START,
  RECIPIENT_IN_SECTION, // the range is adopted; writes to the collection wait here
  RECIPIENT_EXIT_SECTION,
  RECIPIENT_DONE,
  RECIPIENT_FAIL,
  RECIPIENT_ABORT,
};

// An incoming migration. Its operation holds a reference, and so does each command that waits for it.
struct migration_recipient {
  struct shard *sh;
  struct arena *arena;
  size_t refs;
  struct trace trace; // tells the donor's requests what the recipient waits for
  const char *ns, *session_id, *from, *from_shard;
  uint8_t id[16], lsid[16]; // identify the migration and its logical session
  char id_text[37];         // id, for log messages
  int64_t txn_number;
  const bson_t *min, *max, *key_pattern;
  const bson_t *throttle;      // the write concern for the copy, or NULL
  struct key min_key, max_key; // the encoded bounds; max_key is exclusive (bound_end())

  enum recipient_state state;
  struct error error;    // the cause of a failure
  struct event changed;  // signals a new state, the commit request or the decision
  struct operation *op;  // runs the steps; NULL after them
  bool commit_asked;     // the donor has sent _recvChunkCommit
  bool more_changes;     // that request says that changes remain to be fetched
  bool more_records;     // it says that further records of retryable writes follow `records`
  bool new_records;      // the last reply to _transferMods has announced new records
  const bson_t *records; // the records in _recvChunkCommit, or NULL
  struct checksum donor_checksum;
  enum decision decision; // DECISION_NONE until the decision is known

  const struct collection_plan *plan; // the donor's options and indexes, in the operation's arena
  uint8_t collection[16];
  uint32_t file;             // the staged file; 0 = not created yet
  struct map *met_ids;       // the _id values that were also seen in another range; NULL = none
  struct map *displaced;     // _id key -> int64_t record id of a document that the donor must send again; NULL = none
  const bson_t *first_batch; // the clone's first batch, which step 3 fetches; in the operation's arena
  struct tally *tally;       // computes the checksum of the staged file; NULL after the steps
  struct checksum adopted;   // the checksum of the file when it was adopted
  int64_t cloned, cloned_bytes, catchup, steady;
  int64_t section_began_ms;
  int32_t step_ms[RECEIVE_STEPS];
  int steps; // the number of completed steps
  bool ended;
};

// Creates an unregistered migration. The caller owns its only reference.
struct migration_recipient *recipient_new(struct shard *sh);
void recipient_unref(struct migration_recipient *r); // Accepts NULL.
// Sets the state and signals r->changed.
void recipient_set_state(struct migration_recipient *r, enum recipient_state s);
// Kills the migration's operation, unless it has reached RECIPIENT_COMMIT_START.
void recipient_interrupt(struct migration_recipient *r);

// Runs the eight steps in the calling fiber, and then starts an operation that cleans up and unregisters the migration.
// The caller must have registered it in `struct migrations`. Takes over one reference.
void recipient_run(struct operation *op, void *recipient);
// Like recipient_run(), for a range that is already adopted. Runs only the last step, which waits for the decision.
void recipient_resume(struct operation *op, void *recipient);

// Handles the donor's decision, even if the migration is not running here. Succeeds only if no adopted range of this
// migration still awaits the decision. The donor must retry after an error.
[[nodiscard]] bool migration_release(struct operation *op, struct shard *sh, const char *ns, const char *session_id,
                                     const uint8_t id[16], enum decision decision, struct error *err);

// Requests the donor's next batch, which between distant daemons has `factor` times the usual size. Returns NULL on an error.
[[nodiscard]] const bson_t *recipient_fetch(struct operation *op, struct migration_recipient *r, const char *command,
                                            int factor, struct error *err);

// --- recipient_collection.c ---

// Fetches the collection's UUID, options and indexes from the donor into r->collection and r->plan.
[[nodiscard]] bool recipient_learn_collection(struct operation *op, struct migration_recipient *r, struct error *err);
// Creates the collection from r->plan, or checks that the existing collection matches it.
[[nodiscard]] bool recipient_prepare_collection(struct operation *op, struct migration_recipient *r, struct error *err);
// Returns the local collection without taking a reference. Returns NULL and sets err if it has been dropped.
[[nodiscard]] struct collection *recipient_collection(const struct migration_recipient *r, struct error *err);
// Sets the error for a dropped collection. Returns false.
[[nodiscard]] bool recipient_collection_gone(const struct migration_recipient *r, struct error *err);

// --- recipient_transfer.c ---

// Creates the staged file and a pending range deletion.
[[nodiscard]] bool recipient_stage(struct operation *op, struct migration_recipient *r, struct error *err);
// Copies the range's documents from the donor into the staged file.
[[nodiscard]] bool recipient_clone(struct operation *op, struct migration_recipient *r, struct error *err);
// Fetches and applies changes until the donor has no more. Sets *fetched to the number of documents.
[[nodiscard]] bool recipient_mods(struct operation *op, struct migration_recipient *r, int64_t *fetched,
                                  struct error *err);
// Like recipient_mods(), but also copies new records of retryable writes. It is used before the critical section.
[[nodiscard]] bool recipient_follow(struct operation *op, struct migration_recipient *r, int64_t *fetched,
                                    struct error *err);

// --- recipient_ids.c ---

// Notes an `_id` that occurs both in the incoming range and in another range of this shard.
void recipient_ids_note(struct migration_recipient *r, const struct collection *c, const bson_value_t *id);
// Notes the `_id` of a document in another range if the staged file has it too. Call it for each applied put.
void recipient_put_applied(struct migration_recipient *r, struct collection *c, const struct change *put);
// Checks the noted values again, and fails with DuplicateKey if a conflict remains. If the other document is an orphan,
// adds its deletion to `w` instead. `w` is the adoption's write, and it must hold the exclusive namespace lock.
[[nodiscard]] bool recipient_ids_unique(struct operation *op, struct migration_recipient *r, struct write *w,
                                        struct collection *c, struct error *err);
void recipient_ids_free(struct migration_recipient *r);
// Return the record id of a staged document with this index key or `_id`, or 0 if there is none.
int64_t recipient_staged_rid(const struct migration_recipient *r, struct collection *c, const struct index *i,
                             struct arena *a, struct key key);
int64_t recipient_staged_rid_of_id(const struct migration_recipient *r, struct collection *c, struct arena *a,
                                   const bson_value_t *id);

// --- recipient_records.c ---

// Fetches and stores the records of retryable writes that the donor has not sent yet.
[[nodiscard]] bool recipient_records(struct operation *op, struct migration_recipient *r, struct error *err);
struct record_list {
  const bson_t **docs;
  size_t n, cap, bytes;
};
void records_cleanup(struct record_list *l); // Frees the array. The documents live in the operation's arena.
// Collects the remaining records for the adoption. If they would make its log entry too large, stores some in advance.
[[nodiscard]] bool records_collect(struct operation *op, struct migration_recipient *r, struct record_list *l,
                                   struct error *err);
// Adds the records to the write.
void records_add(struct write *w, const struct collection *c, const struct record_list *l);

// --- recipient_adoption.c ---

// Enters the critical section, fetches the last changes and records, and activates the staged file in one log entry. The
// donor must be blocking writes. After a success, the section lasts until the decision.
[[nodiscard]] bool recipient_adopt(struct operation *op, struct migration_recipient *r, struct error *err);
// Removes the documents of the recipient and of its critical section. The same log entry removes the range deletion after
// a commit, or makes it ready after an abort.
[[nodiscard]] bool recipient_settle(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16],
                                    enum decision decision, struct error *err);
// Drops the staged file and the pending range deletion. `file` is 0 if no file is known. Fails with
// ConflictingOperationInProgress if the range is adopted and awaits the decision.
[[nodiscard]] bool recipient_unstage(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16],
                                     const uint8_t collection[16], uint32_t file, struct error *err);
// Returns true if this migration's range is adopted and awaits the decision.
bool migration_is_adopted(struct operation *op, struct shard *sh, const uint8_t id[16]);

// --- recipient_decision.c ---

// Queries the donor for a decision that has not arrived. If the donor has forgotten the migration or has left the cluster,
// reads the owner from the config servers instead. Sets r->decision if it learns the decision.
void recipient_seek_decision(struct operation *op, struct migration_recipient *r);

#endif
