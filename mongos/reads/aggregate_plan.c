// Divides a pipeline between the shards and the router.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/work.h"
#include "common/query/pipeline/pipeline_part.h"
#include "common/service/logical_sessions.h"
#include "mongos/reads/aggregate.h"
#include "mongos/routing/forward.h"

[[nodiscard]] static struct pipeline *parse(struct operation *op, struct arena *a, const bson_t *stages,
                                            const bson_t *let, const bson_t *command, struct pipeline_routing *routing,
                                            bool is_part, struct error *err) {
  const struct collation *collation;
  if (!let_evaluate(a, let, &let, err) || !collation_of(a, command, &collation, err)) return NULL;
  struct variables *vars = variables_new(a, let, clock_wall_ms(), err);
  if (vars == NULL) return NULL;
  variables_collate(vars, collation);
  work_yields(op, variables_budget(vars), NULL, NULL); // it may yield, because the command owns the stages
  struct pipeline *p = (is_part ? pipeline_parse_part : pipeline_parse)(a, stages, vars, err);
  bson_t named;
  struct optimize_options o = {.routing = routing,
                               .knows_collation = doc_doc(command, "collation", &named) && !bson_empty(&named)};
  bool ok = p != NULL && pipeline_optimize(p, o, err);
  work_rests(variables_budget(vars));
  return ok ? p : NULL;
}

struct pipeline *aggregate_parse(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                                 const bson_t *command, struct error *err) {
  return parse(op, a, stages, let, command, NULL, false, err);
}

struct pipeline *aggregate_parse_merger(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                                        const bson_t *command, struct error *err) {
  return parse(op, a, stages, let, command, NULL, true, err);
}

static bool produced_by_shards(const char *stage) {
  return strcmp(stage, "$collStats") == 0 || strcmp(stage, "$indexStats") == 0 || strcmp(stage, "$planCacheStats") == 0;
}

// All stages but the first.
static const bson_t *without_first(struct arena *a, const bson_t *stages) {
  struct bson_array rest = {.bson = arena_bson(a)};
  bson_iter_t it;
  for (bool more = bson_iter_init(&it, stages) && bson_iter_next(&it); more && bson_iter_next(&it);)
    bson_array_add_iter(&rest, &it);
  return rest.bson;
}

static const bson_t *first_only(struct arena *a, const bson_t *stages) {
  bson_t *first = arena_bson(a);
  bson_iter_t it;
  if (doc_first(stages, &it)) doc_append_iter(first, "0", &it);
  return first;
}

bool aggregate_plan(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                    const bson_t *command, struct aggregate_plan *out, struct error *err) {
  *out = (struct aggregate_plan){0};
  struct pipeline_routing routing;
  struct pipeline *p = parse(op, a, stages, let, command, &routing, false, err);
  if (p == NULL) return false;
  out->writes = pipeline_writes(p);
  out->initial = pipeline_initial_stage(p, &out->initial_argument);
  if (out->initial != NULL) {
    if (strcmp(out->initial, "$listSessions") == 0) return sessions_only_there(err);
    if (!produced_by_shards(out->initial))
      return error_set(err, ERR_InvalidNamespace, "%s must be run against a database: {aggregate: 1}", out->initial);
    out->filter = arena_bson(a);
    out->split.shards = first_only(a, stages);
    out->split.merger = without_first(a, stages);
    return true;
  }
  out->on_router = pipeline_reads_others(p) || out->writes != NULL;
  pipeline_split(a, p, &out->split);
  out->filter = routing.filter;
  if (!routing.held_by_collation) return true;
  struct aggregate_plan *variants = arena_alloc(a, 2 * sizeof *variants);
  bson_t *simple = ARENA_BCON(a, "collation", "{", "locale", "simple", "}");
  if (!aggregate_plan(op, a, stages, let, simple, &variants[1], err)) return false;
  out->variants = variants[1].variants = variants;
  variants[0] = *out;
  return true;
}

void aggregate_plan_select(struct aggregate_plan *plan, const struct placement *p) {
  if (plan->variants == NULL) return;
  *plan = plan->variants[p->kind == PLACE_CHUNKS && p->routing->collection.default_collation == NULL];
}

bson_t *aggregate_for_shards(struct arena *a, const bson_t *body, const struct aggregate_plan *plan) {
  static const char *const replaced[] = {"pipeline", "cursor", NULL};
  bson_t *to = arena_bson(a), cursor;
  forward_fields(to, body, replaced);
  bson_append_array(to, "pipeline", -1, plan->split.shards);
  // If the router runs further stages, the client's batch size says nothing about how many documents the shards must
  // return, so it is not forwarded.
  if (bson_empty(plan->split.merger) && doc_doc(body, "cursor", &cursor)) {
    bson_append_document(to, "cursor", -1, &cursor);
  } else {
    bson_t empty = BSON_INITIALIZER;
    bson_append_document(to, "cursor", -1, &empty);
  }
  return to;
}
