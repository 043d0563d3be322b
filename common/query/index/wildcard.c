// Wildcard indexes. See wildcard.h.
#include "common/query/index/wildcard.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/memory_budget.h"
#include "common/base/string_list.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/query/match/intervals.h"
#include "common/query/match/match_internal.h"
#include "common/query/match/match_part.h"
#include "common/query/projection.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

struct chosen_path {
  const char *path;
  bool taken;
};

struct wildcard {
  const char *name;  // the wildcard field's name in the key pattern
  const char *below; // the index covers only this subtree; "" means all paths
  int direction;
  const bson_t *before, *after; // in a compound index, the fields before and after the wildcard
  bool compound;
  struct chosen_path *paths; // of the projection, sorted by read_projection(); none is below another
  size_t n, cap;
  bool includes; // the projection is an inclusion, so only its paths are indexed
  bool id;       // _id is indexed too
};

static bool is_wild(const bson_iter_t *field) {
  const char *name = bson_iter_key(field);
  size_t len = strlen(name);
  if (!iter_is_number(field)) return false; // {"$**": "text"} is a text index
  return !strcmp(name, "$**") || (len > 4 && !strcmp(name + len - 4, ".$**"));
}

bool wildcard_is(const bson_t *pattern) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);)
    if (is_wild(&it)) return true;
  return false;
}

// --- the indexed paths ---

static bool is_below(const char *path, const char *of) {
  size_t len = strlen(of);
  return !len || (!strncmp(path, of, len) && (!path[len] || path[len] == '.'));
}

// Compares two paths as if each ended with a dot. Returns 0 if `path` is the chosen path or lies below it.
static int compare_with_chosen(const void *path, const void *chosen) {
  const uint8_t *x = path, *y = (const uint8_t *)((const struct chosen_path *)chosen)->path;
  for (; *y && *x == *y; x++) y++;
  int order = (*x ? *x : '.') - (*y ? *y : '.');
  return order || !*y ? order : -1;
}

static int compare_chosen(const void *a, const void *b) {
  return compare_with_chosen(((const struct chosen_path *)a)->path, b);
}

static bool takes(const struct wildcard *w, const char *path) {
  if (!is_below(path, w->below)) return false;
  if (!*w->below && is_below(path, "_id")) return w->id;
  if (!w->n) return true;
  const struct chosen_path *named = bsearch(path, w->paths, w->n, sizeof *w->paths, compare_with_chosen);
  return named ? named->taken : !w->includes;
}

static void add_paths(struct arena *a, struct wildcard *w, const char *prefix, const bson_t *projection) {
  for (bson_iter_t it = doc_iter(projection); bson_iter_next(&it);) {
    const char *path = arena_printf(a, "%s%s", prefix, bson_iter_key(&it));
    if (BSON_ITER_HOLDS_DOCUMENT(&it)) {
      const bson_t *inner = ITER_DOC(&it);
      add_paths(a, w, arena_printf(a, "%s.", path), inner);
    } else if (!strcmp(path, "_id")) {
      w->id = bson_iter_as_bool(&it);
    } else {
      ARENA_PUSH(a, w->paths, w->n, w->cap, (struct chosen_path){path, bson_iter_as_bool(&it)});
      w->includes = bson_iter_as_bool(&it);
    }
  }
}

static void read_projection(struct arena *a, const bson_t *spec, struct wildcard *w) {
  bson_t projection;
  if (doc_doc(spec, "wildcardProjection", &projection)) add_paths(a, w, "", &projection);
  if (w->n) qsort(w->paths, w->n, sizeof *w->paths, compare_chosen);
}

[[nodiscard]] static bool read_spec(struct arena *a, const bson_t *spec, struct index_form *f, struct error *err) {
  struct wildcard *w = arena_zalloc(a, sizeof *w);
  bson_t *before = arena_bson(a), *after = arena_bson(a);
  for (bson_iter_t it = doc_iter(f->pattern); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    size_t len = strlen(name);
    if (!is_wild(&it)) {
      doc_append_iter(w->name ? after : before, NULL, &it);
      w->compound = true;
      continue;
    }
    w->name = arena_strdup(a, name);
    w->below = len > 4 ? arena_strndup(a, name, len - 4) : "";
    w->direction = value_double(bson_iter_value(&it)) < 0 ? -1 : 1;
  }
  w->before = before;
  w->after = after;
  read_projection(a, spec, w);
  f->state = w;
  return true;
}

bool wildcard_same_paths(struct arena *a, const bson_t *x, const bson_t *y) {
  struct wildcard wx = {0}, wy = {0};
  read_projection(a, x, &wx);
  read_projection(a, y, &wy);
  if (wx.n != wy.n || wx.id != wy.id || wx.includes != wy.includes) return false;
  for (size_t i = 0; i < wx.n; i++) {
    if (strcmp(wx.paths[i].path, wy.paths[i].path) != 0) return false;
  }
  return true;
}

// --- keys ---

struct extraction {
  struct arena *arena;
  const struct index_form *form;
  const struct wildcard *w;
  struct index_keys *out;
  struct index_keys before, after; // the single key of the other fields, which is empty if there are none
  struct buf path;                 // the path of the current value
  struct error *err;
};

static bool add_key(struct extraction *x, const bson_value_t *v) {
  if (x->path.len && !takes(x->w, buf_str(&x->path))) return true;
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t at = value_strn(buf_str(&x->path), x->path.len);
  bson_value_t value = collation_value(x->arena, x->form->collation, v);
  key_append(&key, &at, false);
  buf_add(&key, x->before.keys->data, x->before.keys->len);
  key_append(&key, &value, x->w->direction < 0);
  buf_add(&key, x->after.keys->data, x->after.keys->len);
  return index_keys_add(x->arena, x->out, &key, x->err);
}

static bool add_document(struct extraction *x, const bson_t *doc);

// Adds the keys of a field or an element. A document that has fields is not a value itself.
static bool add_value(struct extraction *x, bson_iter_t *it) {
  const bson_t *child = ITER_DOC(it);
  return BSON_ITER_HOLDS_DOCUMENT(it) && !bson_empty(child) ? add_document(x, child) : add_key(x, bson_iter_value(it));
}

// The elements of an array are indexed under the array's path. A nested array is indexed as a single value.
static bool add_array(struct extraction *x, const bson_t *array) {
  const bson_value_t nothing = {.value_type = BSON_TYPE_UNDEFINED};
  x->out->multikey = true;
  if (bson_empty(array)) return add_key(x, &nothing);
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    if (!add_value(x, &it)) return false;
  }
  return true;
}

static bool add_document(struct extraction *x, const bson_t *doc) {
  size_t parent_len = x->path.len;
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    if (parent_len) buf_add_byte(&x->path, '.');
    buf_add(&x->path, bson_iter_key(&it), bson_iter_key_len(&it));
    const bson_t *child = ITER_DOC(&it);
    if (!(BSON_ITER_HOLDS_ARRAY(&it) ? add_array(x, child) : add_value(x, &it))) return false;
    x->path.len = parent_len;
    x->path.data[parent_len] = 0;
  }
  return true;
}

// Rejects an array in the pattern's other fields, because each element would need a key for each value of the document.
[[nodiscard]] static bool no_arrays(struct arena *a, const bson_t *pattern, const bson_t *doc, struct error *err) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    bson_t *one = arena_bson(a);
    struct index_keys own;
    doc_append_iter(one, NULL, &it);
    if (!index_keys_of(a, one, doc, &own, err)) return false;
    if (own.multikey)
      return error_set(err, INDEX_WILDCARD_ARRAY, "field %s cannot be indexed as an array (multikey)",
                       bson_iter_key(&it));
  }
  return true;
}

[[nodiscard]] static bool keys_beside(struct extraction *x, const bson_t *pattern, const bson_t *doc,
                                      struct index_keys *out, struct error *err) {
  if (bson_empty(pattern)) return true;
  *out = (struct index_keys){0};
  if (!index_keys_by(x->arena, x->form->collation, pattern, doc, out, err)) return false;
  return !out->multikey || no_arrays(x->arena, pattern, doc, err);
}

[[nodiscard]] static bool keys(struct arena *a, const struct index_form *f, const bson_t *doc, struct index_keys *out,
                               struct error *err) {
  struct key none = {.data = (const uint8_t *)""};
  struct extraction x = {.arena = a,
                         .form = f,
                         .w = f->state,
                         .out = out,
                         .err = err,
                         .before = {.keys = &none, .n = 1},
                         .after = {.keys = &none, .n = 1}};
  const bson_value_t null = value_null();
  if (!x.w) return true;
  if (!keys_beside(&x, x.w->before, doc, &x.before, err) || !keys_beside(&x, x.w->after, doc, &x.after, err))
    return false;
  // In a compound index, the key with the empty path serves filters that restrict only the other fields.
  bool ok = (!x.w->compound || add_key(&x, &null)) && add_document(&x, doc);
  buf_free(&x.path);
  if (!ok) return false;
  index_keys_sort(out);
  // A scan of several paths must remove duplicates, so any document with several keys makes the index multikey.
  out->multikey = out->multikey || out->n > 1;
  return true;
}

// --- specs ---

[[nodiscard]] static bool not_with(const bson_t *spec, const char *option, struct error *err) {
  return !doc_bool(spec, option, false) ||
         error_set(err, ERR_CannotCreateIndex, "Index type 'wildcard' does not support the '%s' option", option);
}

// Checks that the wildcard projection selects none of the pattern's other fields.
[[nodiscard]] static bool check_others(struct arena *a, const bson_t *key, const bson_t *projection,
                                       struct error *err) {
  struct wildcard w = {.below = ""};
  add_paths(a, &w, "", projection);
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool named = false;
    if (is_wild(&it)) continue;
    for (size_t i = 0; i < w.n; i++)
      named = named || is_below(name, w.paths[i].path) || (w.includes && is_below(w.paths[i].path, name));
    if (is_below(name, "_id")) named = doc_has(projection, "_id") && w.id == w.includes;
    if (named && w.includes)
      return error_set(err, 7246208,
                       "Index Key and Wildcard Projection cannot contain overlapping fields, however '%s' index field "
                       "is overlapping with a wildcardProjection path",
                       name);
    if (!named && !w.includes)
      return error_set(err, 7246209,
                       "wildcardProjection paths must exclude all regular index fields, however '%s' is not excluded",
                       name);
  }
  return true;
}

[[nodiscard]] static bool check_projection(struct arena *a, const bson_t *spec, const bson_t *key, const char *field,
                                           struct error *err) {
  bson_iter_t it;
  bool compound = bson_count_keys(key) > 1, all = !strcmp(field, "$**");
  if (!doc_get(spec, "wildcardProjection", &it))
    return !compound || !all ||
           error_set(err, ERR_CannotCreateIndex,
                     "Compound wildcard indexes on all fields must also specify 'wildcardProjection' option");
  if (!BSON_ITER_HOLDS_DOCUMENT(&it))
    return error_set(err, ERR_TypeMismatch, "The field 'wildcardProjection' must be a non-empty object, but got %s",
                     type_name(bson_iter_type(&it)));
  const bson_t *projection = ITER_DOC(&it);
  if (!all)
    return error_set(err, ERR_FailedToParse,
                     "The field 'wildcardProjection' is only allowed when 'key' is {\"$**\": \u00b11}");
  if (bson_empty(projection))
    return error_set(err, ERR_FailedToParse, "The 'wildcardProjection' field can't be an empty object");
  struct projection *p =
      projection_parse(a, projection, false, NULL, &(struct match_options){.budget = memory_budget_new(a)}, err);
  if (!p) return error_prefix(err, "Failed to parse projection: wildcardProjection");
  if (projection_evaluates(p))
    return error_set(err, 51271,
                     "Bad projection specification, cannot use computed fields when parsing a wildcardProjection");
  return !compound || check_others(a, key, projection, err);
}

// Returns the name of the pattern's wildcard field. There must be exactly one, and no other field may lie below it.
[[nodiscard]] static const char *check_fields(struct arena *a, const bson_t *key, struct error *err) {
  const char *wild = NULL;
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it))
      return error_null(err, ERR_CannotCreateIndex, "Can't use more than one index plugin for a single index.");
    if (!is_wild(&it)) continue;
    if (wild) return error_null(err, 7246201, "Index Key can contain only one wildcard index field");
    wild = bson_iter_key(&it);
  }
  const char *below = arena_strndup(a, wild, strlen(wild) - strlen("**") - 1);
  if (!*below) return wild;
  below = arena_strndup(a, below, strlen(below) - 1);
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (is_wild(&it) || !is_below(bson_iter_key(&it), below)) continue;
    return error_null(
        err, 7246204,
        "A wildcard index field should not overlap with and index key fields if wildcard projection is empty, "
        "however '%s' is overlapping with the wildcard index field.",
        bson_iter_key(&it));
  }
  return wild;
}

[[nodiscard]] static bool complete(struct arena *a, const bson_t *spec, bson_t *made, struct error *err) {
  static const char *const refused[] = {"unique", "sparse", "prepareUnique"};
  bson_t key;
  if (!doc_doc(spec, "key", &key)) return true;
  const char *field = check_fields(a, &key, err);
  if (!field) return false;
  for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
    if (!not_with(spec, refused[i], err)) return false;
  if (doc_has(spec, "expireAfterSeconds"))
    return error_set(err, ERR_CannotCreateIndex,
                     "Index type 'wildcard' does not support the 'expireAfterSeconds' option");
  if (doc_i64(spec, "v", 2) == 1)
    return error_set(err, ERR_CannotCreateIndex, "Index type 'wildcard' is not allowed with index version v: 1");
  if (!check_projection(a, spec, &key, field, err)) return false;
  doc_append_field(made, NULL, spec, "wildcardProjection");
  return true;
}

static const char *const options[] = {"wildcardProjection", NULL};

const struct index_type wildcard_type = {
    .name = "wildcard", .options = options, .complete = complete, .open = read_spec, .keys = keys};

// --- bounds ---

static bool meets(struct arena *a, const struct field_bounds *f, struct interval *list, size_t n) {
  struct interval_set of = intervals_from(a, list, n), set = {f->intervals, f->n};
  return intervals_intersect(a, &set, &of).n > 0;
}

// Returns true if the index can answer the bounds. It cannot if they include null, objects or arrays, because it has no
// keys for missing fields or for whole objects and arrays.
static bool is_answered(struct arena *a, const struct field_bounds *f) {
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  bson_value_t object = value_raw(BSON_TYPE_DOCUMENT, empty, sizeof empty),
               array = value_raw(BSON_TYPE_ARRAY, empty, sizeof empty), binary = {.value_type = BSON_TYPE_BINARY};
  struct interval silent[] = {interval_point(value_null()), interval_of(object, false, array, false),
                              interval_of(array, false, binary, false)};
  return !meets(a, f, silent, sizeof silent / sizeof *silent);
}

static bool is_number(const char *part, size_t len) {
  return len && strspn(part, "0123456789") >= len;
}

// Adds the path, and its variants without the numeric components that may be array indexes. Each such component doubles
// the number of variants.
static void add_variants(struct arena *a, const char *done, const char *rest, struct interval *out, size_t *n,
                         size_t most) {
  if (*n == most) return;
  size_t len = strcspn(rest, ".");
  const char *with = *done ? arena_printf(a, "%s.%.*s", done, (int)len, rest) : arena_strndup(a, rest, len);
  bool number = *done && is_number(rest, len);
  if (!rest[len]) {
    if (*n < most) out[(*n)++] = interval_point(value_str(with));
    if (number && *n < most) out[(*n)++] = interval_point(value_str(done));
    return;
  }
  add_variants(a, with, rest + len + 1, out, n, most);
  if (number) add_variants(a, done, rest + len + 1, out, n, most);
}

static bool has_number(const char *path) {
  for (const char *dot = strchr(path, '.'); dot; dot = strchr(dot + 1, '.'))
    if (is_number(dot + 1, strcspn(dot + 1, "."))) return true;
  return false;
}

enum { MOST_LOOKS = 64 }; // limits the paths that are tried, because each attempt reads the whole filter

enum { MOST_COPIED_BYTES = 1 << 20 };

struct search {
  struct arena *arena;
  const struct match *match;
  const struct index_form *form;
  bool hinted, found;
  int score, looks, n_seen;
  size_t copied;                    // the bytes of path prefixes that were copied so far
  const char *seen[MOST_LOOKS + 1]; // the paths that look_at() has tried, followed by NULL
  const bson_t *pattern;
  struct index_bounds best;
};

static bool may_look(struct search *s) {
  return !s->looks++ || (s->looks <= MOST_LOOKS && !match_planning_is_late(s->match));
}

static int narrowness(const struct field_bounds *f) {
  struct interval_set set = {f->intervals, f->n};
  return intervals_is_all(&set) ? 0 : intervals_are_points(&set) ? 2 : 1;
}

// Returns the key pattern with `path` in place of the wildcard. The bounds are built for this pattern.
static const bson_t *pattern_for(struct search *s, const char *path) {
  const struct wildcard *w = s->form->state;
  bson_t *out = doc_clone(s->arena, w->before);
  BSON_APPEND_INT32(out, path, w->direction);
  bson_concat(out, w->after);
  return out;
}

// A hinted compound index also answers a filter that only requires its first field to exist.
static bool is_hinted_for_prefix(const struct search *s, const struct index_bounds *b) {
  const struct wildcard *w = s->form->state;
  return s->hinted && !bson_empty(w->before) && match_demands_field(s->match, b->fields[0].path);
}

// Keeps a candidate if it is the best so far. `b` holds the bounds for pattern_for(path), and `paths` holds the
// intervals of the keys' first field, which is the path.
static void offer(struct search *s, const char *path, struct interval *paths, size_t n, const struct index_bounds *b) {
  const struct wildcard *w = s->form->state;
  size_t place = bson_count_keys(w->before);
  int score = 4 * (int)b->n_constrained + narrowness(&b->fields[place]);
  if (s->found && score <= s->score) return;
  struct interval null = interval_point(value_null());
  bool open_prefix = place && (!b->n_constrained || meets(s->arena, &b->fields[0], &null, 1));
  if (open_prefix && !is_hinted_for_prefix(s, b)) return; // MongoDB does not use the index here either
  struct field_bounds *fields = arena_alloc(s->arena, (1 + b->n_fields) * sizeof *fields);
  struct interval_set at = intervals_from(s->arena, paths, n);
  fields[0] = (struct field_bounds){"$_path", 1, at.list, at.n, true};
  for (size_t i = 0; i < b->n_fields; i++) {
    fields[1 + i] = b->fields[i];
    fields[1 + i].exact = false;
  }
  s->best = (struct index_bounds){.fields = fields, .n_fields = 1 + b->n_fields, .n_constrained = 1 + b->n_constrained};
  bson_t *pattern = arena_bson(s->arena);
  BSON_APPEND_INT32(pattern, "$_path", 1);
  bson_concat(pattern, pattern_for(s, *path ? path : w->name));
  s->pattern = pattern;
  s->score = score;
  s->found = true;
}

static void look_at(struct search *s, const char *path) {
  enum { MOST = 64 };
  struct interval paths[MOST];
  struct index_bounds b;
  const struct wildcard *w = s->form->state;
  size_t n = 0, place = bson_count_keys(w->before);
  if (!*path || !takes(w, path) || (has_number(path) && !s->hinted) || !may_look(s)) return;
  if (string_in_list(path, s->seen)) return; // its bounds already include all of its conditions
  s->seen[s->n_seen++] = path;
  (void)bounds_build_by(s->arena, s->match, s->form->collation, pattern_for(s, path), true, &b);
  if (!narrowness(&b.fields[place]) || !is_answered(s->arena, &b.fields[place])) return;
  add_variants(s->arena, "", path, paths, &n, MOST);
  if (n < MOST) offer(s, path, paths, n, &b);
}

// Offers a scan of all values of the path, bounded only by the other fields. The path "" selects the key that each
// document has in a compound index.
static void look_at_others(struct search *s, const char *path, struct interval *paths, size_t n) {
  const struct wildcard *w = s->form->state;
  struct index_bounds b;
  struct interval_set all = intervals_all(s->arena);
  size_t place = bson_count_keys(w->before);
  (void)bounds_build_by(s->arena, s->match, s->form->collation, pattern_for(s, path), true, &b);
  b.fields[place] = (struct field_bounds){path, w->direction, all.list, all.n, false};
  if (b.n_constrained > place) b.n_constrained = place;
  if (*path || b.n_constrained || is_hinted_for_prefix(s, &b)) offer(s, path, paths, n, &b);
}

// Offers a scan for {path: {$exists: true}}, which reads all keys of the path and of the paths below it.
static void look_at_existence(struct search *s, const char *path) {
  const struct wildcard *w = s->form->state;
  struct interval paths[] = {interval_point(value_str(path)),
                             interval_of(value_str(arena_printf(s->arena, "%s.", path)), true,
                                         value_str(arena_printf(s->arena, "%s/", path)), false)};
  if (*path && !w->n && takes(w, path) && !has_number(path) && may_look(s)) look_at_others(s, path, paths, 2);
}

static void search(struct search *s, const struct match_node *n, const char *prefix) {
  // Each condition below an $elemMatch copies the prefix.
  if (*prefix && s->copied > MOST_COPIED_BYTES) return;
  s->copied += strlen(prefix);
  const char *path = !n->path ? prefix : !*prefix ? n->path : arena_printf(s->arena, "%s.%s", prefix, n->path);
  switch (n->kind) {
  case MATCH_AND:
    for (size_t i = 0; i < n->n; i++) search(s, n->children[i], prefix);
    break;
  case MATCH_ELEM_OBJECT: search(s, n->children[0], path); break;
  case MATCH_EXISTS: look_at_existence(s, path); break;
  case MATCH_OR:
  case MATCH_NOR:
  case MATCH_NOT:
  case MATCH_EXPR:
  case MATCH_SCHEMA:
  case MATCH_TRUE:
  case MATCH_FALSE: break;
  default: look_at(s, path);
  }
}

bool wildcard_bounds(struct arena *a, const struct match *m, const struct index_form *f, bool hinted,
                     const bson_t **pattern, struct index_bounds *out) {
  struct search s = {.arena = a, .match = m, .form = f, .hinted = hinted};
  const struct wildcard *w = f->state;
  struct interval none = interval_point(value_str(""));
  if (w) search(&s, m->root, "");
  if (w && w->compound) look_at_others(&s, "", &none, 1);
  *pattern = s.pattern;
  *out = s.best;
  return s.found;
}
