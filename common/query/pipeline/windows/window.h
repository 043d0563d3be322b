// The window functions, with which $setWindowFields computes a value for each document from its neighbours in the
// partition.
#ifndef SHARDLET_QUERY_WINDOW_H
#define SHARDLET_QUERY_WINDOW_H

#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/spill/column.h"

// A partition, in the order of sortBy. All data for the rows is stored in columns, because it may not fit in memory. A
// function that fails because the columns have failed need not set an error, since columns_ok() reports it.
struct window_rows {
  const struct stage *stage;
  struct arena *arena;
  struct columns *columns;
  struct column *docs, *metadata; // `metadata` is NULL if the pipeline uses none
  size_t n;
  const struct sort *sort; // NULL: none
  const char *sort_path;   // the path of a sort by exactly one field; otherwise NULL
  struct budget *budget;
};

struct window_bound {
  enum { BOUND_UNBOUNDED, BOUND_CURRENT, BOUND_OFFSET } kind;
  int64_t offset;          // for a window by documents
  struct expression *edge; // for a window by range, computes the bound from {v: the current sort value}
};

struct window_bounds {
  bool range, dates;
  struct window_bound lower, upper;
};

struct window_field {
  const struct window_function *function;
  struct window_bounds bounds;
  struct accumulator_call call; // used if the function is an accumulator
  struct expression *input;
  int64_t by;            // $shift
  bson_value_t fallback; // $shift
  bson_value_t alpha;    // $expMovingAvg
  int64_t unit_ms;       // $derivative, $integral; 0 = none
};

struct window_parser {
  struct stage_parser *stage;
  const bson_t *sort; // NULL: no sortBy
  size_t n_sort;      // the number of fields in `sort`
  const char *name;   // the function's name
  bool has_window;
};

struct window_function {
  const char *name;
  // Parses the function's argument. If the hook is NULL, the argument is a single expression.
  bool (*parse)(struct window_parser *p, const bson_value_t *arg, struct window_field *f);
  // Adds a value for each row.
  bool (*run)(const struct window_rows *rows, const struct window_field *f, struct column *out, struct error *err);
};

const struct window_function *window_function_find(const char *name); // Also finds accumulators.
bool window_parse_accumulator(struct window_parser *p, const bson_value_t *arg, struct window_field *f);
[[nodiscard]] bool window_run_accumulator(const struct window_rows *rows, const struct window_field *f,
                                          struct column *out, struct error *err);

// Parses {documents: [-1, 0]} or {range: [-1, 0], unit: "day"}. A missing value selects the whole partition.
bool window_parse_bounds(struct window_parser *p, const bson_value_t *spec, struct window_bounds *out);
// Returns the expression that adds the offset to the field `v`. The unit is missing for numbers.
struct expression *window_parse_offset(struct stage_parser *s, const bson_value_t *offset, const bson_value_t *unit);

// Returns a row's document as column_doc() does, and makes $meta refer to this row.
const bson_t *window_row(const struct window_rows *rows, size_t i, bson_t *view);
// Evaluates an expression for each row, and substitutes `otherwise` for a missing result. Returns NULL if it fails.
[[nodiscard]] struct column *window_evaluate(const struct window_rows *rows, const struct expression *e,
                                             bson_value_t otherwise, struct error *err);
// Works like window_evaluate() for the value at rows->sort_path.
struct column *window_sorted_by(const struct window_rows *rows, bson_value_t otherwise);

struct window_ranges {
  const struct window_bounds *bounds;
  size_t n;
  struct column *ends; // for windows by range, the two ends of each row's window
};
[[nodiscard]] bool window_ranges(const struct window_rows *rows, const struct window_bounds *b,
                                 struct window_ranges *out, struct error *err);

// The window of a row is [from, to). Neither end moves backwards from one row to the next.
struct window_range {
  size_t from, to;
};
struct window_range window_range_at(const struct window_ranges *r, size_t i);

#endif
