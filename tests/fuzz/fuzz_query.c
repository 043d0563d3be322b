// The query language on documents made from bytes: each byte chooses a type, a name or a number. Whatever comes out is
// parsed as a filter, a projection, an update, a sort pattern, an expression and a pipeline, and what is accepted is
// run.
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/query/expression/expression_families.h"
#include "common/query/match/bounds.h"
#include "common/query/match/match_internal.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/projection.h"
#include "common/query/shape.h"
#include "common/query/sort.h"
#include "common/query/update/update_internal.h"
#include "tests/fuzz/fiber_stack.h"

enum { MAX_DEPTH = 8, MAX_FIELDS = 5, MAX_RESULTS = 50, PATH_BYTES = 1024 };

struct bytes {
  const uint8_t *data;
  size_t len, at;
};

static uint8_t take(struct bytes *b) {
  return b->at < b->len ? b->data[b->at++] : 0;
}

// Names that stand in no table: fields, paths, arguments that parse functions look for by themselves.
static const char *const PLAIN[] = {
    "a",
    "b",
    "a.b",
    "a.0",
    "a.b.c",
    "a.$",
    "a.$[]",
    "a.$[x]",
    "_id",
    "x",
    "as",
    "in",
    "cond",
    "vars",
    "initialValue",
    "branches",
    "case",
    "default",
    "then",
    "if",
    "else",
    "regex",
    "options",
    "sortBy",
    "field",
    "value",
    "path",
    "input",
    "limit",
    "k",
    "v",
    "newRoot",
    "size",
    "groupBy",
    "output",
    "boundaries",
    "$each",
    "$slice",
    "$sort",
    "or",
    "and",
    "xor",
    "$text",
    "$ref",
    "$id",
    "$position",
    "$doingMerge",
    "includeArrayIndex",
    "preserveNullAndEmptyArrays",
    "$willBeMerged",
};

// All names that documents are made of: those above, and every operator, stage and argument that there is.
struct names {
  char (*list)[40];
  size_t n, cap;
};

static void add_name(struct names *all, const char *name, size_t len) {
  all->list = array_grow(all->list, &all->cap, all->n + 1, sizeof *all->list);
  (void)snprintf(all->list[all->n++], sizeof *all->list, "%.*s", (int)len, name);
}

// "input*50695 chars"
static void add_arguments(struct names *all, const char *fields) {
  while (fields && *fields) {
    add_name(all, fields, strcspn(fields, "* "));
    fields += strcspn(fields, " ");
    fields += *fields == ' ';
  }
}

static void add_tables(struct names *all) {
  static const struct expr_operator *const expressions[] = {
      EXPR_COMPARE,   EXPR_CONDITIONAL, EXPR_ARITHMETIC, EXPR_MATH,       EXPR_STRING, EXPR_TEXT_SEARCH,
      EXPR_ARRAY,     EXPR_ARRANGE,     EXPR_SCOPE,      EXPR_SET,        EXPR_TYPE,   EXPR_DATE,
      EXPR_DATE_MATH, EXPR_DATE_PARTS,  EXPR_OBJECT,     EXPR_ACCUMULATE,
  };
  for (size_t i = 0; i < sizeof expressions / sizeof(const struct expr_operator *); i++) {
    for (const struct expr_operator *op = expressions[i]; op->name; op++) {
      add_name(all, op->name, strlen(op->name));
      add_arguments(all, op->fields);
    }
  }
  static const struct stage_type *const stages[] = {STAGES_SIMPLE, STAGES_GROUP,  STAGES_DERIVED, STAGES_UNWIND,
                                                    STAGES_FACET,  STAGES_SAMPLE, STAGES_EXTERNAL};
  for (size_t i = 0; i < sizeof stages / sizeof(const struct stage_type *); i++) {
    for (const struct stage_type *t = stages[i]; t->name; t++) {
      if (!t->refused) add_name(all, t->name, strlen(t->name));
    }
  }
  static const struct update_operator *const updates[] = {UPDATE_FIELD_OPERATORS, UPDATE_ARRAY_OPERATORS};
  for (size_t i = 0; i < sizeof updates / sizeof(const struct update_operator *); i++) {
    for (const struct update_operator *op = updates[i]; op->name; op++) add_name(all, op->name, strlen(op->name));
  }
  const char *name;
  for (size_t i = 0; (name = match_operator_name(i)); i++) add_name(all, name, strlen(name));
}

static const struct names *names(void) {
  static struct names all;
  if (!all.n) {
    for (size_t i = 0; i < sizeof PLAIN / sizeof *PLAIN; i++) add_name(&all, PLAIN[i], strlen(PLAIN[i]));
    add_tables(&all);
  }
  return &all;
}

static const char *const TEXTS[] = {
    "",
    "x",
    "$a",
    "$a.b",
    "$$ROOT",
    "$$this",
    "$$value",
    "$$NOW",
    "$$REMOVE",
    "^a(b|c)*",
    "int",
    "string",
    "date",
    "year",
    "month",
    "week",
    "day",
    "hour",
    "monday",
    "UTC",
    "+02:00",
    "%Y-%m-%d %H:%M",
    "timestamp",
    "12",
    "-7.5",
    "\u00e9\u20ac",
    "2024-02-29T12:00:00Z",
    "507f1f77bcf86cd799439011",
    "a.b",
};

static void append_value(struct bytes *b, bson_t *to, const char *name, int depth);

// Half of them are fields, so that operators find something to work on; a few are paths of up to 510 parts.
static const char *take_name(struct bytes *b, char path[PATH_BYTES]) {
  const struct names *all = names();
  unsigned kind = take(b);
  if (kind == 255) {
    size_t parts = 2 * (size_t)take(b) + 1;
    for (size_t i = 0; i < parts; i++) memcpy(path + 2 * i, "a.", 2);
    path[2 * parts - 1] = 0;
    return path;
  }
  size_t n = kind & 1 ? sizeof PLAIN / sizeof *PLAIN : all->n;
  return all->list[((size_t)take(b) << 8 | take(b)) % n];
}

// The same value again and again, each in the next: deeper than anything may be.
static void append_nested(struct bytes *b, bson_t *to, const char *name) {
  struct arena *a = arena_new();
  unsigned levels = take(b), kind = take(b) % 4;
  const char *inner = kind == 0 ? "0" : take_name(b, arena_alloc(a, PATH_BYTES));
  const bson_t *doc = arena_bson(a);
  for (unsigned i = 0; i < levels; i++) {
    bson_t *outer = arena_bson(a);
    if (kind == 0)
      bson_append_array(outer, inner, -1, doc);
    else if (kind == 1)
      bson_append_code_with_scope(outer, inner, -1, "f", doc);
    else
      bson_append_document(outer, inner, -1, doc);
    doc = outer;
  }
  bson_append_document(to, name, -1, doc);
  arena_free(a);
}

// A text of up to 64 KB.
static void append_long(struct bytes *b, bson_t *to, const char *name) {
  size_t times = (size_t)take(b) * 16 + 1;
  const char *part = TEXTS[take(b) % (sizeof TEXTS / sizeof *TEXTS)];
  struct buf text = {0};
  for (size_t i = 0; i < times; i++) buf_add(&text, part, strlen(part));
  bson_append_utf8(to, name, -1, buf_str(&text), (int)text.len);
  buf_free(&text);
}

static void fill(struct bytes *b, bson_t *to, bool array, int depth) {
  unsigned n = take(b) % (MAX_FIELDS + 1);
  for (unsigned i = 0; i < n; i++) {
    char text[16], path[PATH_BYTES];
    const char *name;
    if (array)
      bson_uint32_to_string(i, &name, text, sizeof text);
    else
      name = take_name(b, path);
    append_value(b, to, name, depth);
  }
}

static void append_number(struct bytes *b, bson_t *to, const char *name, unsigned type) {
  static const double doubles[] = {0, -0.0, 1.5, -2.5, 1e300, -1e18, 9.3e18, 1e-310};
  static const int64_t integers[] = {0, 1, -1, 2, 7, 100, INT32_MAX, INT32_MIN, INT64_MAX, INT64_MIN, 1700000000000};
  static const char *const decimals[] = {"0",        "1.5",     "-2.50",   "NaN",
                                         "Infinity", "1E+6000", "1E-6170", "9999999999999999999999999999999999"};
  unsigned which = take(b);
  int64_t n = integers[which % (sizeof integers / sizeof *integers)];
  bson_decimal128_t d;
  switch (type) {
  case 0: bson_append_int32(to, name, -1, (int32_t)n); break;
  case 1: bson_append_int64(to, name, -1, n); break;
  case 2: bson_append_double(to, name, -1, doubles[which % 8]); break;
  case 3: bson_append_date_time(to, name, -1, n); break;
  default: bson_decimal128_from_string(decimals[which % 8], &d); bson_append_decimal128(to, name, -1, &d);
  }
}

static void append_value(struct bytes *b, bson_t *to, const char *name, int depth) {
  bson_t inside;
  unsigned type = take(b) % 18;
  if (depth >= MAX_DEPTH && type >= 9) type %= 9;
  switch (type) {
  case 5: bson_append_utf8(to, name, -1, TEXTS[take(b) % (sizeof TEXTS / sizeof *TEXTS)], -1); break;
  case 6: bson_append_bool(to, name, -1, take(b) & 1); break;
  case 7: bson_append_null(to, name, -1); break;
  case 8:
    if (take(b) % 4 == 0)
      bson_append_minkey(to, name, -1);
    else
      bson_append_regex(to, name, -1, TEXTS[take(b) % 10], take(b) & 1 ? "i" : "");
    break;
  case 9:
  case 10:
  case 11:
    bson_append_array_begin(to, name, -1, &inside);
    fill(b, &inside, true, depth + 1);
    bson_append_array_end(to, &inside);
    break;
  case 12:
  case 13:
  case 14:
  case 15:
    bson_append_document_begin(to, name, -1, &inside);
    fill(b, &inside, false, depth + 1);
    bson_append_document_end(to, &inside);
    break;
  case 16: append_nested(b, to, name); break;
  case 17: append_long(b, to, name); break;
  default: append_number(b, to, name, type); break;
  }
}

// What the daemons do when an evaluation takes long, but that here it ends after some tenths of a second: whoever goes
// on for much longer is found by the fuzzer's time limit for an input.
enum { MOST_ROUNDS = 500 };

struct limits {
  struct budget budget;
  int rounds;
};

static bool count_round(struct budget *b, struct error *err) {
  struct limits *l = b->ctx;
  return ++l->rounds < MOST_ROUNDS || error_set(err, ERR_MaxTimeMSExpired, "too long");
}

static struct match_options limited(struct arena *a) {
  struct limits *l = arena_zalloc(a, sizeof *l);
  l->budget = (struct budget){.left = BUDGET_ROUND, .look = count_round, .ctx = l};
  return (struct match_options){.budget = &l->budget};
}

static struct variables *limited_variables(struct arena *a, struct error *err) {
  struct variables *vars = variables_new(a, NULL, 0, err);
  variables_spend_from(vars, limited(a).budget);
  return vars;
}

static const bson_t *make(struct arena *a, struct bytes *b, bool array) {
  bson_t *doc = arena_bson(a);
  fill(b, doc, array, 0);
  return doc;
}

static void try_filter(struct arena *a, const bson_t *spec, const bson_t *doc) {
  struct error err = {0};
  struct match_options o = limited(a);
  struct match *m = match_parse(a, spec, &o, &err);
  if (!m) return;
  int position;
  struct index_bounds bounds;
  struct key_range *ranges;
  bson_t *text = arena_bson(a), *pattern = arena_bson(a);
  match_doc_position(m, doc, &position);
  (void)match_ok(m, &err);
  match_describe(m, text);
  bson_append_int32(pattern, "a", -1, 1);
  bson_append_int32(pattern, "a.b", -1, -1);
  bounds_build(a, m, pattern, position & 1, &bounds);
  bounds_ranges(a, &bounds, pattern, 16, &ranges);
  bounds_describe(&bounds, text);
}

static void try_projection(struct arena *a, const bson_t *spec, const bson_t *doc) {
  struct error err = {0};
  struct match_options o = limited(a);
  struct projection *p = projection_parse(a, spec, true, NULL, &o, &err);
  if (p) (void)projection_apply(p, a, doc, arena_bson(a), &err);
}

static void try_update(struct arena *a, const bson_t *spec, bool array, const bson_t *filters, const bson_t *doc) {
  struct error err = {0};
  const bson_t *out;
  bool modified;
  struct match_options o = limited(a);
  struct update *u = update_parse(a, spec, array, filters, &o, &err);
  if (!u) return;
  if (update_apply(u, a, doc, 0, 1700000000000, false, &out, &modified, &err)) {
    struct error why = {0};
    // What an update makes is a document that may be stored.
    if (!doc_validate(bson_get_data(out), out->len, &why)) __builtin_trap();
  }
  struct match *m = match_parse(a, doc, NULL, &err);
  if (m) (void)update_upsert_document(u, a, m, 1700000000000, &out, &err);
}

struct one_document {
  const bson_t *doc;
  int left;
};

static bool next_document(void *ctx, const bson_t **doc, struct error *err) {
  struct one_document *s = ctx;
  *doc = s->left-- > 0 ? s->doc : NULL;
  return true;
}

static void try_pipeline(struct arena *a, const bson_t *stages, const bson_t *doc) {
  struct error err = {0};
  struct pipeline *p = pipeline_parse(a, stages, limited_variables(a, &err), &err);
  if (!p || !pipeline_optimize(p, (struct optimize_options){.knows_collation = true}, &err)) return;
  struct pipeline_split split;
  struct one_document source = {doc, 3};
  const bson_t *out;
  pipeline_split(a, p, &split);
  pipeline_describe(p, arena_bson(a));
  pipeline_start(p, (struct doc_source){next_document, &source});
  for (int i = 0; i < MAX_RESULTS && pipeline_next(p, &out, &err) && out; i++) continue;
}

static void try_sort(struct arena *a, const bson_t *spec, const bson_t *doc) {
  struct error err = {0};
  struct sort *s = sort_parse(a, spec, &err);
  if (!s) return;
  struct sorter *x = sorter_new(a, s, 1);
  for (int i = 0; i < 3; i++) (void)sorter_add(x, doc, &err);
  (void)sorter_finish(x, NULL, NULL);
  sorter_next(x);
}

static void try_expression(struct arena *a, const bson_t *spec, const bson_t *doc) {
  struct error err = {0};
  struct variables *vars = limited_variables(a, &err);
  bson_value_t v = value_doc(spec), out;
  struct expression *e = expression_parse(a, &v, vars, &err);
  if (e) (void)expression_eval(e, a, doc, &out, &err);
}

static const char *same_name(void *ctx, struct arena *a, const char *name, size_t len) {
  return arena_strndup(a, name, len);
}

static void try_shape(struct arena *a, const bson_t *spec, const char *field) {
  bson_t *command = arena_bson(a), *shape = arena_bson(a), *renamed = arena_bson(a);
  BSON_APPEND_UTF8(command, "find", "c");
  BSON_APPEND_DOCUMENT(command, field, spec);
  shape_of_command(a, "db", command, shape);
  shape_rename(a, shape, &(struct shape_names){same_name, NULL}, renamed);
  if (bson_count_keys(renamed) != bson_count_keys(shape)) abort();
}

static void try_input(const uint8_t *data, size_t size) {
  struct bytes b = {data, size, 0};
  struct arena *a = arena_new();
  unsigned what = take(&b) % 7;
  bool array = what == 5 || what == 6;
  const bson_t *spec = make(a, &b, array), *doc = make(a, &b, false), *filters = NULL;
  if (what == 2 && (take(&b) & 1)) filters = make(a, &b, true);
  // Nothing else gets past the network.
  bool valid = doc_validate(bson_get_data(spec), spec->len, NULL) && doc_validate(bson_get_data(doc), doc->len, NULL);
  if (valid) try_shape(a, spec, array ? "pipeline" : what == 0 ? "filter" : "projection");
  switch (valid ? what : 7) {
  case 0: try_filter(a, spec, doc); break;
  case 1: try_projection(a, spec, doc); break;
  case 2: try_update(a, spec, false, filters, doc); break;
  case 3: try_sort(a, spec, doc); break;
  case 4: try_expression(a, spec, doc); break;
  case 5: try_update(a, spec, true, NULL, doc); break;
  case 6: try_pipeline(a, spec, doc); break;
  default: break;
  }
  arena_free(a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  on_fiber_stack(try_input, data, size);
  return 0;
}
