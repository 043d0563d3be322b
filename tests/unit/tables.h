// Helpers for tests that combine the rows of a table. Their documents are JSON with single quotes.
#ifndef SHARDLET_TESTS_UNIT_TABLES_H
#define SHARDLET_TESTS_UNIT_TABLES_H

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "tests/support/assertions.h"
#include "tests/support/environment.h"
#include "tests/support/folders.h"

#define ROWS(table) (sizeof(table) / sizeof *(table))
#define TEXT(...) arena_printf(memory, __VA_ARGS__)
#define JSON(...) parse_json(TEXT(__VA_ARGS__))

// Begins a function that receives the calls of a function in another source file. tests.mk must list its name.
#define REPLACE(name, type, ...)                                                                                       \
  type replaced_##name(__VA_ARGS__) __asm__("__wrap_" #name);                                                          \
  type replaced_##name(__VA_ARGS__)

static struct arena *memory; // holds all results of these helpers
static char scratch_folder[FOLDER_BYTES];

static inline int set_up_tables(void **state) {
  memory = arena_new();
  folder_make(scratch_folder);
  return 0;
}

static inline int tear_down_tables(void **state) {
  arena_free(memory);
  folder_remove(scratch_folder);
  return 0;
}

// If a field occurs twice, readers see the first value. A row can therefore override the defaults that follow it.
static inline const bson_t *parse_json(const char *text) {
  char *quoted = arena_strdup(memory, text);
  bson_error_t error;
  for (char *c = quoted; (c = strchr(c, '\''));) *c = '"';
  bson_t *parsed = bson_new_from_json((const uint8_t *)quoted, -1, &error);
  if (!parsed) fail_msg("%s: %s", error.message, text);
  const bson_t *doc = doc_copy(memory, parsed);
  bson_destroy(parsed);
  return doc;
}

// Returns a document as JSON without quotes and spaces, such as {a:[1,b]}.
static inline const char *compact(const bson_t *doc) {
  char *json = bson_as_relaxed_extended_json(doc, NULL), *text = arena_zalloc(memory, strlen(json) + 1), *end = text;
  for (const char *c = json; *c; c++)
    if (*c != ' ' && *c != '"') *end++ = *c;
  bson_free(json);
  return text;
}

// Returns a list with a further item after a comma. Ignores an item that is NULL.
static inline const char *with_item(const char *list, const char *item) {
  return item ? TEXT("%s%s%s", list, *list ? "," : "", item) : list;
}

static inline size_t occurrences(const char *text, const char *part) {
  size_t n = 0;
  for (; (text = strstr(text, part)); text++) n++;
  return n;
}

// Checks that a text has the parts of "A|B|!C" in their order. A part with "!" must not occur anywhere.
static inline void assert_parts(const char *text, const char *parts) {
  const char *whole = text ? text : "", *rest = whole;
  for (char *list = arena_strdup(memory, parts), *part; rest && (part = strsep(&list, "|"));) {
    if (*part != '!') rest = strstr(rest, part);
    if (!rest || (*part == '!' && strstr(whole, part + 1)))
      fail_msg("Expected \"%s\" of \"%s\" in:\n%s", part, parts, whole);
  }
}

enum { MAX_ROWS = 64 };

struct combination {
  size_t rows;            // the size of the table; the caller sets only this field
  size_t n, at[MAX_ROWS]; // the selected rows
  size_t round;
};

// Selects each row alone, each pair in both orders, and then random rows in random orders. Frees the contents of `memory`.
static inline bool next_combination(struct combination *c) {
  size_t round = c->round++, pairs = c->rows * c->rows;
  arena_reset(memory);
  assert_true(c->rows <= MAX_ROWS);
  if (round < pairs) {
    c->at[0] = round % c->rows;
    c->at[1] = (round + round / c->rows) % c->rows;
    c->n = round < c->rows ? 1 : 2;
    return true;
  }
  for (size_t i = 0; i < c->rows; i++) {
    size_t other = test_random() % (i + 1);
    c->at[i] = c->at[other];
    c->at[other] = i;
  }
  c->n = round % 4 ? test_random() % (c->rows + 1) : c->rows;
  return round < pairs + (size_t)test_rounds(20, 500);
}

static inline bool has_row(const struct combination *c, size_t row) {
  for (size_t i = 0; i < c->n; i++)
    if (c->at[i] == row) return true;
  return false;
}

#endif
