// The properties of each stage: the fields that it keeps, and whether it keeps the number and order of documents.
#include "common/query/pipeline/rewrite/internal.h"

struct trace {
  struct arena *arena;
  const bson_value_t *spec;
  bson_value_t group_key; // the _id of a $group directly before the stage; otherwise missing
  const char *path;       // in the stage's results
  const char *source;     // in its input
};

static enum field_fate worse(enum field_fate a, enum field_fate b) {
  return a < b ? a : b;
}

static bool same_top(const char *path, const char *other) {
  size_t len = strcspn(other, ".");
  return strncmp(path, other, len) == 0 && (!path[len] || path[len] == '.');
}

// Returns the fate of `path` if the stage writes `written`. It is `as_sibling` if the two only share a parent.
static enum field_fate beside(const char *path, const char *written, enum field_fate as_sibling) {
  if (!same_top(path, written)) return FIELD_UNTOUCHED;
  return path_begins(path, written) || path_begins(written, path) ? FIELD_LOST : as_sibling;
}

static bool is_nested(const bson_value_t *spec) {
  return value_is_doc(spec) && !*spec_operator(spec, NULL) && spec_count(spec);
}

// Follows an expression that copies a field. `rest` is the part of the path below the copy, with its leading dot.
//
// "$a.b" is no copy, because it builds new arrays if `a` is an array. The compound key of a group is never an array.
static bool follow_copy(struct trace *t, const bson_value_t *expression, const char *rest, bool may_read_key) {
  const char *source = spec_path(expression);
  if (!source || strchr(source, '$')) return false;
  const char *dot = strchr(source, '.');
  if (dot && !(may_read_key && is_nested(&t->group_key) && path_begins(source, "_id") && !strchr(dot + 1, '.')))
    return false;
  t->source = arena_printf(t->arena, "%s%s", source, rest);
  return true;
}

// --- projections ---

static bool is_flag(const bson_value_t *spec) {
  return value_is_number(spec) || spec->value_type == BSON_TYPE_BOOL;
}

static bool has_only_flags(const bson_value_t *spec) {
  bson_iter_t it;
  if (!is_nested(spec)) return is_flag(spec);
  for (spec_open(spec, &it); bson_iter_next(&it);) {
    if (!has_only_flags(bson_iter_value(&it))) return false;
  }
  return true;
}

static bool has_exclusion(const bson_value_t *spec) {
  bson_iter_t it;
  if (!is_nested(spec)) return is_flag(spec) && !value_truthy(spec);
  for (spec_open(spec, &it); bson_iter_next(&it);) {
    if (has_exclusion(bson_iter_value(&it))) return true;
  }
  return false;
}

// Returns true if a $project keeps a path that it does not name.
static bool keeps_unnamed(const bson_value_t *spec, const char *path) {
  bool names_id = false, has_several = spec_count(spec) > 1;
  bson_iter_t it;
  for (spec_open(spec, &it); bson_iter_next(&it);) {
    const bson_value_t *v = bson_iter_value(&it);
    bool fits_both_modes = has_several && is_flag(v) && strcmp(bson_iter_key(&it), "_id") == 0;
    if (!fits_both_modes && has_exclusion(v)) return true;
    names_id |= path_begins(bson_iter_key(&it), "_id");
  }
  return !names_id && path_begins(path, "_id");
}

struct projection_trace {
  struct trace *trace;
  bool has_flags; // numbers and booleans include or exclude fields
  bool is_named;  // the projection names the path or one of its parents
};

static enum field_fate trace_named(struct projection_trace *p, const bson_value_t *spec, const char *rest) {
  struct trace *t = p->trace;
  bool is_top = rest == t->path + strcspn(t->path, ".");
  p->is_named = true;
  if (p->has_flags && is_flag(spec)) return !value_truthy(spec) ? FIELD_LOST : is_top ? FIELD_UNTOUCHED : FIELD_EQUAL;
  if (!follow_copy(t, spec, rest, p->has_flags)) return FIELD_LOST;
  return !is_top ? FIELD_RESHAPED : strcmp(t->source, t->path) == 0 ? FIELD_UNTOUCHED : FIELD_EQUAL;
}

// `path` is relative to `spec`. A computed field turns the scalars of a parent array into documents.
static enum field_fate trace_fields(struct projection_trace *p, const bson_value_t *spec, const char *path) {
  enum field_fate fate = FIELD_UNTOUCHED;
  bool is_top = path == p->trace->path, has_position = path_has_position(p->trace->path);
  bson_iter_t it;
  for (spec_open(spec, &it); fate != FIELD_LOST && bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it), *rest = path_begins(path, name) ? path + strlen(name) : NULL;
    const bson_value_t *v = bson_iter_value(&it);
    if (is_top && !same_top(path, name)) continue;
    if (has_position && (is_nested(v) || strchr(name, '.'))) return FIELD_LOST;
    if (rest && !is_nested(v))
      fate = worse(fate, p->is_named ? FIELD_LOST : trace_named(p, v, rest));
    else if (path_begins(name, path))
      fate = FIELD_LOST;
    else if (rest)
      fate = worse(fate, trace_fields(p, v, rest + 1));
    else
      fate = worse(fate, p->has_flags && has_only_flags(v) ? FIELD_EQUAL : FIELD_RESHAPED);
  }
  return fate;
}

static enum field_fate trace_project(struct trace *t) {
  struct projection_trace p = {t, .has_flags = true};
  enum field_fate fate = trace_fields(&p, t->spec, t->path);
  return p.is_named || keeps_unnamed(t->spec, t->path) ? fate : FIELD_LOST;
}

static enum field_fate trace_set(struct trace *t) {
  return trace_fields(&(struct projection_trace){t}, t->spec, t->path);
}

static enum field_fate trace_unset(struct trace *t) {
  enum field_fate as_sibling = path_has_position(t->path) ? FIELD_LOST : FIELD_EQUAL;
  enum field_fate fate = beside(t->path, spec_text(*t->spec), as_sibling);
  bson_iter_t it;
  for (spec_open(t->spec, &it); bson_iter_next(&it);)
    fate = worse(fate, beside(t->path, spec_text(*bson_iter_value(&it)), as_sibling));
  return fate;
}

// --- other stages ---

const char *unwound_path(const bson_value_t *spec) {
  const char *text = spec_text(value_is_doc(spec) ? spec_field(spec, "path") : *spec);
  return text + (text[0] == '$');
}

// The unwound path leads only through documents, so its siblings stay as they are.
static enum field_fate trace_unwind(struct trace *t) {
  return worse(beside(t->path, unwound_path(t->spec), FIELD_UNTOUCHED),
               beside(t->path, spec_text(spec_field(t->spec, "includeArrayIndex")), FIELD_RESHAPED));
}

static enum field_fate trace_join(struct trace *t) {
  return beside(t->path, spec_text(spec_field(t->spec, "as")), FIELD_RESHAPED);
}

static enum field_fate trace_output(struct trace *t) {
  enum field_fate fate = FIELD_UNTOUCHED;
  bson_value_t output = spec_field(t->spec, "output");
  bson_iter_t it;
  for (spec_open(&output, &it); bson_iter_next(&it);)
    fate = worse(fate, beside(t->path, bson_iter_key(&it), FIELD_RESHAPED));
  return fate;
}

static enum field_fate trace_key(struct trace *t, bson_value_t key) {
  if (!path_begins(t->path, "_id")) return FIELD_LOST;
  const char *rest = t->path + strlen("_id");
  while (*rest && is_nested(&key)) {
    size_t len = strcspn(++rest, ".");
    key = spec_field(&key, arena_strndup(t->arena, rest, len));
    rest += len;
  }
  return follow_copy(t, &key, rest, false) ? FIELD_EQUAL : FIELD_LOST;
}

static enum field_fate trace_group(struct trace *t) {
  return trace_key(t, spec_field(t->spec, "_id"));
}

static enum field_fate trace_sort_by_count(struct trace *t) {
  return trace_key(t, *t->spec);
}

static enum field_fate trace_redact(struct trace *t) {
  return FIELD_PRUNED;
}

// --- outputs that depend on the specification ---

static enum stage_output unwind_output(const bson_value_t *spec) {
  bson_value_t preserves = spec_field(spec, "preserveNullAndEmptyArrays");
  return is_flag(&preserves) && value_truthy(&preserves) ? OUTPUT_ONE_OR_MORE : OUTPUT_ANY;
}

// A $skip of 0 acts like an empty $match.
static enum stage_output skip_output(const bson_value_t *spec) {
  return value_is_number(spec) && !value_truthy(spec) ? OUTPUT_ANY : OUTPUT_DEPENDENT;
}

static enum stage_output fill_output(const bson_value_t *spec) {
  bson_value_t output = spec_field(spec, "output");
  bson_iter_t it;
  for (spec_open(&output, &it); bson_iter_next(&it);) {
    if (*spec_text(spec_field(bson_iter_value(&it), "method"))) return OUTPUT_DEPENDENT;
  }
  return OUTPUT_ONE;
}

// --- the table ---

// Nothing passes a stage that has no row. Only unparsed pipelines contain $fill and $sortByCount.
static const struct row {
  const char *name;
  struct stage_effect effect;
  enum field_fate (*trace)(struct trace *t); // NULL if the stage keeps all fields or none
  enum stage_output (*output)(const bson_value_t *spec);
} rows[] = {
    {"$match", {OUTPUT_ANY, .keeps_order = true, .keeps_documents = true}},
    {"$sort", {OUTPUT_ONE, .keeps_documents = true}},
    {"$skip", {.keeps_order = true, .keeps_documents = true}, .output = skip_output},
    {"$project", {OUTPUT_ONE, .keeps_order = true}, trace_project},
    {"$addFields", {OUTPUT_ONE, .keeps_order = true}, trace_set},
    {"$set", {OUTPUT_ONE, .keeps_order = true}, trace_set},
    {"$unset", {OUTPUT_ONE, .keeps_order = true}, trace_unset},
    {"$replaceRoot", {OUTPUT_ONE, .keeps_order = true}},
    {"$replaceWith", {OUTPUT_ONE, .keeps_order = true}},
    {"$lookup", {OUTPUT_ONE, .keeps_order = true, .admits_sort = true}, trace_join},
    {"$graphLookup", {OUTPUT_ONE, .keeps_order = true, .admits_sort = true}, trace_join},
    {"$unwind", {.keeps_order = true, .admits_sort = true}, trace_unwind, unwind_output},
    {"$redact", {OUTPUT_ANY, .keeps_order = true}, trace_redact},
    {"$group", {OUTPUT_GROUPS}, trace_group},
    {"$sortByCount", {OUTPUT_GROUPS}, trace_sort_by_count},
    {"$unionWith", {OUTPUT_UNION, .keeps_documents = true}},
    {"$_internalSetWindowFields", {OUTPUT_DEPENDENT, .keeps_order = true}, trace_output},
    {"$fill", .trace = trace_output, .output = fill_output},
    {NULL},
};

static const struct row *row_of(const struct rewrite_stage *s) {
  const struct row *row = rows;
  while (row->name && strcmp(row->name, s->name) != 0) row++;
  return row;
}

struct stage_effect stage_effect(const struct rewrite_stage *s) {
  const struct row *row = row_of(s);
  struct stage_effect effect = row->effect;
  if (row->output) effect.output = row->output(&s->spec);
  return effect;
}

enum field_fate stage_trace(struct rewrite *r, size_t at, const char **path) {
  const struct row *row = row_of(&r->stages[at]);
  if (!row->trace) return row->effect.keeps_documents ? FIELD_UNTOUCHED : FIELD_LOST;
  bson_value_t group = rewrite_is(r, at - 1, "$group") ? r->stages[at - 1].spec : value_missing();
  if (!rewrite_spend(r, spec_bytes(&r->stages[at].spec) + spec_bytes(&group) + strlen(*path))) return FIELD_LOST;
  struct trace t = {r->arena, &r->stages[at].spec, spec_field(&group, "_id"), *path, *path};
  enum field_fate fate = row->trace(&t);
  *path = t.source;
  return fate < FIELD_EQUAL && path_has_position(t.path) ? FIELD_LOST : fate;
}

// --- $unwind ---

#define GUARD_COMMENT "implied by a later $unwind"

// A query operator would look into arrays, so the guard is an expression.
const bson_t *stage_guard(struct rewrite *r, size_t at) {
  enum { MAX_PATH_BYTES = 200 };
  if (!rewrite_is(r, at, "$unwind")) return NULL;
  const char *path = unwound_path(&r->stages[at].spec);
  if (strchr(path, '$') || strlen(path) > MAX_PATH_BYTES) return NULL;
  const char *field = arena_printf(r->arena, "$%s", path), *dot = strrchr(field, '.');
  bson_t *tests = arena_bson(r->arena), *guard = arena_bson(r->arena);
  BCON_APPEND(tests, "0", "{", "$ne", "[", "{", "$ifNull", "[", BCON_UTF8(field), "[", "]", "]", "}", "[", "]", "]",
              "}");
  if (dot) {
    const char *parent = arena_strndup(r->arena, field, (size_t)(dot - field));
    BCON_APPEND(tests, "1", "{", "$eq", "[", "{", "$type", BCON_UTF8(parent), "}", "object", "]", "}");
  }
  BCON_APPEND(guard, "$comment", GUARD_COMMENT, "$expr", "{", "$and", BCON_ARRAY(tests), "}");
  return guard;
}

bool spec_is_guard(const bson_value_t *filter) {
  bson_value_t argument;
  bson_iter_t it;
  const char *name = spec_operator(filter, &argument);
  if (strcmp(name, "$and") != 0) return strcmp(name, "$comment") == 0 && value_equals_text(&argument, GUARD_COMMENT);
  for (spec_open(&argument, &it); bson_iter_next(&it);) {
    if (!spec_is_guard(bson_iter_value(&it))) return false;
  }
  return true;
}

bool stage_unwinds_join(const struct rewrite *r, size_t at) {
  return at && rewrite_is(r, at, "$unwind") && row_of(&r->stages[at - 1])->trace == trace_join &&
         strcmp(unwound_path(&r->stages[at].spec), spec_text(spec_field(&r->stages[at - 1].spec, "as"))) == 0;
}
