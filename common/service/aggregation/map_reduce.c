// mapReduce as a pipeline: $match, $sort, $limit, map, $unwind, $group by reduce, finalize, $out or $merge.
#include "common/service/aggregation/map_reduce.h"

#include "common/base/string_list.h"
#include "common/bson/doc_array.h"
#include "common/query/script/script.h"
#include "common/query/values.h"
#include "common/service/aggregation/stored_functions.h"

struct job {
  struct arena *arena;
  const bson_t *command, *scope;
  const char *map, *reduce, *finalize; // finalize may be NULL
  const char *action;                  // "replace", "merge", "reduce"; NULL: inline
  const char *db, *collection;         // the output's namespace; if db is NULL, the command's database is used
  struct bson_array stages;
};

// --- reading the command ---

[[nodiscard]] static bool read_function(struct job *j, const char *name, const char **out, struct error *err) {
  bson_value_t v;
  struct script s;
  if (!doc_value(j->command, name, &v) || value_is_nullish(&v))
    return out == &j->finalize || error_set(err, ERR_IDLFailedToParse, "mapReduce needs '%s'", name);
  if (!script_of(j->arena, &v, &s) || s.scope)
    return error_set(err, ERR_BadValue, "'%s' must be a string or code", name);
  *out = arena_strndup(j->arena, s.code.value.v_utf8.str, s.code.value.v_utf8.len);
  return true;
}

[[nodiscard]] static bool read_out_field(struct job *j, const char *name, const bson_value_t *v, struct error *err) {
  bool action = !j->action && string_in_list(name, (const char *[]){"replace", "merge", "reduce", NULL});
  // These obsolete options are accepted only with the value true.
  if (string_in_list(name, (const char *[]){"sharded", "nonAtomic", NULL}))
    return (v->value_type == BSON_TYPE_BOOL && v->value.v_bool) ||
           error_set(err, ERR_BadValue, "'out.%s' can only be true", name);
  if (!action && strcmp(name, "db") != 0) return error_set(err, ERR_BadValue, "'out' cannot have '%s' here", name);
  if (!value_is_string(v)) return error_set(err, ERR_BadValue, "'out.%s' must be a string", name);
  if (action) j->action = name;
  *(action ? &j->collection : &j->db) = v->value.v_utf8.str;
  return true;
}

[[nodiscard]] static bool read_out(struct job *j, struct error *err) {
  bson_t out;
  j->collection = doc_str(j->command, "out", NULL);
  if (j->collection) {
    j->action = "replace";
    return true;
  }
  if (!doc_doc(j->command, "out", &out)) return error_set(err, ERR_BadValue, "'out' must be a string or an object");
  if (doc_has(&out, "inline")) {
    if (bson_count_keys(&out) > 1)
      return error_set(err, ERR_InvalidOptions, "'inline' must be the only field of 'out'");
    return doc_double(&out, "inline", 0) == 1 || error_set(err, ERR_BadValue, "'out.inline' can only be 1");
  }
  for (bson_iter_t it = doc_iter(&out); bson_iter_next(&it);) {
    if (!read_out_field(j, bson_iter_key(&it), bson_iter_value(&it), err)) return false;
  }
  if (j->action && !strcmp(j->action, "replace") && doc_has(&out, "sharded"))
    return error_set(err, ERR_InvalidOptions, "'out.sharded' cannot be combined with the 'replace' output mode");
  return j->action || error_set(err, ERR_BadValue, "'out' needs 'inline', 'replace', 'merge' or 'reduce'");
}

[[nodiscard]] static bool read_job(struct job *j, const char *db, struct error *err) {
  bson_value_t scope;
  if (!script_enabled())
    return error_set(err, ERR_BadValue, "JavaScript is switched off on this server (--noscripting)");
  if (!read_function(j, "map", &j->map, err) || !read_function(j, "reduce", &j->reduce, err) ||
      !read_function(j, "finalize", &j->finalize, err) || !read_out(j, err))
    return false;
  if (j->action && !*j->collection) return error_set(err, ERR_InvalidNamespace, "'out' names no collection");
  if (j->db && strcmp(j->db, db) != 0 && string_in_list(j->db, (const char *[]){"admin", "config", "local", NULL}))
    return error_set(err, ERR_CommandNotSupported, "mapReduce cannot write into the database %s", j->db);
  j->scope = arena_bson(j->arena);
  if (!doc_value(j->command, "scope", &scope) || value_is_nullish(&scope)) return true;
  if (!value_is_doc(&scope)) return error_set(err, ERR_BadValue, "'scope' must be an object");
  j->scope = arena_bson_view(j->arena, scope.value.v_doc.data, scope.value.v_doc.data_len);
  return true;
}

// --- the pipeline ---

#define CODE(j, function) BCON_CODEWSCOPE((j)->function, (bson_t *)(j)->scope)

// Appends the stage and frees it.
static void add(struct bson_array *stages, bson_t *stage) {
  bson_array_add(stages, stage);
  bson_destroy(stage);
}

static void add_given(struct job *j, const char *field, const char *stage) {
  bson_iter_t it;
  if (doc_get(j->command, field, &it) && !BSON_ITER_HOLDS_NULL(&it))
    add(&j->stages, BCON_NEW(BCON_UTF8(stage), BCON_ITER(&it)));
}

static void add_finalize(const struct job *j, struct bson_array *stages) {
  if (!j->finalize) return;
  add(stages, BCON_NEW("$project", "{", "value", "{", "$_jsCall", "[", CODE(j, finalize), "[", "$_id", "$value", "]",
                       "]", "}", "}"));
}

static void add_output(struct job *j, const char *db) {
  bson_t *into = arena_bson(j->arena);
  struct bson_array again = {.bson = arena_bson(j->arena)};
  BSON_APPEND_UTF8(into, "db", j->db ? j->db : db);
  BSON_APPEND_UTF8(into, "coll", j->collection);
  if (!strcmp(j->action, "replace")) {
    add(&j->stages, BCON_NEW("$out", BCON_DOCUMENT(into)));
  } else if (!strcmp(j->action, "merge")) {
    add(&j->stages, BCON_NEW("$merge", "{", "into", BCON_DOCUMENT(into), "on", "_id", "whenMatched", "replace", "}"));
  } else {
    add(&again, BCON_NEW("$project", "{", "value", "{", "$_jsCall", "[", CODE(j, reduce), "[", "$_id", "[", "$value",
                         "$$new.value", "]", "]", "]", "}", "}"));
    add_finalize(j, &again);
    add(&j->stages,
        BCON_NEW("$merge", "{", "into", BCON_DOCUMENT(into), "on", "_id", "whenMatched", BCON_ARRAY(again.bson), "}"));
  }
}

static void add_stages(struct job *j, const char *db) {
  j->stages = (struct bson_array){.bson = arena_bson(j->arena)};
  add_given(j, "query", "$match");
  add_given(j, "sort", "$sort");
  add_given(j, "limit", "$limit");
  add(&j->stages, BCON_NEW("$project", "{", "emits", "{", "$_jsMap", "[", CODE(j, map), "$$ROOT", "]", "}", "}"));
  add(&j->stages, BCON_NEW("$unwind", "$emits"));
  add(&j->stages, BCON_NEW("$group", "{", "_id", "$emits.k", "value", "{", "$_jsReduce", "{", "merge", CODE(j, reduce),
                           "accumulateArgs", "$emits.v", "}", "}", "}"));
  add_finalize(j, &j->stages);
  if (j->action)
    add_output(j, db);
  else // Inline results are returned in one document, because the reply of mapReduce has no cursor.
    add(&j->stages, BCON_NEW("$group", "{", "_id", BCON_NULL, "results", "{", "$push", "$$ROOT", "}", "}"));
}

static bson_t *as_aggregate(struct job *j, const char *db) {
  static const char *const kept[] = {
      "collation", "bypassDocumentValidation", "readConcern", "$readPreference", "lsid", "maxTimeMS", "comment", NULL};
  bson_iter_t it;
  if (!doc_first(j->command, &it)) return NULL;
  add_stages(j, db);
  bson_t *body =
      ARENA_BCON(j->arena, "aggregate", BCON_ITER(&it), "pipeline", BCON_ARRAY(j->stages.bson), "cursor", "{", "}");
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (string_in_list(name, kept) || (j->action && !strcmp(name, "writeConcern"))) doc_append_iter(body, NULL, &it);
  }
  return body;
}

// --- running ---

static void append_result(const struct job *j, const bson_t *answer, bson_t *reply) {
  bson_iter_t it, found;
  if (j->db)
    BCON_APPEND(reply, "result", "{", "db", BCON_UTF8(j->db), "collection", BCON_UTF8(j->collection), "}");
  else if (j->action)
    BSON_APPEND_UTF8(reply, "result", j->collection);
  else if (bson_iter_init(&it, answer) && bson_iter_find_descendant(&it, "cursor.firstBatch.0.results", &found))
    doc_append_iter(reply, NULL, &found);
  else
    doc_append_array(reply, "results", arena_bson(j->arena));
  doc_append_field(reply, NULL, answer, "writeConcernError");
}

// The stored functions travel in the scope, so that every daemon that takes part has them. As in MongoDB, they replace
// variables of the same name.
[[nodiscard]] static bool add_stored_functions(struct job *j, struct dispatcher *d, struct request *r,
                                               struct error *err) {
  bson_t *scope = doc_clone(j->arena, j->scope);
  j->scope = scope;
  return stored_functions_read(d, r->op, r->db, scope, err);
}

bool map_reduce_run(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err) {
  struct job j = {.arena = r->op->arena, .command = r->body};
  bson_t *answer = arena_bson(j.arena);
  if (!request_needs_collection(r, err) || !read_job(&j, r->db, err) || !add_stored_functions(&j, d, r, err))
    return false;
  const bson_t *body = as_aggregate(&j, r->db);
  if (!body || !dispatch_local(d, r->op, r->db, body, answer, err)) return false;
  append_result(&j, answer, reply);
  return true;
}

bool map_reduce_explained(struct dispatcher *d, struct request *r, struct error *err) {
  bson_t explained;
  bson_iter_t it;
  if (!doc_doc(r->body, "explain", &explained) || !doc_first(&explained, &it) ||
      !string_in_list(bson_iter_key(&it), (const char *[]){"mapReduce", "mapreduce", NULL}))
    return true;
  struct job j = {.arena = r->op->arena, .command = &explained};
  if (!read_job(&j, r->db, err) || !add_stored_functions(&j, d, r, err)) return false;
  bson_t *aggregate = as_aggregate(&j, r->db), *body = arena_bson(j.arena);
  if (!aggregate) return false;
  BSON_APPEND_DOCUMENT(body, "explain", aggregate);
  bson_copy_to_excluding_noinit(r->body, body, "explain", NULL);
  r->body = body;
  return doc_get(body, "explain", &r->first);
}
