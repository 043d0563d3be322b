// Window functions: what $setWindowFields computes for each document of a partition from those around it.
#ifndef SHARDLET_QUERY_WINDOW_H
#define SHARDLET_QUERY_WINDOW_H

#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/spill/column.h"

// A partition, in the order of sortBy. Whatever is kept for each row is in a column: there may be more than fits
// in memory. A function that fails for the columns' sake need not say why.
struct window_rows {
  const struct stage *stage;
  struct arena *arena;
  struct columns *columns;
  struct column *docs, *metadata; // the latter NULL: none is asked for
  size_t n;
  const struct sort *sort; // NULL: none
  const char *sort_path;   // of a sort by one field; NULL: none, or several
  struct budget *budget;
};

struct window_bound {
  enum { BOUND_UNBOUNDED, BOUND_CURRENT, BOUND_OFFSET } kind;
  int64_t offset;          // documents
  struct expression *edge; // range: of {v: what the current document is sorted by} the value at the edge
};

struct window_bounds {
  bool range, dates;
  struct window_bound lower, upper;
};

struct window_field {
  const struct window_function *function;
  struct window_bounds bounds;
  struct accumulator_call call; // of those that are accumulators
  struct expression *input;
  int64_t by;            // $shift
  bson_value_t fallback; // $shift
  bson_value_t alpha;    // $expMovingAvg
  int64_t unit_ms;       // $derivative, $integral; 0 = none
};

struct window_parser {
  struct stage_parser *stage;
  const bson_t *sort; // NULL: no sortBy
  size_t n_sort;      // its fields
  const char *name;   // of the function
  bool has_window;
};

struct window_function {
  const char *name;
  // NULL: the argument is one expression.
  bool (*parse)(struct window_parser *p, const bson_value_t *arg, struct window_field *f);
  // Adds a value for each row.
  bool (*run)(const struct window_rows *rows, const struct window_field *f, struct column *out, struct error *err);
};

const struct window_function *window_function_find(const char *name); // also of an accumulator
bool window_parse_accumulator(struct window_parser *p, const bson_value_t *arg, struct window_field *f);
bool window_run_accumulator(const struct window_rows *rows, const struct window_field *f, struct column *out,
                            struct error *err);

// {documents: [-1, 0]} or {range: [-1, 0], unit: "day"}; missing: the whole partition.
bool window_parse_bounds(struct window_parser *p, const bson_value_t *spec, struct window_bounds *out);
// Returns the expression that adds the offset to the field `v`. The unit is missing for numbers.
struct expression *window_parse_offset(struct stage_parser *s, const bson_value_t *offset, const bson_value_t *unit);

// A row's document, as column_doc() gives it; $meta is that of this row from now on.
const bson_t *window_row(const struct window_rows *rows, size_t i, bson_t *view);
// What an expression gives for each row, `otherwise` where that is missing; NULL: it failed.
struct column *window_evaluate(const struct window_rows *rows, const struct expression *e, bson_value_t otherwise,
                               struct error *err);
struct column *window_sorted_by(const struct window_rows *rows, bson_value_t otherwise); // the same of sort_path

struct window_ranges {
  const struct window_bounds *bounds;
  size_t n;
  struct column *ends; // of windows by range: two for each row
};
bool window_ranges(const struct window_rows *rows, const struct window_bounds *b, struct window_ranges *out,
                   struct error *err);

// The window of a row: from up to `to`, without it. Both never go back from one row to the next.
struct window_range {
  size_t from, to;
};
struct window_range window_range_at(const struct window_ranges *r, size_t i);

#endif
