// Words of texts, as text indexes have them: without stop words, stemmed, in lower case, without diacritics.
#ifndef SHARDLET_QUERY_WORDS_H
#define SHARDLET_QUERY_WORDS_H

#include <stddef.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/buf.h"

struct language;
const struct language *language_named(const char *name); // "english", "en"; NULL = not known

enum word_form { // flags for the aspects of a word's spelling that are preserved
  WORDS_PLAIN = 0,
  WORDS_CASE = 1,
  WORDS_DIACRITICS = 2,
  WORDS_STOP_WORDS = 4, // words_each() also gives the stop words
  WORDS_DOTLESS_I = 8,  // text_fold() turns I into ı, and İ into i
};
int language_form(const struct language *l); // WORDS_DOTLESS_I for Turkish, and otherwise 0

// Calls fn for each word of a text. The word is not terminated, and it is valid until fn returns. Any thread may call
// this function.
// It stops early if the budget, which may be NULL, ends it.
void words_each(const struct language *l, const char *text, size_t len, int form, struct budget *b,
                void (*fn)(void *ctx, const char *word, size_t len), void *ctx);

// Returns the version of the rules, so that stored indexes are rebuilt when they change. The build pins the stemmers
// and the stop words, and Unicode never changes the properties that are taken from ICU, so every build has the same
// rules.
const char *words_version(void);

// Appends the text in the form in which texts are compared. It folds case and removes diacritics unless `form`
// preserves them.
void text_fold(const char *text, size_t len, int form, struct buf *out);

#endif
