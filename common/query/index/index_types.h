// The index types that are implemented in separate files. index_form.c has the table of all types.
#ifndef SHARDLET_QUERY_INDEX_TYPES_H
#define SHARDLET_QUERY_INDEX_TYPES_H

#include "common/bson/collation.h"
#include "common/query/index/index_form.h"

// The error codes with which these types reject a document.
enum {
  INDEX_OUT_OF_BOUNDS = 13027,
  INDEX_HALF_PAIR = 13068,
  INDEX_NO_GEOMETRY = 16755,
  INDEX_NO_PAIR = 16804,
  INDEX_ARRAY_BESIDE_TEXT = 16675,
  INDEX_LANGUAGE_TYPE = 17261,
  INDEX_LANGUAGE = 17262,
};

extern const struct index_type INDEX_2DSPHERE, INDEX_2D; // index_geo.c
extern const struct index_type INDEX_TEXT;               // index_text.c

#endif
