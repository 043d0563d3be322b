#include "deploy/cli/chunks/shell_document.h"

#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/plan/input/json_dialect.h"

#define PUNCTUATION "{}[](),:'\" \t\n"

// Appends the string at `at` in double quotes. Returns the position after it, or NULL if it does not end.
static const char *add_string(struct buf *out, const char *at) {
  char quote = *at++;
  buf_add_byte(out, '"');
  for (; *at && *at != quote; at++) {
    bool escaped = *at == '\\' && at[1];
    at += escaped;
    if (*at == '"' || (escaped && *at != '\'')) buf_add_byte(out, '\\');
    buf_add_byte(out, (uint8_t)*at);
  }
  buf_add_byte(out, '"');
  return *at ? at + 1 : NULL;
}

// json_to_document() knows the constructors by their names in the legacy shell.
static const char *add_word(struct buf *out, const char *at) {
  static const char *const renamed[][2] = {
      {"Long(", "NumberLong"}, {"Int32(", "NumberInt"}, {"Decimal128(", "NumberDecimal"}};
  size_t len = strcspn(at, PUNCTUATION);
  const char *end = at + len;
  for (size_t i = 0; i < sizeof renamed / sizeof *renamed; i++) {
    if (strncmp(at, renamed[i][0], len + 1) != 0 || *end != '(') continue;
    buf_printf(out, "%s", renamed[i][1]);
    return end;
  }
  const char *quote = end[strspn(end, " ")] == ':' ? "\"" : "";
  buf_printf(out, "%s%.*s%s", quote, (int)len, at, quote);
  return end;
}

const bson_t *shell_document_parse(struct arena *a, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf json = {0};
  while (text && *text) {
    if (*text == '"' || *text == '\'')
      text = add_string(&json, text);
    else if (strchr(PUNCTUATION, *text))
      buf_add_byte(&json, (uint8_t)*text++);
    else
      text = add_word(&json, text);
  }
  bson_t *parsed = text ? json_to_document(buf_str(&json), json.len) : NULL;
  const bson_t *doc = parsed ? doc_copy(a, parsed) : NULL;
  bson_destroy(parsed);
  return doc;
}
