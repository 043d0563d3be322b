#include "mongos/reads/explain_phases.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/reads/explain.h"
#include "mongos/routing/forward.h"
#include "mongos/writes/two_phase.h"

static bool upserts(const struct explained_write *w) {
  return doc_bool(w->f->options, "upsert", false);
}

bool explain_has_phases(const struct explained_write *w) {
  if (!placement_sharded(w->p)) return false;
  if (!w->statements) return w->n > 1 || (!w->exact && upserts(w));
  struct write_statement s = {.data = bson_get_data(w->f->options), .len = w->f->options->len};
  struct write_command command = {.kind = strcmp(w->statements, "updates") ? WRITE_DELETE : WRITE_UPDATE,
                                  .statements = &s,
                                  .n = 1,
                                  .base = w->f->command};
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct write_targeter t = {.op = w->r->op, .w = &command, .p = w->p, .scratch = scratch};
  struct batch_targeting where = {0};
  struct error ignored; // the shards report the error
  return write_target(&t, 0, &where, &ignored) && where.alone;
}

[[nodiscard]] static const bson_t *explain_on(const struct explained_write *w, const struct target *targets, size_t n,
                                              const bson_t *command, const char *stage, struct error *err) {
  struct arena *a = w->r->op->arena;
  int64_t started = clock_mono_ms();
  bson_value_t inner = value_doc(command);
  struct shard_call *calls = shard_calls_new(a, targets, n, forward_renamed(w->r, "explain", &inner, NULL));
  shard_calls_run(w->r, w->r->op, calls, n, CALL_READ);
  if (!shard_calls_ok(router_of(w->r), w->p, calls, n, err)) return NULL;
  bson_t *out = arena_bson(a);
  explain_append_query(w->r, stage, calls, n, clock_mono_ms() - started, out);
  return out;
}

// Returns the filter of the second phase, and sets *to to its shard.
[[nodiscard]] static const bson_t *aim(const struct explained_write *w, const bson_t *sort, struct target *to,
                                       struct error *err) {
  struct arena *a = w->r->op->arena;
  bson_t *any = arena_bson(a), array_filters;
  BSON_APPEND_NULL(any, "_id");
  struct found_document d = {.found = true, .key = any, .target = w->targets[0]};
  bool executes = strcmp(doc_str(w->r->body, "verbosity", ""), "queryPlanner") != 0;
  if (executes && !two_phase_find(w->r, w->p, w->f, sort, &d, err)) return NULL;
  *to = d.found ? d.target : w->targets[0];
  if (d.found) return two_phase_filter(a, w->f->filter, &d);
  bson_value_t update;
  struct upsert_document u;
  if (!upserts(w) || !doc_value(w->f->options, w->statements ? "u" : "update", &update))
    return two_phase_no_match(a, arena_bson(a));
  bool has = doc_doc(w->f->options, "arrayFilters", &array_filters);
  if (!two_phase_upsert(a, w->p, w->f, &update, has ? &array_filters : NULL, &u, err)) return NULL;
  *to = u.target;
  return u.filter;
}

static const bson_t *with_filter(const struct explained_write *w, const bson_t *filter) {
  struct arena *a = w->r->op->arena;
  bson_t *command = arena_bson(a), *list = arena_bson(a), *statement = arena_bson(a);
  forward_fields(command, w->f->command, (const char *const[]){"query", w->statements, NULL});
  if (!w->statements) {
    BSON_APPEND_DOCUMENT(command, "query", filter);
    return command;
  }
  BSON_APPEND_DOCUMENT(statement, "q", filter);
  bson_copy_to_excluding_noinit(w->f->options, statement, "q", NULL);
  BSON_APPEND_DOCUMENT(list, "0", statement);
  BSON_APPEND_ARRAY(command, w->statements, list);
  return command;
}

// Copies the field `name` of `from`, and adds `input` to it as inputStage.
static void append_with_input(bson_t *to, const bson_t *from, const char *name, const bson_t *input) {
  bson_t own;
  if (!doc_doc(from, name, &own)) return;
  bson_t *both = DOC_BEGIN(to, name);
  bson_concat(both, &own);
  BSON_APPEND_DOCUMENT(both, "inputStage", input);
  bson_append_document_end(to, both);
}

bool explain_phases(const struct explained_write *w, bson_t *reply, struct error *err) {
  struct arena *a = w->r->op->arena;
  struct target to;
  bson_t given, own, input, *planner = arena_bson(a);
  const bson_t *sort = doc_doc(w->f->options, "sort", &given) && !bson_empty(&given) ? &given : NULL;
  const char *stage = w->n == 1 ? "SINGLE_SHARD" : sort ? "SHARD_MERGE_SORT" : "SHARD_MERGE";
  const bson_t *search = explain_on(w, w->targets, w->n, two_phase_find_command(a, w->p, w->f, sort), stage, err);
  const bson_t *filter = search ? aim(w, sort, &to, err) : NULL;
  const bson_t *write = filter ? explain_on(w, &to, 1, with_filter(w, filter), "SHARD_WRITE", err) : NULL;
  if (!write) return false;
  if (doc_doc(write, "queryPlanner", &own) && doc_doc(search, "queryPlanner", &input))
    append_with_input(planner, &own, "winningPlan", &input);
  BSON_APPEND_DOCUMENT(reply, "queryPlanner", planner);
  if (doc_doc(search, "executionStats", &input)) append_with_input(reply, write, "executionStats", &input);
  return true;
}
