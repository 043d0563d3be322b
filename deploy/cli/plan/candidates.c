// Proposes the candidate keys of a collection. They must be known before its documents are read, because the sample
// keeps only their fields.
//
// The candidates are _id, the fields that the queries most often compare for equality, and the first field of each
// index, each ranged and hashed. Fields of range conditions, the first two fields of each index, and every prefix of a
// unique index are added. Without queries, the fields of the first documents are tried. A time series collection gets
// keys from its meta and time fields, and each bucket counts as a document.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/current_keys.h"
#include "deploy/cli/plan/study.h"

enum {
  MAX_QUERIED_FIELDS = 8,
  MAX_PROPOSALS = 48, // besides the requested keys and those for unique indexes
  MAX_PAIRED_FIELDS = 4,
  MAX_RANGE_FIELDS = 3,
  MAX_DISCOVERED_FIELDS = 12,
  DISCOVERY_DOCUMENTS = 100,
  MAX_DISCOVERED_BYTES = 64,
};

static void propose(struct study *s, const bson_t *pattern, unsigned origins, bool only_as_remedy) {
  struct proposal p = {.origins = origins, .only_as_remedy = only_as_remedy};
  struct error ignored;
  for (struct proposal *known = s->proposals; s->n_proposals && known < s->proposals + s->n_proposals; known++) {
    if (!shard_key_equal_patterns(known->key.pattern, pattern)) continue;
    known->origins |= origins;
    known->only_as_remedy &= only_as_remedy;
    return;
  }
  if (s->series.time_field && !time_series_check_shard_key(&s->series, pattern, &ignored)) return;
  if (!shard_key_parse(s->arena, doc_copy(s->arena, pattern), &p.key, &ignored)) return;
  p.fields = arena_alloc(s->arena, p.key.n * sizeof *p.fields);
  for (size_t i = 0; i < p.key.n; i++) {
    if ((p.fields[i] = fields_add(&s->sample.fields, p.key.paths[i])) < 0) return;
    p.field_set |= (field_set)1 << p.fields[i];
  }
  if (!(p.field_set >> ID_FIELD & 1)) sample_want_sketch(&s->sample, p.field_set); // each _id is distinct
  s->proposals = arena_grow(s->arena, s->proposals, s->n_proposals, &s->cap, sizeof p);
  s->proposals[s->n_proposals++] = p;
}

static bson_t *ranged_key(struct study *s, const char *path) {
  return doc_of_int32(s->arena, path, 1);
}

static void propose_field(struct study *s, const char *path, unsigned origins) {
  bson_t *hashed = doc_of_str(s->arena, path, "hashed");
  propose(s, ranged_key(s, path), origins, false);
  propose(s, hashed, origins, false);
}

static const bson_t *pair_key(struct study *s, const char *first, const char *second, int hashed) {
  const char *paths[] = {first, second};
  bson_t *pattern = arena_bson(s->arena);
  for (int i = 0; i < 2; i++) {
    if (i == hashed)
      BSON_APPEND_UTF8(pattern, paths[i], "hashed");
    else
      BSON_APPEND_INT32(pattern, paths[i], 1);
  }
  return pattern;
}

void study_propose_pair(struct study *s, const struct proposal *first, const char *second, int hashed) {
  unsigned origins = first->origins & ~(unsigned)(FROM_REQUEST | FROM_CATALOG);
  if (strcmp(first->key.paths[0], second) != 0)
    propose(s, pair_key(s, first->key.paths[0], second, hashed), origins, false);
}

// --- from the queries ---

struct field_use {
  const char *path;
  int64_t count;
  const struct query_shape *last; // a shape counts once, even if it names the field in several branches
};

struct field_uses {
  struct arena *arena;
  struct map *by_path;
  struct field_use **all;
  size_t n, cap;
  const struct query_shape *shape;
};

static void count_use(void *ctx, const char *path) {
  struct field_uses *u = ctx;
  struct field_use *use = map_gets(u->by_path, path);
  if (!use) {
    use = arena_zalloc(u->arena, sizeof *use);
    use->path = arena_strdup(u->arena, path);
    u->all = arena_grow(u->arena, u->all, u->n, &u->cap, sizeof(struct field_use *));
    (void)map_puts(u->by_path, path, u->all[u->n++] = use);
  }
  if (use->last != u->shape) use->count += u->shape->count;
  use->last = u->shape;
}

static int by_use(const void *left, const void *right) {
  const struct field_use *a = *(struct field_use *const *)left, *b = *(struct field_use *const *)right;
  return a->count != b->count ? (a->count < b->count) - (a->count > b->count) : strcmp(a->path, b->path);
}

typedef void (*path_lister)(const bson_t *shape, void (*fn)(void *ctx, const char *path), void *ctx);

// Returns the paths that `list` finds in the shapes, the most used first. If `fixed` is not NULL, only the shapes that
// fix that path count.
static struct field_uses find_uses(struct study *s, path_lister list, const char *fixed) {
  struct field_uses u = {.arena = s->arena, .by_path = map_new()};
  const struct shard_key key = {.n = 1, .paths = &fixed, .hashed = -1};
  for (size_t i = 0; i < s->queries->n_shapes; i++) {
    u.shape = s->queries->shapes[i];
    if (!fixed || shape_fixed_fields(u.shape->shape, &key)) list(u.shape->shape, count_use, &u);
  }
  map_free(u.by_path, NULL);
  if (u.n) qsort(u.all, u.n, sizeof(struct field_use *), by_use);
  return u;
}

// Proposes each second field that at least a quarter of the queries on the first field also restrict.
static void propose_pairs(struct study *s, const struct field_use *first, path_lister list) {
  struct field_uses u = find_uses(s, list, first->path);
  for (size_t i = 0; i < u.n && i < MAX_PAIRED_FIELDS && 4 * u.all[i]->count >= first->count; i++) {
    if (strcmp(first->path, u.all[i]->path) != 0)
      propose(s, pair_key(s, first->path, u.all[i]->path, -1), FROM_QUERIES, true);
  }
}

static void propose_from_queries(struct study *s) {
  struct field_uses equal = find_uses(s, shape_each_equality, NULL), ranges = find_uses(s, shape_each_range, NULL);
  for (size_t i = 0; i < equal.n && i < MAX_QUERIED_FIELDS; i++) propose_field(s, equal.all[i]->path, FROM_QUERIES);
  for (size_t i = 0; i < ranges.n && i < MAX_RANGE_FIELDS; i++)
    propose(s, ranged_key(s, ranges.all[i]->path), FROM_QUERIES, false);
  for (size_t i = 0; i < equal.n && i < MAX_PAIRED_FIELDS; i++) {
    if (!strcmp(equal.all[i]->path, "_id")) continue;
    propose_pairs(s, equal.all[i], shape_each_equality);
    propose_pairs(s, equal.all[i], shape_each_range);
  }
}

// --- from the indexes ---

// Proposes the first field and the first two fields. A unique index allows only its own prefixes as keys, so all of them
// are proposed.
static void propose_from_index(struct study *s, const bson_t *spec) {
  bool is_unique = doc_bool(spec, "unique", false);
  bson_t *pattern = arena_bson(s->arena);
  bson_iter_t it = doc_iter(part_at(s->arena, spec, "key"));
  for (size_t n = 0; (is_unique || (n < 2 && s->n_proposals < MAX_PROPOSALS)) && bson_iter_next(&it); n++) {
    const char *path = bson_iter_key(&it);
    if (BSON_ITER_HOLDS_UTF8(&it) && strcmp(bson_iter_utf8(&it, NULL), "hashed") != 0) return; // text or geospatial
    BSON_APPEND_INT32(pattern, path, 1);
    if (n == 0)
      propose_field(s, path, strcmp(path, "_id") ? FROM_INDEX : 0);
    else
      propose(s, pattern, FROM_INDEX, false);
  }
}

static void propose_from_indexes(struct study *s, bool unique) {
  for (bson_iter_t it = doc_iter(s->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_bool(spec, "unique", false) == unique) propose_from_index(s, spec);
  }
}

static void free_names(void *names) {
  map_free(names, NULL);
}

struct study *study_begin(const struct plan *plan, const char *ns, const bson_t *metadata, size_t sample_bytes) {
  struct evidence evidence;
  const struct collection_queries *queries = evidence_choose(plan->queries, ns, &evidence);
  const struct plan_settings *settings = &plan->settings;
  const bson_t *current_key = current_keys_find(plan, ns);
  struct arena *a = arena_new();
  struct study *s = arena_alloc(a, sizeof *s);
  if (!metadata) metadata = arena_bson(a);
  *s = (struct study){.arena = a,
                      .settings = settings,
                      .ns = ns,
                      .indexes = part_at(a, metadata, "indexes"),
                      .options = part_at(a, metadata, "options"),
                      .queries = queries && queries->count ? queries : NULL,
                      .inserts = queries ? queries->inserts : 0,
                      .evidence = evidence};
  arena_on_free(a, free_names, s->seen_fields = map_new());
  sample_init(&s->sample, a, sample_bytes);
  (void)time_series_of(s->options, &s->series);
  if (current_key) propose(s, current_key, FROM_CATALOG, false);
  for (size_t i = 0; i < settings->requested->n; i++) {
    const struct shard_rule *rule = &settings->requested->all[i];
    if (rule->key && namespace_matches(rule->pattern, ns)) propose(s, rule->key, FROM_REQUEST, false);
  }
  if (s->queries) propose_from_queries(s);
  if (s->series.meta_field) propose_field(s, s->series.meta_field, FROM_INDEX);
  if (s->series.time_field) propose_field(s, s->series.time_field, FROM_INDEX);
  propose_from_indexes(s, true);
  propose_field(s, "_id", 0);
  propose_from_indexes(s, false);
  return s;
}

// --- from the documents ---

static bool looks_like_identifier(const struct elements *e) {
  switch (e->data[e->at]) {
  case BSON_TYPE_UTF8:
  case BSON_TYPE_BINARY: return e->next - e->value <= MAX_DISCOVERED_BYTES;
  case BSON_TYPE_OID:
  case BSON_TYPE_INT32:
  case BSON_TYPE_INT64:
  case BSON_TYPE_DATE_TIME: return true;
  default: return false;
  }
}

// A field can be added late only if no earlier document had it, because the earlier rows would lack its value.
static void discover_fields(struct study *s, const uint8_t *doc, size_t len) {
  for (struct elements e = elements_in(doc, len); elements_next(&e) && s->sample.fields.n <= MAX_DISCOVERED_FIELDS;) {
    const char *name = elements_name(&e);
    if (map_gets(s->seen_fields, name) || strchr(name, '.') || !strcmp(name, "_id") || e.data[e.at] == BSON_TYPE_NULL)
      continue;
    (void)map_puts(s->seen_fields, name, s);
    if (looks_like_identifier(&e)) propose_field(s, name, FROM_DOCUMENTS);
  }
}

static void discover_meta_fields(struct study *s, const uint8_t *doc, size_t len) {
  struct elements meta = elements_in(doc, len);
  if (!elements_find(&meta, s->series.meta_field, strlen(s->series.meta_field)) || doc[meta.at] != BSON_TYPE_DOCUMENT)
    return;
  struct elements e = elements_in(doc + meta.value, meta.next - meta.value);
  while (elements_next(&e) && s->sample.fields.n <= MAX_DISCOVERED_FIELDS) {
    if (looks_like_identifier(&e))
      propose_field(s, arena_printf(s->arena, "%s.%s", s->series.meta_field, elements_name(&e)), FROM_DOCUMENTS);
  }
}

static void discover_clock(struct study *s, const uint8_t *doc, size_t len) {
  struct fields *fields = &s->sample.fields;
  if (s->series.time_field) fields->clock = fields_add(fields, s->series.time_field);
  for (struct elements e = elements_in(doc, len); fields->clock < 0 && elements_next(&e);) {
    const char *name = elements_name(&e);
    if (doc[e.at] == BSON_TYPE_DATE_TIME && field_is_creation_time(name)) fields->clock = fields_add(fields, name);
  }
}

static void add_document(struct study *s, const uint8_t *doc, size_t len, size_t size) {
  if (!s->sample.documents) discover_clock(s, doc, len);
  if (!s->sample.documents && s->series.meta_field) discover_meta_fields(s, doc, len);
  if (!s->queries && s->sample.documents < DISCOVERY_DOCUMENTS && s->sample.threshold == 0)
    discover_fields(s, doc, len);
  sample_add(&s->sample, doc, len, size);
}

// MongoDB places a whole bucket by its meta field and its earliest time. Returns false if the document is no bucket.
static bool add_bucket(struct study *s, const uint8_t *doc, size_t len) {
  bson_t control, minimum, measurement;
  bson_iter_t it;
  const bson_t *bucket = DOC_VIEW(doc, len);
  if (!doc_doc(bucket, "control", &control) || !doc_doc(&control, "min", &minimum)) return false;
  bson_init(&measurement);
  doc_append_field(&measurement, NULL, &minimum, s->series.time_field);
  if (s->series.meta_field && doc_get(bucket, "meta", &it)) doc_append_iter(&measurement, s->series.meta_field, &it);
  add_document(s, bson_get_data(&measurement), measurement.len, len);
  bson_destroy(&measurement);
  return true;
}

void study_add(struct study *s, const uint8_t *doc, size_t len) {
  if (s->series.time_field && add_bucket(s, doc, len))
    s->has_buckets = true;
  else
    add_document(s, doc, len, len);
}
