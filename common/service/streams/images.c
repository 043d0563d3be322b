// Looks up the documents of change events, and reports missing images. See images.h.
#include "common/service/streams/images.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/loop/operation_internal.h"
#include "common/query/pipeline/dependencies.h"

struct event_images {
  struct dispatcher *dispatcher;
  const struct stream_spec *spec;
  const bson_t *read_preference; // NULL: none
  struct match *wanted;          // the conditions of the leading $match stages that need no image
};

// --- which events are wanted ---

static bool needs_images(const struct stream_spec *s, struct arena *a, bson_iter_t *condition) {
  struct dependencies d = {.arena = a};
  depend_on_condition(&d, bson_iter_key(condition), bson_iter_value(condition));
  for (size_t i = 0; i < d.n; i++)
    if ((s->after != IMAGES_OFF && path_begins(d.paths[i], "fullDocument")) ||
        (s->before != IMAGES_OFF && path_begins(d.paths[i], "fullDocumentBeforeChange")))
      return true;
  return d.whole || d.unsteady;
}

static void add_conditions(const struct stream_spec *s, struct arena *a, const bson_iter_t *filter, bson_t *out) {
  bson_iter_t each;
  for (bson_iter_t it = iter_children(filter); bson_iter_next(&it);) {
    if (!needs_images(s, a, &it))
      doc_append_iter(out, NULL, &it);
    else if (strcmp(bson_iter_key(&it), "$and") == 0 && bson_iter_recurse(&it, &each))
      while (bson_iter_next(&each)) add_conditions(s, a, &each, out);
  }
}

const bson_t *event_filter(const struct stream_spec *spec, struct arena *a, const bson_t *stages) {
  bson_t *filter = arena_bson(a);
  bson_iter_t it, stage;
  bool more = doc_first(stages, &it);
  while (more && bson_iter_next(&it) && bson_iter_recurse(&it, &stage) && bson_iter_find(&stage, "$match"))
    add_conditions(spec, a, &stage, filter);
  return filter;
}

struct event_images *event_images_new(const struct request *r, struct arena *a, struct dispatcher *d,
                                      const struct stream_spec *spec, const bson_t *stages,
                                      const struct match_options *o, struct error *err) {
  struct event_images *x = arena_alloc(a, sizeof *x);
  bson_t preference;
  *x = (struct event_images){
      .dispatcher = d, .spec = spec, .wanted = match_parse(a, event_filter(spec, a, stages), o, err)};
  if (doc_doc(r->body, "$readPreference", &preference)) x->read_preference = doc_copy(a, &preference);
  return x->wanted ? x : NULL;
}

// --- the document as it is now ---

struct lookup {
  const struct event_images *x;
  struct arena *arena;
  const char *db, *collection;
  bson_t *body, *reply;
  struct error *err;
  bool ok;
};

// Runs the lookup as a local command in a separate fiber.
static void run_command(struct operation *op, size_t i, void *ctx) {
  struct lookup *l = ctx;
  struct error err = {0};
  l->ok = dispatch_local(l->x->dispatcher, op, l->db, l->body, l->reply, &err);
  if (!l->ok) error_copy(l->err, &err, l->arena);
}

// Returns the first document that the command finds, or NULL if it finds none or fails.
static const bson_t *first_result(struct operation *op, struct lookup *l) {
  bson_iter_t it, found;
  l->reply = arena_bson(l->arena);
  if (l->x->read_preference) BSON_APPEND_DOCUMENT(l->body, "$readPreference", l->x->read_preference);
  op_apart(op, 1, run_command, l);
  if (!l->ok || !bson_iter_init(&it, l->reply) || !bson_iter_find_descendant(&it, "cursor.firstBatch.0", &found))
    return NULL;
  const bson_t *doc = ITER_DOC(&found);
  return doc_copy(l->arena, doc);
}

static bool has_uuid(struct operation *op, struct lookup *l, const uint8_t uuid[16]) {
  l->body = arena_bson(l->arena);
  BCON_APPEND(l->body, "listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(l->collection), "info.uuid",
              BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16), "}", "rawData", BCON_BOOL(true));
  return first_result(op, l) != NULL;
}

// Compares with $eq, because a value of the key may be a regular expression, or a document that looks like an operator.
static const bson_t *filter_of_key(struct arena *a, const bson_t *key) {
  bson_t *filter = arena_bson(a), condition;
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    BSON_APPEND_DOCUMENT_BEGIN(filter, bson_iter_key(&it), &condition);
    doc_append_iter(&condition, "$eq", &it);
    bson_append_document_end(filter, &condition);
  }
  return filter;
}

static const bson_t *find_by_key(struct operation *op, struct lookup *l, const bson_t *key, uint64_t ts, bool simple) {
  l->body = arena_bson(l->arena);
  BCON_APPEND(l->body, "find", BCON_UTF8(l->collection), "filter", BCON_DOCUMENT(filter_of_key(l->arena, key)), "limit",
              BCON_INT32(1), "singleBatch", BCON_BOOL(true));
  if (simple) BCON_APPEND(l->body, "collation", "{", "locale", "simple", "}");
  bson_t *concern = DOC_BEGIN(l->body, "readConcern");
  BSON_APPEND_UTF8(concern, "level", "majority");
  doc_append_ts(concern, "afterClusterTime", ts);
  bson_append_document_end(l->body, concern);
  return first_result(op, l);
}

// Compares without a collation, as a shard key does. A missing field equals null.
static bool has_key(const bson_t *doc, const bson_t *key) {
  bson_value_t v;
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (!path_get(doc, bson_iter_key(&it), &v)) v = value_null();
    if (value_compare(&v, bson_iter_value(&it)) != 0) return false;
  }
  return true;
}

// The first query uses the collection's collation, because the _id index has it. If it finds another document, which
// has the same _id on another shard, the second query names the whole shard key and compares it exactly.
static const bson_t *find_document(struct operation *op, struct lookup *l, const bson_t *key, const bson_t *event,
                                   uint64_t ts) {
  bson_t absent, *whole_key = arena_bson(l->arena);
  bson_concat(whole_key, key);
  if (doc_doc(event, STREAM_ABSENT, &absent)) bson_concat(whole_key, &absent);
  const bson_t *first = find_by_key(op, l, key, ts, false);
  if (!first || has_key(first, whole_key)) return first;
  const bson_t *exact = find_by_key(op, l, whole_key, ts, true);
  return exact || !has_key(first, key) ? exact : first; // a later update may have set the absent fields
}

static const bson_t *look_up(struct operation *op, struct lookup *l, const bson_t *event) {
  bson_t ns, key;
  uint64_t ts;
  uint8_t uuid[16];
  if (!doc_doc(event, "ns", &ns) || !doc_doc(event, "documentKey", &key) || !doc_timestamp(event, "clusterTime", &ts))
    return NULL;
  l->db = doc_str(&ns, "db", "");
  l->collection = doc_str(&ns, "coll", "");
  const bson_t *doc = find_document(op, l, &key, event, ts);
  return doc && l->ok && (!doc_uuid(event, STREAM_UUID, uuid) || has_uuid(op, l, uuid)) ? doc : NULL;
}

// Returns a copy of the event with fullDocument inserted before the `ns` field.
static const bson_t *with_document(struct arena *a, const bson_t *event, const bson_t *doc) {
  bson_t *out = arena_bson(a);
  for (bson_iter_t it = doc_iter(event); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "ns") == 0 && doc)
      BSON_APPEND_DOCUMENT(out, "fullDocument", doc);
    else if (strcmp(bson_iter_key(&it), "ns") == 0)
      BSON_APPEND_NULL(out, "fullDocument");
    if (strcmp(bson_iter_key(&it), STREAM_UUID) != 0 && strcmp(bson_iter_key(&it), STREAM_ABSENT) != 0)
      doc_append_iter(out, NULL, &it);
  }
  return out;
}

bool event_images_add(struct operation *op, const struct event_images *x, struct arena *a, const bson_t **event,
                      struct error *err) {
  const char *lacks = doc_str(*event, STREAM_LACKS, NULL);
  if (!lacks && (x->spec->after != IMAGES_LOOKUP || strcmp(doc_str(*event, "operationType", ""), "update") != 0))
    return true;
  if (!match_doc(x->wanted, *event)) {
    *event = NULL;
    return match_ok(x->wanted, err);
  }
  if (lacks) return error_set(err, ERR_NoMatchingDocument, "%s", lacks);
  struct lookup l = {.x = x, .arena = a, .err = err, .ok = true};
  *event = with_document(a, *event, look_up(op, &l, *event));
  return l.ok;
}
