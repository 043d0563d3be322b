// The transactions that are prepared according to the applied log, on primaries and on secondaries.
//
// The set caches config.preparedTransactions. It reads a prepare record when an operation first needs it, so it costs
// nothing while no operation meets a prepared transaction.
#ifndef SHARDLET_NODE_PREPARED_SET_H
#define SHARDLET_NODE_PREPARED_SET_H

#include "common/node/node.h"

// A document that a prepared transaction inserts, updates or deletes.
struct prepared_change {
  const char *ns;
  const uint8_t *collection; // UUID
  uint32_t file;
  int64_t rid;
  const bson_t *after; // NULL for a deletion
  bool inserts;        // no committed version exists
};

struct prepared {
  uint8_t lsid[16];
  int64_t txn_number;
  uint64_t time; // when it was prepared; its commit time will be later
  const char *coordinator;
  const bson_t *namespaces; // array of the names that it has locked
  const struct prepared_change *changes;
  size_t n_changes;
  bool large;                 // its changes are not listed, so it may change any document of its namespaces
  bool ended;                 // the log has committed or aborted it
  int64_t unresponsive_at_ms; // the loop time at which a reader's query to the coordinator last failed; 0 = never
};

struct prepared_set;

struct prepared_set *prepared_set_new(struct node *n);
void prepared_set_free(struct prepared_set *s);
struct prepared_set *prepared_set_of(const struct node *n);

// Returns the number of prepared transactions, and in *out an array of them. The array and the transactions stay valid
// over yields until `a` is freed. Does not yield.
size_t prepared_set_list(struct prepared_set *s, struct arena *a, struct prepared ***out);
// Returns true if any transaction is prepared. It is cheap enough to be called for every statement.
bool prepared_set_any(const struct prepared_set *s);
// Returns true if the transaction changes the document.
bool prepared_changes(struct prepared *p, const uint8_t collection[16], int64_t rid);
// Waits until the transaction has ended, but no longer than `ms` if that is not negative. Returns false only if the
// operation is interrupted.
[[nodiscard]] bool prepared_set_await(struct operation *op, struct prepared_set *s, const struct prepared *p,
                                      int64_t ms, struct error *err);

// Notices added and removed prepare records. Call it after each log entry is applied.
void prepared_set_applied(struct prepared_set *s);
void prepared_set_invalidate(struct prepared_set *s); // Call it when the store is replaced.
void prepared_set_trim(struct prepared_set *s);       // Frees the transactions that have ended.

#endif
