// See random_seed.h.
#include "common/query/match/random_seed.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"

// Searches the bytes of the filter. A string that looks like one of the operators only causes an unused seed.
static bool may_be_random(const bson_t *filter) {
  const uint8_t *data = bson_get_data(filter);
  return memchr(data, '$', filter->len) && (memmem(data, filter->len, "$rand", sizeof "$rand") ||
                                            memmem(data, filter->len, "$sampleRate", sizeof "$sampleRate"));
}

const bson_t *random_seed_add(struct arena *a, const bson_t *filter, const bson_t *let) {
  if (!may_be_random(filter) || (let && doc_has(let, RANDOM_SEED_VARIABLE))) return let;
  bson_t *seeded = arena_bson(a);
  if (let) bson_concat(seeded, let);
  BSON_APPEND_INT64(seeded, RANDOM_SEED_VARIABLE, (int64_t)(random_u64() | 1));
  return seeded;
}
