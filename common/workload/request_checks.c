// See request_checks.h.
#include "common/workload/request_checks.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/profiling/client.h"
#include "common/service/streams/resume_token.h"
#include "common/workload/statements.h"

enum { ERR_VARIABLE_UNAVAILABLE = 51144, TOKEN_SEARCH_BATCHES = 20 };

struct subject {
  struct dispatcher *dispatcher;
  const struct request *r;
  const bson_t *transaction_concern;
};

// Runs a command on this daemon, and destroys `body`. Returns NULL if it fails, because the request reports its own errors.
static const bson_t *ask(const struct subject *x, const char *db, bson_t *body) {
  bson_t *reply = arena_bson(x->r->op->arena);
  struct error ignored;
  if (x->r->has_read_preference) BSON_APPEND_DOCUMENT(body, "$readPreference", &x->r->read_preference);
  bool ok = dispatch_local(x->dispatcher, x->r->op, db, body, reply, &ignored);
  bson_destroy(body);
  return ok ? reply : NULL;
}

static bool has_bytes(const bson_t *doc, const char *text) {
  return memmem(bson_get_data(doc), doc->len, text, strlen(text) + 1) != NULL;
}

bool filter_has_operator(const bson_t *filter, const char *name) {
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), name) == 0) return true;
    if (bson_iter_key(&it)[0] != '$' || !BSON_ITER_HOLDS_ARRAY(&it)) continue;
    for (bson_iter_t each = iter_children(&it); bson_iter_next(&each);) {
      const bson_t *branch = ITER_DOC(&each);
      if (filter_has_operator(branch, name)) return true;
    }
  }
  return false;
}

// --- options ---

[[nodiscard]] static bool check_provenance(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  static const char known[] =
      " clientSupplied implicitDefault customDefault getLastErrorDefaults internalWriteDefault ";
  const bson_t *concern = part_at(r->op->arena, r->sent, "readConcern");
  const char *given = doc_str(concern, "provenance", NULL);
  if (!doc_has(concern, "provenance")) return true;
  if (given == NULL) return error_set(err, ERR_TypeMismatch, "BSON field 'readConcern.provenance' must be a string");
  return strstr(known, arena_printf(r->op->arena, " %s ", given)) != NULL ||
         error_set(err, ERR_BadValue, "'%s' is not a valid value of 'readConcern.provenance'", given);
}

[[nodiscard]] static bool check_creation(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  const bson_t *concern = x->transaction_concern;
  return concern == NULL || strcmp(doc_str(concern, "level", "local"), "local") == 0 ||
         error_set(err, ERR_InvalidOptions, "%s needs the read concern 'local' in a transaction", r->name);
}

// Only a time series and a clustered collection have this option. An index may have a longer expiry.
[[nodiscard]] static bool check_expiry(const struct subject *x, struct error *err) {
  int64_t seconds = doc_i64(x->r->body, "expireAfterSeconds", 0), most = clock_wall_ms() / 1000;
  return seconds <= most ||
         error_set(err, ERR_InvalidOptions,
                   "The 'expireAfterSeconds' of a collection must not reach back before 1970. It is %lld, but the "
                   "limit is now %lld",
                   (long long)seconds, (long long)most);
}

[[nodiscard]] static bool check_list_databases(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  bson_iter_t it;
  return !doc_get(r->body, "authorizedDatabases", &it) || !iter_is_number(&it) ||
         error_set(err, ERR_TypeMismatch, "BSON field 'listDatabases.authorizedDatabases' must be a boolean");
}

[[nodiscard]] static bool check_coll_mod(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  return doc_i64(r->body, "cappedSize", 0) <= INT64_C(1) << 50 ||
         error_set(err, ERR_BadValue, "BSON field 'cappedSize' value must be <= 1125899906842624");
}

static bool collection_has_type(const struct subject *x, const char *type) {
  const struct request *r = x->r;
  if (r->coll == NULL) return false;
  bson_t *body = BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(r->coll), "}");
  const bson_t *reply = ask(x, r->db, body);
  return reply != NULL && !strcmp(doc_str(part_at(r->op->arena, reply, "cursor.firstBatch.0"), "type", ""), type);
}

[[nodiscard]] static bool check_distinct(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  const bson_t *filter = part_at(r->op->arena, r->body, "query");
  if (!has_bytes(filter, "$$NOW") || has_bytes(filter, "$literal") || !filter_has_operator(filter, "$expr") ||
      !collection_has_type(x, "collection"))
    return true;
  // MongoDB fails only when it evaluates the filter for a document.
  const bson_t *counted = ask(x, r->db, BCON_NEW("count", BCON_UTF8(r->coll), "limit", BCON_INT32(1)));
  return counted == NULL || doc_i64(counted, "n", 0) == 0 ||
         error_set(err, ERR_VARIABLE_UNAVAILABLE, "The variable '$$NOW' is not available in distinct");
}

[[nodiscard]] static bool check_rename(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  const char *to = doc_str(r->body, "to", ""), *name = strchr(to, '.');
  const char *source = r->coll != NULL ? strchr(r->coll, '.') : NULL;
  if (source != NULL && strcmp(source, ".system.js") == 0)
    return error_set(err, ERR_IllegalOperation, "system.js cannot be renamed");
  if (name == NULL || strncmp(name, ".system.", strlen(".system.")) != 0) return true;
  return namespace_is_internal(to) || error_set(err, ERR_IllegalOperation, "Invalid system namespace: %s", to);
}

[[nodiscard]] static bool check_map_reduce(const struct subject *x, struct error *err) {
  return !collection_has_type(x, "view") ||
         error_set(err, ERR_CommandNotSupportedOnView, "mapReduce on a view is not supported");
}

// --- filters ---

// Returns true if the filter has an $elemMatch, or an empty document or list. MongoDB rewrites such a filter before it
// looks for indexes, so its verdict cannot be predicted.
static bool may_be_rewritten(const bson_t *filter) {
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it) && !BSON_ITER_HOLDS_ARRAY(&it)) continue;
    const bson_t *part = ITER_DOC(&it);
    if (!strcmp(bson_iter_key(&it), "$elemMatch") || may_be_rewritten(part)) return true;
  }
  return bson_empty(filter);
}

// Returns true if the filter or its $and has a condition on the field.
static bool always_constrains(const bson_t *filter, const char *field) {
  bson_t condition;
  for (struct array_reader all = array_at(filter, "$and"); array_next_doc(&all, &condition);)
    if (always_constrains(&condition, field)) return true;
  return doc_has(filter, field);
}

// Returns a document with the fields for which a branch can use an index. MongoDB pushes the filter's other conditions
// into the branch, and they can supply the first field of a compound index.
static const bson_t *usable_fields(struct arena *a, const bson_t *indexes, const bson_t *filter) {
  bson_t spec, key, *fields = arena_bson(a);
  bson_iter_t first;
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    iter_doc(&spec, &it);
    if (!doc_doc(&spec, "key", &key) || !doc_first(&key, &first)) continue;
    if (always_constrains(filter, bson_iter_key(&first)))
      bson_concat(fields, &key);
    else
      doc_append_iter(fields, NULL, &first);
  }
  return fields;
}

// Returns false only if MongoDB certainly has no index for the branch. Nested operators are not analyzed.
static bool has_index_for(const bson_t *usable, const bson_t *branch) {
  for (bson_iter_t field = doc_iter(branch); bson_iter_next(&field);)
    if (bson_iter_key(&field)[0] == '$' || doc_has(usable, bson_iter_key(&field))) return true;
  return has_bytes(usable, "$**");
}

[[nodiscard]] static bool check_branches(const struct subject *x, const struct statement *s, const bson_t *branches,
                                         struct error *err) {
  const char *ns = s->ns;
  struct arena *a = x->r->op->arena;
  bson_t branch, *only_or = arena_bson(a);
  doc_append_array(only_or, "$or", branches);
  if (!filter_has_operator(only_or, "$text") || !namespace_valid(ns, NULL)) return true;
  const bson_t *reply = ask(x, namespace_database(a, ns), BCON_NEW("listIndexes", BCON_UTF8(strchr(ns, '.') + 1)));
  const bson_t *indexes = reply != NULL ? part_at(a, reply, "cursor.firstBatch") : NULL;
  if (indexes == NULL || !has_bytes(indexes, "_fts")) return true;
  const bson_t *usable = usable_fields(a, indexes, s->filter);
  for (bson_iter_t it = doc_iter(branches); bson_iter_next(&it);) {
    iter_doc(&branch, &it);
    if (!has_index_for(usable, &branch))
      return error_set(err, ERR_NoQueryExecutionPlans, "Every branch of an $or that contains $text must have an index");
  }
  return true;
}

// A valid filter has at most one $text, so the search follows only the first condition that contains it.
[[nodiscard]] static bool check_text_in_or(const struct subject *x, const struct statement *s, const bson_t *filter,
                                           struct error *err) {
  bson_t list;
  for (bson_iter_t it = doc_children(filter, "$and"); bson_iter_next(&it);) {
    const bson_t *condition = ITER_DOC(&it);
    if (filter_has_operator(condition, "$text")) return check_text_in_or(x, s, condition, err);
  }
  return !doc_doc(filter, "$or", &list) || check_branches(x, s, &list, err);
}

struct filter_check {
  const struct subject *subject;
  struct error *err;
};

static bool check_filter(void *ctx, const struct statement *s) {
  const struct filter_check *c = ctx;
  return s->method == METHOD_INSERT || !has_bytes(s->filter, "$text") || may_be_rewritten(s->filter) ||
         check_text_in_or(c->subject, s, s->filter, c->err);
}

// Searching the bytes is much cheaper than reading the statements.
static bool may_search_text(const struct request *r) {
  if (!strcmp(r->command->name, "insert")) return false;
  for (size_t i = 0; i < r->message->n_sequences; i++) {
    const struct sequence *s = &r->message->sequences[i];
    if (memmem(s->data, s->len, "$text", sizeof "$text") != NULL) return true;
  }
  return has_bytes(r->body, "$text");
}

[[nodiscard]] static bool check_find(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "projection")); bson_iter_next(&it);) {
    const char *last = strrchr(bson_iter_key(&it), '.');
    if (last != NULL && strcmp(last, ".$") == 0 &&
        filter_has_operator(part_at(r->op->arena, r->body, "filter"), "$where"))
      return error_set(err, ERR_BadValue, "$where is not allowed in this context");
  }
  return true;
}

// --- pipelines ---

static bool has_stage(const bson_t *stages, const char *name) {
  bson_iter_t stage, facet;
  bson_t spec, inner;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it) && first_field(&it, &stage);) {
    const char *here = bson_iter_key(&stage);
    iter_doc(&spec, &stage);
    if (strcmp(here, name) == 0) return true;
    if (strcmp(here, "$lookup") == 0 && doc_doc(&spec, "pipeline", &inner) && has_stage(&inner, name)) return true;
    for (bson_iter_init(&facet, &spec); strcmp(here, "$facet") == 0 && bson_iter_next(&facet);) {
      iter_doc(&inner, &facet);
      if (has_stage(&inner, name)) return true;
    }
  }
  return false;
}

// Returns true if the token refers to the event. The comparison is lenient, because a member's token lacks the shard's
// name, and a token of an earlier release can have another index.
static bool names_event(struct stream_place token, const struct stream_place *event) {
  token.index = event->index;
  token.fragment = event->fragment;
  return place_compare(&token, event) == 0 || place_adds_shard(event, &token) || place_adds_shard(&token, event);
}

// Compares the events of a batch with a token. Returns a negative number while the stream has not passed the token's
// time, 0 if it has the token's event, and a positive number otherwise.
static int compare_batch(struct arena *a, const bson_t *cursor, const struct stream_place *token) {
  struct stream_place at;
  struct error ignored;
  const bson_t *batch = part_at(a, cursor, doc_has(cursor, "firstBatch") ? "firstBatch" : "nextBatch");
  for (bson_iter_t it = doc_iter(batch); bson_iter_next(&it);) {
    const bson_t *event = ITER_DOC(&it);
    if (!place_of_token(a, part_at(a, event, "_id"), &at, &ignored) || names_event(*token, &at)) return 0;
    if (at.ts > token->ts) return 1;
  }
  return place_of_token(a, part_at(a, cursor, "postBatchResumeToken"), &at, &ignored) && at.ts > token->ts ? 1 : -1;
}

// Reads the stream from the token's time, without the client's stages. An undecided search counts as a success.
static bool stream_has_event(const struct subject *x, const bson_t *options, const struct stream_place *token) {
  const struct request *r = x->r;
  struct arena *a = r->op->arena;
  bson_t *spec = arena_bson(a), *body = bson_new();
  bson_copy_to_excluding_noinit(options, spec, "resumeAfter", "startAfter", "fullDocument", "fullDocumentBeforeChange",
                                NULL);
  doc_append_ts(spec, "startAtOperationTime", token->ts);
  doc_append_iter(body, NULL, &r->first);
  BCON_APPEND(body, "pipeline", "[", "{", "$changeStream", BCON_DOCUMENT(spec), "}", "]", "cursor", "{", "}");
  const char *name = r->coll != NULL ? r->coll : "$cmd.aggregate";
  int order = -1;
  int64_t id = 0;
  for (int i = 0; i < TOKEN_SEARCH_BATCHES && order < 0 && (i == 0 || id != 0); i++) {
    if (i > 0) {
      body = BCON_NEW("getMore", BCON_INT64(id), "collection", BCON_UTF8(name), "maxTimeMS", BCON_INT32(50));
    }
    const bson_t *reply = ask(x, r->db, body);
    if (reply == NULL) break;
    id = doc_i64(part_at(a, reply, "cursor"), "id", 0);
    order = compare_batch(a, part_at(a, reply, "cursor"), token);
  }
  if (id != 0) (void)ask(x, r->db, BCON_NEW("killCursors", BCON_UTF8(name), "cursors", "[", BCON_INT64(id), "]"));
  return order <= 0;
}

[[nodiscard]] static bool check_resume_token(const struct subject *x, const bson_t *options, struct error *err) {
  const struct request *r = x->r;
  struct arena *a = r->op->arena;
  struct stream_place place;
  struct error ignored; // the stream itself reports an invalid token
  const bson_t *token = part_at(a, options, doc_has(options, "resumeAfter") ? "resumeAfter" : "startAfter");
  if (bson_empty(token) || !place_of_token(a, token, &place, &ignored)) return true;
  if (!place.event || place.invalidate || place.fragment != 0) return true;
  if (stream_has_event(x, options, &place)) return true;
  bson_t *labels = ARENA_BCON(a, "errorLabels", "[", "NonResumableChangeStreamError", "]");
  error_set(err, ERR_ChangeStreamFatalError, "cannot resume stream; the resume token was not found");
  return error_extra(err, a, labels);
}

[[nodiscard]] static bool check_aggregate(const struct subject *x, struct error *err) {
  const struct request *r = x->r;
  const bson_t *stages = part_at(r->op->arena, r->body, "pipeline");
  if (r->autocommit_given && has_stage(stages, "$unionWith"))
    return error_set(err, ERR_OperationNotSupportedInTransaction, "A transaction cannot use $unionWith");
  if (r->read_level == LEVEL_LINEARIZABLE && (has_stage(stages, "$out") || has_stage(stages, "$merge")))
    return error_set(err, ERR_InvalidOptions, "$out and $merge cannot be used with the read concern 'linearizable'");
  return check_resume_token(x, part_at(r->op->arena, stages, "0.$changeStream"), err);
}

bool request_check(struct dispatcher *d, const struct request *r, const bson_t *transaction_concern,
                   struct error *err) {
  static const struct {
    const char *command;
    bool (*check)(const struct subject *x, struct error *err);
  } checks[] = {
      {"find", check_find},
      {"aggregate", check_aggregate},
      {"distinct", check_distinct},
      {"create", check_creation},
      {"create", check_expiry},
      {"createIndexes", check_creation},
      {"collMod", check_coll_mod},
      {"collMod", check_expiry},
      {"renameCollection", check_rename},
      {"mapReduce", check_map_reduce},
      {"listDatabases", check_list_databases},
  };
  struct subject x = {d, r, transaction_concern};
  if (r->command->flags & CMD_OP_QUERY || client_is_daemon(r)) return true;
  if (r->has_read_concern && !check_provenance(&x, err)) return false;
  for (size_t i = 0; i < sizeof checks / sizeof *checks; i++) {
    if (!strcmp(r->command->name, checks[i].command) && !checks[i].check(&x, err)) return false;
  }
  return !may_search_text(r) || statements_of_request(r, NULL, check_filter, &(struct filter_check){&x, err});
}
