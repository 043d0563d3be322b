// The stored documents from which a migration is recovered after a crash or failover. Their fields are in MongoDB's
// order.
#ifndef SHARDLET_SHARDD_MIGRATION_DOCUMENTS_H
#define SHARDLET_SHARDD_MIGRATION_DOCUMENTS_H

#include "common/bson/key.h"
#include "common/sharding/shard_key.h"
#include "common/sharding/version.h"

#define COORDINATORS_NS "config.migrationCoordinators"
#define RECIPIENTS_NS "config.migrationRecipients"
#define RANGE_DELETIONS_NS "config.rangeDeletions"

enum decision { DECISION_NONE, DECISION_COMMITTED, DECISION_ABORTED };

// The donor keeps this document from before the clone until the recipient has acknowledged the decision. Strings and
// documents are borrowed.
struct coordinator_doc {
  uint8_t id[16]; // the migration's id
  const char *session_id, *ns;
  uint8_t lsid[16];
  int64_t txn_number;
  uint8_t collection[16];
  const char *donor, *recipient;
  const bson_t *min, *max;
  struct chunk_version before; // the chunk's version when the migration started
  enum decision decision;
};
const bson_t *coordinator_doc_make(struct arena *a, const struct coordinator_doc *d);
[[nodiscard]] bool coordinator_doc_parse(struct arena *a, const bson_t *doc, struct coordinator_doc *out,
                                         struct error *err);

// The recipient keeps this document from the adoption of the range until the donor releases its critical section.
struct recipient_doc {
  uint8_t id[16];
  const char *ns, *session_id;
  const bson_t *min, *max;
  const char *donor;
  uint8_t lsid[16];
  int64_t txn_number;
};
const bson_t *recipient_doc_make(struct arena *a, const struct recipient_doc *d);
[[nodiscard]] bool recipient_doc_parse(struct arena *a, const bson_t *doc, struct recipient_doc *out,
                                       struct error *err);

// A range whose documents this shard must delete once `pending` is cleared. Both the donor and the recipient store one.
struct range_deletion_doc {
  uint8_t id[16]; // the migration's id
  const char *ns;
  uint8_t collection[16];
  const char *donor;
  const bson_t *min, *max;
  bool pending, processing;
  bool now; // stored as whenToClean; the deletion runs without the usual delay
  uint64_t timestamp;
  int64_t orphans;
  const bson_t *key; // the shard key pattern, NULL = not known
  uint64_t left_at;  // not stored; a cluster time at which this shard had donated the range; 0 = it never owned it
};
const bson_t *range_deletion_doc_make(struct arena *a, const struct range_deletion_doc *d);
[[nodiscard]] bool range_deletion_doc_parse(struct arena *a, const bson_t *doc, struct range_deletion_doc *out,
                                            struct error *err);

#endif
