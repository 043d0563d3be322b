// The kinds of finding, with their names and their texts. The daemons and `shardlet` share them.
#ifndef SHARDLET_WORKLOAD_FINDING_KINDS_H
#define SHARDLET_WORKLOAD_FINDING_KINDS_H

// The report lists findings in this order. Messages and files contain only the names of the kinds.
enum finding_kind {
  FINDING_REJECTED,
  FINDING_RETRY_DIFFERS,
  FINDING_OUTSIDE_TRANSACTION,
  FINDING_PARALLEL_IN_TRANSACTION,
  FINDING_NOT_RETRIED,
  FINDING_DUPLICATED_INSERT,
  FINDING_STALE_READ,
  FINDING_DUPLICATE_ID,
  FINDING_UNIQUE_INDEX_CONFLICT,
  FINDING_NOT_SHARDABLE,
  FINDING_SHARD_KEY_UPDATE,
  FINDING_UNSTABLE_PAGING,
  FINDING_BROADCAST_WRITE,
  FINDING_CROSS_SHARD_TRANSACTION,
  FINDING_BROADCAST_READ,
  FINDING_MONOTONIC_KEY,
  FINDING_LOW_CARDINALITY_KEY,
  FINDING_UNHANDLED_ERROR, // only `shardlet test --errors` reports it, and it must be the last kind
  FINDING_KINDS,
  FINDING_SUSPECT = FINDING_KINDS, // not a finding, but an operation that may explain a failed test
};

#define UNHANDLED_ERROR "unhandled-error"
// If a finding has this word in its field `check`, --failOn selects it by this word or "all", and not by its kind.
#define REJECTED_REQUEST "rejected-request"

enum kind_property {
  KIND_ON_PLAIN_SET = 1,   // a plain replica set can have it too
  KIND_CONCERNS_CHAOS = 2, // a fault can turn it into a failed test
  KIND_DEPENDS_ON_KEY = 4, // under the default key, the advice on keys replaces it
  KIND_REJECTABLE = 8,     // a router recognizes it early enough for --reject
};

struct kind_description {
  const char *name;
  unsigned properties; // enum kind_property
  const char *title;
  const char *help;   // the usual remedy
  const char *advice; // NULL if each finding needs its own explanation and remedy
};
extern const struct kind_description finding_kinds[FINDING_KINDS];

static inline bool kind_is(const struct kind_description *k, enum finding_kind kind) {
  return k == &finding_kinds[kind];
}

// Returns NULL if this version does not know the name.
const struct kind_description *finding_kind_named(const char *name);
// Returns false unless a daemon can record findings with this name.
bool finding_kind_parse(const char *name, enum finding_kind *out);

// These functions also accept FINDING_SUSPECT, which has no row in the table.
const char *finding_kind_name(enum finding_kind kind);
bool kind_concerns_chaos(enum finding_kind kind);

#endif
