// The number and the checksum of a set of stored documents. A migration or a resharding compares those of the donor and
// the recipient before it commits.
//
// A tally reads each document once, and the store then reports the old and the new version of each change
// (common/store/watch.h). The result is therefore always current, and a critical section only has to read it. A tally
// shares no state with the code that copies documents, and it uses only bytes that were read from a file.
#ifndef SHARDLET_SHARDD_CHECKSUM_H
#define SHARDLET_SHARDD_CHECKSUM_H

#include "common/net/loop/operation.h"
#include "common/store/reads/scan.h"

// A checksum does not depend on the order or the location of the documents. Shards of different releases compare it, so
// a change of the hash function requires a new field name in the messages.
struct checksum {
  int64_t documents;
  uint64_t sum; // the sum of the documents' hashes, modulo 2^64
};

void checksum_append(bson_t *to, const char *field, struct checksum c);
// Returns false if the field is absent.
bool checksum_read(const bson_t *from, const char *field, struct checksum *out);
// Returns true if the two are equal. Otherwise logs an error and fails with OperationFailed.
[[nodiscard]] bool checksum_verify(const char *ns, struct checksum donor, struct checksum recipient, struct error *err);

struct tally;

struct tally_spec {
  // Selects the documents. It must depend only on the document, and it must not yield or use the store.
  bool (*includes)(void *ctx, struct arena *scratch, const bson_t *doc);
  void *ctx;
  // If it is not NULL, the tally reads only this range of the index, which must contain all selected documents. It then
  // keeps their record ids in memory until it is complete. The range must outlive the tally.
  const struct index *index;
  struct key_range range;
};

// Starts to count the selected documents in the active files. The member must be primary. No range may arrive or be
// deleted among these documents while the tally exists.
struct tally *tally_new(struct collection *c, const struct tally_spec *spec);
// Returns a complete tally of a file that is still empty, or of an empty collection if `file` is 0.
struct tally *tally_new_empty(struct collection *c, uint32_t file);
void tally_free(struct tally *t); // Accepts NULL.

// Reads documents for about `ms` milliseconds, or until the tally is complete. May yield.
[[nodiscard]] bool tally_advance(struct operation *op, struct tally *t, int64_t ms, struct error *err);
bool tally_is_complete(const struct tally *t);
struct checksum tally_checksum(const struct tally *t); // The tally must be complete.

// Applies the fail point corruptCopiedDocument to a document that a recipient is about to store. Returns the document,
// an altered copy in `a`, or NULL if the recipient is to lose it.
const bson_t *corrupt_if_requested(struct arena *a, const bson_t *doc);

#endif
