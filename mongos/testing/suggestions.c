// Suggesting shard keys. The candidates are the fields of equality conditions and the unique indexes. They are ranked
// by the share of the recorded reads, updates and deletes that would name one key value.
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/array.h"
#include "common/bson/doc.h"
#include "mongos/testing/internal.h"

enum {
  MAX_FIELD_CANDIDATES = 12,
  MAX_SUGGESTIONS = 3,
  ANALYZED_DOCUMENTS = 1000,
  MIN_GAIN_PERCENT = 5,
  MIN_REACH_PERCENT = 20
};

struct candidate {
  struct shard_key key;
  int64_t by_reach[REACHES];
  size_t position; // in the order of discovery, which decides ties
};

struct search {
  struct request *r;
  struct arena *arena;
  struct records *all;
  struct collection_record *c;
  int64_t operations;
  struct candidate *candidates;
  size_t n, capacity;
};

// --- candidates ---

static bool count_reach(void *ctx, const void *key, size_t len, void *value) {
  struct candidate *x = ctx;
  const struct shape_record *s = value;
  x->by_reach[shape_reach(s->shape, &x->key)] += s->count;
  return true;
}

static void add_candidate(struct search *x, const bson_t *pattern) {
  struct candidate c = {.position = x->n};
  struct error ignored;
  for (size_t i = 0; i < x->n; i++) {
    if (doc_equal_bytes(x->candidates[i].key.pattern, pattern)) return;
  }
  if (!shard_key_parse(x->arena, pattern, &c.key, &ignored)) return;
  map_each(x->c->shapes, count_reach, &c);
  (void)op_yield_if_due(x->r->op, &ignored); // the report checks for an interruption after each collection
  x->candidates = arena_grow(x->arena, x->candidates, x->n, &x->capacity, sizeof c);
  x->candidates[x->n++] = c;
}

// A monotonic field is hashed, because all inserts would otherwise go to one chunk. An _id is usually monotonic.
static void append_field(const struct search *x, bson_t *pattern, const char *path) {
  bool hashed =
      bson_empty(pattern) && (strcmp(path, "_id") == 0 || field_is_monotonic(x->c, map_gets(x->c->fields, path)));
  if (hashed)
    BSON_APPEND_UTF8(pattern, path, "hashed");
  else
    BSON_APPEND_INT32(pattern, path, 1);
}

// Every prefix of a unique index is compatible with that index.
static void add_index_candidates(struct search *x, const bson_t *index) {
  bson_t *pattern = arena_bson(x->arena);
  bson_iter_t it;
  for (bson_iter_init(&it, index); bson_iter_next(&it);) {
    append_field(x, pattern, bson_iter_key(&it));
    add_candidate(x, doc_copy(x->arena, pattern));
  }
}

struct field_use {
  const char *path;
  int64_t count;
};

struct field_uses {
  struct arena *arena;
  struct map *by_path;
  int64_t weight; // of the shape that is being read
  struct field_use best;
};

static void count_use(void *ctx, const char *path) {
  struct field_uses *u = ctx;
  struct field_use *use = map_gets(u->by_path, path);
  if (use == NULL) {
    use = arena_zalloc(u->arena, sizeof *use);
    use->path = arena_strdup(u->arena, path);
    map_puts(u->by_path, path, use);
  }
  use->count += u->weight;
}

static bool count_uses(void *ctx, const void *key, size_t len, void *value) {
  const struct shape_record *s = value;
  ((struct field_uses *)ctx)->weight = s->count;
  shape_each_equality(s->shape, count_use, ctx);
  return true;
}

static bool find_most_used(void *ctx, const void *key, size_t len, void *value) {
  struct field_uses *u = ctx;
  const struct field_use *use = value;
  if (use->count > u->best.count) u->best = *use;
  return true;
}

static void add_field_candidates(struct search *x) {
  struct field_uses u = {.arena = x->arena, .by_path = map_new()};
  map_each(x->c->shapes, count_uses, &u);
  for (int i = 0; i < MAX_FIELD_CANDIDATES; i++) {
    u.best = (struct field_use){0};
    map_each(u.by_path, find_most_used, &u);
    if (u.best.path == NULL) break;
    bson_t *pattern = arena_bson(x->arena);
    append_field(x, pattern, u.best.path);
    add_candidate(x, pattern);
    map_removes(u.by_path, u.best.path);
  }
  map_free(u.by_path, NULL);
}

static int compare_candidates(const void *first, const void *second) {
  const struct candidate *a = first, *b = second;
  if (a->by_reach[REACH_ONE_KEY] != b->by_reach[REACH_ONE_KEY])
    return a->by_reach[REACH_ONE_KEY] > b->by_reach[REACH_ONE_KEY] ? -1 : 1;
  if (a->by_reach[REACH_NO_KEY] != b->by_reach[REACH_NO_KEY])
    return a->by_reach[REACH_NO_KEY] < b->by_reach[REACH_NO_KEY] ? -1 : 1;
  return a->position < b->position ? -1 : 1;
}

// --- checks ---

// What the samples say about the fields of a key and the fields that contain them.
struct traits {
  const struct shard_key *key;
  bool arrays;
  int64_t updates;
  const struct field_record *multi_updated; // NULL if no updateMany changes the key
};

static bool collect_traits(void *ctx, const void *key, size_t len, void *value) {
  struct traits *t = ctx;
  const struct field_record *f = value;
  for (size_t i = 0; i < t->key->n; i++) {
    if (!path_starts_with(t->key->paths[i], f->path)) continue;
    t->arrays |= f->arrays > 0;
    t->updates += f->updates;
    if (f->multi_shape != NULL) t->multi_updated = f;
    break;
  }
  return true;
}

static bool keeps_unique_indexes(const struct collection_record *c, const struct shard_key *key) {
  for (size_t i = 0; i < c->n_unique; i++) {
    if (!shard_key_allows_unique(key, c->unique[i])) return false;
  }
  return true;
}

bool key_has_few_values(const struct collection_record *c, const struct shard_key *key) {
  size_t combinations = 1;
  for (size_t i = 0; i < key->n && combinations <= FEW_VALUES; i++) {
    const struct field_record *f = map_gets(c->fields, key->paths[i]);
    bool is_boolean = f != NULL && f->booleans > 0 && f->booleans == f->samples;
    if (strcmp(key->paths[i], "_id") == 0 || !(is_boolean || field_has_few_values(c, f))) return false;
    combinations *= f->distinct;
  }
  return combinations <= FEW_VALUES;
}

// The samples miss documents that were stored before recording began, so the stored documents are analyzed too.
static bool passes_analysis(const struct search *x, const struct shard_key *key) {
  struct error err;
  bson_t *body = BCON_NEW("analyzeShardKey", BCON_UTF8(x->c->ns), "key", BCON_DOCUMENT((bson_t *)key->pattern),
                          "readWriteDistribution", BCON_BOOL(false), "sampleSize", BCON_INT32(ANALYZED_DOCUMENTS));
  const bson_t *reply = own_command(x->r->op, router_of(x->r), "admin", body, &err);
  if (reply == NULL) return err.code != ERR_BadValue; // BadValue reports an array
  const bson_t *found = part_at(x->arena, reply, "keyCharacteristics");
  return !cardinality_is_low(doc_i64(found, "numDistinctValues", 0), doc_i64(found, "numDocsSampled", 0));
}

// --- the result ---

static double share(const struct search *x, int64_t n) {
  return x->operations > 0 ? round(1000.0 * (double)n / (double)x->operations) / 1000 : 0;
}

// This finding warns before the user adopts the key, because the collection has no key that could reveal the problem.
static void note_multi_update(const struct search *x, const struct shard_key *key, const struct field_record *field) {
  struct statement s = {.method = METHOD_UPDATE_MANY, .ns = x->c->ns};
  struct finding description = describe_key_update(x->arena, &s, field->multi_shape, field->path);
  description.explanation = arena_printf(x->arena,
                                         "updateMany changes %s. If the collection is sharded by the "
                                         "suggested key %s, this update will fail.",
                                         field->path, pattern_text(x->arena, key->pattern));
  struct finding *f = records_finding(x->all, &description);
  if (f == NULL || f->count > 0) return;
  f->count = field->multi_updates;
  f->app_names = x->c->app_names;
}

static void append_suggestion(const struct search *x, const struct candidate *c, const struct traits *t,
                              struct bson_array *list) {
  struct arena *a = x->arena;
  bson_t *doc = arena_bson(a), *warnings = arena_bson(a);
  if (t->multi_updated != NULL) {
    append_text(warnings, arena_printf(a, "updateMany changes %s, which is not allowed for a shard key.",
                                       t->multi_updated->path));
    if (list->n == 0 && !x->c->sharded && x->c->reason != NULL) note_multi_update(x, &c->key, t->multi_updated);
  } else if (t->updates > 0) {
    append_text(warnings, "Some updates write this key. A change of its value can move the document to another shard.");
  }
  if (x->c->sharded && key_has_few_values(x->c, x->c->key))
    append_text(warnings, "The current key has too few values to distribute the data, however well it targets.");
  const struct field_record *field = c->key.n == 1 ? map_gets(x->c->fields, c->key.paths[0]) : NULL;
  if (field != NULL && field->distinct <= FEW_VALUES && x->c->most_documents > 2 * (int64_t)FEW_VALUES &&
      field->samples > 2 * (int64_t)FEW_VALUES)
    append_text(warnings, "The test data has few distinct values of this key. A shard key needs many.");
  BSON_APPEND_DOCUMENT(doc, "key", c->key.pattern);
  BCON_APPEND(doc, "targetedShare", BCON_DOUBLE(share(x, c->by_reach[REACH_ONE_KEY])), "severalKeysShare",
              BCON_DOUBLE(share(x, c->by_reach[REACH_SEVERAL_KEYS])), "warnings", BCON_ARRAY(warnings));
  bson_array_add(list, doc);
}

static bool is_proper_prefix(const struct shard_key *prefix, const struct shard_key *key) {
  size_t n = 0;
  while (n < prefix->n && n < key->n && strcmp(prefix->paths[n], key->paths[n]) == 0) n++;
  return n == prefix->n && n < key->n;
}

// A key that targets as much as the current one is an improvement only if the current key distributes badly.
static bool improves(const struct search *x, const struct candidate *c, const struct candidate *current) {
  if (current == NULL) return c->by_reach[REACH_NO_KEY] < x->operations || x->c->n_unique > 0;
  const struct shard_key *key = &current->key;
  if (shard_key_equal_patterns(c->key.pattern, key->pattern)) return false;
  // A filter on a prefix of the current key already goes only to the shards that own that prefix.
  if (is_proper_prefix(&c->key, key)) return false;
  if (key_has_few_values(x->c, key)) return c->by_reach[REACH_ONE_KEY] > 0;
  bool monotonic = key->hashed != 0 && field_is_monotonic(x->c, map_gets(x->c->fields, key->paths[0]));
  int64_t gain = c->by_reach[REACH_ONE_KEY] - current->by_reach[REACH_ONE_KEY];
  int64_t fewer_broadcasts = current->by_reach[REACH_NO_KEY] - c->by_reach[REACH_NO_KEY];
  if (gain < 0 || x->operations == 0) return false;
  if (!monotonic && 100 * (x->operations - c->by_reach[REACH_NO_KEY]) < MIN_REACH_PERCENT * x->operations) return false;
  return 100 * (gain > fewer_broadcasts ? gain : fewer_broadcasts) >= MIN_GAIN_PERCENT * x->operations ||
         (monotonic && c->by_reach[REACH_ONE_KEY] > 0);
}

static bool sum_operations(void *ctx, const void *key, size_t len, void *value) {
  *(int64_t *)ctx += ((const struct shape_record *)value)->count;
  return true;
}

void suggestions_append(struct request *r, struct records *all, struct collection_record *c, bool exists, bson_t *out) {
  struct search x = {.r = r, .arena = r->op->arena, .all = all, .c = c};
  struct bson_array list = {.bson = arena_bson(x.arena)};
  struct candidate current = {0};
  map_each(c->shapes, sum_operations, &x.operations);
  if (exists || c->most_documents > 0) add_field_candidates(&x);
  for (size_t i = 0; i < c->n_unique; i++) add_index_candidates(&x, c->unique[i]);
  if (x.n > 0) qsort(x.candidates, x.n, sizeof *x.candidates, compare_candidates);
  if (c->sharded) {
    current.key = *c->key;
    map_each(c->shapes, count_reach, &current);
  }
  for (const struct candidate *k = x.candidates; x.n > 0 && k < x.candidates + x.n && list.n < MAX_SUGGESTIONS; k++) {
    struct traits t = {.key = &k->key};
    map_each(c->fields, collect_traits, &t);
    int64_t targeted = x.operations - k->by_reach[REACH_NO_KEY];
    // A key that would make an updateMany fail is worth the rewrite only if it targets most operations.
    bool mutable =
        (t.updates > 1 && 2 * t.updates > targeted) || (t.multi_updated != NULL && 2 * targeted < x.operations);
    if (!improves(&x, k, c->sharded ? &current : NULL) || t.arrays || mutable || !keeps_unique_indexes(c, &k->key))
      continue;
    if (!key_has_few_values(c, &k->key) && (!exists || passes_analysis(&x, &k->key)))
      append_suggestion(&x, k, &t, &list);
  }
  BSON_APPEND_ARRAY(out, "suggestions", list.bson);
}
