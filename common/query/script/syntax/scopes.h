// let and const by means of var. When the whole script has been read:
// - each such variable gets a name of its own;
// - one that a function made in a loop keeps is new in each round: `try { throw 0 } catch (x) { ... }` is the one block
//   scope that ECMAScript 5 has;
// - one that may be used before its declaration has run holds a box, {v: value}, and without one that use throws.
#ifndef SHARDLET_QUERY_SCRIPT_SCOPES_H
#define SHARDLET_QUERY_SCRIPT_SCOPES_H

#include "common/query/script/syntax/tokens.h"

enum scope_kind {
  SCOPE_BLOCK,
  SCOPE_SWITCH,
  SCOPE_LOOP,     // has the variables of its head
  SCOPE_FUNCTION, // this one and the following are functions
  SCOPE_HOISTED,  // a declared one: it can be called before its place
  SCOPE_ARROW,
};

struct scope {
  enum scope_kind kind;
  struct scope *outer;
  struct binding *bindings;
  bool repeats;               // in one call of its function
  bool carries;               // for (;;): a round begins with the values of the one before
  const char *body;           // of a loop: where it begins in the source
  struct piece *open, *close; // around what sees its variables; of a loop, around the body
};

enum binding_kind { BINDING_VAR, BINDING_LET, BINDING_CONST };

struct binding {
  enum binding_kind kind;
  const char *name, *written;
  const char *ready;          // from where on in the source it has a value
  struct piece *open, *close; // around that value
  bool boxed, renewed;
  struct scope *scope;
  struct binding *next;
};

struct use {
  struct token name;
  struct piece *piece;
  bool assigns;
  struct scope *scope;
  struct binding *binding; // NULL: of no let or const
  struct use *next;
};

struct scopes {
  struct tokens *tokens; // which are told what is refused
  struct scope *now;
  struct use *uses;
  unsigned names; // made up so far
  bool lexical;   // there is a let or const
};

struct scope *scopes_enter(struct scopes *s, enum scope_kind kind);
void scopes_leave(struct scopes *s);
const char *scopes_new_name(struct scopes *s, const char *like);
struct binding *scopes_declare(struct scopes *s, struct scope *in, enum binding_kind kind, struct token name);
struct use *scopes_use(struct scopes *s, struct token name, struct piece *piece);
void scopes_finish(struct scopes *s); // fills in the pieces

#endif
