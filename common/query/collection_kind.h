// The kinds of collection, and the features that each kind allows.
//
// A collection's kind follows from its stored options. Code that treats kinds differently consults this table and does
// not test option names. To add a kind, add a value here and a row in collection_kind.c.
#ifndef SHARDLET_QUERY_COLLECTION_KIND_H
#define SHARDLET_QUERY_COLLECTION_KIND_H

#include "common/base/error.h"

enum collection_kind {
  COLLECTION_ORDINARY,
  COLLECTION_CAPPED,
  COLLECTION_CLUSTERED,
  COLLECTION_CAPPED_CLUSTERED, // the result of convertToCapped on a clustered collection
  COLLECTION_VIEW,
  COLLECTION_TIME_SERIES,
  COLLECTION_KINDS
};

enum collection_feature {
  FEATURE_STORAGE, // commands that inspect stored documents directly, such as collStats and dataSize
  FEATURE_WRITES,  // inserts, updates and deletes
  FEATURE_TRANSACTION_WRITES,
  FEATURE_TRANSACTION_CREATE,
  FEATURE_INDEXES,
  FEATURE_RENAME,
  FEATURE_SHARDING,
  FEATURE_CONVERT_TO_CAPPED,
  FEATURE_OUT_TARGET,
  FEATURE_MERGE_TARGET,
  FEATURE_CHANGE_STREAMS,
  FEATURE_TAILABLE_CURSORS,
  FEATURE_COLLECTION_EXPIRY, // expireAfterSeconds as an option of the collection
  COLLECTION_FEATURES
};

struct collection_traits {
  const char *type; // as listCollections reports it
  bool stored;      // the collection has files and indexes
  bool capped;      // the collection has a size limit and keeps insertion order, also in a migration
  bool clustered;   // the _id index defines the natural order
};

// Returns the kind for a collection's options, as they are stored or as listCollections reports them.
enum collection_kind collection_kind_of(const bson_t *options);
// Returns a static description of the kind.
const struct collection_traits *collection_kind_traits(enum collection_kind kind);
// Returns whether the kind allows the feature. If it does not, sets MongoDB's error for the namespace `ns`.
[[nodiscard]] bool collection_kind_allows(enum collection_kind kind, enum collection_feature feature, const char *ns,
                                          struct error *err);

#endif
