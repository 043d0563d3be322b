// See shape.h.
#include "common/query/shape.h"

#include <ctype.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/query/type_names.h"

// Each word in `words` must have a space before and after it.
static bool among(const char *words, const char *name) {
  size_t len = strlen(name);
  for (const char *at = words; len && (at = strstr(at + 1, name));)
    if (at[-1] == ' ' && at[len] == ' ') return true;
  return false;
}

static bool enter(const bson_iter_t *it, bson_iter_t *inner) {
  return (BSON_ITER_HOLDS_DOCUMENT(it) || BSON_ITER_HOLDS_ARRAY(it)) && bson_iter_recurse(it, inner);
}

static const char *text_of(const bson_iter_t *it) {
  return BSON_ITER_HOLDS_UTF8(it) ? bson_iter_utf8(it, NULL) : "";
}

// Appends `content` as an array if `like` is an array, and otherwise as a document.
static void append_like(bson_t *out, const char *name, const bson_iter_t *like, const bson_t *content) {
  if (BSON_ITER_HOLDS_ARRAY(like))
    doc_append_array(out, name, content);
  else
    BSON_APPEND_DOCUMENT(out, name, content);
}

// --- values ---

static const char *kind_of(const bson_iter_t *it) {
  return iter_is_number(it) ? "number" : type_name(bson_iter_type(it));
}

const char *shape_of_value(struct arena *a, const bson_iter_t *it) {
  bson_iter_t element;
  if (!BSON_ITER_HOLDS_ARRAY(it)) return arena_printf(a, "?%s", kind_of(it));
  if (!enter(it, &element) || !bson_iter_next(&element)) return "[]";
  const char *kind = kind_of(&element);
  while (bson_iter_next(&element))
    if (strcmp(kind, kind_of(&element)) != 0) return "?array<>";
  return arena_printf(a, "?array<?%s>", kind);
}

// Each of these appends the shape of a field's value to *out, under the field's name.
typedef void shaper(struct arena *a, const bson_iter_t *it, bson_t *out);
static shaper filter, pipeline;

static void literal(struct arena *a, const bson_iter_t *it, bson_t *out) {
  BSON_APPEND_UTF8(out, bson_iter_key(it), shape_of_value(a, it));
}

static void verbatim(struct arena *a, const bson_iter_t *it, bson_t *out) {
  doc_append_iter(out, NULL, it);
}

// Appends the shape of a document or an array, by applying `part` to each of its elements.
static void each(struct arena *a, const bson_iter_t *it, shaper *part, bson_t *out) {
  bson_iter_t inner;
  if (!enter(it, &inner)) {
    literal(a, it, out);
    return;
  }
  bson_t *content = arena_bson(a);
  while (bson_iter_next(&inner)) part(a, &inner, content);
  append_like(out, bson_iter_key(it), it, content);
}

// --- expressions ---

static bool is_constant(const bson_iter_t *it) {
  bson_iter_t inner;
  if (!enter(it, &inner)) return *text_of(it) != '$';
  while (bson_iter_next(&inner))
    if (*bson_iter_key(&inner) == '$' || !is_constant(&inner)) return false;
  return true;
}

static void expression(struct arena *a, const bson_iter_t *it, bson_t *out) {
  const char *name = bson_iter_key(it);
  if (among(" $literal $const ", name) || (*name != '$' && BSON_ITER_HOLDS_ARRAY(it) && is_constant(it)))
    literal(a, it, out);
  else if (*text_of(it) == '$' || !strcmp(name, "$meta"))
    verbatim(a, it, out);
  else
    each(a, it, expression, out);
}

// --- filters ---

static bool has_operators(const bson_iter_t *it) {
  bson_iter_t inner;
  return BSON_ITER_HOLDS_DOCUMENT(it) && enter(it, &inner) && bson_iter_next(&inner) && *bson_iter_key(&inner) == '$' &&
         !among(" $and $or $nor $ref ", bson_iter_key(&inner));
}

static void condition(struct arena *a, const bson_iter_t *it, bson_t *out) {
  const char *name = bson_iter_key(it);
  if (among(" $ne $nin ", name))
    BCON_APPEND(out, "$not", "{", strcmp(name, "$ne") ? "$in" : "$eq", BCON_UTF8(shape_of_value(a, it)), "}");
  else if (among(" $not $elemMatch ", name) && has_operators(it))
    each(a, it, condition, out);
  else if (!strcmp(name, "$elemMatch"))
    filter(a, it, out);
  else if (!strcmp(name, "$mod"))
    each(a, it, literal, out);
  else if (!strcmp(name, "$type"))
    verbatim(a, it, out);
  else
    literal(a, it, out);
}

// One clause for each condition on a path.
static void add_clauses(struct arena *a, const bson_iter_t *it, struct bson_array *clauses) {
  const char *name = bson_iter_key(it);
  bson_t *clause = arena_bson(a), conditions;
  bson_iter_t inner;
  if (*name != '$' && has_operators(it)) {
    for (bool more = enter(it, &inner); more && bson_iter_next(&inner); bson_reinit(clause)) {
      BSON_APPEND_DOCUMENT_BEGIN(clause, name, &conditions);
      condition(a, &inner, &conditions);
      bson_append_document_end(clause, &conditions);
      bson_array_add(clauses, clause);
    }
    return;
  }
  if (among(" $and $or $nor ", name))
    each(a, it, filter, clause);
  else if (!strcmp(name, "$expr"))
    expression(a, it, clause);
  else if (*name == '$')
    literal(a, it, clause);
  else if (BSON_ITER_HOLDS_REGEX(it))
    BCON_APPEND(clause, BCON_UTF8(name), "{", "$regex", "?string", "}");
  else
    BCON_APPEND(clause, BCON_UTF8(name), "{", "$eq", BCON_UTF8(shape_of_value(a, it)), "}");
  bson_array_add(clauses, clause);
}

static void filter(struct arena *a, const bson_iter_t *it, bson_t *out) {
  bson_t *list = arena_bson(a), only;
  struct bson_array clauses = {.bson = list};
  bson_iter_t inner;
  for (bool more = enter(it, &inner); more && bson_iter_next(&inner);) add_clauses(a, &inner, &clauses);
  if (clauses.n > 1)
    BCON_APPEND(out, BCON_UTF8(bson_iter_key(it)), "{", "$and", BCON_ARRAY(list), "}");
  else
    BSON_APPEND_DOCUMENT(out, bson_iter_key(it), doc_doc(list, "0", &only) ? &only : list);
}

// --- projections and pipelines ---

static void projection(struct arena *a, const bson_iter_t *it, bson_t *out) {
  const char *name = bson_iter_key(it);
  if (!strcmp(name, "$elemMatch"))
    condition(a, it, out);
  else if (*name != '$' && (iter_is_number(it) || BSON_ITER_HOLDS_BOOL(it)))
    BSON_APPEND_BOOL(out, name, bson_iter_as_bool(it));
  else if (*name != '$' && BSON_ITER_HOLDS_DOCUMENT(it))
    each(a, it, projection, out);
  else
    expression(a, it, out);
}

static void stage_option(struct arena *a, const bson_iter_t *it, bson_t *out) {
  static const char naming[] = " from as localField foreignField connectFromField connectToField depthField coll into "
                               "on field partitionByFields includeArrayIndex distanceField includeLocs key sortBy ";
  const char *name = bson_iter_key(it);
  if (among(naming, name))
    verbatim(a, it, out);
  else if (among(" pipeline whenMatched ", name))
    pipeline(a, it, out);
  else if (among(" query restrictSearchWithMatch ", name))
    filter(a, it, out);
  else
    expression(a, it, out);
}

static void stage(struct arena *a, const bson_iter_t *it, bson_t *out) {
  static const char with_options[] =
      " $lookup $graphLookup $unionWith $merge $unwind $geoNear $densify $fill $setWindowFields ";
  const char *name = bson_iter_key(it);
  if (!strcmp(name, "$match"))
    filter(a, it, out);
  else if (!strcmp(name, "$project"))
    each(a, it, projection, out);
  else if (!strcmp(name, "$facet"))
    each(a, it, pipeline, out);
  else if (!strcmp(name, "$documents"))
    literal(a, it, out);
  else if (among(with_options, name) && BSON_ITER_HOLDS_DOCUMENT(it))
    each(a, it, stage_option, out);
  else if (among(with_options, name) || among(" $sort $count $unset $out ", name))
    verbatim(a, it, out);
  else
    expression(a, it, out);
}

static void stage_document(struct arena *a, const bson_iter_t *it, bson_t *out) {
  each(a, it, stage, out);
}

static void pipeline(struct arena *a, const bson_iter_t *it, bson_t *out) {
  each(a, it, stage_document, out);
}

static void bound(struct arena *a, const bson_iter_t *it, bson_t *out) {
  each(a, it, literal, out);
}

void shape_of_command(struct arena *a, const char *db, const bson_t *command, bson_t *out) {
  static const struct {
    const char *name;
    shaper *shape;
  } fields[] = {{"let", expression},        {"collation", verbatim}, {"filter", filter},
                {"projection", projection}, {"min", bound},          {"max", bound},
                {"sort", verbatim},         {"limit", literal},      {"skip", literal},
                {"singleBatch", verbatim},  {"pipeline", pipeline},  {"allowDiskUse", verbatim},
                {"tailable", verbatim},     {"awaitData", verbatim}};
  bson_iter_t it;
  if (!doc_first(command, &it)) return;
  const char *coll = BSON_ITER_HOLDS_UTF8(&it) ? text_of(&it) : "$cmd.aggregate";
  BCON_APPEND(out, "cmdNs", "{", "db", BCON_UTF8(db), "coll", BCON_UTF8(coll), "}", "command",
              BCON_UTF8(bson_iter_key(&it)));
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    if (doc_get(command, fields[i].name, &it)) fields[i].shape(a, &it, out);
}

// --- renaming ---

static bool is_value_shape(const char *text) {
  static const char kinds[] =
      " number string object array bool date null regex objectId binData timestamp minKey maxKey ";
  return !strcmp(text, "[]") || !strncmp(text, "?array<", 7) || (*text == '?' && among(kinds, text + 1));
}

// Renames the components of "a.b", "$a.b" or "$$variable.a". System variables such as $$ROOT keep their names.
static const char *rename_path(struct arena *a, const char *path, const struct shape_names *names) {
  struct buf out __attribute__((cleanup(buf_cleanup))) = {0};
  size_t kept = strspn(path, "$");
  if (kept == 2 && isupper((unsigned char)path[2])) kept = strcspn(path, ".");
  buf_printf(&out, "%.*s", (int)kept, path);
  for (const char *at = path + kept; *at;) {
    size_t len = strcspn(at, ".");
    buf_printf(&out, "%s", len ? names->rename(names->ctx, a, at, len) : ".");
    at += len ? len : 1;
  }
  return arena_strdup(a, buf_str(&out));
}

// Returns true if the field names in this operator's argument are keywords. In case of doubt, they are treated as the
// user's names.
static bool has_keywords(const char *name) {
  return among(
      " $lookup $graphLookup $unionWith $merge $out $unwind $geoNear $densify $fill $setWindowFields $bucket "
      "$bucketAuto $sample $replaceRoot $cond $let $map $filter $reduce $convert $dateToString $dateTrunc $regexMatch ",
      name);
}

static void rename_value(struct arena *a, const bson_iter_t *it, const char *name, const struct shape_names *names,
                         bson_t *out) {
  bson_iter_t inner;
  if (enter(it, &inner)) {
    bool keeps = BSON_ITER_HOLDS_ARRAY(it) || has_keywords(name) || !strcmp(name, "cmdNs");
    bson_t *content = arena_bson(a);
    while (bson_iter_next(&inner)) {
      const char *key = bson_iter_key(&inner);
      rename_value(a, &inner, keeps || *key == '$' ? key : rename_path(a, key, names), names, content);
    }
    append_like(out, name, it, content);
  } else if (BSON_ITER_HOLDS_UTF8(it) && !is_value_shape(text_of(it)) &&
             (*text_of(it) == '$' || !among(" $type $meta ", name))) {
    BSON_APPEND_UTF8(out, name, rename_path(a, text_of(it), names));
  } else {
    doc_append_iter(out, name, it);
  }
}

void shape_rename(struct arena *a, const bson_t *shape, const struct shape_names *names, bson_t *out) {
  for (bson_iter_t it = doc_iter(shape); bson_iter_next(&it);) {
    if (among(" command collation ", bson_iter_key(&it)))
      verbatim(a, &it, out);
    else
      rename_value(a, &it, bson_iter_key(&it), names, out);
  }
}
