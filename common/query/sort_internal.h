// Sort keys as tuples of values.
#ifndef SHARDLET_QUERY_SORT_INTERNAL_H
#define SHARDLET_QUERY_SORT_INTERNAL_H

#include "common/query/metadata.h"
#include "common/query/sort.h"

enum { SORT_MAX_FIELDS = 32 };

// An internal value of $meta in a sort pattern: the distance of $geoNear in ascending order.
#define SORT_NEAREST_FIRST "$_nearestFirst"

struct sort_field {
  const char *path;
  bool descending;
  int meta; // what $meta names (enum metadata_kind); -1: it is a path
};

struct sort {
  const bson_t *pattern;
  struct sort_field *fields;
  size_t n;
  const struct collation *collation;
  struct metadata *metadata; // the metadata of the current document; NULL if there is none
};

enum sort_key_fault {
  SORT_KEY_FINE,
  SORT_KEY_PARALLEL,  // its paths lead into different arrays
  SORT_KEY_AMBIGUOUS, // "a.0" is an element of an array and a field of its documents
};

// Computes the document's key as values that point into it. The key is complete even if a fault is returned.
enum sort_key_fault sort_key_of(const struct sort *s, const bson_t *doc, bson_value_t *key);

#endif
