// The donor of a resharding, which is a shard that owns documents of the old collection. It sends all of them, then the
// records of retryable writes, and then the changes in rounds. Only the functions that take an operation may yield.
//
// The capture starts before the first document is read (rule S1 of switch.h), and a changed document is read when it is
// sent. If writes are blocked and no change remains, the recipients therefore have exactly the donor's documents.
#ifndef SHARDLET_SHARDD_RESHARD_DONOR_H
#define SHARDLET_SHARDD_RESHARD_DONOR_H

#include "shardd/ranges/checksum.h"
#include "shardd/shard.h"

struct donor;

// Starts to capture changes. `routing` must outlive the donor, and this shard's ranges must not
// change.
struct donor *donor_new(struct shard *sh, struct collection *c, const struct routing *routing);
void donor_free(struct donor *d);                         // Accepts NULL. No other call may be running.
void donor_applied(struct donor *d, const bson_t *entry); // Captures a log entry that was just applied.

// Continues to sample the new shard key, from each document with the probability `share`. Appends {keys, more}.
[[nodiscard]] bool donor_sample(struct operation *op, struct donor *d, const struct shard_key *key, double share,
                                bson_t *reply, struct error *err);

// Prepares to send documents according to `plan`, which outbox_new() describes.
[[nodiscard]] bool donor_prepare(struct donor *d, const bson_t *plan, struct error *err);
// Makes every donor but the first one wait with its stored records of retryable writes. After an earlier resharding,
// all donors have the same records, and a donor omits those that it has received from the first one.
void donor_defer_records(struct donor *d, bool defer);

enum donor_round {
  ROUND_COPY,     // Send as much as the time allows.
  ROUND_BLOCKED,  // Writes are blocked. Send all remaining changes, or reply `busy` if the time does not suffice.
  ROUND_REJECTED, // Every donor has sent all changes. Send the documents that the recipients have rejected.
};
// Sends data for about `ms` milliseconds. Appends the remaining work {cloning, firstCloning, left, leftBytes,
// leftRecords} and the totals {documents, bytes, changes}.
[[nodiscard]] bool donor_send(struct operation *op, struct donor *d, enum donor_round round, int64_t ms, bson_t *reply,
                              struct error *err);

// Appends `donated`, the current checksum of the documents that this shard owns. Fails if the clone is not finished.
[[nodiscard]] bool donor_append_checksum(const struct donor *d, bson_t *reply, struct error *err);

#endif
