// The statements of a command: one for each filter that the router must target, and one for each inserted document.
#ifndef SHARDLET_MONGOS_TESTING_STATEMENTS_H
#define SHARDLET_MONGOS_TESTING_STATEMENTS_H

#include "mongos/router.h"

enum method {
  METHOD_FIND,
  METHOD_AGGREGATE,
  METHOD_COUNT,
  METHOD_DISTINCT,
  METHOD_MAP_REDUCE,
  METHOD_LOOKUP,
  METHOD_GRAPH_LOOKUP,
  METHOD_UNION_WITH,
  METHOD_INSERT, // the writes start here
  METHOD_UPDATE_ONE,
  METHOD_UPDATE_MANY,
  METHOD_REPLACE_ONE,
  METHOD_DELETE_ONE,
  METHOD_DELETE_MANY,
  METHOD_FIND_AND_MODIFY,
};

const char *method_name(enum method m);    // the name in drivers, such as "updateOne"
const char *method_command(enum method m); // the name of the command, such as "update"

// The pointers are valid only during the callback.
struct statement {
  enum method method;
  const char *ns;        // of the collection, also if the command names a view
  const bson_t *filter;  // the document of an insert
  const bson_t *options; // the document whose `collation` applies; may be NULL
  bson_value_t update;   // of type BSON_TYPE_EOD if the statement is not an update
  bool upsert;
  bool pages;         // it returns documents after a skip
  const bson_t *sort; // the order in which it pages; NULL if there is none
  size_t index;       // its position in a batch of writes
};

// Calls fn for every statement until fn returns false, and returns false in that case. Skips the malformed parts of a
// command. Yields only if fn does.
typedef bool (*statement_fn)(void *ctx, const struct statement *s);
bool statements_each(const struct request *r, statement_fn fn, void *ctx);

// Returns whether an update may change the value at a path. An assignment of the value that the filter requires is no
// change. Sets *certain if the update changes the value of every document that it matches.
bool statement_may_change(const struct statement *s, const char *path, bool *certain);
// Returns the first field of a document, such as the name and argument of a stage. Returns false if it has none.
bool first_field(const bson_iter_t *document, bson_iter_t *out);

#endif
