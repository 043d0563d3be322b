// Strict mode: the requests that shardlet accepts as an extension and MongoDB 8.0 rejects, as far as a router can
// recognize them. Each error has MongoDB's code.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/requests/rejection.h"
#include "common/service/streams/resume_token.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/testing/internal.h"
#include "mongos/transactions/transaction.h"

enum {
  ERR_VARIABLE_UNAVAILABLE = 51144,
  ERR_TOO_FEW_KEY_VALUES = 4952606,
  RESHARDING_CHUNKS = 90,
  ANALYSIS_RANGES = 100,
  TOKEN_SEARCH_BATCHES = 20,
};

static bool has_bytes(const bson_t *doc, const char *text) {
  return memmem(bson_get_data(doc), doc->len, text, strlen(text) + 1) != NULL;
}

// Searches a filter, including its $and, $or and $nor, for a top-level operator.
static bool filter_has(const bson_t *filter, const char *name) {
  bson_iter_t it, each;
  bson_t branch;
  for (bson_iter_init(&it, filter); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), name) == 0) return true;
    if (bson_iter_key(&it)[0] != '$' || !BSON_ITER_HOLDS_ARRAY(&it)) continue;
    for (bson_iter_recurse(&it, &each); bson_iter_next(&each);) {
      iter_doc(&branch, &each);
      if (filter_has(&branch, name)) return true;
    }
  }
  return false;
}

static bool where_not_allowed(struct error *err) {
  return error_set(err, ERR_BadValue, "$where is not allowed in this context");
}

// --- options ---

static bool check_provenance(struct request *r, struct error *err) {
  static const char known[] =
      " clientSupplied implicitDefault customDefault getLastErrorDefaults internalWriteDefault ";
  const bson_t *concern = part_at(r->op->arena, r->sent, "readConcern");
  const char *given = doc_str(concern, "provenance", NULL);
  if (!doc_has(concern, "provenance")) return true;
  if (given == NULL) return error_set(err, ERR_TypeMismatch, "BSON field 'readConcern.provenance' must be a string");
  return strstr(known, arena_printf(r->op->arena, " %s ", given)) != NULL ||
         error_set(err, ERR_BadValue, "'%s' is not a valid value of 'readConcern.provenance'", given);
}

static bool check_creation(struct request *r, struct error *err) {
  const bson_t *concern = r->transaction != NULL ? r->transaction->read_concern : NULL;
  return concern == NULL || strcmp(doc_str(concern, "level", "local"), "local") == 0 ||
         error_set(err, ERR_InvalidOptions, "%s needs the read concern 'local' in a transaction", r->name);
}

static bool check_list_databases(struct request *r, struct error *err) {
  bson_iter_t it;
  return !doc_get(r->body, "authorizedDatabases", &it) || !iter_is_number(&it) ||
         error_set(err, ERR_TypeMismatch, "BSON field 'listDatabases.authorizedDatabases' must be a boolean");
}

static bool check_coll_mod(struct request *r, struct error *err) {
  return doc_i64(r->body, "cappedSize", 0) <= INT64_C(1) << 50 ||
         error_set(err, ERR_BadValue, "BSON field 'cappedSize' value must be <= 1125899906842624");
}

static bool check_distinct(struct request *r, struct error *err) {
  const bson_t *filter = part_at(r->op->arena, r->body, "query");
  return !has_bytes(filter, "$$NOW") || !filter_has(filter, "$expr") ||
         error_set(err, ERR_VARIABLE_UNAVAILABLE, "The variable '$$NOW' is not available in distinct");
}

static bool check_rename(struct request *r, struct error *err) {
  const char *to = doc_str(r->body, "to", ""), *name = strchr(to, '.');
  const char *source = r->coll != NULL ? strchr(r->coll, '.') : NULL;
  if (source != NULL && strcmp(source, ".system.js") == 0)
    return error_set(err, ERR_IllegalOperation, "system.js cannot be renamed");
  if (name == NULL || strncmp(name, ".system.", strlen(".system.")) != 0) return true;
  return namespace_is_internal(to) || error_set(err, ERR_IllegalOperation, "Invalid system namespace: %s", to);
}

static bool check_map_reduce(struct request *r, struct error *err) {
  struct error ignored; // the command reports its own errors
  if (r->coll == NULL) return true;
  bson_t *body = BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(r->coll), "}");
  const bson_t *reply = own_command(r->op, router_of(r), r->db, body, &ignored);
  return reply == NULL ||
         strcmp(doc_str(part_at(r->op->arena, reply, "cursor.firstBatch.0"), "type", ""), "view") != 0 ||
         error_set(err, ERR_CommandNotSupportedOnView, "mapReduce on a view is not supported");
}

// --- filters ---

static bool has_index_for(const bson_t *indexes, const bson_t *branch) {
  bson_iter_t field, it, first;
  bson_t spec, key;
  for (bson_iter_init(&field, branch); bson_iter_next(&field);) {
    if (bson_iter_key(&field)[0] == '$') return true; // nested operators are not analyzed
    for (bson_iter_init(&it, indexes); bson_iter_next(&it);) {
      iter_doc(&spec, &it);
      if (!doc_doc(&spec, "key", &key) || !bson_iter_init(&first, &key) || !bson_iter_next(&first)) continue;
      if (strcmp(bson_iter_key(&first), bson_iter_key(&field)) == 0 || strstr(bson_iter_key(&first), "$**"))
        return true;
    }
  }
  return false;
}

static bool check_text_in_or(struct request *r, const struct statement *s, struct error *err) {
  bson_t branches, branch;
  bson_iter_t it;
  bson_t *only_or = arena_bson(r->op->arena);
  if (!doc_doc(s->filter, "$or", &branches)) return true;
  doc_append_array(only_or, "$or", &branches);
  const bson_t *indexes = filter_has(only_or, "$text") ? collection_indexes(r->op, router_of(r), s->ns) : NULL;
  if (indexes == NULL || !has_bytes(indexes, "_fts")) return true;
  for (bson_iter_init(&it, &branches); bson_iter_next(&it);) {
    iter_doc(&branch, &it);
    if (!has_index_for(indexes, &branch))
      return error_set(err, ERR_NoQueryExecutionPlans, "Every branch of an $or that contains $text must have an index");
  }
  return true;
}

// MongoDB finds the document of a single write without the shard key by an aggregation, which cannot run $where.
static bool check_where_in_write(struct request *r, const struct statement *s, struct error *err) {
  struct placement p;
  bson_value_t id;
  if (s->method < METHOD_INSERT || s->method == METHOD_UPDATE_MANY || s->method == METHOD_DELETE_MANY) return true;
  if (!filter_has(s->filter, "$where")) return true;
  if (s->method != METHOD_FIND_AND_MODIFY && filter_equality(s->filter, "_id", &id)) return true;
  if (!placement_get(r->op, router_of(r), s->ns, false, &p, err)) return false;
  if (!placement_sharded(&p) || statement_reach(s, &p) != REACH_NO_KEY) return true;
  rejections_note(r->op, REJECTION_WHERE);
  return where_not_allowed(err);
}

struct filter_check {
  struct request *r;
  struct error *err;
};

static bool check_filter(void *ctx, const struct statement *s) {
  const struct filter_check *x = ctx;
  if (s->method == METHOD_INSERT || memchr(bson_get_data(s->filter), '$', s->filter->len) == NULL) return true;
  return check_text_in_or(x->r, s, x->err) && check_where_in_write(x->r, s, x->err);
}

static bool check_find(struct request *r, struct error *err) {
  bson_iter_t it;
  for (bson_iter_init(&it, part_at(r->op->arena, r->body, "projection")); bson_iter_next(&it);) {
    const char *last = strrchr(bson_iter_key(&it), '.');
    if (last != NULL && strcmp(last, ".$") == 0 && filter_has(part_at(r->op->arena, r->body, "filter"), "$where"))
      return where_not_allowed(err);
  }
  return true;
}

// --- pipelines ---

static bool has_stage(const bson_t *stages, const char *name) {
  bson_iter_t it, stage, facet;
  bson_t spec, inner;
  for (bson_iter_init(&it, stages); bson_iter_next(&it) && first_field(&it, &stage);) {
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

// Compares the events of a batch with a token. Returns a negative number while the stream has not reached the token, 0
// if it has the token's event, and a positive number if it has passed the token.
static int compare_batch(struct arena *a, const bson_t *cursor, const char *token) {
  bson_iter_t it;
  bson_t event;
  const bson_t *batch = part_at(a, cursor, doc_has(cursor, "firstBatch") ? "firstBatch" : "nextBatch");
  for (bson_iter_init(&it, batch); bson_iter_next(&it);) {
    iter_doc(&event, &it);
    int order = strcmp(doc_str(part_at(a, &event, "_id"), "_data", ""), token);
    if (order >= 0) return order;
  }
  return strcmp(doc_str(part_at(a, cursor, "postBatchResumeToken"), "_data", ""), token);
}

// Reads the stream from the token's time, without the client's stages. An undecided search counts as a success.
static bool stream_has_event(struct request *r, const bson_t *options, uint64_t time, const char *token) {
  struct arena *a = r->op->arena;
  struct error ignored;
  bson_t *spec = arena_bson(a), *body = bson_new();
  bson_copy_to_excluding_noinit(options, spec, "resumeAfter", "startAfter", "fullDocument", "fullDocumentBeforeChange",
                                NULL);
  doc_append_ts(spec, "startAtOperationTime", time);
  doc_append_iter(body, NULL, &r->first);
  BCON_APPEND(body, "pipeline", "[", "{", "$changeStream", BCON_DOCUMENT(spec), "}", "]", "cursor", "{", "}");
  int order = -1;
  int64_t id = 0;
  for (int i = 0; i < TOKEN_SEARCH_BATCHES && order < 0 && (i == 0 || id != 0); i++) {
    if (i > 0) {
      body = BCON_NEW("getMore", BCON_INT64(id), "collection", BCON_UTF8(r->coll != NULL ? r->coll : "$cmd.aggregate"),
                      "maxTimeMS", BCON_INT32(50));
    }
    const bson_t *reply = own_command(r->op, router_of(r), r->db, body, &ignored);
    if (reply == NULL) break;
    id = doc_i64(part_at(a, reply, "cursor"), "id", 0);
    order = compare_batch(a, part_at(a, reply, "cursor"), token);
  }
  if (id != 0) (void)cursor_kill(router_of(r), id);
  return order <= 0;
}

static bool check_resume_token(struct request *r, const bson_t *options, struct error *err) {
  struct arena *a = r->op->arena;
  struct stream_place place;
  struct error ignored; // the stream itself reports an invalid token
  const bson_t *token = part_at(a, options, doc_has(options, "resumeAfter") ? "resumeAfter" : "startAfter");
  if (bson_empty(token) || !place_of_token(a, token, &place, &ignored)) return true;
  if (!place.event || place.invalidate || place.fragment != 0) return true;
  if (stream_has_event(r, options, place.ts, doc_str(token, "_data", ""))) return true;
  bson_t *labels = arena_bson(a);
  BCON_APPEND(labels, "errorLabels", "[", "NonResumableChangeStreamError", "]");
  error_set(err, ERR_ChangeStreamFatalError, "cannot resume stream; the resume token was not found");
  return error_extra(err, a, labels);
}

static bool check_aggregate(struct request *r, struct error *err) {
  const bson_t *stages = part_at(r->op->arena, r->body, "pipeline");
  if (r->autocommit_given && has_stage(stages, "$unionWith"))
    return error_set(err, ERR_OperationNotSupportedInTransaction, "A transaction cannot use $unionWith");
  if (r->read_level == LEVEL_LINEARIZABLE && (has_stage(stages, "$out") || has_stage(stages, "$merge")))
    return error_set(err, ERR_InvalidOptions, "$out and $merge cannot be used with the read concern 'linearizable'");
  return check_resume_token(r, part_at(r->op->arena, stages, "0.$changeStream"), err);
}

// --- new shard keys ---

// An empty collection passes, and so does one that cannot be read, because the command reports its own errors.
static bool check_key_values(struct request *r, int64_t needed, struct error *err) {
  struct arena *a = r->op->arena;
  struct error ignored;
  struct bson_array fields = {.bson = arena_bson(a)};
  struct shard_key key;
  if (!shard_key_parse(a, part_at(a, r->body, "key"), &key, &ignored)) return true;
  for (size_t i = 0; i < key.n; i++) bson_array_add_str(&fields, arena_printf(a, "$%s", key.paths[i]));
  bson_t *body = BCON_NEW("aggregate", BCON_UTF8(collection_name(r->coll)), "cursor", "{", "}");
  BCON_APPEND(body, "pipeline", "[", "{", "$group", "{", "_id", BCON_ARRAY(fields.bson), "}", "}", "{", "$count", "n",
              "}", "]");
  const bson_t *reply = command_on(r->op, router_of(r), r->coll, body, &ignored);
  int64_t n = reply != NULL ? doc_i64(part_at(a, reply, "cursor.firstBatch.0"), "n", 0) : 0;
  return n == 0 || n >= needed ||
         error_set(err, ERR_TOO_FEW_KEY_VALUES, "The shard key has %d distinct values, which is too few for %d chunks",
                   (int)n, (int)needed);
}

static bool check_resharding(struct request *r, struct error *err) {
  struct placement p;
  if (r->coll == NULL || !namespace_valid(r->coll, NULL) || doc_has(r->body, "shardDistribution")) return true;
  if (!placement_get(r->op, router_of(r), r->coll, false, &p, err)) return false;
  bool unchanged = placement_sharded(&p) && !doc_bool(r->body, "forceRedistribution", false) &&
                   shard_key_equal_patterns(p.routing->collection.key, part_at(r->op->arena, r->body, "key"));
  return !placement_sharded(&p) || unchanged || doc_has(r->body, "numInitialChunks") ||
         check_key_values(r, RESHARDING_CHUNKS, err);
}

static bool check_analysis(struct request *r, struct error *err) {
  struct arena *a = r->op->arena;
  struct shard_key key;
  struct error ignored;
  if (r->coll == NULL || !namespace_valid(r->coll, NULL)) return true;
  if (doc_bool(r->body, "readWriteDistribution", true)) return check_key_values(r, ANALYSIS_RANGES, err);
  const bson_t *indexes = collection_indexes(r->op, router_of(r), r->coll);
  if (bson_empty(indexes) || !shard_key_parse(a, part_at(a, r->body, "key"), &key, &ignored)) return true;
  bson_iter_t it;
  bson_t spec;
  for (bson_iter_init(&it, indexes); bson_iter_next(&it);) {
    iter_doc(&spec, &it);
    if (shard_key_keeps_unique(&key, part_at(a, &spec, "key"))) return true; // the index starts with the key's fields
  }
  return error_set(err, ERR_IllegalOperation, "Cannot analyze a shard key that has no supporting index");
}

bool extensions_reject(struct request *r, struct error *err) {
  static const struct {
    const char *command;
    bool (*check)(struct request *r, struct error *err);
  } checks[] = {
      {"find", check_find},
      {"aggregate", check_aggregate},
      {"distinct", check_distinct},
      {"create", check_creation},
      {"createIndexes", check_creation},
      {"collMod", check_coll_mod},
      {"renameCollection", check_rename},
      {"mapReduce", check_map_reduce},
      {"listDatabases", check_list_databases},
      {"reshardCollection", check_resharding},
      {"analyzeShardKey", check_analysis},
  };
  if (r->has_read_concern && !check_provenance(r, err)) return false;
  for (size_t i = 0; i < sizeof checks / sizeof *checks; i++) {
    if (is_command(r, checks[i].command) && !checks[i].check(r, err)) return false;
  }
  return is_command(r, "insert") || statements_each(r, check_filter, &(struct filter_check){r, err});
}
