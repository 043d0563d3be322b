// Counts the operations on collections and indexes, and measures their latency, for $collStats and $indexStats.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/internal.h"

enum { KINDS = 3, BUCKETS = 32 };

struct usage {
  int64_t ops[KINDS], micros[KINDS];
  // A collection's histogram for each kind. Bucket i counts the operations that took 2^i to 2^(i+1) microseconds.
  int64_t buckets[][BUCKETS];
};

struct index_usage_key {
  uint8_t uuid[16];
  uint32_t index_id;
};

static struct usage *usage_of(struct node *n, const uint8_t uuid[16], bool make) {
  struct usage *u = map_get(n->own->usage, uuid, 16);
  if (!u && make) {
    u = object_new(sizeof *u + KINDS * sizeof *u->buckets);
    map_put(n->own->usage, uuid, 16, u);
  }
  return u;
}

void usage_count(struct node *n, const uint8_t uuid[16], enum usage_kind kind, int64_t micros) {
  struct usage *u = usage_of(n, uuid, true);
  u->ops[kind]++;
  u->micros[kind] += micros;
  int bucket = 63 - __builtin_clzll((uint64_t)micros | 1);
  u->buckets[kind][bucket < BUCKETS ? bucket : BUCKETS - 1]++;
}

// Returns an index's counters. They are in the same map as those of collections, under a key that includes the index
// id.
static struct usage *index_usage_of(struct node *n, const uint8_t uuid[16], uint32_t index_id, bool make) {
  struct index_usage_key key;
  memset(&key, 0, sizeof key);
  memcpy(key.uuid, uuid, sizeof key.uuid);
  key.index_id = index_id;
  struct usage *u = map_get(n->own->usage, &key, sizeof key);
  if (!u && make) {
    u = object_new(sizeof *u);
    map_put(n->own->usage, &key, sizeof key, u);
  }
  return u;
}

void usage_count_index(struct node *n, const uint8_t uuid[16], uint32_t index_id) {
  index_usage_of(n, uuid, index_id, true)->ops[USAGE_READ]++;
}

int64_t usage_index_ops(struct node *n, const uint8_t uuid[16], uint32_t index_id) {
  const struct usage *u = index_usage_of(n, uuid, index_id, false);
  return u ? u->ops[USAGE_READ] : 0;
}

static void append_histogram(const int64_t *buckets, bson_t *out) { // `buckets` is NULL if all buckets are empty
  bson_t array;
  struct bson_array list = {.bson = &array};
  BSON_APPEND_ARRAY_BEGIN(out, "histogram", &array);
  for (int i = 0; buckets && i < BUCKETS; i++) {
    if (!buckets[i]) continue;
    bson_t *bucket = BCON_NEW("micros", BCON_INT64(i ? INT64_C(1) << i : 0), "count", BCON_INT64(buckets[i]));
    bson_array_add(&list, bucket);
    bson_destroy(bucket);
  }
  bson_append_array_end(out, &array);
}

void usage_latency_stats(struct node *n, const uint8_t uuid[16], bool histograms, bson_t *out) {
  static const char *const names[] = {"reads", "writes", "commands", "transactions"};
  const struct usage *u = usage_of(n, uuid, false);
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    bson_t *child = DOC_BEGIN(out, names[i]);
    if (histograms) append_histogram(u && i < KINDS ? u->buckets[i] : NULL, child);
    BSON_APPEND_INT64(child, "latency", u && i < KINDS ? u->micros[i] : 0);
    BSON_APPEND_INT64(child, "ops", u && i < KINDS ? u->ops[i] : 0);
    BSON_APPEND_INT64(child, "queryableEncryptionLatencyMicros", 0);
    bson_append_document_end(out, child);
  }
}

void usage_free(struct node *n) {
  map_free(n->own->usage, free);
  n->own->usage = NULL;
}
