// Searching in texts: what an index has of a document, and what {$text: ...} asks for.
#ifndef SHARDLET_QUERY_TEXT_H
#define SHARDLET_QUERY_TEXT_H

#include <bson/bson.h>

#include "common/base/budget.h"
#include "common/base/error.h"
#include "common/query/text/words.h"

// Which fields count how much, and which language they have: from the spec of a text index.
struct text_fields;
const struct text_fields *text_fields_read(struct arena *a, const bson_t *spec);
// Returns true if two versions of a document are certain to have the same words and scores.
bool text_fields_unchanged(const struct text_fields *f, const bson_t *before, const bson_t *after);

struct text_word {
  const char *word;
  size_t len;
  double score;
};
// The document's words in the index, sorted by their bytes. err Location17261, 17262: its language is none.
bool text_words(const struct text_fields *f, struct arena *a, const bson_t *doc, struct text_word **out, size_t *n,
                struct error *err);

struct text_query;
// The argument of $text. err BadValue, NoSuchKey, TypeMismatch.
struct text_query *text_query_parse(struct arena *a, const bson_value_t *argument, struct error *err);
// Says which index is asked, before anything else; `f` lives as long as the query.
void text_query_bind(struct text_query *q, const struct text_fields *f);
// Does the same with a copy of the index's specification, which lives as long as the query.
void text_query_bind_index(struct text_query *q, const bson_t *spec);
bool text_query_bound(const struct text_query *q);
// The words that are looked for, sorted. Nothing is found without one.
size_t text_query_words(const struct text_query *q, const struct text_word **out);
// The result is meaningless if the budget, which may be NULL, ends the search. The caller checks the budget again.
bool text_query_matches(const struct text_query *q, struct arena *a, const bson_t *doc, struct budget *b);
double text_query_score(const struct text_query *q, struct arena *a, const bson_t *doc);

#endif
