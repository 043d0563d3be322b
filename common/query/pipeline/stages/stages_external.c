// Stages that the caller executes, such as $collStats, whose documents come from the caller's source. This file also
// has $documents, the stages that list sessions, and the unsupported stages.
#include <string.h>

#include "common/query/match/match.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/type_names.h"

// --- $documents: an expression that gives an array of documents ---

struct documents {
  struct expression *expr;
  bson_value_t *list;
  size_t n, next;
  bool evaluated;
};

static bool parse_documents(struct stage_parser *p, struct stage *s, bool *added) {
  struct documents *d = arena_zalloc(p->arena, sizeof *d);
  s->state = d;
  d->expr = expression_parse(p->arena, &s->spec, p->vars, p->err);
  return d->expr != NULL;
}

[[nodiscard]] static bool evaluate_documents(struct stage *s, struct documents *d, struct error *err) {
  bson_value_t v;
  struct arena *a = s->pipeline->arena;
  if (!expression_eval(d->expr, a, arena_bson(a), &v, err)) return false;
  if (!value_is_array(&v)) {
    return error_set(err, 5858203, "$documents stage must be an array of objects: %s", value_text(a, &v));
  }
  size_t n = value_count(&v);
  d->list = arena_alloc(a, n * sizeof *d->list);
  for (bson_iter_t it = value_elements(&v); bson_iter_next(&it); d->n++) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
      return error_set(err, 40228, "an element of $documents must be an object: %s",
                       value_text(a, bson_iter_value(&it)));
    }
    d->list[d->n] = *bson_iter_value(&it);
  }
  d->evaluated = true;
  return true;
}

[[nodiscard]] static bool next_documents(struct stage *s, const bson_t **doc, struct error *err) {
  struct documents *d = s->state;
  if (!d->evaluated && !evaluate_documents(s, d, err)) return false;
  arena_reset(s->scratch);
  *doc = NULL;
  if (d->next == d->n) return true;
  const bson_value_t *v = &d->list[d->next++];
  *doc = arena_bson_view(s->scratch, v->value.v_doc.data, v->value.v_doc.data_len);
  return true;
}

// --- $listSessions, $listLocalSessions: filter the caller's documents by the named users ---

static bool has_type(struct stage_parser *p, const char *path, const bson_iter_t *it, bson_type_t type) {
  return bson_iter_type(it) == type ||
         error_set(p->err, ERR_TypeMismatch, "BSON field '%s.%s' is the wrong type '%s', expected type '%s'", path,
                   bson_iter_key(it), type_name(bson_iter_type(it)), type_name(type));
}

static bool unknown_field(struct stage_parser *p, const char *path, const bson_iter_t *it) {
  return error_set(p->err, ERR_IDLUnknownField, "BSON field '%s.%s' is an unknown field.", path, bson_iter_key(it));
}

// Appends {user, db} in the form "user@db" that the sessions use. Two empty names mean no user, and give null.
static bool add_user(struct stage_parser *p, const char *path, const bson_iter_t *element, bson_t *names) {
  const char *user = NULL, *db = NULL;
  if (!has_type(p, path, element, BSON_TYPE_DOCUMENT)) return false;
  for (bson_iter_t it = iter_children(element); bson_iter_next(&it);) {
    bool is_user = strcmp(bson_iter_key(&it), "user") == 0;
    if (!is_user && strcmp(bson_iter_key(&it), "db") != 0) return unknown_field(p, path, &it);
    if (!has_type(p, path, &it, BSON_TYPE_UTF8)) return false;
    *(is_user ? &user : &db) = bson_iter_utf8(&it, NULL);
  }
  if (!user || !db)
    return error_set(p->err, ERR_IDLFailedToParse, "BSON field '%s.%s' is missing but a required field", path,
                     user ? "db" : "user");
  if (!*user && !*db) return BSON_APPEND_NULL(names, bson_iter_key(element));
  return BSON_APPEND_UTF8(names, bson_iter_key(element), arena_printf(p->arena, "%s@%s", user, db));
}

// Access control (common/auth) ensures that users see only their own sessions without `allUsers`.
static bool parse_sessions(struct stage_parser *p, struct stage *s, bool *added) {
  const char *name = s->type->name, *path = arena_printf(p->arena, "%s.users", name);
  struct budget *budget = p->vars ? variables_budget(p->vars) : NULL;
  bson_t *names = arena_bson(p->arena), *filter = arena_bson(p->arena);
  bson_iter_t user;
  bool all = false;
  if (!value_is_doc(&s->spec))
    return error_set(p->err, ERR_TypeMismatch, "%s options must be specified in an object, but found: %s", name,
                     type_name(s->spec.value_type));
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    bool is_all = strcmp(bson_iter_key(&it), "allUsers") == 0;
    if (!is_all && strcmp(bson_iter_key(&it), "users") != 0) return unknown_field(p, name, &it);
    if (BSON_ITER_HOLDS_NULL(&it)) continue;
    if (!has_type(p, name, &it, is_all ? BSON_TYPE_BOOL : BSON_TYPE_ARRAY)) return false;
    if (is_all) all = bson_iter_bool(&it);
    for (bool more = !is_all && bson_iter_recurse(&it, &user); more && bson_iter_next(&user);)
      if (!budget_spend(budget, 4, p->err) || !add_user(p, path, &user, names)) return false;
  }
  if (bson_empty(names)) return true;
  if (all) return error_set(p->err, ERR_UnsupportedFormat, "%s takes either allUsers or users, not both", name);
  BCON_APPEND(filter, "user.name", "{", "$in", BCON_ARRAY(names), "}");
  s->state = match_parse(p->arena, filter, &(struct match_options){.budget = budget}, p->err);
  return s->state != NULL;
}

[[nodiscard]] static bool next_session(struct stage *s, const bson_t **doc, struct error *err) {
  while (stage_pull(s, doc, err)) {
    if (!*doc || !s->state || match_doc(s->state, *doc)) return true;
    if (!match_ok(s->state, err)) return false;
  }
  return false;
}

// --- $collStats, $indexStats: only their arguments are checked here ---

static bool parse_coll_stats(struct stage_parser *p, struct stage *s, bool *added) {
  static const char *const known[] = {"latencyStats", "storageStats", "count", "queryExecStats"};
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, 5447000, "$collStats must take a nested object but found: $collStats: %s",
                     value_text(p->arena, &s->spec));
  }
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    size_t i = 0;
    while (i < sizeof known / sizeof *known && strcmp(known[i], bson_iter_key(&it)) != 0) i++;
    if (i == sizeof known / sizeof *known) {
      return error_set(p->err, ERR_IDLUnknownField, "BSON field '$collStats.%s' is an unknown field.",
                       bson_iter_key(&it));
    }
    if (BSON_ITER_HOLDS_DOCUMENT(&it)) continue;
    return error_set(p->err, ERR_TypeMismatch,
                     "BSON field '$collStats.%s' is the wrong type '%s', expected type 'object'", known[i],
                     type_name(bson_iter_type(&it)));
  }
  return true;
}

static bool parse_split(struct stage_parser *p, struct stage *s, bool *added) {
  enum { NOT_EMPTY = 7182800 };
  const struct pipeline *pipe = p->pipeline;
  bson_iter_t it;
  if (!value_is_doc(&s->spec) || !value_iter(&s->spec, &it) || bson_iter_next(&it))
    return error_set(p->err, NOT_EMPTY, "%s spec should be an empty object", s->type->name);
  return (pipe->n && strcmp(pipe->stages[0]->type->name, "$changeStream") == 0) ||
         error_set(p->err, ERR_IllegalOperation, "%s can only be used in a $changeStream pipeline", s->type->name);
}

static bool parse_index_stats(struct stage_parser *p, struct stage *s, bool *added) {
  bson_iter_t it;
  return (value_is_doc(&s->spec) && value_iter(&s->spec, &it) && !bson_iter_next(&it)) ||
         error_set(p->err, 28803, "The $indexStats stage specification must be an empty object");
}

static bool parse_plan_cache_stats(struct stage_parser *p, struct stage *s, bool *added) {
  if (!value_is_doc(&s->spec))
    return error_set(p->err, ERR_FailedToParse, "$planCacheStats value must be an object. Found: %s",
                     type_name(s->spec.value_type));
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "allHosts") != 0)
      return error_set(p->err, ERR_FailedToParse,
                       "$planCacheStats parameters object may contain only 'allHosts' field. Found: %s",
                       bson_iter_key(&it));
    if (!BSON_ITER_HOLDS_BOOL(&it))
      return error_set(p->err, ERR_FailedToParse, "$planCacheStats allHosts must be a boolean");
  }
  return true;
}

// Fails with the code of a MongoDB server without Atlas Search, because programs detect the feature by that code.
static bool refuse_search(struct stage_parser *p, struct stage *s, bool *added) {
  return error_set(p->err, ERR_SearchNotEnabled, "%s is not supported: it needs MongoDB Atlas", s->type->name);
}

const struct stage_type STAGES_EXTERNAL[] = {
    {"$documents", parse_documents, next_documents, .placement = PLACE_MERGER, .initial = true, .on_router = true},
    {"$currentOp", .initial = true, .on_router = true},
    {"$shardedDataDistribution", .initial = true, .on_router = true},
    {"$listClusterCatalog", .initial = true, .on_router = true},
    {"$listLocalSessions", parse_sessions, next_session, .initial = true, .on_router = true},
    {"$listSessions", parse_sessions, next_session, .initial = true},
    {"$collStats", parse_coll_stats, .initial = true},
    {"$indexStats", parse_index_stats, .initial = true},
    {"$planCacheStats", parse_plan_cache_stats, .initial = true},
    {"$changeStream", .initial = true, .on_router = true},
    // The code that returns the events to the client performs the split.
    {"$changeStreamSplitLargeEvent", parse_split, .placement = PLACE_MERGER},
    {"$listSampledQueries", .initial = true, .on_router = true},
    {"$listSearchIndexes", refuse_search},
    {"$queryStats", .initial = true, .on_router = true},
    {"$querySettings", .refused = true},
    {"$listCachedAndActiveUsers", .refused = true},
    {"$listCatalog", .refused = true},
    {"$operationMetrics", .refused = true},
    {"$rankFusion", .refused = true},
    {"$searchBeta", refuse_search},
    {"$search", refuse_search},
    {"$searchMeta", refuse_search},
    {"$vectorSearch", refuse_search},
    {NULL},
};
