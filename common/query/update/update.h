// Update operators, replacement documents and update pipelines.
#ifndef SHARDLET_QUERY_UPDATE_H
#define SHARDLET_QUERY_UPDATE_H

#include "common/query/match/match.h"

struct update;

// Parses an update. `u` is a document of operators, a replacement, or with `is_array` a pipeline of $set, $unset,
// $project and $replaceWith stages. `array_filters` is an array or NULL. Errors include FailedToParse ("Unknown
// modifier: $foo...") and ConflictingUpdateOperators (40).
[[nodiscard]] struct update *update_parse(struct arena *a, const bson_t *u, bool is_array, const bson_t *array_filters,
                                          const struct match_options *o, struct error *err);
// Returns the options for parsing a statement's `u`. They include its constants `c`, which hide variables of `let`.
// Fails with NULL if the statement has constants but its update is not a pipeline.
[[nodiscard]] const struct match_options *update_options(struct arena *a, const bson_t *statement, bool is_array,
                                                         const struct match_options *o, struct error *err);
bool update_is_replacement(const struct update *u);

// Computes the new version of `doc`. `position` comes from match_doc_position(), or it is -1. `now_ms` is the time for
// $currentDate and $$NOW. `insert` is set for the insert of an upsert, so that $setOnInsert applies. *modified says
// whether MongoDB counts and logs the update, which it does for some that change nothing. If it is false, *out is a copy
// of `doc`. Fails if the `_id` changes (ImmutableField, 66) or if the result exceeds 16 MiB (Location17419). A
// replacement or a pipeline may change the type of the `_id`.
[[nodiscard]] bool update_apply(const struct update *u, struct arena *a, const bson_t *doc, int position,
                                int64_t now_ms, bool insert, const bson_t **out, bool *modified, struct error *err);

// Fails with QueryFeatureNotAllowed (224) if the filter contains $expr, which an upsert must not use.
[[nodiscard]] bool update_check_upsert_filter(const struct match *m, struct error *err);

// Builds the document that an upsert inserts. It starts from the filter's equalities, and calls update_apply() with
// `insert`. The `_id` becomes the first field, and it is generated if it is absent. Also fails with NotSingleValueField
// (54) if the filter has two equalities for one path.
[[nodiscard]] bool update_upsert_document(const struct update *u, struct arena *a, const struct match *m,
                                          int64_t now_ms, const bson_t **out, struct error *err);

// Sets *out to the constant `new` if the statement has upsertSupplied, and otherwise to NULL. An upsert inserts that
// document without running the pipeline. The document is copied into `a`.
[[nodiscard]] bool update_supplied_document(struct arena *a, const bson_t *statement, const bson_t **out,
                                            struct error *err);

#endif
