// The parsed form of expressions, and what an operator's function needs. An operator is one function and one line in
// the table of its family (expression_<family>.c); the families are listed in expression_operators.c.
#ifndef SHARDLET_QUERY_EXPRESSION_INTERNAL_H
#define SHARDLET_QUERY_EXPRESSION_INTERNAL_H

#include "common/base/buf.h"
#include "common/bson/array_walk.h"
#include "common/query/expression/expression.h"
#include "common/query/values.h"

// One evaluation: the document, the values of variables, and the memory of intermediate values.
struct evaluation {
  struct arena *scratch;
  const bson_t *doc;
  const bson_t *root;  // $$ROOT if it differs from `doc`, as inside $redact; otherwise NULL
  bson_value_t *slots; // variables bound by $let, $map, $filter, $reduce, by slot number
  struct error *err;   // may be NULL
  size_t produced;     // the bytes of the strings, arrays and documents built so far, except the freed ones
  // The total size of all arrays built so far, which tells a loop when to free its intermediate values.
  size_t array_bytes;
  size_t kept_bytes; // the size of the copies of loop invariants
  struct budget *budget;
  const struct collation *collation;
  uint64_t random; // the generator of the $rand operators that have a seed; 0 = unused so far
  // The budget or the memory limit has ended the evaluation. Nothing more is built, and the callers fail at their next
  // check.
  bool stopped;
};

struct expr_operator;

// Evaluates a node. A missing value has the type BSON_TYPE_EOD. Returns false after setting the evaluation's err.
typedef bool expr_eval(const struct expression *e, struct evaluation *v, bson_value_t *out);

// The call of an operator whose arguments are all evaluated in advance. args[i] has the type BSON_TYPE_EOD if the
// argument is missing or was not given.
struct expr_call {
  struct evaluation *v;
  const struct expression *e;
  const bson_value_t *args;
  size_t n;
};
typedef bool expr_function(const struct expr_call *c, bson_value_t *out);

struct expression {
  expr_eval *eval;
  const struct expr_operator *op; // NULL unless the node is an operator
  struct expression **args;       // named arguments that were not given are NULL
  size_t n;
  bson_value_t constant; // the value of a literal, the specification of an object, or the seed of a $rand
  const char **names;    // the field names of an object, or the components of a path
  size_t slot;           // the slot of a variable, or the first slot that an operator binds
  bool reads_slot;       // it is a variable bound in the expression
  bool reads_field;      // it is a path in the document, or the document itself
  // MongoDB does not treat this constant as one during parsing, so its errors are reported only when a document needs
  // the value.
  bool late;
  const void *extra;                 // what an operator's parse function prepared
  size_t n_slots;                    // set only at the root: the number of slots of the whole expression
  struct budget *budget;             // set only at the root
  const struct collation *collation; // set only at the root
  struct array_cache *cache;         // of an argument that its operator reads through array_view.h
};

struct expr_parser {
  struct arena *arena;
  struct variables *vars;
  struct error *err;
};

enum {
  EXPR_VARIADIC = 127,
  // Limits the bytes that one evaluation may build, including intermediate values, because $reduce can double a string
  // repeatedly.
  EXPR_MAX_BYTES = 128 * 1024 * 1024,
};

// One row of a family's table. If `fields` is NULL, the operator takes between min and max positional arguments.
// Otherwise `fields` lists the names of its arguments in order. A required name is followed by '*' and the error code
// for its absence, as in "input*50695 chars". An omitted code means FailedToParse.
struct expr_operator {
  const char *name;
  const char *fields;
  int min, max;
  expr_function *call; // is called after the arguments have been evaluated
  expr_eval *eval;     // replaces `call` if the operator evaluates its arguments itself
  // `parse` replaces the ordinary parsing of the arguments, and `check` runs after it. Both may be NULL.
  bool (*parse)(struct expr_parser *p, struct expression *e, const bson_value_t *spec);
  bool (*check)(struct expr_parser *p, struct expression *e);
  int32_t no_object, no_such_field; // the error codes for a non-object argument and for an unknown field
  bool volatile_value;              // differs between evaluations ($rand): never folded
  bool associative;                 // op(op(a, b), c) equals op(a, b, c), so $reduce can call it once with all operands
  bool commutative;                 // the order does not matter, so its constants are folded into one last argument
  // If one of this many leading arguments is nullish, the result is null. The later arguments are then not evaluated,
  // so they cannot fail.
  int null_decides;
  // Says when invalid constant arguments are rejected: during parsing, or only when a document needs the value.
  // FAILS_LATE_WITHIN also defers the errors of nested expressions.
  enum { FAILS_AT_ONCE, FAILS_LATE, FAILS_LATE_WITHIN } fails;
  // The arguments that the operator reads through array_view.h. Each gets a cache.
  enum { VIEWS_NONE, VIEWS_FIRST, VIEWS_SECOND, VIEWS_ALL } views;
  // A loop evaluates the argument `loop_body` for each element, and binds this many variables for it.
  size_t loop_body, loop_variables;
};

const struct expr_operator *expr_operator_find(const char *name);

// --- parsing, for operators with a parse function of their own ---
struct expression *expr_parse(struct expr_parser *p, const bson_value_t *spec);
bool expr_parse_arguments(struct expr_parser *p, struct expression *e, const bson_value_t *spec);
struct expression *expr_constant(struct arena *a, bson_value_t v);
bool expr_is_constant(const struct expression *e);
// Returns true if the argument is given and is a constant that must be validated during parsing.
bool expr_is_checked(const struct expr_parser *p, const struct expression *e);
// Returns true if expr_is_checked() holds for each argument that is given.
bool expr_all_checked(const struct expr_parser *p, const struct expression *e);
// Returns the constant to which `e` folds, or `e` itself if it cannot be folded. Returns NULL after an error.
struct expression *expr_fold(struct expr_parser *p, struct expression *e);
// Folds all constant arguments into one, which becomes the last argument.
bool expr_gather_constants(struct expr_parser *p, struct expression *e);
// Folds each run of adjacent constant arguments into one.
bool expr_fold_neighbours(struct expr_parser *p, struct expression *e);
// Folds only the leading constant arguments into one.
bool expr_fold_leading(struct expr_parser *p, struct expression *e);
// Binds a variable until expr_unbind(), and returns its slot.
size_t expr_bind(struct expr_parser *p, const char *name);
void expr_unbind(struct expr_parser *p, size_t n);
bool expr_check_variable_name(struct expr_parser *p, const char *name);

// --- evaluation ---
// Spends work from the budget. A unit is about 50 ns. Returns false and sets v->err if the evaluation must end.
static inline bool expr_spend(struct evaluation *v, size_t work) {
  if (!v->stopped && budget_spend(v->budget, work, v->err)) return true;
  v->stopped = true;
  return false;
}
// Sorts like qsort(), but spends from the budget.
bool expr_sort(struct evaluation *v, void *array, size_t n, size_t size, int (*compare)(const void *a, const void *b));
// Evaluates argument i. An argument that was not given is missing.
static inline bool expr_argument(const struct expression *e, size_t i, struct evaluation *v, bson_value_t *out) {
  *out = value_missing();
  if (i >= e->n || !e->args[i]) return true;
  // An operator can have a million arguments, and not every argument spends from the budget. Check the budget here, but
  // only if a timer tick or other work has left a debt.
  return !v->stopped && (!budget_debt || expr_spend(v, 0)) && e->args[i]->eval(e->args[i], v, out);
}
// Returns the bytes of a string, a document or an array, and 0 for any other value.
static inline size_t expr_value_bytes(const bson_value_t *v) {
  if (value_is_string(v)) return v->value.v_utf8.len;
  return value_is_doc(v) || value_is_array(v) ? v->value.v_doc.data_len : 0;
}
// Checks that a string of this size is allowed. Call it before building the string. Fails with MongoDB's code 16493 or
// 13548.
bool expr_text_fits(struct evaluation *v, size_t bytes);
// Returns the units of work that a function may need to walk over its arguments.
static inline size_t expr_work_on(const bson_value_t *args, size_t n) {
  enum { BYTES_A_UNIT = 64 };
  size_t work = 1;
  for (size_t i = 0; i < n; i++) work += expr_value_bytes(&args[i]) / BYTES_A_UNIT;
  return work;
}
// Counts the bytes of a result. Returns false and sets v->err if they exceed the limit, or if the evaluation was stopped.
bool expr_account(struct evaluation *v, const bson_value_t *made);
// Converts a number to an int64. A double is truncated, and a decimal is rounded half to even. A decimal that is out of
// range gives INT64_MIN.
bool expr_coerce_to_long(struct evaluation *v, const bson_value_t *from, int64_t *out);
// Returns true for a number of any type whose value is an integer that fits in 32 bits.
bool expr_is_int32(const bson_value_t *v, int64_t *out);
bool expr_truthy(const bson_value_t *v); // Returns false for null, undefined, missing, false and 0.

bool expr_date_text(struct evaluation *v, int64_t ms, bson_value_t *out); // 2024-01-31T12:34:56.789Z

// Begins a document or an array for common/bson/writer.h. Its buffer lives as long as the current v->scratch.
struct buf *expr_writer_begin(struct evaluation *v);
bson_value_t expr_writer_end(struct buf *bytes, bson_type_t type);

// --- documents under construction: a field that is set again keeps its position ---
struct object_builder {
  struct evaluation *v;
  struct object_field {
    const char *name;
    bson_value_t value;
  } *fields;
  size_t n, cap;
  struct map *places; // maps each name to its position; used only if there are many fields
};
void object_begin(struct object_builder *b, struct evaluation *v);
// Sets a field. Neither the name nor the value's data is copied, so both must outlive the builder.
void object_set(struct object_builder *b, const char *name, const bson_value_t *v);
bson_value_t object_end(struct object_builder *b);
// Sets each field of `by`, replacing any field of the same name.
void expr_merge_into(struct object_builder *merged, const bson_value_t *by);

// --- arrays under construction ---
// A builder spends from the budget for each element. Once the evaluation is stopped, it ignores further elements.
struct array_builder {
  struct evaluation *v;
  struct buf *bytes;
  uint32_t n;
};
void array_begin(struct array_builder *b, struct evaluation *v);
void array_add(struct array_builder *b, const bson_value_t *v);               // a missing value is added as null
void array_add_element(struct array_builder *b, const struct elements *walk); // Adds the walk's current element.
void array_add_all(struct array_builder *b, const bson_value_t *array);
bson_value_t array_end(struct array_builder *b); // Closes the array, which then takes no more elements.
void array_restart(struct array_builder *b); // Begins another array in the same memory, which overwrites the last one.

size_t array_length(const bson_value_t *array);
// Returns the elements of an array. They point into the array's bytes.
bson_value_t *array_elements(struct arena *a, const bson_value_t *array, size_t *n);

// Fails with p->err while a command's `let` is parsed, because no document exists yet.
[[nodiscard]] bool expr_check_document(const struct expr_parser *p);

#endif
