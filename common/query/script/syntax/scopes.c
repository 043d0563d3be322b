#include "common/query/script/syntax/scopes.h"

#include <string.h>

struct scope *scopes_enter(struct scopes *s, enum scope_kind kind) {
  struct scope inner = {.kind = kind, .outer = s->now};
  inner.repeats = kind == SCOPE_LOOP || (kind < SCOPE_FUNCTION && s->now->repeats);
  return s->now = arena_memdup(s->tokens->arena, &inner, sizeof inner);
}

void scopes_leave(struct scopes *s) {
  s->now = s->now->outer;
}

const char *scopes_new_name(struct scopes *s, const char *like) {
  return arena_printf(s->tokens->arena, "%s" OWN_MARK "%u", like, ++s->names);
}

static void refuse(struct scopes *s, struct token name, const char *why) {
  tokens_fail(s->tokens, name.text, arena_printf(s->tokens->arena, "%s: %.*s", why, (int)name.len, name.text));
}

static void check_name(struct scopes *s, struct token name) {
  if (memmem(name.text, name.len, OWN_MARK, sizeof OWN_MARK - 1))
    refuse(s, name, "names with " OWN_MARK " are not supported");
}

static struct binding *find(const struct scope *in, struct token name) {
  struct binding *b = in->bindings;
  while (b && !token_is(name, b->name)) b = b->next;
  return b;
}

struct binding *scopes_declare(struct scopes *s, struct scope *in, enum binding_kind kind, struct token name) {
  struct binding *b = find(in, name);
  check_name(s, name);
  if (b && (kind != BINDING_VAR || b->kind != BINDING_VAR)) refuse(s, name, "redeclaration");
  if (kind != BINDING_VAR && token_is(name, "arguments let"))
    refuse(s, name, "not supported as a name of let or const");
  if (b) return b;
  b = arena_alloc(s->tokens->arena, sizeof *b);
  *b = (struct binding){kind, arena_strndup(s->tokens->arena, name.text, name.len), .scope = in, .next = in->bindings};
  b->written = kind == BINDING_VAR ? b->name : scopes_new_name(s, b->name);
  s->lexical |= kind != BINDING_VAR;
  return in->bindings = b;
}

struct use *scopes_use(struct scopes *s, struct token name, struct piece *piece) {
  struct use u = {.name = name, .piece = piece, .scope = s->now, .next = s->uses};
  const struct scope *function = s->now;
  while (function->kind < SCOPE_FUNCTION) function = function->outer;
  check_name(s, name);
  if (function->kind == SCOPE_ARROW && token_is(name, "arguments"))
    refuse(s, name, "not supported in an arrow function");
  return s->uses = arena_memdup(s->tokens->arena, &u, sizeof u);
}

// --- when all is known ---

static void insert_behind(struct scopes *s, struct piece *p, const char *text) {
  p->next = arena_memdup(s->tokens->arena, &(struct piece){text, strlen(text), p->next}, sizeof *p);
}

static void renew(struct scopes *s, struct binding *b) {
  if (b->renewed || !b->scope->repeats) return;
  b->renewed = true;
  insert_behind(s, b->scope->open,
                arena_printf(s->tokens->arena, " try{throw %s}catch(%s){",
                             b->scope->kind == SCOPE_LOOP ? b->written : "0", b->written));
  insert_behind(s, b->scope->close, "}");
}

static void box(struct binding *b) {
  b->boxed = true;
  piece_set(b->open, "{v:");
  piece_set(b->close, "}");
}

static void resolve(struct scopes *s, struct use *u) {
  const struct scope *keeper = NULL; // the outermost function between the use and its variable
  struct binding *b = NULL;
  if (s->lexical && token_is(u->name, "eval with")) refuse(s, u->name, "not supported beside let and const");
  for (const struct scope *in = u->scope; in && !(b = find(in, u->name)); in = in->outer)
    if (in->kind >= SCOPE_FUNCTION) keeper = in;
  if (!b || b->kind == BINDING_VAR) return;
  u->binding = b;
  bool hoisted = keeper && keeper->kind == SCOPE_HOISTED, early = u->name.text < b->ready;
  if (u->assigns && b->kind == BINDING_CONST)
    refuse(s, u->name, "invalid assignment to const");
  else if (hoisted && b->scope->repeats) // Duktape makes it once, outside the loop
    refuse(s, u->name, "a function declaration that uses a let or const of its loop is not supported");
  else if (b->scope->kind == SCOPE_LOOP && keeper && u->name.text < b->scope->body)
    refuse(s, u->name, "a function in the head of a loop that uses the loop's variable is not supported");
  else if (b->scope->kind == SCOPE_LOOP && early)
    refuse(s, u->name, "used before its declaration");
  else if (early || hoisted || b->scope->kind == SCOPE_SWITCH)
    box(b);
  if (keeper || b->boxed) renew(s, b);
}

static void write_use(struct scopes *s, const struct use *u) {
  const struct binding *b = u->binding;
  if (b->renewed && b->scope->carries && u->assigns && u->name.text >= b->scope->body)
    refuse(s, u->name, "a loop whose body both changes its variable and uses it in a function is not supported");
  // `0,`: a call does not get the box as `this`.
  piece_set(u->piece, !b->boxed ? b->written
                                : arena_printf(s->tokens->arena, "(%s(%s||%s" OWN_MARK "before_its_declaration).v)",
                                               u->assigns ? "" : "0,", b->written, b->name));
}

void scopes_finish(struct scopes *s) {
  for (struct use *u = s->uses; u && !s->tokens->failure.code; u = u->next) resolve(s, u);
  for (const struct use *u = s->uses; u; u = u->next)
    if (u->binding) write_use(s, u);
}
