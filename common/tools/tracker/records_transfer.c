// The form in which one router sends its records to another, and the merging of records.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/tools/tracker/records.h"
#include "common/tools/tracker/stale_reads.h"

enum { EXPORT_BYTES = 15 * 1024 * 1024 };

// Counters travel as an array in this order, and merging adds them.
static const size_t field_counters[] = {offsetof(struct field_record, samples),
                                        offsetof(struct field_record, arrays),
                                        offsetof(struct field_record, rises),
                                        offsetof(struct field_record, falls),
                                        offsetof(struct field_record, others),
                                        offsetof(struct field_record, updates),
                                        offsetof(struct field_record, multi_updates),
                                        offsetof(struct field_record, booleans),
                                        offsetof(struct field_record, identifiers),
                                        offsetof(struct field_record, phrases),
                                        SIZE_MAX};
static const size_t collection_counters[] = {offsetof(struct collection_record, by_reach[REACH_NO_KEY]),
                                             offsetof(struct collection_record, by_reach[REACH_SEVERAL_KEYS]),
                                             offsetof(struct collection_record, by_reach[REACH_ONE_KEY]),
                                             offsetof(struct collection_record, inserts),
                                             offsetof(struct collection_record, unsharded_operations),
                                             offsetof(struct collection_record, most_documents),
                                             SIZE_MAX};

static const size_t total_counters[] = {offsetof(struct records, from_application),
                                        offsetof(struct records, from_tests),
                                        offsetof(struct records, without_site),
                                        offsetof(struct records, clean_ups),
                                        offsetof(struct records, gaps[GAP_NO_HOOKS]),
                                        offsetof(struct records, gaps[GAP_NODE_HOOK]),
                                        offsetof(struct records, gaps[GAP_PYTHON_HOOK]),
                                        offsetof(struct records, gaps[GAP_LANGUAGE]),
                                        offsetof(struct records, gaps[GAP_NO_CALLER]),
                                        offsetof(struct records, gaps[GAP_SOURCE_MAP]),
                                        SIZE_MAX};

// --- export ---

static void append_tally(const struct tally *t, const char *field, bson_t *out) {
  bson_t *doc = DOC_BEGIN(out, field);
  tally_append(t, doc);
  bson_append_document_end(out, doc);
}

static void append_counters(const void *record, const size_t *offsets, bson_t *out) {
  bson_t list;
  BSON_APPEND_ARRAY_BEGIN(out, "counters", &list);
  for (size_t i = 0; offsets[i] != SIZE_MAX; i++) {
    const char name[] = {(char)('0' + i), '\0'};
    doc_append_num(&list, name, *(const int64_t *)((const char *)record + offsets[i]));
  }
  bson_append_array_end(out, &list);
}

static bool export_shape(void *ctx, const void *key, size_t len, void *value) {
  const struct shape_record *s = value;
  bson_t doc = BSON_INITIALIZER;
  BSON_APPEND_BINARY(&doc, "key", BSON_SUBTYPE_BINARY, key, (uint32_t)len);
  tally_append(&s->application, &doc);
  append_tally(&s->tests, "tests", &doc);
  BSON_APPEND_BOOL(&doc, "multiUpsert", s->multi_upsert);
  bson_array_add(ctx, &doc);
  bson_destroy(&doc);
  return true;
}

static bool export_field(void *ctx, const void *key, size_t len, void *value) {
  const struct field_record *f = value;
  bson_t doc = BSON_INITIALIZER;
  BSON_APPEND_UTF8(&doc, "path", f->path);
  doc_append_num(&doc, "distinct", (int64_t)f->distinct);
  append_counters(f, field_counters, &doc);
  if (f->multi_shape != NULL) BSON_APPEND_DOCUMENT(&doc, "multiShape", f->multi_shape);
  bson_array_add(ctx, &doc);
  bson_destroy(&doc);
  return true;
}

struct export {
  struct arena *scratch;
  struct bson_array *list;
  size_t bytes;
  bool truncated;
};

static bool add_if_it_fits(struct export *x, const bson_t *doc) {
  x->bytes += doc->len + 16;
  x->truncated = x->bytes > EXPORT_BYTES;
  if (!x->truncated) bson_array_add(x->list, doc);
  arena_reset(x->scratch);
  return !x->truncated;
}

static const bson_t *exported_collection(struct arena *a, const char *ns, struct collection_record *c) {
  struct bson_array shapes = {.bson = arena_bson(a)}, fields = {.bson = arena_bson(a)},
                    unique = {.bson = arena_bson(a)};
  bson_t *doc = arena_bson(a);
  map_each(c->shapes, export_shape, &shapes);
  map_each(c->fields, export_field, &fields);
  for (size_t i = 0; i < c->n_unique; i++) bson_array_add(&unique, c->unique[i]);
  BCON_APPEND(doc, "ns", BCON_UTF8(ns), "shapes", BCON_ARRAY(shapes.bson), "fields", BCON_ARRAY(fields.bson), "unique",
              BCON_ARRAY(unique.bson));
  if (c->sharded) BSON_APPEND_DOCUMENT(doc, "key", c->key->pattern);
  if (c->reason != NULL) BSON_APPEND_UTF8(doc, "reason", c->reason);
  if (c->obstacle != NULL) BSON_APPEND_UTF8(doc, "obstacle", c->obstacle);
  if (c->meta_field != NULL) BSON_APPEND_UTF8(doc, "metaField", c->meta_field);
  append_counters(c, collection_counters, doc);
  append_tally(&c->inserters, "inserters", doc);
  names_append(&c->app_names, "appNames", doc);
  return doc;
}

static bool export_collection(void *ctx, const void *key, size_t len, void *value) {
  struct export *x = ctx;
  struct collection_record *c = value;
  return add_if_it_fits(x, exported_collection(x->scratch, c->ns, c));
}

static bool export_finding(void *ctx, const void *key, size_t len, void *value) {
  struct export *x = ctx;
  const struct finding *f = value;
  bson_t *doc = arena_bson(x->scratch);
  finding_append(f, doc);
  append_tally(&f->tests, "tests", doc);
  if (f->optional.count > 0) append_tally(&f->optional, "optional", doc);
  return add_if_it_fits(x, doc);
}

void records_export(struct records *all, bson_t *out) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t list;
  struct export x = {.scratch = scratch, .list = &(struct bson_array){.bson = &list}};
  BSON_APPEND_ARRAY_BEGIN(out, "findings", &list);
  map_each(all->findings, export_finding, &x);
  bson_append_array_end(out, &list);
  x.list->n = 0;
  BSON_APPEND_ARRAY_BEGIN(out, "collections", &list);
  map_each(all->collections, export_collection, &x);
  bson_append_array_end(out, &list);
  append_counters(all, total_counters, out);
  bson_t *accesses = arena_bson(scratch);
  stale_reads_export(all, accesses);
  x.truncated |= x.bytes + accesses->len > EXPORT_BYTES;
  if (!x.truncated) bson_concat(out, accesses);
  BCON_APPEND(out, "operations", BCON_INT64(all->operations), "transactions", BCON_INT64(all->transactions), "streams",
              BCON_INT64(all->streams), "overflow", BCON_INT64(all->overflow), "truncated", BCON_BOOL(x.truncated));
  BCON_APPEND(out, "unrecorded", BCON_INT64(all->unrecorded), "beganLate", BCON_BOOL(all->began_late));
}

// --- import ---

struct import {
  struct records *all;
  struct collection_record *collection;
  bool other_cluster;
};

static void import_each(struct import *x, const bson_t *from, const char *field,
                        void (*fn)(struct import *x, const bson_t *doc)) {
  for (bson_iter_t it = doc_children(from, field); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    fn(x, doc);
  }
}

// Reads the tally in a field of the document, or in the document itself if `field` is NULL.
static void import_tally(struct import *x, struct tally *t, const bson_t *doc, const char *field) {
  bson_t inner;
  if (field != NULL && !doc_doc(doc, field, &inner)) return;
  tally_import(x->all->arena, t, field != NULL ? &inner : doc);
}

static void add_counters(void *record, const size_t *offsets, const bson_t *doc) {
  bson_t list;
  bson_iter_t it;
  if (!doc_doc(doc, "counters", &list)) return;
  for (bson_iter_init(&it, &list); *offsets != SIZE_MAX && bson_iter_next(&it); offsets++)
    *(int64_t *)((char *)record + *offsets) += iter_i64(&it);
}

static void add_names(struct records *all, struct names *names, const bson_t *doc, const char *field) {
  for (bson_iter_t it = doc_children(doc, field); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it)) records_add_name(all, names, bson_iter_utf8(&it, NULL));
  }
}

static void import_shape(struct import *x, const bson_t *doc) {
  bson_value_t key;
  struct error ignored;
  if (!doc_value(doc, "key", &key) || key.value_type != BSON_TYPE_BINARY) return;
  const uint8_t *data = key.value.v_binary.data;
  size_t len = key.value.v_binary.data_len;
  if (len == 0 || data[0] > METHOD_FIND_AND_MODIFY || !doc_validate(data + 1, len - 1, &ignored)) return;
  struct shape_record *s = records_shape(x->all, x->collection, data, len);
  if (s == NULL) {
    x->all->overflow += doc_i64(doc, "count", 0);
    return;
  }
  import_tally(x, &s->application, doc, NULL);
  import_tally(x, &s->tests, doc, "tests");
  s->multi_upsert |= doc_bool(doc, "multiUpsert", false);
}

static void import_field(struct import *x, const bson_t *doc) {
  struct field_record *f = records_field(x->all, x->collection, doc_str(doc, "path", ""));
  bson_t shape;
  if (f == NULL) return;
  add_counters(f, field_counters, doc);
  size_t distinct = (size_t)doc_i64(doc, "distinct", 0);
  if (distinct > f->distinct) f->distinct = distinct;
  if (f->multi_shape == NULL && doc_doc(doc, "multiShape", &shape)) f->multi_shape = doc_copy(x->all->arena, &shape);
}

static void import_unique(struct import *x, const bson_t *doc) {
  records_add_unique(x->all, x->collection, doc);
}

static void import_collection(struct import *x, const bson_t *doc) {
  struct collection_record *c = x->collection = records_collection(x->all, doc_str(doc, "ns", ""));
  bson_t key;
  if (c == NULL) return;
  if (doc_doc(doc, "key", &key)) records_set_key(x->all, c, &key);
  if (doc_has(doc, "reason")) c->reason = arena_strdup(x->all->arena, doc_str(doc, "reason", ""));
  if (doc_has(doc, "obstacle")) c->obstacle = arena_strdup(x->all->arena, doc_str(doc, "obstacle", ""));
  if (doc_has(doc, "metaField")) c->meta_field = arena_strdup(x->all->arena, doc_str(doc, "metaField", ""));
  int64_t own = c->most_documents;
  add_counters(c, collection_counters, doc);
  if (x->other_cluster) c->most_documents = c->most_documents - own > own ? c->most_documents - own : own;
  import_tally(x, &c->inserters, doc, "inserters");
  add_names(x->all, &c->app_names, doc, "appNames");
  import_each(x, doc, "shapes", import_shape);
  import_each(x, doc, "fields", import_field);
  import_each(x, doc, "unique", import_unique);
}

static void import_finding(struct import *x, const bson_t *doc) {
  bson_t shape, sort;
  struct finding description = {.ns = doc_str(doc, "ns", ""),
                                .command = doc_str(doc, "command", ""),
                                .method = doc_str(doc, "method", ""),
                                .shape = &shape,
                                .sort = doc_doc(doc, "sort", &sort) ? &sort : NULL,
                                .cause = doc_str(doc, "cause", NULL),
                                .scope = doc_str(doc, "scope", NULL),
                                .explanation = doc_str(doc, "explanation", ""),
                                .remedy = doc_str(doc, "remedy", "")};
  const char *kind = doc_str(doc, "kind", "");
  if (strcmp(kind, finding_kind_name(FINDING_SUSPECT)) == 0)
    description.kind = FINDING_SUSPECT;
  else if (!finding_kind_parse(kind, &description.kind))
    return;
  if (!doc_doc(doc, "shape", &shape)) return;
  struct finding *f = records_finding(x->all, &description);
  if (f == NULL) return;
  import_tally(x, &f->application, doc, NULL);
  import_tally(x, &f->tests, doc, "tests");
  import_tally(x, &f->optional, doc, "optional");
  add_names(x->all, &f->app_names, doc, "appNames");
  add_names(x->all, &f->labels, doc, "labels");
  add_names(x->all, &f->spares, doc, "spares");
}

void records_import(struct records *all, const bson_t *exported, bool other_cluster) {
  struct import x = {.all = all, .other_cluster = other_cluster};
  add_counters(all, total_counters, exported);
  all->operations += doc_i64(exported, "operations", 0);
  all->transactions += doc_i64(exported, "transactions", 0);
  all->streams += doc_i64(exported, "streams", 0);
  all->overflow += doc_i64(exported, "overflow", 0);
  all->unrecorded += doc_i64(exported, "unrecorded", 0);
  import_each(&x, exported, "collections", import_collection);
  import_each(&x, exported, "findings", import_finding);
  stale_reads_import(all, exported);
}

struct collection_record *records_combine(struct records *all, const char *ns, struct collection_record *c) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct import x = {.all = all, .other_cluster = true};
  import_collection(&x, exported_collection(scratch, ns, c));
  return x.collection;
}
