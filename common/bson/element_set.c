// See element_set.h. The table uses linear probing, and it is at most half full.
#include "common/bson/element_set.h"

#include <math.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/memory.h"
#include "common/bson/array_walk.h"
#include "common/bson/compare.h"
#include "common/bson/key.h"
#include "common/bson/number.h"

// The seed is random, so that a client cannot choose values that collide. No result depends on it.
static uint64_t seed;

__attribute__((constructor)) static void choose_seed(void) {
  seed = random_u64();
}

static uint64_t hash_word(uint64_t hash, uint64_t word) {
  return hash_mix(hash_mix(hash ^ word));
}

static uint64_t hash_bytes(uint64_t hash, const void *data, size_t len) {
  const uint8_t *at = data;
  uint64_t word;
  for (; len >= sizeof word; len -= sizeof word, at += sizeof word) {
    memcpy(&word, at, sizeof word);
    hash = hash_word(hash, word);
  }
  for (word = 1; len; len--) word = word << 8 | *at++;
  return hash_word(hash, word);
}

static uint64_t hash_double(uint64_t hash, double x) {
  uint64_t bits = isnan(x) ? UINT64_MAX : 0; // all NaNs are equal, and so are both zeros
  if (!bits && x != 0) memcpy(&bits, &x, sizeof bits);
  return hash_word(hash, bits);
}

// Equal numbers of different types have the same normal form.
static uint64_t hash_number(uint64_t hash, const bson_value_t *v) {
  struct number n;
  number_of(v, &n);
  if (n.cls == NUMBER_NAN) return hash_double(hash, NAN);
  hash = hash_double(hash, n.cls == NUMBER_NEGATIVE ? -n.magnitude : n.magnitude);
  return n.exact ? hash : hash_bytes(hash_word(hash, (uint64_t)n.exponent), n.digits, n.n_digits);
}

static uint64_t hash_encoding(uint64_t hash, const struct collation *c, const bson_value_t *v) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  key_append_by(c, &key, v, false);
  return hash_bytes(hash, key.data, key.len);
}

static uint64_t hash_value(uint64_t hash, const struct collation *c, const bson_value_t *v);

static uint64_t hash_container(uint64_t hash, const struct collation *c, const bson_value_t *v) {
  bson_value_t inner;
  hash = hash_word(hash, v->value_type);
  for (struct elements e = array_walk(v); array_walk_next(&e, &inner);) {
    uint64_t name = hash_bytes(seed, elements_name(&e), elements_name_length(&e));
    hash = hash_mix(hash ^ hash_value(name + (uint64_t)value_canonical_type(inner.value_type), c, &inner));
  }
  return hash;
}

static uint64_t hash_value(uint64_t hash, const struct collation *c, const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_INT32: return hash_double(hash, v->value.v_int32);
  case BSON_TYPE_DOUBLE: return hash_double(hash, v->value.v_double);
  case BSON_TYPE_INT64:
  case BSON_TYPE_DECIMAL128: return hash_number(hash, v);
  case BSON_TYPE_UTF8:
    return c ? hash_encoding(hash, c, v) : hash_bytes(hash, v->value.v_utf8.str, v->value.v_utf8.len);
  case BSON_TYPE_SYMBOL:
    return c ? hash_encoding(hash, c, v) : hash_bytes(hash, v->value.v_symbol.symbol, v->value.v_symbol.len);
  case BSON_TYPE_OID: return hash_bytes(hash, &v->value.v_oid, sizeof v->value.v_oid);
  case BSON_TYPE_DATE_TIME: return hash_word(hash, (uint64_t)v->value.v_datetime);
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY: return hash_container(hash, c, v);
  default: return hash_encoding(hash, NULL, v);
  }
}

// Returns the slot of the equal element, or the free slot that it would get.
static struct element_slot *probe(const struct element_set *s, const struct collation *c, const bson_value_t *array,
                                  const bson_value_t *value, uint32_t hash) {
  for (uint32_t i = hash;; i++) {
    struct element_slot *slot = &s->slots[i & (s->capacity - 1)];
    if (!slot->offset) return slot;
    if (slot->hash != hash) continue;
    struct elements e = array_walk_from(array, slot->offset);
    bson_value_t element;
    if (array_walk_next(&e, &element) && value_compare_by(c, &element, value) == 0) return slot;
  }
}

static void grow(struct element_set *s) {
  enum { FIRST_CAPACITY = 32, SMALL_CAPACITY = 4096 };
  uint32_t capacity = s->capacity ? s->capacity * (s->capacity < SMALL_CAPACITY ? 4 : 2) : FIRST_CAPACITY;
  struct element_slot *slots = memset(memory_resize(NULL, capacity * sizeof *slots), 0, capacity * sizeof *slots);
  for (uint32_t from = 0; from < s->capacity; from++) {
    if (!s->slots[from].offset) continue;
    uint32_t to = s->slots[from].hash;
    while (slots[to & (capacity - 1)].offset) to++;
    slots[to & (capacity - 1)] = s->slots[from];
  }
  memory_free(s->slots);
  s->slots = slots;
  s->capacity = capacity;
}

size_t element_set_find(const struct element_set *s, const struct collation *c, const bson_value_t *array,
                        const bson_value_t *value) {
  return s->n ? probe(s, c, array, value, (uint32_t)hash_value(seed, c, value))->offset : 0;
}

bool element_set_add(struct element_set *s, const struct collation *c, const bson_value_t *array,
                     const bson_value_t *value, size_t offset) {
  if (s->n >= s->capacity / 2) grow(s);
  uint32_t hash = (uint32_t)hash_value(seed, c, value);
  struct element_slot *slot = probe(s, c, array, value, hash);
  if (slot->offset) return false;
  *slot = (struct element_slot){hash, (uint32_t)offset};
  s->n++;
  return true;
}

void element_set_free(struct element_set *s) {
  memory_free(s->slots);
  *s = (struct element_set){0};
}
