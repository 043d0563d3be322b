// The query of a command: its filter, sort, hint, skip and limit. They are parsed in the same way for find, count,
// distinct, aggregate, update, delete, findAndModify and explain.
#ifndef SHARDLET_NODE_QUERY_H
#define SHARDLET_NODE_QUERY_H

#include "common/net/loop/operation.h"
#include "common/query/match/match.h"
#include "common/query/sort.h"
#include "common/store/store.h"

struct sample_lots; // common/query/pipeline/pipeline.h

struct query {
  const bson_t *filter; // {} = everything
  struct match *match;
  struct match_options options;        // includes the work budget of everything that is parsed with these options
  const bson_t *sort_spec;             // as given, NULL = none
  struct sort *sort;                   // NULL = none, also for $natural
  struct spill_options spilling;       // for a sort that no index provides
  const struct projection *sort_keeps; // the fields that such a sort keeps of each document; NULL = all
  int natural;                         // 1 or -1 if the sort or the hint requests natural order; otherwise 0
  const char *hint_name;               // the name of the hinted index; NULL = none
  const bson_t *hint_key;              // the key pattern of the hinted index; NULL = none
  int64_t skip, limit;                 // limit 0 = none
  const bson_t *min, *max;             // find's bounds on the keys of the hinted index; NULL = no such bound
  // The next fields tell the planner if the command needs less than all matching documents in full.
  const bson_t *needs;        // its field names are the needed paths; {} = only the count, NULL = whole documents
  const char *distinct;       // the first document for each value of this path suffices; NULL = all are needed
  bool by_elements;           // for `distinct`, each element of an array counts as a value
  struct sample_lots *sample; // a random sample of the documents suffices; NULL = all are needed
  bool explained;             // the query is being explained, so its time is measured
  bool near_may_scan;         // its $near needs no index, because the query has a sort
  bool as_write;              // the query is being explained for a write, which reads each document that it sorts
};

struct request; // common/service/requests/command.h

// Returns the command or statement with the collection's default collation added, unless it has its own. A changed copy
// is allocated from `a`.
const bson_t *query_inherit(struct arena *a, const struct request *r, const char *ns, const bson_t *spec);
const bson_t *query_inherit_from(struct arena *a, const struct collection *c, const bson_t *spec); // c may be NULL

// Reads `filter_field`, sort, hint, let, skip, limit and collation of `command`, which must live as long as the query
// (a cursor's query is parsed from a copy of its command). May yield.
[[nodiscard]] bool query_parse(struct operation *op, struct arena *a, const bson_t *command, const char *filter_field,
                               struct query *out, struct error *err);
// Builds a query that has only a filter.
[[nodiscard]] bool query_of_filter(struct arena *a, const bson_t *filter, struct query *out, struct error *err);
// Parses the {q, hint, collation} of an update or delete statement, with the `let` of its command. It may yield only if
// the statement has more than QUERY_LARGE bytes.
enum { QUERY_LARGE = 32 << 10 };
[[nodiscard]] bool query_parse_statement(struct operation *op, struct arena *a, const bson_t *statement,
                                         const bson_t *command, struct query *out, struct error *err);
// Checks that an upsert can build a document from the filter. Fails with QueryFeatureNotAllowed if it has $expr.
[[nodiscard]] bool query_may_upsert(const struct query *q, struct error *err);
// Reads only sort and hint (of a statement whose filter is parsed elsewhere).
[[nodiscard]] bool query_parse_sort(struct arena *a, const bson_t *spec, struct query *out, struct error *err);
[[nodiscard]] bool query_parse_hint(struct arena *a, const bson_t *command, struct query *out, struct error *err);
// Reads min and max. Fails with error 51176 if they have different fields.
[[nodiscard]] bool query_parse_ends(struct arena *a, const bson_t *command, struct query *out, struct error *err);

#endif
