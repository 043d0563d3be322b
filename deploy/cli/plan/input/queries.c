#include "deploy/cli/plan/input/queries.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/key.h"
#include "common/workload/names.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/hash.h"
#include "deploy/cli/test/reading.h"

enum {
  MAX_SHAPE_MEMORY = 24 << 20,
  MAX_EXAMPLE_MEMORY = 24 << 20,
  MAX_EXAMPLES = 4096,          // for each shape
  MAX_EXAMPLE_BYTES = 64 << 10, // a larger filter is classified by its shape
  RECORD_OVERHEAD = 512,        // an estimate of the bytes of a record and its entry in a map
  EXAMPLE_OVERHEAD = 32,
  MAX_ASSIGNMENTS = 1 << 17,
  MAX_FIELD_ASSIGNMENTS = 2048,
  MAX_VIEW_DEPTH = 20, // MongoDB's limit
};

static void free_example(struct queries *q, uint8_t *example) {
  uint32_t len;
  memcpy(&len, example, sizeof len);
  q->example_bytes -= le32toh(len) + EXAMPLE_OVERHEAD;
  free(example);
}

static void free_examples(struct queries *q, const struct collection_queries *c) {
  for (size_t i = 0; c && i < c->n_shapes; i++) {
    struct query_shape *s = c->shapes[i];
    while (s->n_examples) free_example(q, s->examples[--s->n_examples]);
    free(s->examples);
    s->examples = NULL;
    s->cap = 0;
    s->with_values = 0;
  }
}

void queries_free_examples(struct queries *q) {
  for (size_t i = 0; i < q->n; i++)
    for (int channel = 0; channel < CHANNELS; channel++) free_examples(q, q->collections[i]->records[channel]);
}

static void free_queries(void *queries) {
  struct queries *q = queries;
  queries_free_examples(q);
  map_free(q->by_ns, NULL);
  map_free(q->by_shape, NULL);
  map_free(q->views, NULL);
  map_free(q->collations, NULL);
  map_free(q->time_series, NULL);
}

struct queries *queries_new(struct arena *a) {
  struct queries *q = arena_alloc(a, sizeof *q);
  *q = (struct queries){.arena = a,
                        .by_ns = map_new(),
                        .by_shape = map_new(),
                        .views = map_new(),
                        .collations = map_new(),
                        .time_series = map_new(),
                        .max_examples = MAX_EXAMPLES};
  arena_on_free(a, free_queries, q);
  return q;
}

void queries_declare(struct queries *q, const char *db, const char *ns, const bson_t *options) {
  struct arena *a = q->arena;
  if (is_collated(options, NULL)) (void)map_puts(q->collations, ns, (void *)part_at(a, options, "collation"));
  const char *base = doc_str(options, "viewOn", NULL);
  if (!base) return;
  bson_t *view = ARENA_BCON(a, "ns", BCON_UTF8(arena_printf(a, "%s.%s", db, base)));
  doc_append_array(view, "pipeline", part_at(a, options, "pipeline"));
  (void)map_puts(q->views, ns, view);
}

struct view_resolution {
  const struct queries *queries;
  struct map *resolved;
};

static bool resolve_view(void *ctx, const void *ns, size_t len, void *view) {
  const struct view_resolution *r = ctx;
  struct arena *a = r->queries->arena;
  const bson_t *chain[MAX_VIEW_DEPTH] = {view};
  size_t n = 1;
  while (n < MAX_VIEW_DEPTH && (chain[n] = map_gets(r->queries->views, doc_str(chain[n - 1], "ns", "")))) n++;
  bson_t *resolved = arena_bson(a), stage;
  struct bson_array stages = {.bson = arena_bson(a)};
  BSON_APPEND_UTF8(resolved, "ns", doc_str(chain[n - 1], "ns", ""));
  while (n--) {
    for (bson_iter_t it = doc_iter(part_at(a, chain[n], "pipeline")); bson_iter_next(&it);) {
      iter_doc(&stage, &it);
      bson_array_add(&stages, &stage);
    }
  }
  doc_append_array(resolved, "pipeline", stages.bson);
  (void)map_put(r->resolved, ns, len, resolved);
  return true;
}

void queries_resolve_views(struct queries *q) {
  struct view_resolution r = {q, map_new()};
  map_each(q->views, resolve_view, &r);
  map_free(q->views, NULL);
  q->views = r.resolved;
}

struct queried_collection *queries_find(const struct queries *q, const char *ns) {
  return map_gets(q->by_ns, ns);
}

static bool reserve(struct queries *q, size_t bytes) {
  bytes = 2 * bytes + RECORD_OVERHEAD; // a map copies its keys
  if (q->shape_bytes + bytes > MAX_SHAPE_MEMORY) return false;
  q->shape_bytes += bytes;
  return true;
}

const char *time_series_of_buckets(const char *name) {
  static const char prefix[] = "system.buckets.";
  return strncmp(name, prefix, sizeof prefix - 1) == 0 ? name + sizeof prefix - 1 : NULL;
}

void queries_mark_time_series(struct queries *q, const char *ns) {
  __attribute__((cleanup(buf_cleanup))) struct buf name = {0};
  const char *dot = strchr(ns, '.');
  if (!dot) return;
  const char *collection = time_series_of_buckets(dot + 1);
  buf_printf(&name, "%.*s.%s", (int)(dot - ns), ns, collection ? collection : dot + 1);
  if (!map_gets(q->time_series, buf_str(&name)) && reserve(q, name.len))
    (void)map_puts(q->time_series, buf_str(&name), q);
}

static struct queried_collection *collection_of(struct queries *q, const char *ns) {
  struct queried_collection *c = queries_find(q, ns);
  if (c || !reserve(q, strlen(ns))) return c;
  c = arena_alloc(q->arena, sizeof *c);
  *c = (struct queried_collection){.ns = arena_strdup(q->arena, ns)};
  q->collections = arena_grow(q->arena, q->collections, q->n, &q->cap, sizeof(struct queried_collection *));
  (void)map_puts(q->by_ns, ns, q->collections[q->n++] = c);
  return c;
}

// Returns the record for the current provenance. Returns NULL if `c` is NULL.
static struct collection_queries *record_of(struct queries *q, struct queried_collection *c) {
  if (!c) return NULL;
  struct collection_queries **record = &c->records[q->provenance.channel];
  if (!*record) {
    *record = arena_alloc(q->arena, sizeof **record);
    **record = (struct collection_queries){.updates = map_in_arena(q->arena)};
  }
  return *record;
}

static void count_provenance(struct queries *q, struct queried_collection *collection, int64_t count) {
  const struct provenance *from = &q->provenance;
  struct collection_queries *c = collection->records[from->channel];
  if (from->is_filtered) c->filtered += count;
  if (from->is_of_mongod) c->of_mongod += count;
  if (from->is_of_test_report) c->of_test_report += count;
  if (from->role == SERVER_SECONDARY) c->of_secondary += count;
  if (from->channel == CHANNEL_SLOW) return;
  q->has_sample_of_primary |= from->role == SERVER_PRIMARY;
  if (!collection->has_fair_sample) free_examples(q, collection->records[CHANNEL_SLOW]);
  collection->has_fair_sample = true;
}

static struct query_shape *count_shape(struct queries *q, struct queried_collection *collection,
                                       const struct query_shape *like, int64_t count) {
  __attribute__((cleanup(buf_cleanup))) struct buf name = {0};
  const uint8_t kind[] = {(uint8_t)like->method, like->has_method, like->is_upsert, like->is_collated,
                          like->is_distinct_in_transaction};
  struct collection_queries *c = record_of(q, collection);
  if (!c) return NULL;
  buf_add(&name, kind, sizeof kind);
  buf_add(&name, bson_get_data(like->shape), like->shape->len);
  if (like->written) buf_add(&name, bson_get_data(like->written), like->written->len);
  buf_add(&name, &c, sizeof(struct collection_queries *));
  struct query_shape *s = map_get(q->by_shape, name.data, name.len);
  if (!s) {
    if (!reserve(q, name.len)) return NULL;
    s = arena_memdup(q->arena, like, sizeof *like);
    s->shape = doc_copy(q->arena, like->shape);
    if (like->written) s->written = doc_copy(q->arena, like->written);
    c->shapes = arena_grow(q->arena, c->shapes, c->n_shapes, &c->cap, sizeof(struct query_shape *));
    (void)map_put(q->by_shape, name.data, name.len, c->shapes[c->n_shapes++] = s);
  }
  s->count += count;
  c->count += count;
  count_provenance(q, collection, count);
  if (s->method > METHOD_INSERT) c->writes += count;
  return s;
}

// --- examples ---

static bool trim_examples(void *queries, const void *key, size_t len, void *value) {
  struct queries *q = queries;
  struct query_shape *s = value;
  while (s->n_examples > q->max_examples) free_example(q, s->examples[--s->n_examples]);
  return true;
}

// Performs one step of a Fisher-Yates shuffle of all filters, and keeps only the start of the shuffled list.
static void offer_example(struct queries *q, struct query_shape *s, const bson_t *filter) {
  size_t place = hash_number((uint64_t)s->with_values) % (uint64_t)(s->with_values + 1);
  s->with_values++;
  if (place >= q->max_examples) return;
  if (s->n_examples < q->max_examples)
    ARRAY_PUSH(s->examples, s->n_examples, s->cap, s->examples[place]);
  else
    free_example(q, s->examples[place]);
  s->examples[place] = memcpy(object_new(filter->len), bson_get_data(filter), filter->len);
  q->example_bytes += filter->len + EXAMPLE_OVERHEAD;
  while (q->example_bytes > MAX_EXAMPLE_MEMORY) {
    q->max_examples /= 2;
    map_each(q->by_shape, trim_examples, q);
  }
}

// --- updated fields ---

static uint64_t hash_of_value(const bson_value_t *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  key_append(&encoded, v, false);
  return hash_memory(0, encoded.data, encoded.len);
}

struct assignment assignment_of(const bson_value_t *id, const bson_value_t *value) {
  return (struct assignment){hash_of_value(id), hash_of_value(value)};
}

static void keep_assignment(struct queries *q, struct field_updates *u, const struct statement *s, const char *path) {
  bson_value_t id, value;
  bson_t set;
  if (u->n_assignments == MAX_FIELD_ASSIGNMENTS || q->n_assignments == MAX_ASSIGNMENTS) return;
  if (s->update.value_type != BSON_TYPE_DOCUMENT || !filter_equality(s->filter, "_id", &id)) return;
  const bson_t *update = VALUE_DOC(&s->update);
  if (!doc_doc(update, "$set", &set) || !doc_value(&set, path, &value)) return;
  ARENA_PUSH(q->arena, u->assignments, u->n_assignments, u->cap, assignment_of(&id, &value));
  q->n_assignments++;
}

static void add_written_path(void *written, const char *path) {
  BSON_APPEND_NULL(written, path);
}

// Many applications add a field such as updatedAt to every update, so times do not count.
static bool writes_several_fields(const bson_t *written) {
  size_t n = 0;
  bson_iter_t it;
  if (bson_count_keys(written) < 2) return false;
  for (bson_iter_init(&it, written); n < 2 && bson_iter_next(&it);) n += field_role_of(bson_iter_key(&it)) != ROLE_TIME;
  return n == 2;
}

static void count_updates(struct queries *q, struct map *updates, const struct statement *s, const bson_t *written,
                          int64_t count) {
  bool writes_several = writes_several_fields(written), certain = false;
  for (bson_iter_t it = doc_iter(written); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    struct field_updates *u = map_gets(updates, path);
    if (!u && !reserve(q, strlen(path))) return;
    if (!u) (void)map_puts(updates, path, u = arena_zalloc(q->arena, sizeof *u));
    u->all += count;
    if (s->method == METHOD_UPDATE_MANY) u->multi += count;
    if (!writes_several || (statement_may_change(s, path, &certain) && certain))
      u->deliberate += count;
    else
      keep_assignment(q, u, s, path);
  }
}

// --- statements ---

static void count_out_stage(struct queries *q, const struct statement *s, int64_t count) {
  __attribute__((cleanup(buf_cleanup))) struct buf ns = {0};
  bson_t pipeline;
  bson_iter_t it, stage;
  if (!s->options || !doc_doc(s->options, "pipeline", &pipeline)) return;
  for (bson_iter_init(&it, &pipeline); !ns.len && bson_iter_next(&it);) {
    if (!first_field(&it, &stage) || strcmp(bson_iter_key(&stage), "$out") != 0) continue;
    const bson_t *target = ITER_DOC(&stage);
    const char *db = doc_str(target, "db", s->ns);
    const char *name = BSON_ITER_HOLDS_UTF8(&stage) ? bson_iter_utf8(&stage, NULL) : doc_str(target, "coll", "");
    buf_printf(&ns, "%.*s.%s", (int)strcspn(db, "."), db, name);
  }
  struct collection_queries *c = ns.len ? record_of(q, collection_of(q, buf_str(&ns))) : NULL;
  if (c) c->out_stages += count;
}

bool queries_add(struct queries *q, const struct statement *s, int64_t count, bool has_values) {
  __attribute__((cleanup(buf_cleanup))) struct buf bytes = {0};
  __attribute__((cleanup(bson_destroy))) bson_t written = BSON_INITIALIZER;
  if (s->method == METHOD_INSERT) return queries_add_inserts(q, s->ns, count);
  bool is_multi = s->method == METHOD_UPDATE_MANY;
  bson_t shape;
  struct query_shape like = {.shape = &shape,
                             .method = s->method,
                             .written = is_multi ? &written : NULL,
                             .has_method = true,
                             .is_distinct_in_transaction =
                                 s->method == METHOD_DISTINCT && s->options && doc_has(s->options, "autocommit"),
                             .is_upsert = is_multi && s->upsert,
                             .is_collated = is_collated(s->options, map_gets(q->collations, s->ns))};
  const bson_t *filter = statement_target_filter(s);
  shape_append(&bytes, filter, like.is_collated);
  doc_view(&shape, bytes.data, bytes.len);
  statement_each_change(s, add_written_path, &written);
  struct queried_collection *collection = collection_of(q, s->ns);
  struct query_shape *record = count_shape(q, collection, &like, count);
  if (!record) return false;
  struct collection_queries *c = collection->records[q->provenance.channel];
  if (!has_values) c->without_values += count;
  if (q->provenance.channel == CHANNEL_SLOW && collection->has_fair_sample) return true; // only its count is needed
  bool is_join = s->method == METHOD_LOOKUP || s->method == METHOD_GRAPH_LOOKUP;         // its filter has a placeholder
  if (has_values && !is_join && filter->len <= MAX_EXAMPLE_BYTES) offer_example(q, record, filter);
  if (s->method == METHOD_AGGREGATE) count_out_stage(q, s, count);
  if (!bson_empty(&written)) count_updates(q, c->updates, s, &written, count);
  return true;
}

bool queries_add_shape(struct queries *q, const char *ns, const bson_t *shape, int64_t count) {
  return count <= 0 || count_shape(q, collection_of(q, ns), &(struct query_shape){.shape = shape}, count);
}

bool queries_add_inserts(struct queries *q, const char *ns, int64_t documents) {
  struct queried_collection *collection = collection_of(q, ns);
  struct collection_queries *c = record_of(q, collection);
  if (!c) return false;
  c->inserts += documents;
  if (documents) count_provenance(q, collection, documents);
  return true;
}

void queries_mark_sharded(struct queries *q, const char *ns) {
  struct queried_collection *c = collection_of(q, ns);
  if (c) c->is_sharded = true;
}

void queries_count_unread(struct queries *q, const char *ns, enum unread_reason reason) {
  struct collection_queries *c = record_of(q, collection_of(q, ns));
  if (c) c->unread[reason]++;
}
