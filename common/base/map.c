// This is the only file that uses uthash.
#include "common/base/map.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/memory.h"
#include "common/base/seeded_hash.h"

// The order of iteration does not depend on the hash.
#define HASH_FUNCTION(key, len, hash) ((hash) = seeded_hash(key, len))
#define uthash_fatal(message) memory_exhausted(0)
#include <uthash.h>

struct pair {
  UT_hash_handle hh;
  void *value;
  unsigned char key[];
};

struct map {
  struct pair *pairs;
};

struct map *map_new(void) {
  return object_new(sizeof(struct map));
}

static struct pair *find(const struct map *m, const void *key, size_t len) {
  struct pair *p = NULL;
  HASH_FIND(hh, m->pairs, key, len, p);
  return p;
}

void *map_get(const struct map *m, const void *key, size_t len) {
  struct pair *p = find(m, key, len);
  return p ? p->value : NULL;
}

void *map_put(struct map *m, const void *key, size_t len, void *value) {
  struct pair *p = find(m, key, len);
  if (p) {
    void *old = p->value;
    p->value = value;
    return old;
  }
  p = memory_resize(NULL, sizeof *p + len);
  p->value = value;
  memcpy(p->key, key, len);
  HASH_ADD_KEYPTR(hh, m->pairs, p->key, len, p);
  return NULL;
}

void *map_remove(struct map *m, const void *key, size_t len) {
  struct pair *p = find(m, key, len);
  if (!p) return NULL;
  void *value = p->value;
  HASH_DEL(m->pairs, p);
  memory_free(p);
  return value;
}

size_t map_count(const struct map *m) {
  return HASH_COUNT(m->pairs);
}

void *map_gets(const struct map *m, const char *key) {
  return map_get(m, key, strlen(key));
}

void *map_puts(struct map *m, const char *key, void *value) {
  return map_put(m, key, strlen(key), value);
}

void *map_removes(struct map *m, const char *key) {
  return map_remove(m, key, strlen(key));
}

void map_each(struct map *m, bool (*fn)(void *ctx, const void *key, size_t len, void *value), void *ctx) {
  struct pair *p = m->pairs;
  while (p) {
    struct pair *next = p->hh.next;
    if (!fn(ctx, p->key, p->hh.keylen, p->value)) return;
    p = next;
  }
}

// Frees the pairs without unlinking each from its bucket, which would cost several cache misses for each pair of a
// large map.
static void free_pairs(struct map *m) {
  struct pair *p = m->pairs;
  HASH_CLEAR(hh, m->pairs);
  for (struct pair *next; p; p = next) {
    next = p->hh.next;
    memory_free(p);
  }
}

void map_free(struct map *m, void (*free_value)(void *)) {
  if (!m) return;
  if (!free_value) free_pairs(m);
  while (m->pairs) {
    struct pair *p = m->pairs;
    HASH_DEL(m->pairs, p);
    if (free_value) free_value(p->value);
    memory_free(p);
  }
  free(m);
}
