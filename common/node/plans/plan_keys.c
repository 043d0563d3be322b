#include "common/node/plans/plan_keys.h"

#include <string.h>

#include "common/bson/index_keys.h"
#include "common/query/index/index_form.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"

size_t keys_value_fields(const struct query *q, const struct index *index) {
  bson_iter_t it;
  size_t n = 0;
  if (!q->distinct) return 0;
  for (bson_iter_init(&it, index->key); bson_iter_next(&it);) {
    n++;
    if (!strcmp(bson_iter_key(&it), q->distinct)) return n;
  }
  return 0;
}

bool keys_lead_to_values(const struct query *q, const struct index *index) {
  return keys_value_fields(q, index) == 1;
}

// Hashes, positions in arrays and collations make keys that are not the values.
static bool has_plain_keys(const struct index *index) {
  return index_form_is_of_values(index->form) && !index_is_choosy(index->key) && !index->form->collation &&
         !index->sparse && !index->partial_filter;
}

bool keys_suffice(const struct query *q, const struct access *x, const struct index *index,
                  const struct index_bounds *b, bool multikey) {
  if (!q->counted && !keys_value_fields(q, index)) return false;
  if (multikey || !has_plain_keys(index) || q->options.collation) return false;
  if (!b->covers_filter || bounds_range_count(b) > PLAN_MAX_RANGES) return false;
  return !x || !x->filtered || !x->owner_map || shard_key_leads(chunk_map_key(x->owner_map), index->key);
}
