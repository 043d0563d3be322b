// The explanations and remedies of findings. The texts may contain namespaces,
// field names and key patterns. They never contain a value or the message of an error, which may quote a document.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/tools/testing/internal.h"

#define ALLOW_HINT "add the comment \"shardlet:allow\""

// --- statements ---

static bool has_text(const bson_t *shape, const char *text) {
  return memmem(bson_get_data(shape), shape->len, text, strlen(text) + 1) != NULL;
}

static bool mentions(const bson_t *shape, const char *path) {
  for (bson_iter_t it = doc_iter(shape); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    const bson_t *nested = ITER_DOC(&it);
    bool is_branch = name[0] == '$' || name[strspn(name, "0123456789")] == '\0';
    if (strcmp(name, "$expr") == 0 ? has_text(nested, path)
        : is_branch                ? mentions(nested, path)
                                   : path_starts_with(path, name))
      return true;
  }
  return false;
}

static void explain_broadcast(struct arena *a, const struct shard_key *key, bool may_clean_up, struct finding *f) {
  const char *field = key->paths[0];
  bson_t condition;
  if (bson_empty(f->shape)) {
    f->explanation = "The operation has no filter, so it runs on every shard.";
    f->remedy = may_clean_up
                    ? "If it cleans up between tests, name its file with --testFiles or " ALLOW_HINT "."
                    : arena_printf(a, "Filter by %s. If the whole collection is needed, " ALLOW_HINT ".", field);
  } else if (!mentions(f->shape, field)) {
    f->explanation = arena_printf(a, "The filter has no %s, so the router must search every shard.", field);
    f->remedy = arena_printf(a, "Add %s to the filter, or choose a shard key that the filter contains.", field);
  } else if (shape_always_false(f->shape)) {
    f->explanation = "An empty list makes the filter match nothing, and the router sends such a filter to every shard.";
    f->remedy = "Skip the operation if the list is empty.";
  } else if (shape_searches_text(f->shape) && shape_restricts_key(f->shape, key)) {
    f->explanation = "A $text search runs on every shard unless the filter has an equality on the whole shard key.";
    f->remedy = "Compare each field of the shard key with a single value, outside $expr.";
  } else if (has_text(f->shape, "?collated")) {
    f->explanation = arena_printf(a,
                                  "The filter compares %s under a collation, but chunks are divided without one, "
                                  "so the router must search every shard.",
                                  field);
    f->remedy = "Store the key in a normalized form, and query it with the collation {locale: \"simple\"}.";
  } else if (doc_has(f->shape, "$or") && !doc_has(f->shape, field)) {
    f->explanation =
        arena_printf(a, "A branch of the $or does not restrict %s, so the router must search every shard.", field);
    f->remedy = arena_printf(a, "Add %s to every branch, or next to the $or.", field);
  } else if (key->hashed == 0 && doc_doc(f->shape, field, &condition)) {
    f->explanation = arena_printf(a,
                                  "Only equality and $in can target the hashed key %s, so the router must search "
                                  "every shard.",
                                  field);
    f->remedy = arena_printf(a, "Query %s by equality or with $in. If ranges are common, use a ranged key.", field);
  } else {
    f->explanation = arena_printf(a,
                                  "The condition on %s does not narrow down its value, so the router must search "
                                  "every shard.",
                                  field);
    f->remedy = arena_printf(a, "Add a condition on %s with equality or $in.", field);
  }
}

struct finding describe_broadcast(struct arena *a, const struct statement *s, const bson_t *shape,
                                  const struct shard_key *key) {
  bool writes = s->method >= METHOD_INSERT;
  struct finding f = describe_statement(writes ? FINDING_BROADCAST_WRITE : FINDING_BROADCAST_READ, s, shape);
  explain_broadcast(a, key, s->method == METHOD_DELETE_MANY, &f);
  if (s->method == METHOD_LOOKUP || s->method == METHOD_GRAPH_LOOKUP) {
    f.explanation =
        arena_printf(a, "The join does not restrict %s, so each lookup searches every shard.", key->paths[0]);
    f.remedy =
        arena_printf(a, "Include %s in the join condition, or leave a small collection unsharded.", key->paths[0]);
  }
  return f;
}

struct finding describe_key_update(struct arena *a, const struct statement *s, const bson_t *shape, const char *path) {
  struct finding f = describe_statement(FINDING_SHARD_KEY_UPDATE, s, shape);
  f.explanation = arena_printf(a,
                               "The update changes %s, which is part of the shard key. The document may move to "
                               "another shard, which needs a distributed transaction.",
                               path);
  f.remedy = "Choose a shard key that does not change. Otherwise update one document at a time, in a transaction or as "
             "a retryable write.";
  return f;
}

// A sort pattern is valid or is about to be rejected, so it is reduced to its directions.
static const bson_t *sort_shape(struct arena *a, const bson_t *sort) {
  bson_t *shape = arena_bson(a);
  for (bson_iter_t it = doc_iter(sort); bson_iter_next(&it);)
    BSON_APPEND_INT32(shape, bson_iter_key(&it), iter_is_number(&it) && iter_i64(&it) > 0 ? 1 : -1);
  return shape;
}

struct finding describe_paging(struct arena *a, const struct statement *s, const bson_t *shape) {
  struct finding f = describe_statement(FINDING_UNSTABLE_PAGING, s, shape);
  f.sort = sort_shape(a, s->sort);
  if (s->sort == NULL) {
    f.explanation = "The query skips documents but has no sort, so pages can repeat or miss documents.";
    f.remedy = "Sort by _id, or by other fields followed by _id.";
  } else {
    f.explanation = arena_printf(a,
                                 "The query skips documents, but the sort %s is not unique. Documents with equal "
                                 "sort keys can be repeated or missed between pages.",
                                 pattern_text(a, f.sort));
    f.remedy = "Add _id as the last field of the sort.";
  }
  return f;
}

// --- collections ---

struct finding describe_unique_conflict(struct arena *a, const char *ns, const bson_t *index, const bson_t *key,
                                        bool index_fails) {
  const bson_t *pattern = part_at(a, index, "key");
  struct shard_key parsed;
  struct error ignored;
  bool only_collation = shard_key_parse(a, key, &parsed, &ignored) && shard_key_allows_unique(&parsed, pattern);
  struct finding f = {.kind = FINDING_UNIQUE_INDEX_CONFLICT,
                      .ns = ns,
                      .command = "createIndexes",
                      .method = "createIndex",
                      .shape = sort_shape(a, pattern)};
  f.explanation = arena_printf(a, "The unique index %s conflicts with the shard key %s. %s %s",
                               pattern_text(a, f.shape), pattern_text(a, key),
                               only_collation ? "A unique index of a sharded collection cannot have a collation."
                                              : "A unique index must start with the shard key.",
                               index_fails ? "The index was rejected." : "The collection is not sharded.");
  if (only_collation)
    f.remedy = "Store a normalized copy of the field, and index it without a collation.";
  else if (doc_has(pattern, "files_id"))
    f.remedy = "Shard the chunks of GridFS by {files_id: 1, n: 1} or {files_id: \"hashed\"}.";
  else
    f.remedy = "Choose a shard key with which the index starts, put the shard key at the start of the index, or "
               "enforce uniqueness in a separate collection.";
  return f;
}

struct finding describe_duplicate_ids(struct arena *a, const char *ns, const bson_t *key) {
  bson_t *shape = doc_of_str(a, "_id", "?");
  return (struct finding){
      .kind = FINDING_DUPLICATE_ID,
      .ns = ns,
      .command = "insert",
      .method = "insert",
      .shape = shape,
      .explanation = arena_printf(a,
                                  "Documents on different shards have the same _id. With the shard key %s, each shard "
                                  "enforces the uniqueness of _id only for its own documents.",
                                  pattern_text(a, key)),
      .remedy = "Generate globally unique _id values, or shard by _id without a default collation. Do not rely on a "
                "duplicate key error for _id."};
}

// --- rejecting ---

bool finding_enforce(const struct request *r, const struct finding *description, struct error *err) {
  const struct finding *f = description;
  struct testing *t = testing_of(r);
  if (!is_rejected(t, f->kind) || request_is_exempt(r)) return true;
  struct origin origin = origin_of(r);
  origin.is_test = false; // the report must explain every operation that it has made fail
  if (t->tracker->settings.record) finding_count_request(r, &origin, records_finding(t->tracker->records, f));
  t->tracker->records->operations += t->tracker->settings.record;
  return error_set(err, ERR_OperationFailed, "shardlet rejected this %s on %s as %s. %s %s", f->method, f->ns,
                   finding_kind_name(f->kind), f->explanation, f->remedy);
}
