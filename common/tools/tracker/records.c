// See records.h.
#include "common/tools/tracker/records.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

enum { MAX_LABEL_BYTES = 200, MAX_UNIQUE_INDEXES = 64 };

size_t label_length(const char *label) {
  size_t n = strnlen(label, MAX_LABEL_BYTES);
  while (n > 0 && (label[n] & 0xC0) == 0x80) n--;
  return n;
}

// Baselines store the ids of findings, so this function must not change.
uint64_t hash_bytes(uint64_t hash, const void *data, size_t len) {
  return fnv1a_64(hash != 0 ? hash : FNV1A_64_BASIS, data, len);
}

struct records *records_new(void) {
  struct arena *a = arena_new();
  struct records *all = arena_alloc(a, sizeof *all);
  *all = (struct records){.arena = a, .collections = map_in_arena(a), .findings = map_in_arena(a)};
  return all;
}

void records_free(struct records *all) {
  if (all != NULL) arena_free(all->arena);
}

bool records_are_empty(const struct records *all) {
  return all->operations == 0 && all->unrecorded == 0 && map_count(all->findings) == 0;
}

struct collection_record *records_collection(struct records *all, const char *ns) {
  struct collection_record *c = map_gets(all->collections, ns);
  if (c != NULL || map_count(all->collections) == MAX_COLLECTIONS) return c;
  struct arena *a = all->arena;
  c = arena_alloc(a, sizeof *c);
  *c = (struct collection_record){
      .ns = arena_strdup(a, ns), .shapes = map_in_arena(a), .fields = map_in_arena(a), .generation = 1};
  map_puts(all->collections, ns, c);
  return c;
}

struct shape_record *records_shape(struct records *all, struct collection_record *c, const uint8_t *key, size_t len) {
  struct shape_record *s = map_get(c->shapes, key, len);
  if (s != NULL || all->n_shapes == MAX_SHAPES || len > MAX_SHAPE_BYTES) return s;
  s = arena_zalloc(all->arena, sizeof *s);
  s->method = key[0];
  s->shape = arena_bson_copy(all->arena, key + 1, len - 1);
  map_put(c->shapes, key, len, s);
  all->n_shapes++;
  return s;
}

struct field_record *records_field(struct records *all, struct collection_record *c, const char *path) {
  struct field_record *f = map_gets(c->fields, path);
  if (f != NULL || map_count(c->fields) == MAX_FIELDS || strlen(path) > MAX_LABEL_BYTES) return f;
  f = arena_zalloc(all->arena, sizeof *f);
  f->path = arena_strdup(all->arena, path);
  map_puts(c->fields, path, f);
  return f;
}

static uint64_t hash_text(uint64_t hash, const char *text) {
  return text != NULL ? hash_bytes(hash, text, strlen(text) + 1) : hash;
}

uint64_t finding_id(const struct finding *f) {
  uint64_t hash = hash_text(hash_text(hash_text(hash_text(0, finding_kind_name(f->kind)), f->ns), f->method), f->cause);
  hash = hash_bytes(hash_text(hash, f->scope), bson_get_data(f->shape), f->shape->len);
  return f->sort != NULL ? hash_bytes(hash, bson_get_data(f->sort), f->sort->len) : hash;
}

struct finding *records_finding(struct records *all, const struct finding *description) {
  const struct finding *d = description;
  uint64_t id = finding_id(d);
  struct finding *f = map_get(all->findings, &id, sizeof id);
  if (f != NULL || map_count(all->findings) == MAX_FINDINGS) return f;
  struct arena *a = all->arena;
  f = arena_alloc(a, sizeof *f);
  *f = (struct finding){.kind = d->kind,
                        .ns = arena_strdup(a, d->ns),
                        .command = arena_strdup(a, d->command),
                        .method = arena_strdup(a, d->method),
                        .shape = doc_copy(a, d->shape),
                        .sort = d->sort != NULL ? doc_copy(a, d->sort) : NULL,
                        .cause = d->cause != NULL ? arena_strdup(a, d->cause) : NULL,
                        .scope = d->scope != NULL ? arena_strdup(a, d->scope) : NULL,
                        .explanation = arena_strdup(a, d->explanation),
                        .remedy = arena_strdup(a, d->remedy),
                        .id = id};
  map_put(all->findings, &id, sizeof id, f);
  return f;
}

void records_set_key(struct records *all, struct collection_record *c, const bson_t *pattern) {
  c->sharded = pattern != NULL;
  if (pattern == NULL || (c->key != NULL && doc_equal_bytes(c->key->pattern, pattern))) return;
  struct shard_key *key = arena_zalloc(all->arena, sizeof *key);
  struct error ignored;
  c->sharded = shard_key_parse(all->arena, doc_copy(all->arena, pattern), key, &ignored);
  if (c->sharded) c->key = key;
}

void records_add_unique(struct records *all, struct collection_record *c, const bson_t *pattern) {
  for (size_t i = 0; i < c->n_unique; i++) {
    if (shard_key_equal_patterns(c->unique[i], pattern)) return;
  }
  if (c->n_unique == MAX_UNIQUE_INDEXES || pattern->len > MAX_SHAPE_BYTES || bson_empty(pattern)) return;
  ARENA_PUSH(all->arena, c->unique, c->n_unique, c->unique_capacity, doc_copy(all->arena, pattern));
}

void records_note_options(struct records *all, struct collection_record *c, const bson_t *options) {
  bson_t series;
  if (c == NULL || !doc_doc(options, "timeseries", &series)) return;
  const char *field = doc_str(&series, "metaField", "");
  if (c->meta_field == NULL || strcmp(c->meta_field, field) != 0) c->meta_field = arena_strdup(all->arena, field);
}

void records_add_name(struct records *all, struct names *names, const char *name) {
  if (name == NULL || name[0] == '\0' || names->n == MAX_NAMES) return;
  size_t len = label_length(name);
  for (size_t i = names->n; i-- > 0;) {
    if (strncmp(names->list[i], name, len) == 0 && names->list[i][len] == '\0') return;
  }
  ARENA_PUSH(all->arena, names->list, names->n, names->capacity, arena_strndup(all->arena, name, len));
}

static bool adopt_shape(void *arena, const void *key, size_t len, void *value) {
  struct shape_record *s = value;
  tally_merge(arena, &s->application, &s->tests);
  s->tests = (struct tally){0};
  return true;
}

static bool adopt_collection(void *arena, const void *key, size_t len, void *value) {
  struct collection_record *c = value;
  c->inserters.count = c->inserts;
  map_each(c->shapes, adopt_shape, arena);
  return true;
}

static bool adopt_finding(void *arena, const void *key, size_t len, void *value) {
  struct finding *f = value;
  tally_merge(arena, &f->application, &f->tests);
  f->tests = (struct tally){0};
  return true;
}

void records_adopt_tests(struct records *all) {
  map_each(all->collections, adopt_collection, all->arena);
  map_each(all->findings, adopt_finding, all->arena);
  all->from_application += all->from_tests;
  all->from_tests = 0;
}

void names_append(const struct names *names, const char *field, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, field);
  for (uint32_t i = 0; i < names->n; i++) bson_array_add_str(&list, names->list[i]);
  bson_array_end(out, &list);
}

void finding_append(const struct finding *f, bson_t *out) {
  char id[17];
  (void)snprintf(id, sizeof id, "%016" PRIx64, f->id);
  BCON_APPEND(out, "id", BCON_UTF8(id), "kind", BCON_UTF8(finding_kind_name(f->kind)), "ns", BCON_UTF8(f->ns),
              "command", BCON_UTF8(f->command), "method", BCON_UTF8(f->method));
  BSON_APPEND_DOCUMENT(out, "shape", f->shape);
  if (f->sort != NULL) BSON_APPEND_DOCUMENT(out, "sort", f->sort);
  if (f->cause != NULL) BSON_APPEND_UTF8(out, "cause", f->cause);
  if (f->scope != NULL) BSON_APPEND_UTF8(out, "scope", f->scope);
  if (f->spares.n > 0) names_append(&f->spares, "spares", out);
  tally_append(&f->application, out);
  BSON_APPEND_UTF8(out, "explanation", f->explanation);
  BSON_APPEND_UTF8(out, "remedy", f->remedy);
  names_append(&f->app_names, "appNames", out);
  names_append(&f->labels, "labels", out);
}
