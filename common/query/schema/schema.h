// $jsonSchema: JSON schemas (draft 4) as MongoDB 8.0 reads them, with its bsonType.
#ifndef SHARDLET_QUERY_SCHEMA_H
#define SHARDLET_QUERY_SCHEMA_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/error.h"

struct schema; // immutable; belongs to the arena that it was parsed into

// The budget from which validation spends. Once it has interrupted the work, the result of schema_accepts() is
// meaningless.
struct schema_use {
  struct budget *budget;
  struct error *failure; // receives the budget's error, if there is none yet
  bool interrupted;
};

// Parses a schema. `spec` and `use` must live as long as the schema, and `use` may be NULL for no limit. Fails with
// FailedToParse or TypeMismatch, naming the keyword that is invalid or not supported.
[[nodiscard]] struct schema *schema_parse(struct arena *a, const bson_value_t *spec, struct schema_use *use,
                                          struct error *err);

bool schema_accepts(const struct schema *s, const bson_value_t *v);

// Appends the rules that the value violates, as the elements of MongoDB's schemaRulesNotSatisfied. *room limits their
// size in bytes. If it is 0 afterwards, the explanation is incomplete.
void schema_explain(const struct schema *s, size_t *room, const bson_value_t *v, bson_t *array);
// Appends title and description, where the schema has them.
void schema_append_texts(const struct schema *s, bson_t *out);

#endif
