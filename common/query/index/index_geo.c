// The index types 2dsphere and 2d, which index a document under the cells that cover its geometries.
//
// The other fields of the key pattern work as in any index, except that every combination of the fields' values is a
// key.
#include <math.h>
#include <stdckdint.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/geo/plane.h"
#include "common/query/geo/geometry.h"
#include "common/query/index/index_types.h"
#include "common/query/values.h"

enum { MAX_KEYS = 100000 }; // for one document, which has the product of its fields' numbers of values

struct values { // the encoded values of one field of the key pattern
  struct key *list;
  size_t n, cap;
  bool found; // the document has a value at the field's path
};

static void add_value(struct arena *a, struct values *to, const bson_value_t *v, bool descending) {
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  key_append(&encoded, v, descending);
  ARENA_PUSH(a, to->list, to->n, to->cap, key_copy(a, &encoded));
}

// Builds one key for each combination of the fields' values.
[[nodiscard]] static bool combine(struct arena *a, const struct values *fields, size_t n_fields, struct index_keys *out,
                                  struct error *err) {
  size_t n = 1;
  for (size_t i = 0; i < n_fields; i++) {
    if (ckd_mul(&n, n, fields[i].n) || n > MAX_KEYS)
      return error_set(err, ERR_CannotBuildIndexKeys, "a document has too many keys in an index: more than %d",
                       MAX_KEYS);
  }
  out->multikey = n > 1;
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t k = 0; k < n; k++) {
    buf_clear(&key);
    size_t rest = k;
    for (size_t i = 0; i < n_fields; rest /= fields[i++].n) {
      struct key part = fields[i].list[rest % fields[i].n];
      buf_add(&key, part.data, part.len);
    }
    if (!index_keys_add(a, out, &key, err)) return false;
  }
  index_keys_sort(out);
  return true;
}

struct extraction {
  struct arena *arena;
  const struct index_form *form;
  const bson_t *doc;
  struct values *to;
  struct error *err;
  bool descending, failed;
};

// --- fields that are not geometries ---

static bool add_plain(void *ctx, const bson_value_t *v) {
  struct extraction *x = ctx;
  bson_value_t value = v ? *v : value_null();
  x->to->found = x->to->found || v;
  if (!v || !value_is_array(v)) {
    value = collation_value(x->arena, x->form->collation, &value);
    add_value(x->arena, x->to, &value, x->descending);
    return true;
  }
  size_t n = 0;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); n++) {
    value = collation_value(x->arena, x->form->collation, bson_iter_value(&it));
    add_value(x->arena, x->to, &value, x->descending);
  }
  bson_value_t empty = {.value_type = BSON_TYPE_UNDEFINED};
  if (!n) add_value(x->arena, x->to, &empty, x->descending);
  return true;
}

// --- 2dsphere ---

static bool is_empty(const bson_value_t *v) {
  bson_iter_t it;
  return value_is_nullish(v) ||
         ((value_is_doc(v) || value_is_array(v)) && (!value_iter(v, &it) || !bson_iter_next(&it)));
}

static void add_list(struct extraction *x, struct cell_list *cells) {
  for (size_t i = 0; i < cells->n; i++) {
    bson_value_t cell = value_int64(cells->keys[i]);
    add_value(x->arena, x->to, &cell, false);
  }
  cell_list_free(cells);
  x->to->found = true;
}

static bool is_large(const bson_value_t *v) {
  return (value_is_doc(v) || value_is_array(v)) && v->value.v_doc.data_len > GEOMETRY_LARGE;
}

// Covers a large geometry approximately, from its positions alone. Keys are computed without yielding whenever a
// document is written, applied or deleted, so this must be fast. sphere_takes() validates such a geometry.
static bool add_rough_cells(struct extraction *x, const bson_value_t *v) {
  struct lnglat *points = NULL;
  size_t n = 0, cap = 0;
  struct cell_list cells;
  geometry_positions(v, x->arena, &points, &n, &cap);
  sphere_rough_cells(points, n, &cells);
  add_list(x, &cells);
  return true;
}

static bool add_cells(void *ctx, const bson_value_t *v) {
  struct extraction *x = ctx;
  struct geometry g;
  if (x->to->n > MAX_KEYS) return false; // combine() rejects the document
  if (!v || is_empty(v)) return true;
  if (is_large(v)) return add_rough_cells(x, v);
  struct error why = {0};
  bool fine = geometry_stored(x->arena, v, &g, &why);
  if (fine && (!g.shape || g.winding)) fine = error_set(&why, 0, "can't project geometry into spherical CRS");
  if (!fine) {
    x->failed = true;
    return error_set(x->err, INDEX_NO_GEOMETRY, "Can't extract geo keys: %s  %s", doc_text(x->arena, x->doc),
                     why.message);
  }
  struct cell_list cells;
  sphere_index_cells(g.shape, &cells);
  add_list(x, &cells);
  return true;
}

// --- 2d ---

struct plane {
  double min, max;
};

static bool add_place(struct extraction *x, const bson_value_t *v) {
  const struct plane *plane = x->form->state;
  struct lnglat p;
  if (!position_of(v, &p))
    return error_set(x->err, INDEX_NO_PAIR, "location object expected, location array not in correct format");
  if (!(p.lng >= plane->min && p.lng <= plane->max && p.lat >= plane->min && p.lat <= plane->max))
    return error_set(x->err, INDEX_OUT_OF_BOUNDS, "point not in interval of [ %g, %g ] :: caused by :: %s", plane->min,
                     plane->max, doc_text(x->arena, x->doc));
  bson_value_t cell = value_int64(plane_key(p));
  add_value(x->arena, x->to, &cell, false);
  x->to->found = true;
  return true;
}

// Adds the cell of a coordinate pair, or the cells of an array of pairs.
static bool add_places(void *ctx, const bson_value_t *v) {
  struct extraction *x = ctx;
  if (!v || is_empty(v) || !(value_is_doc(v) || value_is_array(v))) return true;
  bson_iter_t it = value_elements(v);
  bson_iter_next(&it);
  if (!BSON_ITER_HOLDS_ARRAY(&it) && !BSON_ITER_HOLDS_DOCUMENT(&it)) {
    bson_iter_t second = it;
    x->failed = !(bson_iter_next(&second) ||
                  error_set(x->err, INDEX_HALF_PAIR, "geo field only has 1 element :: caused by :: %s",
                            doc_text(x->arena, x->doc))) ||
                !add_place(x, v);
    return !x->failed;
  }
  for (value_iter(v, &it); !x->failed && bson_iter_next(&it);) x->failed = !add_place(x, bson_iter_value(&it));
  return !x->failed;
}

// --- code for both types ---

[[nodiscard]] static bool keys_with(struct arena *a, const struct index_form *f, const bson_t *doc,
                                    struct index_keys *out, bool (*geometry)(void *ctx, const bson_value_t *v),
                                    struct error *err) {
  size_t n = 0;
  struct values *fields = arena_zalloc(a, bson_count_keys(f->pattern) * sizeof *fields);
  bool any = false;
  for (bson_iter_t it = doc_iter(f->pattern); bson_iter_next(&it); n++) {
    bool special = BSON_ITER_HOLDS_UTF8(&it);
    struct extraction x = {.arena = a, .form = f, .doc = doc, .to = &fields[n], .err = err};
    x.descending = !special && iter_i64(&it) < 0;
    path_each(doc, bson_iter_key(&it), special ? geometry : add_plain, &x);
    if (x.failed) return false;
    any = any || (special && fields[n].found);
    bson_value_t null = value_null();
    if (!fields[n].n) add_value(a, &fields[n], &null, x.descending);
  }
  // Documents without a geometry are left out, also when they have the other fields.
  out->all_missing = !any;
  return !any || combine(a, fields, n, out, err);
}

[[nodiscard]] static bool sphere_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                      struct index_keys *out, struct error *err) {
  return keys_with(a, f, doc, out, add_cells, err);
}

struct check {
  struct arena *arena;
  struct error *err;
};

static bool check_large(void *ctx, const bson_value_t *v) {
  struct check *c = ctx;
  struct geometry g;
  struct error why = {0};
  if (!v || !is_large(v) || (geometry_stored(c->arena, v, &g, &why) && g.shape && !g.winding)) return true;
  return error_set(c->err, INDEX_NO_GEOMETRY, "Can't extract geo keys:  %s", why.message);
}

[[nodiscard]] static bool sphere_takes(const bson_t *pattern, const bson_t *doc, struct error *err) {
  if (doc->len <= GEOMETRY_LARGE) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct check c = {a, err};
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it) && !path_each(doc, bson_iter_key(&it), check_large, &c)) return false;
  }
  return true;
}

[[nodiscard]] static bool plane_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                     struct index_keys *out, struct error *err) {
  return keys_with(a, f, doc, out, add_places, err);
}

static bool geo_untouched(const struct index_form *f, const bson_t *before, const bson_t *after) {
  return index_fields_same(f->pattern, before, after);
}

[[nodiscard]] static bool take_number(const bson_t *spec, const char *name, bson_value_t *v, bool *there,
                                      struct error *err) {
  *there = doc_value(spec, name, v);
  return !*there || value_is_number(v) || error_set(err, ERR_TypeMismatch, "The field '%s' must be a number", name);
}

// The levels are validated and reported, but they do not change the keys.
[[nodiscard]] static bool take_levels(const bson_t *spec, bson_t *made, struct error *err) {
  enum { LAST_LEVEL = 30, ERR_TOO_COARSE = 16747, ERR_TOO_FINE = 16748, ERR_REVERSED = 16749 };
  bson_value_t coarsest, finest;
  bool has_coarsest, has_finest;
  if (!take_number(spec, "coarsestIndexedLevel", &coarsest, &has_coarsest, err) ||
      !take_number(spec, "finestIndexedLevel", &finest, &has_finest, err))
    return false;
  int64_t from = has_coarsest ? value_i64(&coarsest) : 0, to = has_finest ? value_i64(&finest) : LAST_LEVEL;
  if (from < 0) return error_set(err, ERR_TOO_COARSE, "coarsestIndexedLevel must be >= 0");
  if (to > LAST_LEVEL) return error_set(err, ERR_TOO_FINE, "finestIndexedLevel must be <= %d", LAST_LEVEL);
  if (to < from) return error_set(err, ERR_REVERSED, "finestIndexedLevel must be >= coarsestIndexedLevel");
  if (has_coarsest) doc_append_value(made, "coarsestIndexedLevel", &coarsest);
  if (has_finest) doc_append_value(made, "finestIndexedLevel", &finest);
  return true;
}

[[nodiscard]] static bool complete_sphere(struct arena *a, const bson_t *spec, bson_t *made, struct error *err) {
  bson_value_t v;
  bool there;
  if (!take_number(spec, "2dsphereIndexVersion", &v, &there, err)) return false;
  int64_t version = there ? value_i64(&v) : 3;
  if (version < 1 || version > 3)
    return error_set(
        err, ERR_CannotCreateIndex,
        "unsupported geo index version { 2dsphereIndexVersion : %lld }, only versions: [1,2,3] are supported",
        (long long)version);
  BSON_APPEND_INT32(made, "2dsphereIndexVersion", (int32_t)version);
  return take_levels(spec, made, err);
}

[[nodiscard]] static bool complete_plane(struct arena *a, const bson_t *spec, bson_t *made, struct error *err) {
  bson_value_t bits, min, max;
  bool has_bits, has_min, has_max;
  bson_iter_t it;
  if (!take_number(spec, "bits", &bits, &has_bits, err) || !take_number(spec, "min", &min, &has_min, err) ||
      !take_number(spec, "max", &max, &has_max, err))
    return false;
  if (doc_has(made, "collation"))
    return error_set(err, ERR_CannotCreateIndex, "Index type '2d' does not support collation");
  size_t geometries = 0;
  bson_t key;
  if (!doc_doc(spec, "key", &key) || !bson_iter_init(&it, &key)) return true;
  for (size_t n = 0; bson_iter_next(&it); n++) {
    geometries += BSON_ITER_HOLDS_UTF8(&it);
    if (geometries > 1) return error_set(err, 16800, "can't have 2 geo fields");
    if (n && BSON_ITER_HOLDS_UTF8(&it)) return error_set(err, 16801, "2d has to be first in index");
  }
  if (has_bits && (value_i64(&bits) < 1 || value_i64(&bits) > 32))
    return error_set(err, ERR_InvalidOptions, "bits for hash must be > 0 and <= 32, but %lld bits were specified",
                     (long long)value_i64(&bits));
  if (!((has_min ? value_double(&min) : -180) < (has_max ? value_double(&max) : 180)))
    return error_set(err, ERR_InvalidOptions, "region for hash must be valid and have positive area");
  if (has_bits) BSON_APPEND_INT32(made, "bits", (int32_t)value_i64(&bits));
  if (has_min) BSON_APPEND_DOUBLE(made, "min", value_double(&min));
  if (has_max) BSON_APPEND_DOUBLE(made, "max", value_double(&max));
  return true;
}

[[nodiscard]] static bool open_plane(struct arena *a, const bson_t *spec, struct index_form *form, struct error *err) {
  struct plane *p = arena_alloc(a, sizeof *p);
  *p = (struct plane){doc_double(spec, "min", -180), doc_double(spec, "max", 180)};
  form->state = p;
  form->sparse = true;
  return true;
}

[[nodiscard]] static bool open_sphere(struct arena *a, const bson_t *spec, struct index_form *form, struct error *err) {
  form->sparse = true;
  return true;
}

static const char *const sphere_options[] = {"2dsphereIndexVersion", "coarsestIndexedLevel", "finestIndexedLevel",
                                             NULL};
static const char *const plane_options[] = {"bits", "min", "max", NULL};

const struct index_type INDEX_2DSPHERE = {.name = "2dsphere",
                                          .options = sphere_options,
                                          .complete = complete_sphere,
                                          .open = open_sphere,
                                          .keys = sphere_keys,
                                          .untouched = geo_untouched,
                                          .key_version = sphere_version,
                                          .takes = sphere_takes,
                                          .takes_long = true};
const struct index_type INDEX_2D = {.name = "2d",
                                    .options = plane_options,
                                    .complete = complete_plane,
                                    .open = open_plane,
                                    .keys = plane_keys,
                                    .untouched = geo_untouched};
