// Text search: the words that a text index stores for a document, and the query of a {$text: ...}.
#ifndef SHARDLET_QUERY_TEXT_H
#define SHARDLET_QUERY_TEXT_H

#include <bson/bson.h>

#include "common/base/budget.h"
#include "common/base/error.h"
#include "common/query/text/words.h"

// The weights and languages of the indexed fields, from the specification of a text index.
struct text_fields;
const struct text_fields *text_fields_read(struct arena *a, const bson_t *spec);
// Returns true if two versions of a document are certain to have the same words and scores.
bool text_fields_unchanged(const struct text_fields *f, const bson_t *before, const bson_t *after);

struct text_word {
  const char *word;
  size_t len;
  double score;
};
// Returns the document's indexed words, sorted by their bytes. Fails with Location17261 or Location17262 if the
// document specifies an invalid language.
[[nodiscard]] bool text_words(const struct text_fields *f, struct arena *a, const bson_t *doc, struct text_word **out,
                              size_t *n, struct error *err);

struct text_query;
// Parses the argument of $text. Fails with BadValue, NoSuchKey or TypeMismatch.
[[nodiscard]] struct text_query *text_query_parse(struct arena *a, const bson_value_t *argument, struct error *err);
// Binds the query to a text index. Call it before any other use of the query. `f` must live as long as the query.
void text_query_bind(struct text_query *q, const struct text_fields *f);
// Does the same with a copy of the index's specification, which lives as long as the query.
void text_query_bind_index(struct text_query *q, const bson_t *spec);
bool text_query_bound(const struct text_query *q);
// Returns the sorted search terms. A query without any matches nothing.
size_t text_query_words(const struct text_query *q, const struct text_word **out);
// The result is meaningless if the budget, which may be NULL, ends the search. The caller checks the budget again.
bool text_query_matches(const struct text_query *q, struct arena *a, const bson_t *doc, struct budget *b);
double text_query_score(const struct text_query *q, struct arena *a, const bson_t *doc);

#endif
