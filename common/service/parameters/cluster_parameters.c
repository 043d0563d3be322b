// See cluster_parameters.h.
#include "common/service/parameters/cluster_parameters.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "common/service/requests/guard.h"
#include "common/service/requests/known_fields.h"

#define EXPIRED_BEFORE "expiredBefore"

[[nodiscard]] static bool unknown_field(const bson_iter_t *it, struct error *err) {
  return error_set(err, ERR_IDLUnknownField, "BSON field 'ClusterServerParameter.%s' is an unknown field.",
                   bson_iter_key(it));
}

// Each take_ function validates a given value and appends it with all of its fields. An empty value yields the default.

[[nodiscard]] static bool take_max_time(const bson_t *given, bson_t *out, struct error *err) {
  for (bson_iter_t it = doc_iter(given); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "readOperations") != 0) return unknown_field(&it, err);
    if (!iter_is_number(&it)) return error_set(err, ERR_TypeMismatch, "'readOperations' must be a number");
    if (iter_i64(&it) < 0) return field_below(err, "readOperations", 0, iter_i64(&it));
    if (iter_i64(&it) > INT32_MAX) return error_set(err, ERR_BadValue, "'readOperations' must be a 32-bit number");
  }
  return BSON_APPEND_INT64(out, "readOperations", default_max_time_of(given));
}

[[nodiscard]] static bool take_change_streams(const bson_t *given, bson_t *out, struct error *err) {
  bson_iter_t expiry;
  bson_t images;
  int64_t seconds = 0;
  for (bson_iter_t it = doc_iter(given); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "preAndPostImages") != 0) return unknown_field(&it, err);
    iter_doc(&images, &it);
    seconds = doc_get(&images, "expireAfterSeconds", &expiry) && iter_is_number(&expiry) ? iter_i64(&expiry) : 0;
    if (bson_count_keys(&images) != 1 ||
        (seconds <= 0 && strcmp(doc_str(&images, "expireAfterSeconds", ""), "off") != 0))
      return error_set(err, ERR_BadValue,
                       "preAndPostImages must have only expireAfterSeconds, which must be a positive number or 'off'");
  }
  if (seconds > 0)
    BCON_APPEND(out, "preAndPostImages", "{", "expireAfterSeconds", BCON_INT64(seconds), "}");
  else
    BCON_APPEND(out, "preAndPostImages", "{", "expireAfterSeconds", "off", "}");
  return true;
}

static const struct cluster_parameter {
  const char *name;
  bool (*take)(const bson_t *given, bson_t *out, struct error *err);
} parameters[] = {{CHANGE_STREAM_OPTIONS, take_change_streams}, {DEFAULT_MAX_TIME, take_max_time}, {0}};

[[nodiscard]] static const struct cluster_parameter *find(const char *name, struct error *err) {
  for (const struct cluster_parameter *p = parameters; p->name; p++)
    if (!strcmp(name, p->name)) return p;
  return error_null(err, ERR_NoSuchKey, "Unknown server parameter: %s", name);
}

[[nodiscard]] static const bson_t *document_of(struct arena *a, const struct cluster_parameter *p, uint64_t time,
                                               const bson_t *given, struct error *err) {
  bson_t *doc = ARENA_BCON(a, "_id", BCON_UTF8(p->name));
  doc_append_ts(doc, "clusterParameterTime", time);
  return p->take(given, doc, err) ? doc : NULL;
}

// Sets *stored to NULL if the parameter was never set.
[[nodiscard]] static bool read_stored(struct dispatcher *d, struct operation *op, const char *name,
                                      const bson_t **stored, struct error *err) {
  bson_t *body = arena_bson(op->arena), *reply = arena_bson(op->arena);
  bson_value_t found;
  BCON_APPEND(body, "find", CLUSTER_PARAMETERS, "filter", "{", "_id", BCON_UTF8(name), "}", "$readPreference", "{",
              "mode", "primaryPreferred", "}");
  if (!dispatch_local(d, op, "config", body, reply, err)) return false;
  bool exists = path_get(reply, "cursor.firstBatch.0", &found);
  *stored = exists ? arena_bson_view(op->arena, found.value.v_doc.data, found.value.v_doc.data_len) : NULL;
  return true;
}

static bson_t *without_expired_before(struct arena *a, const bson_t *stored) {
  bson_t *doc = arena_bson(a);
  for (bson_iter_t it = doc_iter(stored); bson_iter_next(&it);)
    if (strcmp(bson_iter_key(&it), EXPIRED_BEFORE) != 0) doc_append_iter(doc, NULL, &it);
  return doc;
}

// `name` is NULL if the client has passed a value that is not a string.
[[nodiscard]] static bool append_parameter(struct dispatcher *d, struct operation *op, const char *name,
                                           struct bson_array *list, struct error *err) {
  if (!name) return error_set(err, ERR_TypeMismatch, "getClusterParameter takes a string or an array of them");
  const struct cluster_parameter *p = find(name, err);
  const bson_t *stored;
  if (!p || !read_stored(d, op, name, &stored, err)) return false;
  bson_array_add(list, stored ? without_expired_before(op->arena, stored)
                              : document_of(op->arena, p, 0, arena_bson(op->arena), err));
  return true;
}

bool cluster_parameters_get(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err) {
  enum { MOST_NAMES = 100 };
  struct bson_array list = {.bson = arena_bson(r->op->arena)};
  bson_iter_t it;
  bool ok = true;
  if (BSON_ITER_HOLDS_ARRAY(&r->first) && bson_iter_recurse(&r->first, &it))
    while (ok && list.n <= MOST_NAMES && bson_iter_next(&it))
      ok = append_parameter(d, r->op, bson_iter_utf8(&it, NULL), &list, err);
  else if (r->coll && !strcmp(r->coll, "*"))
    for (const struct cluster_parameter *p = parameters; ok && p->name; p++)
      ok = append_parameter(d, r->op, p->name, &list, err);
  else
    ok = append_parameter(d, r->op, r->coll, &list, err);
  if (ok && (!list.n || list.n > MOST_NAMES))
    return error_set(err, ERR_BadValue, "getClusterParameter takes 1 to %d names", MOST_NAMES);
  return ok && BSON_APPEND_ARRAY(reply, "clusterParameters", list.bson);
}

// Fails with DuplicateKey if another request has replaced the document since it was read.
[[nodiscard]] static bool replace_stored(struct dispatcher *d, struct operation *op, const char *name,
                                         const bson_t *doc, struct error *err) {
  bson_t *query = doc_of_str(op->arena, "_id", name);
  if (!strcmp(name, CHANGE_STREAM_OPTIONS)) {
    const bson_t *stored;
    if (!read_stored(d, op, name, &stored, err)) return false;
    doc = change_stream_options_after(op->arena, stored, doc);
    bson_iter_t it;
    if (stored && doc_get(stored, "clusterParameterTime", &it)) doc_append_iter(query, NULL, &it);
  }
  bson_t *body = ARENA_BCON(op->arena, "findAndModify", CLUSTER_PARAMETERS, "query", BCON_DOCUMENT(query), "update",
                            BCON_DOCUMENT(doc), "upsert", BCON_BOOL(true));
  return dispatch_local(d, op, "config", body, arena_bson(op->arena), err);
}

bool cluster_parameter_set(struct dispatcher *d, struct request *r, uint64_t time, struct error *err) {
  enum { MAX_ATTEMPTS = 100 };
  bson_t named;
  bson_iter_t it;
  iter_doc(&named, &r->first);
  const struct cluster_parameter *p = find(doc_first(&named, &it) ? bson_iter_key(&it) : "", err);
  if (!p) return false;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return error_set(err, ERR_BadValue, "Cluster parameter value must be an object");
  if (bson_count_keys(&named) > 1)
    return error_set(err, ERR_InvalidOptions, "setClusterParameter sets one parameter at a time");
  const bson_t *doc = document_of(r->op->arena, p, time, ITER_DOC(&it), err);
  if (!doc) return false;
  for (int attempt = 1; !replace_stored(d, r->op, p->name, doc, err); attempt++) {
    if (err->code != ERR_DuplicateKey || attempt == MAX_ATTEMPTS) return false;
    *err = (struct error){0};
  }
  return true;
}

// --- changeStreamOptions ---

static int64_t expired_before_of(const bson_t *stored) {
  bson_iter_t it;
  return stored && doc_get(stored, EXPIRED_BEFORE, &it) && BSON_ITER_HOLDS_DATE_TIME(&it) ? bson_iter_date_time(&it)
                                                                                          : 0;
}

int64_t images_expired_before_ms(const bson_t *stored) {
  bson_t images;
  int64_t seconds =
      stored && doc_doc(stored, "preAndPostImages", &images) ? doc_i64(&images, "expireAfterSeconds", 0) : 0;
  int64_t now_ms = seconds > 0 ? clock_wall_ms() : 0,
          by_age = seconds > 0 && seconds < now_ms / 1000 ? now_ms - seconds * 1000 : 0;
  return BSON_MAX(by_age, expired_before_of(stored));
}

const bson_t *change_stream_options_after(struct arena *a, const bson_t *stored, const bson_t *wanted) {
  if (!stored) return wanted;
  bson_t *doc = without_expired_before(
      a, wanted ? wanted : document_of(a, find(CHANGE_STREAM_OPTIONS, NULL), 0, arena_bson(a), NULL));
  if (bson_equal(doc, without_expired_before(a, stored)) && expired_before_of(wanted) <= expired_before_of(stored))
    return stored;
  int64_t own_ms = images_expired_before_ms(stored), before_ms = BSON_MAX(own_ms, expired_before_of(wanted));
  if (before_ms) BSON_APPEND_DATE_TIME(doc, EXPIRED_BEFORE, before_ms);
  return doc;
}

// --- defaultMaxTimeMS ---

int64_t default_max_time_of(const bson_t *stored) {
  int64_t ms = stored ? doc_i64(stored, "readOperations", 0) : 0;
  return ms > 0 && ms <= INT32_MAX ? ms : 0;
}

static bool only_reads(const struct request *r) {
  if (!command_is(r->command, TRAIT_DEFAULT_TIME_LIMIT)) return false;
  for (bson_iter_t it = doc_children(r->body, "pipeline"); bson_iter_next(&it);) {
    const bson_t *stage = ITER_DOC(&it);
    if (doc_has(stage, "$out") || doc_has(stage, "$merge")) return false;
  }
  return true;
}

void default_max_time_apply(int64_t ms, struct request *r) {
  if (!ms || !r->conn || !only_reads(r) || doc_has(r->body, "maxTimeMS")) return;
  if (!r->guard || r->guard->bypasses_default_time(r)) return;
  r->max_time_ms = ms;
  op_deadline_in(r->op, ms, ERR_MaxTimeMSExpired);
}
