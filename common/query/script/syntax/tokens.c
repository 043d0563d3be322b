#include "common/query/script/syntax/tokens.h"

#include <ctype.h>
#include <string.h>

#include "common/base/buf.h"

// --- characters: each function gives a length, 0 = there is no such thing here ---

static size_t one_of(const char *at, const char *texts) {
  for (size_t n; *texts; texts += n + (texts[n] == ' ')) {
    n = strcspn(texts, " ");
    if (!strncmp(at, texts, n)) return n;
  }
  return 0;
}

static size_t line_end(const char *at) {
  return isprint((uint8_t)*at) ? 0 : one_of(at, "\r\n \r \n \u2028 \u2029");
}

static size_t blank(const char *at) {
  if (isascii((uint8_t)*at)) return isspace((uint8_t)*at) != 0;
  return one_of(at, "\u00a0 \u1680 \u2000 \u2001 \u2002 \u2003 \u2004 \u2005 \u2006 \u2007 \u2008 \u2009 \u200a "
                    "\u2028 \u2029 \u202f \u205f \u3000 \ufeff");
}

static size_t comment(const char *at, const char *end) {
  size_t n = one_of(at, "// <!--");
  while (n && at + n < end && !line_end(at + n)) n++;
  const char *close = one_of(at, "/*") ? memmem(at + 2, (size_t)(end - at - 2), "*/", 2) : NULL;
  return close ? (size_t)(close + 2 - at) : n;
}

static size_t word(const char *at) {
  size_t n = 0;
  while (isalnum((uint8_t)at[n]) || at[n] == '_' || at[n] == '$' || (!isascii((uint8_t)at[n]) && !blank(at + n))) n++;
  return n;
}

// The sign of an exponent is left to pass as an operator.
static size_t number(const char *at) {
  if (!isdigit((uint8_t)at[*at == '.'])) return 0;
  size_t n = strspn(at, "0123456789");
  n += at[n] == '.';
  return n + word(at + n);
}

static size_t string(const char *at, const char *end) {
  if (*at != '"' && *at != '\'') return 0;
  for (const char *c = at + 1; c < end; c += 1 + (*c == '\\'))
    if (*c == *at) return (size_t)(c + 1 - at);
  return 0;
}

// --- reading ---

struct token tokens_after(const struct tokens *t, struct token token) {
  static const char signs[] =
      ">>>= === !== >>> <<= >>= **= ... => == != <= >= && || ?? ++ -- << >> ** += -= *= /= %= &= |= ^=";
  const char *at = token.text + token.len;
  struct token next = {.space = at};
  for (size_t n; (n = blank(at) + comment(at, t->end));)
    for (; n; n--) next.on_new_line |= line_end(at++) != 0;
  next.text = at;
  if (at == t->end) return next;
  size_t literal = number(at) + string(at, t->end);
  next.len = literal ? literal : word(at);
  next.kind = literal ? TOKEN_LITERAL : next.len ? TOKEN_WORD : TOKEN_SIGN;
  if (!next.len) next.len = one_of(at, signs);
  if (!next.len) next.len = 1;
  return next;
}

void tokens_begin(struct tokens *t, struct arena *a, const char *source, size_t len) {
  *t = (struct tokens){.arena = a, .source = source, .end = source + len, .last = &t->first};
  t->now = tokens_after(t, (struct token){.text = source});
}

void tokens_fail(struct tokens *t, const char *at, const char *why) {
  int line = 1;
  if (t->failure.code) return;
  for (const char *c = t->source; c < at; c++) line += *c == '\n';
  (void)error_set(&t->failure, ERR_FailedToParse, "%s (line %d)", why, line);
  t->now = (struct token){.space = t->end, .text = t->end};
}

bool token_is(struct token token, const char *any) {
  for (size_t n; *any; any += n + (any[n] == ' ')) {
    n = strcspn(any, " ");
    if (n == token.len && !memcmp(token.text, any, n)) return true;
  }
  return false;
}

// --- writing ---

static struct piece *add(struct tokens *t, const char *text, size_t len) {
  t->last->next = arena_memdup(t->arena, &(struct piece){text, len}, sizeof(struct piece));
  return t->last = t->last->next;
}

struct piece *tokens_add(struct tokens *t, const char *text) {
  return add(t, text, strlen(text));
}

void piece_set(struct piece *p, const char *text) {
  p->text = text;
  p->len = strlen(text);
}

void tokens_take_space(struct tokens *t) {
  if (t->now.space < t->now.text) add(t, t->now.space, (size_t)(t->now.text - t->now.space));
  t->now.space = t->now.text;
}

struct piece *tokens_take(struct tokens *t, const char *instead) {
  tokens_take_space(t);
  struct piece *p = instead ? tokens_add(t, instead) : add(t, t->now.text, t->now.len);
  t->now = tokens_after(t, t->now);
  return p;
}

void tokens_take_regex(struct tokens *t) {
  bool in_class = false;
  for (const char *c = t->now.text + 1; c < t->end && !line_end(c); c += 1 + (*c == '\\')) {
    in_class = *c == '[' || (in_class && *c != ']');
    if (*c != '/' || in_class) continue;
    t->now.len = (size_t)(c + 1 - t->now.text) + word(c + 1);
    tokens_take(t, NULL);
    return;
  }
  tokens_fail(t, t->now.text, "unterminated regular expression");
}

// One character of a template, with its backslash, as a string has it. Returns what follows.
static const char *add_quoted(struct buf *to, const char *c) {
  bool escaped = *c == '\\';
  c += escaped;
  size_t n = line_end(c);
  if (n && !escaped) buf_printf(to, "%s", n < 3 ? "\\n" : one_of(c, "\u2028") ? "\\u2028" : "\\u2029");
  if (n || !*c)
    buf_printf(to, "%s", n ? "\\\n" : "\\x00");
  else
    buf_printf(to, "%s%c", escaped || *c == '"' ? "\\" : "", *c);
  return c + (n ? n : 1);
}

bool tokens_take_template(struct tokens *t) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  for (const char *c = t->now.text + 1; c < t->end; c = add_quoted(&text, c)) {
    size_t close = one_of(c, "` ${");
    if (!close) continue;
    t->now.len = (size_t)(c - t->now.text) + close;
    tokens_take(t, arena_printf(t->arena, "\"%s\"", buf_str(&text)));
    return *c == '$';
  }
  tokens_fail(t, t->now.text, "unterminated template string");
  return false;
}
