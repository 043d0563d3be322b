// Neither test is enough by itself. `{$set: {a: {$toLower: "$a"}}}` reads the field that it writes, but it is
// idempotent. A dry run of `$currentDate` modifies the documents again, but a repetition does no harm.
#include "common/tools/tracker/idempotence.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/tracker/requests.h"
#include "common/tools/tracker/tracker.h"

enum {
  MAX_WRITTEN_PATHS = 200,    // a pipeline that writes more is treated as if it wrote the whole document
  MAX_DRY_RUNS = 16,          // for one command
  MAX_JUDGED_BYTES = 1 << 20, // of a statement's filter and update, which are read once for each written path
};

// --- the fields that an update reads and writes ---

struct written_paths {
  const char *paths[MAX_WRITTEN_PATHS];
  size_t n;
  size_t earlier;  // the number of paths that the stages before the current one have written
  bool everything; // a stage replaces the document
};

static bool is_stage(const bson_iter_t *stage, const char *name) {
  return strcmp(bson_iter_key(stage), name) == 0;
}

static void add_path(struct written_paths *w, const char *path) {
  if (w->n < MAX_WRITTEN_PATHS)
    w->paths[w->n++] = path;
  else
    w->everything = true;
}

static void add_writes(struct written_paths *w, const bson_iter_t *stage) {
  bool sets = is_stage(stage, "$set") || is_stage(stage, "$addFields");
  bson_iter_t it;
  if (!sets && !is_stage(stage, "$unset")) {
    w->everything = true;
  } else if (BSON_ITER_HOLDS_UTF8(stage)) {
    add_path(w, bson_iter_utf8(stage, NULL));
  } else if (bson_iter_recurse(stage, &it)) {
    while (bson_iter_next(&it))
      if (sets || BSON_ITER_HOLDS_UTF8(&it)) add_path(w, sets ? bson_iter_key(&it) : bson_iter_utf8(&it, NULL));
  }
}

// Returns whether a stage that reads `path` gets a stored value that the pipeline overwrites. The empty path is the
// whole document.
static bool is_overwritten(const struct written_paths *w, const char *path) {
  for (size_t i = 0; i < w->earlier; i++)
    if (path_starts_with(path, w->paths[i])) return false;
  for (size_t i = 0; i < w->n; i++)
    if (!*path || path_starts_with(path, w->paths[i]) || path_starts_with(w->paths[i], path)) return true;
  return w->everything;
}

// Returns the path that a string reads as an expression, or NULL if it is a constant or another variable.
static const char *path_read_by(const char *text) {
  if (text[0] != '$') return NULL;
  if (text[1] != '$') return text + 1;
  if (!path_starts_with(text, "$$ROOT") && !path_starts_with(text, "$$CURRENT")) return NULL;
  const char *dot = strchr(text, '.');
  return dot ? dot + 1 : "";
}

// The depth of the recursion is bounded by DOC_MAX_DEPTH.
static bool reads_overwritten(const struct written_paths *w, const bson_iter_t *expression) {
  if (is_stage(expression, "$literal")) return false;
  const bson_t *argument = ITER_DOC(expression);
  if (is_stage(expression, "$getField") && !doc_has(argument, "input")) return is_overwritten(w, "");
  if (BSON_ITER_HOLDS_UTF8(expression)) {
    const char *path = path_read_by(bson_iter_utf8(expression, NULL));
    return path && is_overwritten(w, path);
  }
  for (bson_iter_t it = iter_children(expression); bson_iter_next(&it);)
    if (reads_overwritten(w, &it)) return true;
  return false;
}

static bool pipeline_feeds_itself(const bson_t *stages) {
  struct written_paths all = {0}, so_far = {0};
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it) && first_field(&it, &stage);) add_writes(&all, &stage);
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it) && first_field(&it, &stage);) {
    all.earlier = so_far.n;
    if (reads_overwritten(&all, &stage)) return true;
    add_writes(&so_far, &stage);
  }
  return false;
}

// Returns whether the update certainly changes a value that its filter requires, as in {done: false} with
// {$set: {done: true}}. A dry run cannot show this, because other clients may have added matching documents.
static bool disarms_its_filter(const struct statement *s) {
  bson_value_t required;
  bool certain;
  size_t fields = 0;
  for (bson_iter_t it = doc_iter(s->filter); bson_iter_next(&it) && fields++ < MAX_WRITTEN_PATHS;) {
    const char *path = bson_iter_key(&it);
    if (filter_equality(s->filter, path, &required) && statement_may_change(s, path, &certain) && certain) return true;
  }
  return false;
}

static bool feeds_itself(const struct statement *s) {
  static const char *const operators[] = {"$inc", "$mul", "$push", "$pop", "$bit"};
  if (s->update.value_type != BSON_TYPE_DOCUMENT && s->update.value_type != BSON_TYPE_ARRAY) return false;
  const bson_t *update = VALUE_DOC(&s->update);
  if (s->filter->len + update->len > MAX_JUDGED_BYTES) return false;
  if (s->update.value_type == BSON_TYPE_ARRAY) return pipeline_feeds_itself(update);
  for (size_t i = 0; i < sizeof operators / sizeof *operators; i++)
    if (doc_has(update, operators[i])) return !disarms_its_filter(s);
  return false;
}

// --- the dry run ---

static bool would_modify(const bson_t *explained) {
  for (bson_iter_t it = doc_iter(explained); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "command") == 0) continue; // it has the application's own field names
    if (strcmp(bson_iter_key(&it), "nWouldModify") == 0 && iter_is_number(&it) && iter_i64(&it) > 0) return true;
    const bson_t *inner = ITER_DOC(&it);
    if (would_modify(inner)) return true;
  }
  return false;
}

static void copy_field(bson_t *to, const bson_t *from, const char *name) {
  bson_iter_t it;
  if (from && doc_get(from, name, &it)) doc_append_iter(to, NULL, &it);
}

static bool dry_run_modifies(const struct request *r, const struct statement *s) {
  struct arena *a = r->op->arena;
  bson_t *statement = arena_bson(a), *update = arena_bson(a), *explain = arena_bson(a), *reply = arena_bson(a);
  BCON_APPEND(statement, "q", BCON_DOCUMENT((bson_t *)s->filter), "multi", BCON_BOOL(true));
  doc_append_value(statement, "u", &s->update);
  copy_field(statement, s->options, "arrayFilters");
  copy_field(statement, s->options, "collation");
  copy_field(statement, s->options, "c");
  BCON_APPEND(update, "update", BCON_UTF8(strchr(s->ns, '.') + 1), "updates", "[", BCON_DOCUMENT(statement), "]");
  copy_field(update, r->body, "let");
  BCON_APPEND(explain, "explain", BCON_DOCUMENT(update), "verbosity", "executionStats");
  return process_tracker->host.run_command(r, namespace_database(a, s->ns), explain, reply) && would_modify(reply);
}

struct search {
  const struct request *r;
  int dry_runs;
  bool found;
};

static bool judge_statement(void *ctx, const struct statement *s) {
  struct search *x = ctx;
  if (!op_yield_if_due(x->r->op, NULL)) return false;
  if (!feeds_itself(s) || !namespace_valid(s->ns, NULL)) return true;
  x->found = dry_run_modifies(x->r, s);
  return !x->found && ++x->dry_runs < MAX_DRY_RUNS;
}

bool repetition_changes_documents(const struct request *r) {
  struct search x = {.r = r};
  (void)statements_each(r, judge_statement, &x);
  return x.found;
}
