// The properties that a collection of the combination test can have. To test a new property, add a row to the table in
// properties.c.
//
// The table contains JSON fragments with single quotes for double quotes. In a template, `#` stands for a number.
#ifndef SHARDLET_COMBINATIONS_PROPERTIES_H
#define SHARDLET_COMBINATIONS_PROPERTIES_H

#include "common/base/arena.h"
#include "tests/chaos/rng.h"

// The facts about a collection that decide which other properties and which operations it allows.
enum trait {
  TRAIT_SHARDED = 1 << 0,
  TRAIT_KEY_K = 1 << 1,       // the shard key starts with the field k, which clients can update
  TRAIT_KEY_ID = 1 << 2,      // the shard key is _id
  TRAIT_RANGE_ON_ID = 1 << 3, // the shard key is _id and is not hashed
  TRAIT_CAPPED = 1 << 4,
  TRAIT_TTL = 1 << 5,
  TRAIT_VALIDATOR = 1 << 6,
  TRAIT_UNIQUE = 1 << 7, // {k, u} has a unique index
  TRAIT_PRE_IMAGES = 1 << 8,
  TRAIT_CASELESS = 1 << 9,     // the default collation ignores case
  TRAIT_TIME_SERIES = 1 << 10, // k is the meta field, and documents have the time field t
};

// A collection has exactly one property of each group before GROUP_OPTIONAL, and any number of the optional ones.
enum group { GROUP_KIND, GROUP_COLLATION, GROUP_KEY, GROUP_ID, GROUP_OPTIONAL };

enum { MAX_PROPERTIES = 64, PAYLOAD_VALUES = 80 };

struct property {
  const char *name;
  enum group group;
  unsigned adds, excludes; // traits
  const char *option;      // one field of the create command
  const char *value;       // template of _id (GROUP_ID) or of k (GROUP_KEY)
  const char *respelled;   // template of a value that is equal to it if case is ignored
  const char *shard_key;
  const char *other_key; // resharding alternates between shard_key and this key
  const char *index;     // an index specification without its name, which is the property's name
  const char *payload;   // template of the field of the subdocument p that the index covers
  const char *query;     // template of a filter that matches the payload with the same number
  const char *query_options;
  bool unhinted;   // the query cannot use a hint
  int least_value; // documents with a smaller payload number have no such field
};

extern const struct property properties[];
extern const int n_properties;

struct description {
  uint64_t properties; // bit i stands for properties[i]
  unsigned traits;
  const struct property *key, *id;
};

// Returns a random set of properties that are compatible with each other.
struct description description_draw(struct rng *rng);
bool description_has(const struct description *d, int property);
// Returns the names of the properties, separated by commas.
const char *description_text(struct arena *a, const struct description *d);
// Returns the template with every `#` replaced by the number. A run of several `#` pads the number with zeros.
const char *template_fill(struct arena *a, const char *template, int number);

#endif
