// Records which documents of a migrating range have changed since its clone began.
//
// The capture receives every log entry in the step that applies it. It keeps only the `_id` of a changed document. The
// document is read when it is sent, so many changes of one document need only one transfer.
//
// Invariants
// - The capture starts in the same step as the clone's scan. For each document of the range, either the scan reads it
//   after its last change, or that change is captured.
// - If a document changes again after its `_id` was taken, it is captured for a later batch. It must not appear twice
//   in one batch, because the recipient applies a batch's deletions before its documents, regardless of their order.
// - Each record of a retryable write is either read by the scan of the records after its last change, or kept here.
// - A document that leaves the range or is deleted is captured if the recipient may have it, that is, if its record id
//   was sent or captured.
#ifndef SHARDLET_SHARDD_MIGRATION_CAPTURE_H
#define SHARDLET_SHARDD_MIGRATION_CAPTURE_H

#include "common/store/change.h"
#include "common/store/store.h"

enum { CAPTURE_MAX_BYTES = 500 * 1024 * 1024 };

struct capture;

// The caller keeps a reference to the collection for as long as the capture is used.
struct capture *capture_new(const struct collection *collection, struct key min, struct key max);
// Creates a capture of all changes of the collection, whether or not the document was sent.
struct capture *capture_new_whole(const struct collection *collection);
void capture_free(struct capture *c); // Accepts NULL.

void capture_entry(struct capture *c, const bson_t *entry); // Call it with each log entry that was just applied.
void capture_sent(struct capture *c, int64_t rid);          // Notes that this document is being sent to the recipient.
void capture_note(struct capture *c, const bson_value_t *id); // Captures the `_id` as if its document had just changed.

// Starts a batch. capture_take() then returns the changes from before this call, or the rest of the previous batch if
// that did not fit into its reply.
void capture_begin_batch(struct capture *c);
// Removes the next `_id` from the batch, in the order of first changes, and copies it into `a`. Each `_id` occurs once
// in a batch. Returns false if the batch is empty. Sets *appended, unless it is NULL, if the document was inserted at
// the end of a capped collection.
bool capture_take(struct capture *c, struct arena *a, bson_value_t *id, bool *appended);
// Returns whether the clone must skip the document because it is sent as a change. Otherwise the clone could send an
// `_id` twice. An updated document of a capped collection is not skipped, because it has to keep its position.
bool capture_sends_later(const struct capture *c, const bson_t *doc);
// Starts to capture the range's records of retryable writes too. Only a few accumulate, because the existing ones are
// sent first.
void capture_records(struct capture *c);
// Removes and returns the oldest captured record, in the format of session_scan_next(), or NULL if there is none. The
// caller destroys it.
bson_t *capture_take_record(struct capture *c);
bool capture_has_records(const struct capture *c);
size_t capture_record_count(const struct capture *c);
size_t capture_count(const struct capture *c);
size_t capture_bytes(const struct capture *c); // Returns the size of the captured `_id`s.

// Returns false if the migration cannot continue. The error is ExceededMemoryLimit (146) if too many changes were
// captured, and Interrupted if the collection was dropped or renamed, or if its indexes or options have changed.
[[nodiscard]] bool capture_ok(const struct capture *c, struct error *err);
bool capture_saw_catalog_change(const struct capture *c);

#endif
