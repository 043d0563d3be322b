// Explains which clauses of a filter a document fails, in MongoDB's words. It reads the filter as it was written, and
// tests each clause separately. That costs time only when a document is rejected.
//
// Under $not and $nor, the explanation is inverted, and it lists the clauses that match although they must not.
#include <stdlib.h>

#include "common/base/string_list.h"
#include "common/bson/doc_array.h"
#include "common/query/match/match_internal.h"
#include "common/query/schema/schema_internal.h"
#include "common/query/schema/validator.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

enum {
  ROOM = 8 * 1024 * 1024,             // the maximum size of an explanation: half a document, as in MongoDB
  LEVELS = DOC_MAX_RESULT_DEPTH - 20, // its maximum depth, which leaves room for a router's reply around it
  MAX_VALUES = 1000,
  NO_ANNOTATION = 4994600,
};

struct explanation {
  struct arena *arena;
  const bson_t *doc;
  const struct match_options *options;
  size_t room;
  const char *unknown; // a clause that cannot be explained; NULL = none
};

struct clause {
  const char *name; // of a field, or "$and", "$expr"...
  const char *op;   // the field's operator, such as "$gt"; NULL for an implicit equality
  const bson_value_t *arg;
  const bson_value_t *all; // all operators of the field, for $regex and $options
};

struct clauses {
  struct clause *list;
  size_t n, cap;
};

static void explain_object(struct explanation *e, const bson_value_t *filter, bool turned, bson_t *out);

// --- clauses ---

static void add_clause(struct explanation *e, struct clauses *to, struct clause c) {
  ARENA_PUSH(e->arena, to->list, to->n, to->cap, c);
}

static const bson_value_t *keep(struct arena *a, const bson_value_t *v) {
  return arena_memdup(a, v, sizeof *v);
}

// Splits a filter into its clauses. For example, {a: {$gt: 1, $lt: 5}, b: 1} has three.
static void read_clauses(struct explanation *e, const bson_value_t *filter, struct clauses *out) {
  for (bson_iter_t it = value_elements(filter); bson_iter_next(&it);) {
    const bson_value_t *v = keep(e->arena, bson_iter_value(&it));
    const char *name = bson_iter_key(&it);
    if (!strcmp(name, "$comment")) continue;
    if (name[0] == '$' || !match_is_operator_doc(v)) {
      add_clause(e, out, (struct clause){.name = name, .arg = v});
      continue;
    }
    for (bson_iter_t op = value_elements(v); bson_iter_next(&op);)
      if (strcmp(bson_iter_key(&op), "$options") != 0)
        add_clause(e, out,
                   (struct clause){
                       .name = name, .op = bson_iter_key(&op), .arg = keep(e->arena, bson_iter_value(&op)), .all = v});
  }
}

// The clause as a filter of its own.
static const bson_t *as_filter(struct arena *a, const struct clause *c) {
  bson_t *filter = arena_bson(a), ops;
  if (!c->op) {
    doc_append_value(filter, c->name, c->arg);
    return filter;
  }
  BSON_APPEND_DOCUMENT_BEGIN(filter, c->name, &ops);
  doc_append_value(&ops, c->op, c->arg);
  bson_iter_t options;
  if (!strcmp(c->op, "$regex") && value_iter(c->all, &options) && bson_iter_find(&options, "$options"))
    doc_append_iter(&ops, NULL, &options);
  bson_append_document_end(filter, &ops);
  return filter;
}

static bool holds(const struct explanation *e, const bson_t *filter) {
  if (!budget_check(e->options->budget, NULL)) return false;
  const struct match *m = match_parse(e->arena, filter, e->options, NULL);
  return m && match_doc(m, e->doc);
}

// --- the values that a path leads to ---

struct considered {
  bson_value_t values[MAX_VALUES];
  size_t n;
  bool found;  // the path reaches a value
  bool inside; // an array at the end of the path contributes its elements
  bool array;  // the path has ended at such an array
};

static void consider(struct considered *c, const bson_value_t *v) {
  c->found = true;
  if (c->n < MAX_VALUES) c->values[c->n++] = *v;
}

static void walk(struct considered *c, const struct path_part *parts, size_t n, const bson_value_t *v) {
  int64_t i = 0;
  if (!n && (!value_is_array(v) || !c->inside)) {
    consider(c, v);
    return;
  }
  if (!value_is_doc(v) && !value_is_array(v)) return;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); i++) {
    const bson_value_t *child = bson_iter_value(&it);
    if (!n) {
      c->array = true;
      consider(c, child);
    } else if (value_is_doc(v) ? !strcmp(bson_iter_key(&it), parts->name) : i == parts->index) {
      walk(c, parts + 1, n - 1, child);
    } else if (value_is_array(v) && value_is_doc(child)) {
      walk(c, parts, n, child);
    }
  }
  if (!n) c->found = c->array = true; // an empty array also counts as found
}

static const struct considered *values_of(struct explanation *e, const struct clause *c, bool inside) {
  struct considered *out = arena_zalloc(e->arena, sizeof *out);
  size_t n;
  const struct path_part *parts = path_parts(e->arena, c->name, &n);
  bson_value_t doc = value_doc(e->doc);
  out->inside = inside;
  walk(out, parts, n, &doc);
  size_t size = 0;
  for (size_t i = 0; i < out->n; i++) size += schema_size(&out->values[i]);
  e->room = e->room > size ? e->room - size : 0;
  if (!e->room) out->n = 0;
  return out;
}

static void append_values(struct explanation *e, const struct considered *c, bson_t *out) {
  if (!c->found) return;
  if (c->n == 1) {
    doc_append_value(out, "consideredValue", &c->values[0]);
    return;
  }
  struct bson_array list = BSON_ARRAY_BEGIN(out, "consideredValues");
  for (size_t i = 0; i < c->n; i++) bson_array_add_value(&list, c->values[i]);
  bson_array_end(out, &list);
}

// Appends a single type's name as the field `one`, or the sorted list of several names as the field `several`.
static void append_types(const char *one, const char *several, uint32_t types, bson_t *out) {
  const char *names[32];
  size_t n = 0;
  for (int code = -1; code <= 127; code++) {
    bson_type_t type;
    if (type_from_number(code, &type) && (types & type_bit(type))) names[n++] = type_name(type);
  }
  if (n == 1) {
    BSON_APPEND_UTF8(out, one, names[0]);
    return;
  }
  qsort(names, n, sizeof *names, string_list_compare);
  struct bson_array list = BSON_ARRAY_BEGIN(out, several);
  for (size_t i = 0; i < n; i++) bson_array_add_str(&list, names[i]);
  bson_array_end(out, &list);
}

static uint32_t types_of(const struct considered *c) {
  uint32_t types = 0;
  for (size_t i = 0; i < c->n; i++) types |= type_bit(c->values[i].value_type);
  return types;
}

// --- operators under a field ---

enum expected { ANY_TYPE, OF_STRINGS, OF_NUMBERS, OF_ARRAYS, OF_BITS };

struct wording {
  // `fails` is the reason if the operator does not match, and `holds` the reason if it matches although it must not.
  const char *op, *fails, *holds;
  enum expected expected;
  bool whole; // the operator applies to an array as a whole, and not to its elements
};

static const struct wording WORDINGS[] = {
    {"$ne", "comparison succeeded", "comparison failed", ANY_TYPE, false},
    {"$in", "no matching value found in array", "matching value found in array", ANY_TYPE, false},
    {"$nin", "matching value found in array", "no matching value found in array", ANY_TYPE, false},
    {"$type", "type did not match", "type did match", ANY_TYPE, false},
    {"$regex", "regular expression did not match", "regular expression did match", OF_STRINGS, false},
    {"$mod", "$mod did not evaluate to expected remainder", "$mod did evaluate to expected remainder", OF_NUMBERS,
     false},
    {"$size", "array length was not equal to given size", "array length was equal to given size", OF_ARRAYS, true},
    {"$all", "array did not contain all specified values", "array did contain all specified values", ANY_TYPE, true},
    {"$elemMatch", "array did not satisfy the child predicate", "array did satisfy the child predicate", OF_ARRAYS,
     true},
    {"$bitsAllSet", "bitwise operator failed to match", "bitwise operator matched successfully", OF_BITS, false},
    {"$bitsAllClear", "bitwise operator failed to match", "bitwise operator matched successfully", OF_BITS, false},
    {"$bitsAnySet", "bitwise operator failed to match", "bitwise operator matched successfully", OF_BITS, false},
    {"$bitsAnyClear", "bitwise operator failed to match", "bitwise operator matched successfully", OF_BITS, false},
};

static const struct wording *wording_of(const char *name) {
  static const struct wording comparison = {"", "comparison failed", "comparison succeeded", ANY_TYPE, false};
  for (size_t i = 0; i < sizeof WORDINGS / sizeof *WORDINGS; i++)
    if (!strcmp(WORDINGS[i].op, name)) return &WORDINGS[i];
  return &comparison;
}

static uint32_t expected_types(enum expected what) {
  switch (what) {
  case OF_STRINGS: return type_bit(BSON_TYPE_UTF8) | type_bit(BSON_TYPE_REGEX) | type_bit(BSON_TYPE_SYMBOL);
  case OF_NUMBERS: return type_bits_number();
  case OF_BITS: return type_bits_number() | type_bit(BSON_TYPE_BINARY);
  case OF_ARRAYS: return type_bit(BSON_TYPE_ARRAY);
  default: return 0;
  }
}

static void explain_field(struct explanation *e, const struct clause *c, const char *name, bool turned, bson_t *out) {
  const struct wording *w = wording_of(name);
  const struct considered *values = values_of(e, c, !w->whole);
  uint32_t types = types_of(values), expected = expected_types(w->expected);
  BSON_APPEND_UTF8(out, "operatorName", name);
  BSON_APPEND_DOCUMENT(out, "specifiedAs", as_filter(e->arena, c));
  if (!strcmp(name, "$exists")) {
    BSON_APPEND_UTF8(out, "reason", values->found ? "path does exist" : "path does not exist");
  } else if (!values->found) {
    BSON_APPEND_UTF8(out, "reason", "field was missing");
  } else if (expected && !turned && values->n && !(types & expected)) {
    BSON_APPEND_UTF8(out, "reason", "type did not match");
    append_types("consideredType", "consideredTypes", types, out);
    append_types("expectedType", "expectedTypes", expected, out);
    append_values(e, values, out);
  } else {
    BSON_APPEND_UTF8(out, "reason", turned ? w->holds : w->fails);
    append_values(e, values, out);
    if (!strcmp(name, "$type")) append_types("consideredType", "consideredTypes", types, out);
  }
}

// Explains {a: {$not: {$gt: 5}}} as the inverted explanation of {a: {$gt: 5}}.
static void explain_not(struct explanation *e, const struct clause *c, bool turned, bson_t *out) {
  bson_t *inner = arena_bson(e->arena), details;
  doc_append_value(inner, c->name, c->arg);
  bson_value_t filter = value_doc(inner);
  BSON_APPEND_UTF8(out, "operatorName", "$not");
  BSON_APPEND_DOCUMENT_BEGIN(out, "details", &details);
  explain_object(e, &filter, !turned, &details);
  bson_append_document_end(out, &details);
}

// --- operators without a field ---

static void begin_entry(struct bson_array *list, size_t index, bson_t *entry, bson_t *details) {
  bson_array_begin_doc(list, entry);
  BSON_APPEND_INT32(entry, "index", (int32_t)index);
  BSON_APPEND_DOCUMENT_BEGIN(entry, "details", details);
}

static void end_entry(struct bson_array *list, bson_t *entry, bson_t *details) {
  bson_append_document_end(entry, details);
  bson_array_end_doc(list, entry);
}

static void explain_list(struct explanation *e, const struct clause *c, bool turned, bson_t *out) {
  bson_t entry, details;
  size_t index = 0;
  bool inside = strcmp(c->name, "$nor") ? turned : !turned;
  BSON_APPEND_UTF8(out, "operatorName", c->name);
  struct bson_array list = BSON_ARRAY_BEGIN(out, inside ? "clausesSatisfied" : "clausesNotSatisfied");
  for (bson_iter_t it = value_elements(c->arg); bson_iter_next(&it) && e->room; index++) {
    const bson_t *filter = ITER_DOC(&it);
    if (holds(e, filter) != inside) continue;
    begin_entry(&list, index, &entry, &details);
    explain_object(e, bson_iter_value(&it), inside, &details);
    end_entry(&list, &entry, &details);
  }
  bson_array_end(out, &list);
}

static void explain_schema(struct explanation *e, const struct clause *c, bool turned, bson_t *out) {
  bson_t list;
  struct schema_use use = {.budget = e->options->budget, .failure = arena_zalloc(e->arena, sizeof *use.failure)};
  const struct schema *s = schema_parse(e->arena, c->arg, &use, NULL);
  BSON_APPEND_UTF8(out, "operatorName", "$jsonSchema");
  if (s) schema_append_texts(s, out);
  if (turned || !s) {
    BSON_APPEND_UTF8(out, "reason", "schema matched");
    return;
  }
  bson_value_t doc = value_doc(e->doc);
  BSON_APPEND_ARRAY_BEGIN(out, "schemaRulesNotSatisfied", &list);
  schema_explain(s, &e->room, &doc, &list);
  bson_append_array_end(out, &list);
}

static void explain_clause(struct explanation *e, const struct clause *c, bool turned, bson_t *out) {
  enum { WORDS = 200 };
  size_t size = as_filter(e->arena, c)->len + WORDS;
  e->room = e->room > size && budget_spend(e->options->budget, e->doc->len / WORDS, NULL) ? e->room - size : 0;
  if (!e->room) return;
  if (STRING_IS_ONE_OF(c->name, "$and", "$or", "$nor")) {
    explain_list(e, c, turned, out);
  } else if (!strcmp(c->name, "$jsonSchema")) {
    explain_schema(e, c, turned, out);
  } else if (!strcmp(c->name, "$expr")) {
    BSON_APPEND_UTF8(out, "operatorName", c->name);
    BSON_APPEND_DOCUMENT(out, "specifiedAs", as_filter(e->arena, c));
    BSON_APPEND_UTF8(out, "reason", turned ? "expression did match" : "expression did not match");
    BSON_APPEND_BOOL(out, "expressionResult", turned);
  } else if (c->name[0] == '$') {
    e->unknown = doc_text(e->arena, as_filter(e->arena, c));
  } else if (c->op && !strcmp(c->op, "$not")) {
    explain_not(e, c, turned, out);
  } else {
    const char *name = c->op ? c->op : c->arg->value_type == BSON_TYPE_REGEX ? "$regex" : "$eq";
    explain_field(e, c, name, turned, out);
  }
}

static void explain_object(struct explanation *e, const bson_value_t *filter, bool turned, bson_t *out) {
  struct clauses all = {0};
  bson_t entry, details;
  read_clauses(e, filter, &all);
  if (all.n == 1) {
    explain_clause(e, &all.list[0], turned, out);
    return;
  }
  BSON_APPEND_UTF8(out, "operatorName", "$and");
  struct bson_array list = BSON_ARRAY_BEGIN(out, turned ? "clausesSatisfied" : "clausesNotSatisfied");
  for (size_t i = 0; i < all.n && e->room; i++) {
    if (all.list[i].name[0] == '$' && strstr(all.list[i].name, "always"))
      e->unknown = doc_text(e->arena, as_filter(e->arena, &all.list[i]));
    if (holds(e, as_filter(e->arena, &all.list[i])) != turned) continue;
    begin_entry(&list, i, &entry, &details);
    explain_clause(e, &all.list[i], turned, &details);
    end_entry(&list, &entry, &details);
  }
  bson_array_end(out, &list);
}

// --- the whole filter ---

static void append_note(int32_t code, const char *text, bson_t *out) {
  char name[24];
  BSON_APPEND_UTF8(out, "note", "failed to generate document validation error");
  bson_t *details = DOC_BEGIN(out, "details");
  BSON_APPEND_INT32(details, "code", code);
  BSON_APPEND_UTF8(details, "codeName", error_code_name(code, name));
  BSON_APPEND_UTF8(details, "errmsg", text);
  bson_append_document_end(out, details);
}

void validator_explain(struct arena *a, const bson_t *filter, const struct match_options *o, const bson_t *doc,
                       bson_t *out) {
  struct explanation e = {.arena = a, .doc = doc, .options = o, .room = ROOM};
  bson_value_t whole = value_doc(filter), id;
  bson_t *details = arena_bson(a);
  if (doc_value(doc, "_id", &id)) doc_append_value(out, "failingDocumentId", &id);
  explain_object(&e, &whole, false, details);
  if (e.unknown)
    append_note(
        NO_ANNOTATION,
        arena_printf(a, "Cannot generate validation error details: no annotation found for expression %s", e.unknown),
        out);
  else if (!e.room || details->len > ROOM)
    append_note(ERR_BSONObjectTooLarge, "doc validation error builder exceeded maximum size", out);
  else if (!doc_nests_within(bson_get_data(details), details->len, LEVELS))
    append_note(ERR_Overflow, "doc validation error exceeded maximum nesting", out);
  else
    BSON_APPEND_DOCUMENT(out, "details", details);
}

// --- parsing a validator ---

struct match *validator_parse(struct arena *a, const bson_t *filter, const struct match_options *o, struct error *err) {
  struct error why = {0};
  struct match *m = match_parse_without_where(a, filter, o, &why);
  bool in_or;
  if (m && match_near(m))
    error_set(&why, 5626500, "$geoNear, $near, and $nearSphere are not allowed in this context");
  else if (m && match_text(m, &in_or))
    error_set(&why, ERR_BadValue, "$text is not allowed in this context");
  else if (m && match_runs_scripts(m))
    error_set(&why, 4660800, "a validator cannot have $function");
  if (!why.code) return m;
  if (err) *err = why;
  return NULL;
}

bool validator_is_usable(const struct match *m) {
  return match_ok(m, NULL) || m->runtime->interrupted;
}
