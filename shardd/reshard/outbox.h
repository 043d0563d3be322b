// Collects a donor's data in one batch for each recipient (recipient.h), and sends the batches in parallel. Only
// outbox_send() may yield.
//
// A batch is applied before the next one is sent, and no batch is sent twice. Any error therefore ends the attempt.
#ifndef SHARDLET_SHARDD_RESHARD_OUTBOX_H
#define SHARDLET_SHARDD_RESHARD_OUTBOX_H

#include "shardd/migration/donor_capture.h"
#include "shardd/shard.h"

struct outbox;

// Creates an outbox in `a`, or returns NULL if the plan is invalid. The plan is {id, key, chunks: [{min, max, shard}],
// donors: {name: number}}. If a recipient rejects a document, the outbox adds it to `capture`, so that it is sent
// again. `appends` is sent with each batch (recipient.h).
[[nodiscard]] struct outbox *outbox_new(struct arena *a, struct shard *sh, struct capture *capture, const bson_t *plan,
                                        bool appends, struct error *err);

// Returns true if outbox_send() must be called before this many bytes are added.
bool outbox_is_full(const struct outbox *o, size_t bytes);

// Adds a document for its new owner. If `changed` is set, the other recipients delete any earlier version of it. Fails
// if the document has no valid value for the new shard key.
[[nodiscard]] bool outbox_document(struct outbox *o, struct arena *scratch, const bson_t *doc, bool changed,
                                   struct error *err);
// Adds a deletion for all recipients.
void outbox_deletion(struct outbox *o, struct arena *scratch, const bson_value_t *id);
// Adds the record of a retryable write for all recipients, because the record does not show its document's new key. The
// old key is removed from it.
void outbox_record(struct outbox *o, struct arena *scratch, const bson_t *record);

// Sends the batches and waits for the replies. `last` means that no recipient has an outdated document any more. A
// conflicting key is then a true duplicate, and the call fails with DuplicateKey.
[[nodiscard]] bool outbox_send(struct operation *op, struct outbox *o, bool last, struct error *err);

#endif
