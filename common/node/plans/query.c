// Parses the queries of commands. See query.h.
#include "common/node/plans/query.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/node/transactions/creations.h"
#include "common/query/expression/expression.h"
#include "common/query/match/random_seed.h"
#include "common/query/metadata.h"
#include "common/query/update/update.h"

// Sets *direction to 1 or -1 for {$natural: 1} or {$natural: -1}, and to 0 if `spec` has no $natural. `what` is "sort"
// or "hint", for the error messages.
[[nodiscard]] static bool natural_direction(const bson_t *spec, const char *what, int *direction, struct error *err) {
  bson_iter_t it;
  *direction = 0;
  if (!doc_get(spec, "$natural", &it)) return true;
  if (bson_count_keys(spec) != 1) return error_set(err, ERR_BadValue, "Cannot include '$natural' in compound %s", what);
  double d = iter_is_number(&it) ? value_double(bson_iter_value(&it)) : 0;
  *direction = d < 0 ? -1 : 1;
  return d == 1 || d == -1 ||
         error_set(err, ERR_BadValue, "$natural %s cannot be set to a value other than -1 or 1.", what);
}

bool query_parse_sort(struct arena *a, const bson_t *spec, struct query *out, struct error *err) {
  out->sort = NULL;
  out->sort_spec = NULL;
  if (!spec || bson_empty(spec)) return true;
  out->sort_spec = spec;
  int natural;
  if (!natural_direction(spec, "sort", &natural, err)) return false;
  if (natural) {
    out->natural = natural;
    return true;
  }
  out->sort = sort_parse(a, spec, err);
  if (!out->sort) return false;
  sort_collate(out->sort, out->options.collation);
  return !out->options.metadata || sort_describe_by(out->sort, out->options.metadata, err);
}

bool query_parse_hint(struct arena *a, const bson_t *command, struct query *out, struct error *err) {
  bson_iter_t it;
  if (!doc_get(command, "hint", &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (BSON_ITER_HOLDS_UTF8(&it)) {
    out->hint_name = bson_iter_utf8(&it, NULL);
    if (!strcmp(out->hint_name, "$natural")) {
      return error_set(err, ERR_BadValue, "$natural hint must be given as {$natural: 1} or {$natural: -1}");
    }
    return true;
  }
  if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_FailedToParse, "Hint must be a string or an object");
  }
  const bson_t *key = iter_child(a, &it);
  if (bson_empty(key)) return true;
  int natural;
  if (!natural_direction(key, "hint", &natural, err)) return false;
  if (natural) {
    out->natural = natural;
  } else {
    out->hint_key = key;
  }
  return true;
}

bool query_parse_ends(struct arena *a, const bson_t *command, struct query *out, struct error *err) {
  if (!optional_doc(a, command, "min", false, &out->min, err) ||
      !optional_doc(a, command, "max", false, &out->max, err))
    return false;
  if (out->min && bson_empty(out->min)) out->min = NULL;
  if (out->max && bson_empty(out->max)) out->max = NULL;
  return !out->min || !out->max || doc_same_names(out->min, out->max) ||
         error_set(err, 51176, "min and max must have the same field names");
}

bool query_may_upsert(const struct query *q, struct error *err) {
  return update_check_upsert_filter(q->match, err);
}

const bson_t *query_inherit(struct arena *a, const struct request *r, const char *ns, const bson_t *spec) {
  return query_inherit_from(a, ns ? request_collection(r, ns) : NULL, spec);
}

const bson_t *query_inherit_from(struct arena *a, const struct collection *c, const bson_t *spec) {
  bson_t own;
  if (!c || !c->collation_spec) return spec;
  if (doc_has(spec, "collation") && (!doc_doc(spec, "collation", &own) || !bson_empty(&own))) return spec;
  bson_t *out = DOC_WITHOUT(a, spec, "collation");
  BSON_APPEND_DOCUMENT(out, "collation", c->collation_spec);
  return out;
}

static struct match_options new_options(struct arena *a) {
  return (struct match_options){.budget = arena_zalloc(a, sizeof(struct budget)),
                                .metadata = arena_zalloc(a, sizeof(struct metadata))};
}

bool query_of_filter(struct arena *a, const bson_t *filter, struct query *out, struct error *err) {
  *out = (struct query){.filter = filter ? filter : arena_bson(a), .options = new_options(a)};
  out->match = match_parse(a, out->filter, &out->options, err);
  return out->match != NULL;
}

[[nodiscard]] static bool parse_filter(struct operation *op, struct arena *a, struct query *q, struct error *err) {
  q->options.let = random_seed_add(a, q->filter, q->options.let);
  // The parser may yield, because the command outlives the query.
  if (op) work_yields(op, q->options.budget, NULL, NULL);
  q->match = match_parse(a, q->filter, &q->options, err);
  work_rests(q->options.budget);
  return q->match != NULL;
}

bool query_parse_statement(struct operation *op, struct arena *a, const bson_t *statement, const bson_t *command,
                           struct query *out, struct error *err) {
  *out = (struct query){.options = new_options(a)};
  bson_iter_t it;
  if (!doc_get(statement, "q", &it) || !BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_NoSuchKey, "BSON field 'q' of a statement is missing or not an object");
  }
  out->filter = iter_child(a, &it);
  const bson_t *let;
  if (!collation_of(a, statement, &out->options.collation, err) || !optional_doc(a, command, "let", false, &let, err) ||
      !let_evaluate(a, let, &out->options.let, err)) {
    return false;
  }
  // An $expr also sees the constants of an update statement.
  if (memmem(bson_get_data(out->filter), out->filter->len, "$expr", sizeof "$expr"))
    out->options.let = update_options(a, statement, true, &out->options, err)->let;
  return parse_filter(statement->len > QUERY_LARGE ? op : NULL, a, out, err) &&
         query_parse_hint(a, statement, out, err);
}

bool query_parse(struct operation *op, struct arena *a, const bson_t *command, const char *filter_field,
                 struct query *out, struct error *err) {
  *out = (struct query){.options = new_options(a)};
  const bson_t *sort, *let;
  if (!collation_of(a, command, &out->options.collation, err) ||
      !optional_doc(a, command, filter_field, false, &out->filter, err) ||
      !optional_doc(a, command, "sort", false, &sort, err) || !optional_doc(a, command, "let", false, &let, err) ||
      !optional_count(command, "skip", &out->skip, err) || !optional_count(command, "limit", &out->limit, err)) {
    return false;
  }
  if (!out->filter) out->filter = arena_bson(a);
  if (!let_evaluate(a, let, &out->options.let, err)) return false;
  return parse_filter(op, a, out, err) && query_parse_hint(a, command, out, err) && query_parse_sort(a, sort, out, err);
}
