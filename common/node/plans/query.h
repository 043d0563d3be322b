// What a command asks to read: filter, sort, hint, skip and limit, parsed the same way for find, count, distinct,
// aggregate, update, delete, findAndModify and explain.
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
  struct match_options options;        // with a budget that everything parsed with them spends from
  const bson_t *sort_spec;             // as given, NULL = none
  struct sort *sort;                   // NULL = none, also for $natural
  struct spill_options spilling;       // of a sort that no index gives
  const struct projection *sort_keeps; // ... and what it keeps of a document; NULL = all
  int natural;                         // 1, -1: the order of insertion is asked for by sort or hint; 0 = not
  const char *hint_name;               // an index by its name or
  const bson_t *hint_key;              // by its key; NULL = none
  int64_t skip, limit;                 // limit 0 = none
  const bson_t *min, *max;             // find's: only keys of the hinted index from min up to max; NULL = no such end
  // What is asked of the documents, where that is little:
  const bson_t *needs;        // only the paths that are this one's names; {}: how many there are. NULL = everything
  const char *distinct;       // the first one for each value of this path will do; NULL = all of them
  bool by_elements;           // ... an array counting as its elements
  struct sample_lots *sample; // a random choice of them will do; NULL = no
  bool explained;             // its time is measured
  bool near_may_scan;         // its $near needs no index, because the query has a sort
  bool as_write;              // it is explained for a write, which reads each document that it sorts
};

struct request; // common/service/requests/command.h

// The command or statement with the default collation of the collection that it names, where it says none itself; in
// `a` if that is another one.
const bson_t *query_inherit(struct arena *a, const struct request *r, const char *ns, const bson_t *spec);
const bson_t *query_inherit_from(struct arena *a, const struct collection *c, const bson_t *spec); // c may be NULL

// Reads `filter_field`, sort, hint, let, skip, limit and collation of `command`, which must live as long as the query
// (a cursor's query is parsed from a copy of its command). May yield.
bool query_parse(struct operation *op, struct arena *a, const bson_t *command, const char *filter_field,
                 struct query *out, struct error *err);
// A query for a filter alone.
bool query_of_filter(struct arena *a, const bson_t *filter, struct query *out, struct error *err);
// A statement {q, hint, collation} of an update or delete command, whose `let` is the command's. May yield if it has
// more than QUERY_LARGE bytes, else not.
enum { QUERY_LARGE = 32 << 10 };
bool query_parse_statement(struct operation *op, struct arena *a, const bson_t *statement, const bson_t *command,
                           struct query *out, struct error *err);
// Whether a document can be made from its filter. err QueryFeatureNotAllowed: not from $expr.
bool query_may_upsert(const struct query *q, struct error *err);
// Reads only sort and hint (of a statement whose filter is parsed elsewhere).
bool query_parse_sort(struct arena *a, const bson_t *spec, struct query *out, struct error *err);
bool query_parse_hint(struct arena *a, const bson_t *command, struct query *out, struct error *err);
// Reads min and max. err Location51176: of different fields.
bool query_parse_ends(struct arena *a, const bson_t *command, struct query *out, struct error *err);

#endif
