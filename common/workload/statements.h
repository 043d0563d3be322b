// The statements of a command: one for each filter that the router must target, and one for each inserted document.
#ifndef SHARDLET_WORKLOAD_STATEMENTS_H
#define SHARDLET_WORKLOAD_STATEMENTS_H

#include "common/service/requests/bulk_write.h"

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
  const char *ns;        // the collection's namespace, even if the command names a view
  const bson_t *filter;  // the filter, or the document of an insert
  const bson_t *options; // the document whose `collation` applies; may be NULL
  bson_value_t update;   // of type BSON_TYPE_EOD if the statement is not an update
  bool upsert;
  bool pages;         // it returns documents after a skip
  const bson_t *sort; // the order in which it pages; NULL if there is none
  size_t index;       // its position in a batch of writes
  // The first filter of a pipeline after its rewrites. It is NULL if it equals `filter`, which identifies the findings.
  const bson_t *rewritten;
};

// Returns the filter by which a router selects the statement's shards.
static inline const bson_t *statement_target_filter(const struct statement *s) {
  return s->rewritten != NULL ? s->rewritten : s->filter;
}

// A command from a request, a log or a sample. The statements of a write are arrays in the body.
struct sent_command {
  struct arena *arena; // for temporary documents
  const char *name;    // in its canonical spelling, such as "findAndModify"
  const char *db, *ns; // `ns` is NULL if the command names no collection
  const bson_t *body;
  // Returns {ns, pipeline} if the namespace is a view, and NULL otherwise. May be NULL.
  const bson_t *(*find_view)(const void *views, const char *ns);
  const void *views;
};

typedef bool (*statement_fn)(void *ctx, const struct statement *s);

// Calls fn for every statement until fn returns false, and returns false in that case. Skips the malformed parts of a
// command. Yields only if fn does.
bool statements_of_command(const struct sent_command *c, statement_fn fn, void *ctx);
// Does the same for a received request, including its document sequences and bulkWrite. `find_view` may be NULL.
bool statements_of_request(const struct request *r, const bson_t *(*find_view)(const void *request, const char *ns),
                           statement_fn fn, void *ctx);
// Calls fn for one element of `documents`, `updates` or `deletes`, and returns its result.
bool statement_of_write(enum write_kind kind, const char *ns, const bson_t *doc, size_t index, statement_fn fn,
                        void *ctx);

// Returns whether an update may change the value at a path. An assignment of the value that the filter requires is no
// change. Sets *certain if the update changes the value of every document that it matches.
bool statement_may_change(const struct statement *s, const char *path, bool *certain);
// Works like statement_may_change(), but counts a replacement only if it certainly changes the value.
bool statement_likely_changes(const struct statement *s, const char *path);
// Calls fn for each of the first 100 paths that an update names and likely changes.
void statement_each_change(const struct statement *s, void (*fn)(void *ctx, const char *path), void *ctx);
// Returns the first field of a document, such as the name and argument of a stage. Returns false if it has none.
bool first_field(const bson_iter_t *document, bson_iter_t *out);
// Returns a view of the document or array at a dotted path, or an empty document if there is none.
const bson_t *part_at(struct arena *a, const bson_t *doc, const char *path);
bool namespace_is_internal(const char *ns); // in admin, config or local
bool namespace_is_system(const char *ns);   // the collection's name starts with "system."

#endif
