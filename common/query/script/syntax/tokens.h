// A script that is read token by token, and written out meanwhile in pieces, which can be changed later.
#ifndef SHARDLET_QUERY_SCRIPT_TOKENS_H
#define SHARDLET_QUERY_SCRIPT_TOKENS_H

#include "common/base/arena.h"
#include "common/base/error.h"

#define OWN_MARK "$$$" // in every name that the rewriting makes up

struct piece {
  const char *text;
  size_t len;
  struct piece *next;
};

struct token {
  enum { TOKEN_END, TOKEN_WORD, TOKEN_LITERAL, TOKEN_SIGN } kind;
  const char *space, *text; // what stands between them is blank, or comments
  size_t len;
  bool on_new_line;
};

struct tokens {
  struct arena *arena;
  const char *source, *end;
  struct token now; // the end, once something has failed
  struct piece first, *last;
  struct error failure; // the first one
};

void tokens_begin(struct tokens *t, struct arena *a, const char *source, size_t len);
void tokens_fail(struct tokens *t, const char *at, const char *why);
struct token tokens_after(const struct tokens *t, struct token token);
bool token_is(struct token token, const char *any); // of texts with a space between

// Writes the present token, or what stands `instead` (may be NULL), and goes on to the next.
struct piece *tokens_take(struct tokens *t, const char *instead);
struct piece *tokens_add(struct tokens *t, const char *text); // right behind what was taken last
void tokens_take_space(struct tokens *t);                     // so that it is right before the present token
void piece_set(struct piece *p, const char *text);

// Only the grammar knows that a `/` begins a regular expression, and that a template goes on behind a `}`.
void tokens_take_regex(struct tokens *t);
bool tokens_take_template(struct tokens *t); // its next text, as a string. true: an expression follows.

#endif
