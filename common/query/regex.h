// Regular expressions (PCRE2) as the query language uses them: $regex, regex literals, $regexMatch and its family.
#ifndef SHARDLET_QUERY_REGEX_H
#define SHARDLET_QUERY_REGEX_H

#include <stddef.h>

#include "common/base/arena.h"
#include "common/base/budget.h"
#include "common/base/error.h"

struct regex;

// Compiles a pattern into memory that the arena owns. `options` consists of the letters "imsxu". Fails with
// Location51091 for an invalid pattern, and with Location51108 for invalid options.
[[nodiscard]] struct regex *regex_compile(struct arena *a, const char *pattern, size_t len, const char *options,
                                          struct error *err);

// Prevents the compilation to machine code, which reaches PCRE2's limits on other texts. The result of a search then does
// not depend on the number of earlier searches. Call it before the first search.
void regex_keep_interpreted(struct regex *r);

// Searches text[start..len). `start` may be above 0 only after a search of the same text from 0. Returns 1 for a match
// and 0 for none. Returns -1 if the search has backtracked too much (Location51156), or if the budget has ended it with
// its own error. `b` may be NULL. Searches with one regex must not overlap, either on two threads or while one of them
// yields.
[[nodiscard]] int regex_search(struct regex *r, const char *text, size_t len, size_t start, struct budget *b,
                               struct error *err);

// Decides whether a text matches, with the results of regex_search(). If backtracking reaches its limit, a second
// algorithm decides for most patterns. The groups are undefined afterwards.
[[nodiscard]] int regex_test(struct regex *r, const char *text, size_t len, struct budget *b, struct error *err);

// After a successful search, regex_group() gives the offsets of group i in the text, where group 0 is the whole match.
// It returns false if the group did not take part in the match.
size_t regex_group_count(const struct regex *r); // Does not count the whole match.
bool regex_group(const struct regex *r, size_t i, size_t *from, size_t *to);

// The literal text that every matching string must start with, "" when there is none (its length is *len). *exact: a
// string matches if and only if it starts with it.
const char *regex_prefix(struct arena *a, const char *pattern, size_t pattern_len, const char *options, size_t *len,
                         bool *exact);

// Returns the name and version of the loaded PCRE2 library, in `a`.
const char *regex_version(struct arena *a);

#endif
