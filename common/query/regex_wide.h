// Runs the searches of regex.c that PCRE2's 8-bit library cannot make interruptible. That library limits a compiled
// pattern to 64 KB, which leaves no room for the callouts of a long pattern. The 32-bit library has no such limit, but it
// needs a copy of the text in UTF-32. The functions that take a budget may yield, and they return PCRE2's result codes.
#ifndef SHARDLET_QUERY_REGEX_WIDE_H
#define SHARDLET_QUERY_REGEX_WIDE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/budget.h"

// How often one search may backtrack before it is given up, and its memory.
enum { MATCH_LIMIT = 1000000, HEAP_LIMIT_KIB = 8192, DFA_WORKSPACE = 64 * 1024 };

struct wide_regex;

// The allocator for both of PCRE2's libraries. It charges the current command.
void *regex_allocate(size_t size, void *ctx);
void regex_release(void *block, void *ctx);

// PCRE2 tests a character against the entries of a class one by one, and it has no callout within a repeated class.
// Returns an upper estimate of the entries of the pattern's classes, or 0 if they are too few to matter.
size_t regex_class_entries(const char *pattern, size_t len);
// The product of a class's entries and the characters that one repetition of it may cover. It takes about 0.4 seconds.
enum { CLASS_WORK_LIMIT = 1 << 27 };

// Compiles a pattern that the 8-bit library has accepted with these flags. Returns NULL if that fails.
struct wide_regex *wide_regex_new(const char *pattern, size_t len, uint32_t flags);
void wide_regex_free(struct wide_regex *w); // Accepts NULL.

// The copy of the text serves all searches until this call, which accepts NULL.
void wide_regex_forget_text(struct wide_regex *w);
// Searches text[start..len), and stores the first `n_offsets` byte offsets of a match. A class that exceeds
// CLASS_WORK_LIMIT gives PCRE2_ERROR_MATCHLIMIT.
int wide_regex_search(struct wide_regex *w, const char *text, size_t len, size_t start, size_t *offsets,
                      size_t n_offsets, struct budget *b);
// Decides without backtracking whether the text matches.
int wide_regex_test(struct wide_regex *w, const char *text, size_t len, struct budget *b);

#endif
