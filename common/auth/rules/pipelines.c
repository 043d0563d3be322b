// The privileges that the stages of a pipeline require. Only the cluster's daemons may use a stage that is not listed
// here.
#include <string.h>

#include "common/auth/rules/rules.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/query/pipeline/pipeline.h"

// A stage and its context in the pipeline.
struct step {
  bson_t stage, spec; // {$name: spec}; `spec` is empty here if it is not a document
  const char *name;
  const char *source; // the pipeline's collection, or its database
  bool leads;         // the first stage of the request itself, whose results can be narrowed to the user's own
};

static bool check_stages(struct check *c, const bson_t *stages, const char *source, bool outermost);

// --- other collections ---

static bool check_lookup(struct check *c, const struct step *s) {
  return check_reading(c, &s->spec, "from");
}

static bool check_union(struct check *c, const struct step *s) {
  return bson_empty(&s->spec) ? check_reading(c, &s->stage, s->name) : check_reading(c, &s->spec, "coll");
}

static bool check_facet(struct check *c, const struct step *s) {
  for (bson_iter_t it = doc_iter(&s->spec); bson_iter_next(&it);) {
    const bson_t *stages = ITER_DOC(&it);
    if (!check_stages(c, stages, s->source, false)) return false;
  }
  return true;
}

// Returns the resource that a field names as "collection" or as {db, coll}.
static const char *named_collection(struct check *c, const bson_t *doc, const char *field) {
  bson_t names;
  if (!doc_doc(doc, field, &names)) return collection_resource(c, c->r->db, name_in(c, doc, field, NULL));
  if (!fields_differ(c, &names)) return NULL;
  return collection_resource(c, name_in(c, &names, "db", c->r->db), name_in(c, &names, "coll", NULL));
}

static bool check_out(struct check *c, const struct step *s) {
  return need_to_write(c, named_collection(c, &s->stage, s->name), "insert remove");
}

static bool check_merge(struct check *c, const struct step *s) {
  const char *to =
      bson_empty(&s->spec) ? named_collection(c, &s->stage, s->name) : named_collection(c, &s->spec, "into");
  if (!strcmp(doc_str(&s->spec, "whenMatched", ""), "fail")) return need_to_write(c, to, "insert");
  bool inserts = !strcmp(doc_str(&s->spec, "whenNotMatched", "insert"), "insert");
  return need_to_write(c, to, inserts ? "insert update" : "update");
}

// --- stages that make their own documents ---

static bool check_change_stream(struct check *c, const struct step *s) {
  bool all = doc_bool(&s->spec, "allChangesForCluster", false);
  return need(c, all ? RESOURCE_DATABASES : s->source, "find changeStream");
}

static bool check_catalog(struct check *c, const struct step *s) {
  if (may(c, RESOURCE_CLUSTER, "listClusterCatalog") || !strcmp(c->r->db, "admin"))
    return need(c, RESOURCE_CLUSTER, "listClusterCatalog");
  return need(c, namespace_resource(c, c->r->db), "listCollections");
}

// Inserts a $match after the request's first stage.
static bool narrow(struct check *c, const bson_t *filter) {
  bson_t stages;
  struct bson_array narrowed = {.bson = arena_bson(c->arena)};
  (void)doc_doc(c->body, "pipeline", &stages);
  for (bson_iter_t it = doc_iter(&stages); bson_iter_next(&it);) {
    bson_array_add_iter(&narrowed, &it);
    if (narrowed.n == 1)
      BCON_APPEND(narrowed.bson, BCON_UTF8(bson_array_next_key(&narrowed)), "{", "$match",
                  BCON_DOCUMENT((bson_t *)filter), "}");
  }
  replace_field(c, "pipeline", value_array(narrowed.bson));
  return true;
}

static bool check_operations(struct check *c, const struct step *s) {
  bool own = s->leads && !doc_bool(&s->spec, "allUsers", false);
  bool here = !c->hooks->routes || doc_bool(&s->spec, "localOps", false);
  return ((own && here) || need(c, RESOURCE_CLUSTER, "inprog")) && (!own || narrow(c, own_operations_filter(c)));
}

static bool names_other_users(const struct check *c, const bson_t *spec) {
  for (bson_iter_t it = doc_children(spec, "users"); bson_iter_next(&it);) {
    const bson_t *named = ITER_DOC(&it);
    if (strcmp(doc_str(named, "user", ""), c->r->user->user) != 0 ||
        strcmp(doc_str(named, "db", ""), c->r->user->db) != 0)
      return true;
  }
  return false;
}

static bool check_listed_sessions(struct check *c, const struct step *s) {
  bool own = s->leads && !doc_bool(&s->spec, "allUsers", false) && !names_other_users(c, &s->spec);
  return own ? narrow(c, own_sessions_filter(c, "_id.id")) : need(c, RESOURCE_CLUSTER, "listSessions");
}

static const struct stage_rule {
  const char *name;
  bool (*check)(struct check *c, const struct step *s);
  const char *on_source, *on_cluster; // the actions required on the source and on the cluster
  bool describes;                     // it describes its collection without reading the documents
} rules[] = {
    {"$lookup", check_lookup},
    {"$graphLookup", check_lookup},
    {"$unionWith", check_union},
    {"$facet", check_facet},
    {"$out", check_out},
    {"$merge", check_merge},
    {"$changeStream", check_change_stream},
    {"$currentOp", check_operations},
    {"$listLocalSessions", check_listed_sessions},
    {"$listSessions", check_listed_sessions, .describes = true},
    {"$listClusterCatalog", check_catalog},
    {"$collStats", .on_source = "collStats", .describes = true},
    {"$indexStats", .on_source = "indexStats", .describes = true},
    {"$planCacheStats", .on_source = "planCacheRead", .describes = true},
    {"$listSearchIndexes", .on_source = "listSearchIndexes", .describes = true},
    {"$shardedDataDistribution", .on_cluster = "shardedDataDistribution"},
    {"$listSampledQueries", .on_cluster = "listSampledQueries"},
    {"$queryStats", .on_cluster = "queryStatsRead"},
    {"$querySettings", .on_cluster = "querySettings"},
    {0},
};

// The stages that read only their input, and therefore need no privilege of their own.
static const char *const plain_stages[] = {"$match",
                                           "$project",
                                           "$group",
                                           "$sort",
                                           "$limit",
                                           "$skip",
                                           "$addFields",
                                           "$set",
                                           "$unset",
                                           "$unwind",
                                           "$count",
                                           "$replaceRoot",
                                           "$replaceWith",
                                           "$sortByCount",
                                           "$bucket",
                                           "$bucketAuto",
                                           "$densify",
                                           "$fill",
                                           "$geoNear",
                                           "$redact",
                                           "$sample",
                                           "$setWindowFields",
                                           "$documents",
                                           "$search",
                                           "$searchMeta",
                                           "$vectorSearch",
                                           "$changeStreamSplitLargeEvent"};

static const struct stage_rule *rule_of_stage(const char *name) {
  const struct stage_rule *rule = rules;
  while (rule->name && strcmp(rule->name, name) != 0) rule++;
  return rule;
}

static bool check_step(struct check *c, const struct step *s) {
  for (size_t i = 0; i < sizeof plain_stages / sizeof *plain_stages; i++)
    if (!strcmp(s->name, plain_stages[i])) return true;
  const struct stage_rule *rule = rule_of_stage(s->name);
  if (!pipeline_knows_stage(s->name))
    return error_set(c->err, 40324, "Unrecognized pipeline stage name: '%s'", s->name);
  if (!rule->name) return need_membership(c, s->name);
  for (bson_iter_t it = doc_iter(&s->spec); bson_iter_next(&it);)
    if (*bson_iter_key(&it) == '$' && !need_membership(c, bson_iter_key(&it))) return false;
  if (rule->check != check_facet && !fields_differ(c, &s->spec)) return false;
  if (rule->check) return rule->check(c, s);
  return rule->on_source ? need(c, s->source, rule->on_source) : need(c, RESOURCE_CLUSTER, rule->on_cluster);
}

static bool check_stages(struct check *c, const bson_t *stages, const char *source, bool outermost) {
  struct step s = {.source = source, .leads = outermost};
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it); s.leads = false) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it))
      return error_set(c->err, ERR_TypeMismatch, "Each element of the 'pipeline' array must be an object");
    iter_doc(&s.stage, &it);
    if (bson_count_keys(&s.stage) != 1)
      return error_set(c->err, 40323, "A pipeline stage specification object must contain exactly one field.");
    s.name = doc_first_key(&s.stage);
    if (!doc_doc(&s.stage, s.name, &s.spec)) bson_init(&s.spec);
    if (!check_step(c, &s)) return false;
  }
  return true;
}

// `from` is the field of `spec` that names the collection, or NULL if the pipeline has no collection.
static bool check_pipeline(struct check *c, const bson_t *spec, const char *from, bool outermost) {
  const char *db = c->r->db;
  const char *source = from ? collection_resource(c, db, name_in(c, spec, from, NULL)) : namespace_resource(c, db);
  bson_t stages, first;
  if (!source) return false;
  if (!doc_doc(spec, "pipeline", &stages)) bson_init(&stages);
  // Only the outermost pipeline can do without `find`, because a $lookup may put its own stages before a sub-pipeline.
  bool describes =
      outermost && doc_doc(&stages, doc_first_key(&stages), &first) && rule_of_stage(doc_first_key(&first))->describes;
  return (!from || describes || need(c, source, "find")) && check_stages(c, &stages, source, outermost);
}

bool check_reading(struct check *c, const bson_t *spec, const char *from) {
  return check_pipeline(c, spec, doc_has(spec, from) ? from : NULL, false);
}

bool check_aggregate(struct check *c) {
  bool of_database = doc_i64(c->body, "aggregate", 0) == 1;
  return check_pipeline(c, c->body, of_database ? NULL : "aggregate", c->body == c->r->body);
}
