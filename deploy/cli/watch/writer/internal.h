// The state that the writer's files share. Only the functions that take an operation may yield. The times are in
// clock_mono_ms() time.
#ifndef SHARDLET_CLI_WATCH_WRITER_INTERNAL_H
#define SHARDLET_CLI_WATCH_WRITER_INTERNAL_H

#include "common/base/buf.h"
#include "deploy/cli/watch/connections.h"
#include "deploy/cli/watch/writer/writer.h"

enum { RETRY_MS = 100, WRITE_MS = 30000, READ_MS = 10000, VERIFY_MS = 30000 /* for each step of the verification */ };
enum { VERIFY_BATCH = 5000 };

// The hashes from `min` to the `min` of the next range. INT64_MIN stands for MinKey.
struct hash_range {
  int64_t min;
  const char *shard;
};

// A session, which runs one insert at a time.
struct insert {
  struct watch_writer *writer;
  struct operation *op;                 // NULL while the session is idle
  const struct daemon_state *recipient; // of the last attempt, or NULL
  uint8_t session[16];
  int64_t txn_number, number, began_ms;
  struct insert *next;
};

// The measurements for the lines `writes`.
struct progress {
  int64_t period_began_ms, period_count, longest_ms;
  int64_t printed_ms;
  uint64_t printed_state;    // a hash of the last line without its numbers
  int64_t router_changed_ms; // the last time at which the router was new or had a fault, or 0
};

struct watch_writer {
  struct feed *feed;
  const struct output *out; // may be NULL
  struct operation *op;     // NULL after the end
  struct connections connections;
  const char *database, *collection, *ns;
  enum writer_concern concern;
  bool is_temporary, stopping;

  // These fields describe the current collection. The writer starts another one if a client drops it.
  bool may_exist, created, was_dropped;
  struct hash_range *ranges; // sorted; there are none if the placement is unknown
  size_t n_ranges, range_capacity;
  struct map *owners;         // maps each shard that has had a range to a lasting copy of its name
  struct buf taken, inserted; // sets of numbers: those that were sent, and those that were acknowledged

  struct insert *inserts;
  struct event insert_ended;
  struct error failure; // an error that no retry can cure; its code is 0 if there is none
  struct progress progress;
  struct writer_result result;
};

// A set of numbers has one bit for each.
static inline bool numbers_have(const struct buf *set, int64_t number) {
  return (size_t)number / 8 < set->len && set->data[number / 8] >> (number % 8) & 1;
}

static inline void numbers_add(struct buf *set, int64_t number) {
  while (set->len <= (size_t)number / 8) buf_add_byte(set, 0);
  set->data[number / 8] |= (uint8_t)(1 << (number % 8));
}

// --- calls.c ---
// Returns the feed's router, or the primary of a plain set. Returns NULL if that set has none.
const struct daemon_state *writer_recipient(const struct watch_writer *w);
// Runs a command on that daemon. Returns the reply in op's arena, or NULL after an error, also a write error.
[[nodiscard]] const bson_t *writer_call(struct operation *op, struct watch_writer *w, const char *db,
                                        const bson_t *body, int64_t timeout_ms, struct error *err);
// Runs a find on the database `config`, and returns a reply that has all results in its first batch, or NULL.
const bson_t *writer_find(struct operation *op, struct watch_writer *w, const char *collection, const bson_t *filter);
// Prints an error unless it repeats *previous, which it updates.
void writer_report_error(struct arena *a, const struct watch_writer *w, const struct error *err, int32_t *previous);

// --- ranges.c ---
// Returns the shard that owns a number, or "" if that is unknown. The name lives as long as the feed.
const char *ranges_owner(const struct watch_writer *w, int64_t number);
// Reads the collection's ranges, and sets `was_dropped` if a client has dropped it. A failure keeps the last ranges.
void ranges_refresh(struct operation *op, struct watch_writer *w);
// Sets `was_dropped` if a client has dropped the collection.
void ranges_check_drop(struct operation *op, struct watch_writer *w);

// --- placement.c ---
// Creates the collection as soon as the config servers and one shard are available, or the plain set.
[[nodiscard]] bool placement_create(struct operation *op, struct watch_writer *w, struct error *err);
// Moves a range to a shard that has never had one, or off a draining shard. Returns the milliseconds until the next call.
int64_t placement_maintain(struct operation *op, struct watch_writer *w);

// --- inserts.c ---
// Inserts until the operation is killed, the collection is dropped, or `failure` is set.
void inserts_run(struct operation *op, struct watch_writer *w);
// Returns the oldest running insert whose number the shard owns, or NULL.
const struct insert *inserts_running_on(const struct watch_writer *w, const char *shard);
// Interrupts the running inserts, and waits for their end. Clears the operation's kill.
void inserts_end(struct operation *op, struct watch_writer *w);

// --- rolled_back.c ---
struct rollback_search {
  const struct buf *missing; // the set of acknowledged numbers that the collection lacks
  struct buf found;          // the set of those in rollback files, which the caller frees
  const char *holders;       // the names of the members that have these files, or NULL
  const char *obstacle;      // a sentence if a member may still roll back the other missing numbers, and otherwise NULL
};
// Asks the members until all missing numbers are found, all members have replied and caught up, or the time is up. The
// caller sets `missing`. The strings live as long as the feed.
void rolled_back_search(struct operation *op, struct watch_writer *w, struct rollback_search *s);

// --- verify.c ---
// Reads the acknowledged writes back, completes `result`, and prints the summary.
void writer_verify(struct operation *op, struct watch_writer *w);

#endif
