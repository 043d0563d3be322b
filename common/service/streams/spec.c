// Parses the $changeStream stage and checks the stages that follow it. See spec.h.
#include "common/service/streams/spec.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/type_names.h"

#define STAGE "$changeStream"
#define SPLIT "$changeStreamSplitLargeEvent"

bool stream_stage_of(const bson_t *stages, bson_value_t *argument) {
  bson_iter_t it, stage;
  if (!doc_first(stages, &it) || !BSON_ITER_HOLDS_DOCUMENT(&it)) return false;
  if (!bson_iter_recurse(&it, &stage) || !bson_iter_next(&stage) || strcmp(bson_iter_key(&stage), STAGE) != 0)
    return false;
  *argument = *bson_iter_value(&stage);
  return true;
}

// --- the fields of the stage ---

struct field {
  const char *name;
  bson_type_t type;
};

static const struct field fields[] = {
    {"fullDocument", BSON_TYPE_UTF8},
    {"fullDocumentBeforeChange", BSON_TYPE_UTF8},
    {"resumeAfter", BSON_TYPE_DOCUMENT},
    {"startAfter", BSON_TYPE_DOCUMENT},
    {"startAtOperationTime", BSON_TYPE_TIMESTAMP},
    {"allChangesForCluster", BSON_TYPE_BOOL},
    {"showExpandedEvents", BSON_TYPE_BOOL},
    {"showMigrationEvents", BSON_TYPE_BOOL},
    {"showSystemEvents", BSON_TYPE_BOOL},
    {"showRawUpdateDescription", BSON_TYPE_BOOL},
    {"matchCollectionUUIDForUpdateLookup", BSON_TYPE_BOOL},
    {"allowToRunOnConfigDB", BSON_TYPE_BOOL},
    {"allowToRunOnSystemNS", BSON_TYPE_BOOL},
    {"$_shard", BSON_TYPE_UTF8},
    {"$_memberAt", BSON_TYPE_TIMESTAMP},
};

[[nodiscard]] static bool check_field(const bson_iter_t *it, struct error *err) {
  const char *name = bson_iter_key(it);
  size_t i = 0, n = sizeof fields / sizeof *fields;
  while (i < n && strcmp(fields[i].name, name) != 0) i++;
  if (i == n) return error_set(err, ERR_IDLUnknownField, "BSON field '%s.%s' is an unknown field.", STAGE, name);
  if (bson_iter_type(it) != fields[i].type && (!BSON_ITER_HOLDS_NULL(it) || fields[i].type == BSON_TYPE_BOOL))
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' is the wrong type '%s', expected type '%s'", STAGE,
                     name, type_name(bson_iter_type(it)), type_name(fields[i].type));
  return true;
}

[[nodiscard]] static bool images_of(const bson_t *doc, const char *field, const char *off, const char *lookup,
                                    enum stream_images *out, struct error *err) {
  const char *text = doc_str(doc, field, off);
  if (strcmp(text, off) == 0)
    *out = IMAGES_OFF;
  else if (strcmp(text, "whenAvailable") == 0)
    *out = IMAGES_AVAILABLE;
  else if (strcmp(text, "required") == 0)
    *out = IMAGES_REQUIRED;
  else if (lookup && strcmp(text, lookup) == 0)
    *out = IMAGES_LOOKUP;
  else
    return error_set(err, ERR_BadValue, "Enumeration value '%s' for field '%s.%s' is not a valid value.", text, STAGE,
                     field);
  return true;
}

[[nodiscard]] static bool start_of(struct arena *a, const bson_t *doc, struct stream_spec *s, struct error *err) {
  enum { BOTH_TOKENS = 50865, SEVERAL_STARTS = 40674, IS_INVALIDATE = ERR_InvalidResumeToken };
  bson_t token;
  bool resumes = doc_has(doc, "resumeAfter"), restarts = doc_has(doc, "startAfter");
  uint64_t ts = 0;
  s->time_given = doc_timestamp(doc, "startAtOperationTime", &ts);
  if (resumes && restarts)
    return error_set(err, BOTH_TOKENS, "Do not specify both 'resumeAfter' and 'startAfter' in a %s stage", STAGE);
  if (s->time_given && (resumes || restarts))
    return error_set(err, SEVERAL_STARTS, "Only one type of resume option is allowed, but multiple were found");
  s->starts = resumes || restarts || s->time_given;
  s->start = place_before(ts);
  if (!resumes && !restarts) return true;
  if (!doc_doc(doc, resumes ? "resumeAfter" : "startAfter", &token) || !place_of_token(a, &token, &s->start, err))
    return false;
  return !resumes || !s->start.invalidate ||
         error_set(err, IS_INVALIDATE,
                   "Attempting to resume a change stream using 'resumeAfter' is not allowed from an "
                   "invalidate notification");
}

// --- what is watched ---

[[nodiscard]] static bool watched_by(const struct request *r, struct arena *a, const bson_t *doc, struct stream_spec *s,
                                     struct error *err) {
  bool cluster = doc_bool(doc, "allChangesForCluster", false);
  if (cluster) {
    if (strcmp(r->db, "admin") == 0 && !r->coll) return true;
    return error_set(err, ERR_InvalidOptions,
                     "A %s with 'allChangesForCluster:true' may only be opened on the 'admin' database, and with no "
                     "collection name; found %s.%s",
                     STAGE, r->db, r->coll ? r->coll : "$cmd.aggregate");
  }
  // A router may watch the config database, because it follows the list of shards that way.
  bool config = s->shard || doc_bool(doc, "allowToRunOnConfigDB", false);
  if (strcmp(r->db, "admin") == 0 || (strcmp(r->db, "config") == 0 && !config) || strcmp(r->db, "local") == 0)
    return error_set(err, ERR_InvalidNamespace, "%s may not be opened on the internal %s database", STAGE, r->db);
  if (r->coll && strncmp(r->coll, "system.", 7) == 0 && !doc_bool(doc, "allowToRunOnSystemNS", false))
    return error_set(err, ERR_InvalidNamespace, "%s may not be opened on the internal %s collection", STAGE, r->ns);
  if (r->coll && strcmp(r->coll, "system.views") == 0)
    return error_set(err, ERR_CommandNotSupported,
                     "%s on system.views is not supported: watch the database with showExpandedEvents", STAGE);
  s->db = arena_strdup(a, r->db);
  s->collection = r->coll ? arena_strdup(a, r->coll) : NULL;
  return !r->coll || namespace_valid(r->ns, err);
}

static bool is_internal(const char *ns) {
  return !strncmp(ns, "admin.", 6) || !strncmp(ns, "config.", 7) || !strncmp(ns, "local.", 6);
}

// Returns true for the system collections that showSystemEvents reveals, which are those that hold users' data.
static bool is_told_of_system(const char *name) {
  return !strcmp(name, "js") || !strncmp(name, "resharding.", 11);
}

bool stream_spec_watches(const struct stream_spec *s, const char *ns) {
  const char *dot = strchr(ns, '.');
  if (!dot || (!s->collection && !strncmp(dot, ".system.", 8) && !(s->system && is_told_of_system(dot + 8))))
    return false;
  if (!s->db) return !is_internal(ns);
  size_t len = (size_t)(dot - ns);
  if (strlen(s->db) != len || strncmp(s->db, ns, len) != 0) return false;
  return !s->collection || !strcmp(s->collection, dot + 1);
}

// --- the later stages ---

// Returns true for a $fill with a method, which needs a window over all documents.
static bool fills_by_method(const bson_iter_t *stage) {
  if (strcmp(bson_iter_key(stage), "$fill") != 0) return false;
  const bson_t *spec = ITER_DOC(stage);
  for (bson_iter_t it = doc_children(spec, "output"); bson_iter_next(&it);) {
    const bson_t *field = ITER_DOC(&it);
    if (doc_has(field, "method")) return true;
  }
  return false;
}

[[nodiscard]] static bool check_stage(const bson_iter_t *stage, bool last, struct error *err) {
  const char *name = bson_iter_key(stage);
  static const char *const allowed[] = {"$match",       "$project",     "$addFields", "$set", "$unset",
                                        "$replaceRoot", "$replaceWith", "$redact",    "$fill"};
  enum { ONLY_FIRST = 40602, SPLIT_IS_LAST = 7182802 };
  if (strcmp(name, STAGE) == 0)
    return error_set(err, ONLY_FIRST, "%s is only valid as the first stage in a pipeline", name);
  if (strcmp(name, SPLIT) == 0)
    return last || error_set(err, SPLIT_IS_LAST, "%s must be the last stage in the pipeline", name);
  for (size_t i = 0; i < sizeof allowed / sizeof *allowed; i++)
    if (strcmp(name, allowed[i]) == 0 && !fills_by_method(stage)) return true;
  return !pipeline_knows_stage(name) ||
         error_set(err, ERR_IllegalOperation, "%s is not permitted in a %s pipeline", name, STAGE);
}

[[nodiscard]] static bool check_stages(const bson_t *stages, bool *splits, struct error *err) {
  bson_iter_t it, stage;
  size_t left = bson_count_keys(stages);
  for (bool more = bson_iter_init(&it, stages) && bson_iter_next(&it); more && bson_iter_next(&it); left--) {
    bool named = BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &stage) && bson_iter_next(&stage);
    if (named && !check_stage(&stage, left == 2, err)) return false;
    *splits = named && strcmp(bson_iter_key(&stage), SPLIT) == 0;
  }
  return true;
}

// --- the whole request ---

[[nodiscard]] static bool check_request(const struct request *r, struct error *err) {
  bson_t hint;
  if (doc_doc(r->body, "hint", &hint) && doc_i64(&hint, "$natural", 1) < 0)
    return error_set(err, ERR_InvalidOptions, "%s cannot read the log backwards", STAGE);
  if (r->transaction)
    return error_set(err, ERR_OperationNotSupportedInTransaction,
                     "Stage not supported inside of a multi-document transaction: %s", STAGE);
  if (!r->has_read_level || r->read_level == LEVEL_MAJORITY) return true;
  return error_set(err, ERR_InvalidOptions, "Aggregation stage %s cannot run with a readConcern other than 'majority'",
                   STAGE);
}

bool stream_spec_parse(struct request *r, struct arena *a, const bson_t *stages, struct stream_spec *out,
                       struct error *err) {
  enum { NOT_AN_OBJECT = 6188500 };
  bson_value_t argument;
  *out = (struct stream_spec){.start = place_before(0)};
  if (!stream_stage_of(stages, &argument)) return error_set(err, ERR_BadValue, "the pipeline has no %s", STAGE);
  if (argument.value_type != BSON_TYPE_DOCUMENT)
    return error_set(err, NOT_AN_OBJECT, "%s must take a nested object but found: %s: %s", STAGE, STAGE,
                     value_text(a, &argument));
  bson_t *doc = arena_bson(a);
  for (bson_iter_t it = value_elements(&argument); bson_iter_next(&it);) {
    if (!check_field(&it, err)) return false;
    if (!BSON_ITER_HOLDS_NULL(&it)) doc_append_iter(doc, NULL, &it);
  }
  const char *shard = doc_str(doc, "$_shard", NULL);
  out->shard = shard;
  (void)doc_timestamp(doc, "$_memberAt", &out->member_at);
  out->expanded = doc_bool(doc, "showExpandedEvents", false);
  out->system = doc_bool(doc, "showSystemEvents", false);
  out->migrations = doc_bool(doc, "showMigrationEvents", false);
  out->raw_updates = doc_bool(doc, "showRawUpdateDescription", false);
  out->same_collection = doc_bool(doc, "matchCollectionUUIDForUpdateLookup", false);
  return images_of(doc, "fullDocument", "default", "updateLookup", &out->after, err) &&
         images_of(doc, "fullDocumentBeforeChange", "off", NULL, &out->before, err) && start_of(a, doc, out, err) &&
         watched_by(r, a, doc, out, err) && check_request(r, err) && check_stages(stages, &out->splits, err);
}

struct request *stream_explained(const struct request *r, const bson_t *command) {
  struct request *alone = arena_alloc(r->op->arena, sizeof *alone);
  *alone = *r;
  alone->body = command;
  alone->coll = doc_str(command, "aggregate", NULL);
  alone->ns = alone->coll ? arena_printf(r->op->arena, "%s.%s", r->db, alone->coll) : NULL;
  return alone;
}

static const char *images_name(enum stream_images i, const char *off) {
  return i == IMAGES_AVAILABLE  ? "whenAvailable"
         : i == IMAGES_REQUIRED ? "required"
         : i == IMAGES_LOOKUP   ? "updateLookup"
                                : off;
}

void stream_spec_for_shard(const struct stream_spec *s, struct arena *a, const char *shard,
                           const struct stream_place *start, bson_t *out) {
  BSON_APPEND_UTF8(out, "fullDocument", images_name(s->after, "default"));
  BSON_APPEND_UTF8(out, "fullDocumentBeforeChange", images_name(s->before, "off"));
  BSON_APPEND_DOCUMENT(out, "startAfter", place_token(a, start));
  if (!s->db) BSON_APPEND_BOOL(out, "allChangesForCluster", true);
  if (s->expanded) BSON_APPEND_BOOL(out, "showExpandedEvents", true);
  if (s->system) BSON_APPEND_BOOL(out, "showSystemEvents", true);
  if (s->raw_updates) BSON_APPEND_BOOL(out, "showRawUpdateDescription", true);
  if (s->same_collection) BSON_APPEND_BOOL(out, "matchCollectionUUIDForUpdateLookup", true);
  BSON_APPEND_UTF8(out, "$_shard", shard);
}

bool stream_spec_ends(const struct stream_spec *s, const bson_t *event) {
  const char *type = doc_str(event, "operationType", "");
  if (!s->db) return false;
  if (!s->collection) return strcmp(type, "dropDatabase") == 0;
  return strcmp(type, "drop") == 0 || strcmp(type, "rename") == 0;
}
