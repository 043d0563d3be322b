// Reads a script by its grammar, as far as that tells variables from other words, and where things end: precedence does
// not matter, and most faults are left for Duktape to find. After a failure every token is the end.
#include "common/query/script/syntax/rewrite.h"

#include "common/query/script/syntax/scopes.h"

enum { MOST_DEPTH = 1000 };

static const char KEYWORDS[] =
    "break case catch class const continue debugger default delete do else enum export extends "
    "false finally for function if import in instanceof new null return super switch this throw true try typeof var "
    "void while with";

struct parser {
  struct tokens t;
  struct scopes s;
  int depth;
  bool needed; // Duktape cannot be given the source
};

enum context { ANYWHERE, IN_LOOP_HEAD }; // where `in` is no operator

// Those of expressions return the variable, if that is all there is.
static struct use *assignment(struct parser *p, enum context context);
static void statements(struct parser *p);
static void statement(struct parser *p);

// --- tokens ---

static bool at(const struct parser *p, const char *any) {
  return token_is(p->t.now, any);
}

static bool before(const struct parser *p, const char *end) {
  return p->t.now.kind != TOKEN_END && !at(p, end);
}

static struct token peek(const struct parser *p) {
  return tokens_after(&p->t, p->t.now);
}

static bool is_name(struct token token) {
  return token.kind == TOKEN_WORD && !token_is(token, KEYWORDS);
}

static void fail(struct parser *p, const char *why) {
  tokens_fail(&p->t, p->t.now.text, why);
}

static void unexpected(struct parser *p) {
  struct token now = p->t.now;
  fail(p, now.len ? arena_printf(p->t.arena, "unexpected %.*s", (int)now.len, now.text) : "unexpected end of script");
}

static bool take(struct parser *p, const char *any) {
  return at(p, any) && tokens_take(&p->t, NULL);
}

static void expect(struct parser *p, const char *any) {
  if (!take(p, any)) unexpected(p);
}

static struct piece *add(struct parser *p, const char *text) {
  return tokens_add(&p->t, text);
}

static void descend(struct parser *p) {
  if (++p->depth <= MOST_DEPTH) return;
  p->needed = true;
  fail(p, "the script is nested too deeply");
}

static struct binding *declare(struct parser *p, enum binding_kind kind) {
  if (at(p, "[ {")) fail(p, "destructuring is not supported");
  if (!is_name(p->t.now)) unexpected(p);
  struct binding *b = scopes_declare(&p->s, p->s.now, kind, p->t.now);
  tokens_take(&p->t, b->written);
  return b;
}

// --- functions ---

static void parameters(struct parser *p) {
  expect(p, "(");
  for (bool more = before(p, ")"); more; more = take(p, ",")) declare(p, BINDING_VAR);
  expect(p, ")");
}

static void braces(struct parser *p) {
  expect(p, "{");
  p->s.now->open = add(p, "");
  statements(p);
  p->s.now->close = add(p, "");
  expect(p, "}");
}

static void function(struct parser *p, enum scope_kind kind) {
  scopes_enter(&p->s, kind);
  parameters(p);
  braces(p);
  scopes_leave(&p->s);
}

static bool at_arrow(const struct parser *p) {
  struct token next = peek(p);
  if (!at(p, "(")) return token_is(next, "=>");
  while (next.kind == TOKEN_WORD || token_is(next, ",")) next = tokens_after(&p->t, next);
  return token_is(next, ")") && token_is(tokens_after(&p->t, next), "=>");
}

// a => b is (function (a) { return (b) }.bind(this))
static void arrow(struct parser *p, enum context context) {
  bool listed = at(p, "(");
  p->needed = true;
  scopes_enter(&p->s, SCOPE_ARROW);
  tokens_take_space(&p->t);
  add(p, listed ? "(function" : "(function(");
  if (listed)
    parameters(p);
  else
    declare(p, BINDING_VAR);
  tokens_take(&p->t, listed ? "" : ")");
  if (at(p, "{")) {
    braces(p);
  } else {
    add(p, "{return(");
    assignment(p, context);
    add(p, ")}");
  }
  add(p, ".bind(this))");
  scopes_leave(&p->s);
}

// --- expressions ---

static struct use *expression(struct parser *p, enum context context) {
  struct use *only = assignment(p, context);
  for (; take(p, ","); only = NULL) assignment(p, context);
  return only;
}

static struct use *enclosed(struct parser *p, const char *open, const char *close) {
  expect(p, open);
  struct use *only = expression(p, ANYWHERE);
  expect(p, close);
  return only;
}

static void list(struct parser *p, const char *close) {
  while (before(p, close)) {
    if (!at(p, ",")) assignment(p, ANYWHERE);
    if (!take(p, ",")) break;
  }
  expect(p, close);
}

// `a${b}c` is ("a".concat((b),"c")): `+` would ask b for its valueOf().
static void template_string(struct parser *p) {
  p->needed = true;
  tokens_take_space(&p->t);
  add(p, "(");
  for (bool more = tokens_take_template(&p->t); more; add(p, ")")) {
    add(p, ".concat((");
    expression(p, ANYWHERE);
    add(p, "),");
    if (!at(p, "}")) unexpected(p);
    more = tokens_take_template(&p->t);
  }
  add(p, ")");
}

static void property(struct parser *p) {
  if (at(p, "get set") && !token_is(peek(p), ": ( , }")) tokens_take(&p->t, NULL);
  struct token key = p->t.now;
  if (key.kind == TOKEN_SIGN)
    enclosed(p, "[", "]");
  else
    tokens_take(&p->t, NULL);
  if (at(p, "(")) {
    function(p, SCOPE_FUNCTION);
  } else if (is_name(key) && at(p, ", }")) {
    add(p, ":");
    scopes_use(&p->s, key, add(p, arena_strndup(p->t.arena, key.text, key.len)));
  } else {
    expect(p, ":");
    assignment(p, ANYWHERE);
  }
}

static struct use *variable(struct parser *p) {
  struct token name = p->t.now;
  return scopes_use(&p->s, name, tokens_take(&p->t, NULL));
}

static struct use *primary(struct parser *p) {
  if (is_name(p->t.now)) return variable(p);
  if (at(p, "(")) return enclosed(p, "(", ")");
  if (p->t.now.kind == TOKEN_LITERAL || at(p, "this null true false")) {
    tokens_take(&p->t, NULL);
  } else if (take(p, "function")) {
    scopes_enter(&p->s, SCOPE_BLOCK); // of its name
    if (!at(p, "(")) declare(p, BINDING_VAR);
    function(p, SCOPE_FUNCTION);
    scopes_leave(&p->s);
  } else if (take(p, "[")) {
    list(p, "]");
  } else if (take(p, "{")) {
    for (bool more = true; more && before(p, "}"); more = take(p, ",")) property(p);
    expect(p, "}");
  } else if (at(p, "/ /=")) {
    tokens_take_regex(&p->t);
  } else if (at(p, "`")) {
    template_string(p);
  } else {
    unexpected(p);
  }
  return NULL;
}

static bool suffix(struct parser *p) {
  if (at(p, "`")) {
    p->needed = true;
    fail(p, "tagged template strings are not supported");
  }
  if (take(p, "("))
    list(p, ")");
  else if (at(p, "["))
    enclosed(p, "[", "]");
  else if (take(p, "."))
    tokens_take(&p->t, NULL);
  else
    return false;
  return true;
}

static struct use *operand(struct parser *p) {
  bool prefixed = false, counts = false;
  for (; at(p, "++ -- + - ! ~ typeof void delete new"); tokens_take(&p->t, NULL)) {
    prefixed = true;
    counts = at(p, "++ --");
  }
  struct use *only = primary(p);
  while (suffix(p)) only = NULL;
  counts |= !p->t.now.on_new_line && take(p, "++ --");
  if (only && counts) only->assigns = true;
  return prefixed || counts ? NULL : only;
}

static struct use *operation(struct parser *p, enum context context) {
  static const char binary[] = "+ - * / % ** == != === !== < > <= >= && || & | ^ << >> >>> instanceof";
  struct use *only = operand(p);
  for (; take(p, binary) || (context == ANYWHERE && take(p, "in")); only = NULL) operand(p);
  if (take(p, "?")) {
    assignment(p, ANYWHERE);
    expect(p, ":");
  } else if (!take(p, "= += -= *= /= %= **= &= |= ^= <<= >>= >>>=")) {
    return only;
  } else if (only) {
    only->assigns = true;
  }
  assignment(p, context);
  return NULL;
}

static struct use *assignment(struct parser *p, enum context context) {
  struct use *only = NULL;
  descend(p);
  if (at_arrow(p))
    arrow(p, context);
  else
    only = operation(p, context);
  p->depth--;
  return only;
}

// --- declarations ---

static bool at_lexical(const struct parser *p) {
  return at(p, "const") || (at(p, "let") && (is_name(peek(p)) || token_is(peek(p), "[ {")));
}

static void first_value(struct parser *p, struct binding *b, enum context context) {
  bool given = take(p, "=");
  if (!given && b->kind == BINDING_VAR) return;
  if (!given && b->kind == BINDING_CONST) fail(p, "missing = in const declaration");
  if (!given) add(p, "=");
  b->open = add(p, "");
  if (given)
    assignment(p, context);
  else
    add(p, "void 0");
  b->close = add(p, "");
  b->ready = p->t.now.text;
}

// Returns the variable of a for...in or for...of, else NULL.
static struct binding *declaration(struct parser *p, enum context context) {
  enum binding_kind kind = at(p, "var") ? BINDING_VAR : at(p, "let") ? BINDING_LET : BINDING_CONST;
  p->needed |= kind != BINDING_VAR;
  tokens_take(&p->t, "var");
  do {
    for (struct scope *s = p->s.now; kind == BINDING_VAR && s->kind < SCOPE_FUNCTION; s = s->outer)
      scopes_declare(&p->s, s->outer, kind, p->t.now);
    struct binding *b = declare(p, kind);
    if (context == IN_LOOP_HEAD && at(p, "in of")) return b;
    first_value(p, b, context);
  } while (take(p, ","));
  return NULL;
}

// --- statements ---

// A semicolon that was left out is written: the next line may begin with a parenthesis now.
static void end_statement(struct parser *p) {
  if (take(p, ";") || !before(p, "}")) return;
  if (!p->t.now.on_new_line) unexpected(p);
  add(p, ";");
}

// for (x of list) is for (var i = $$$of(list); i.next() && (x = i.value, true);), with library/standard.js.
// head: the empty piece before the variable, which was written already.
static void for_of(struct parser *p, struct piece *head, const struct binding *declared, struct use *used) {
  const char *i = scopes_new_name(&p->s, "of");
  p->needed = true;
  if (!declared && !used) fail(p, "for...of is not supported with anything but a variable");
  if (used)
    for (; head; head = head->next) piece_set(head, "");
  tokens_take(&p->t, arena_printf(p->t.arena, "%s %s=" OWN_MARK "of(", used ? "var" : ",", i));
  assignment(p, ANYWHERE);
  add(p, arena_printf(p->t.arena, ");%s.next()&&(", i));
  if (used) used->piece = add(p, arena_strndup(p->t.arena, used->name.text, used->name.len));
  add(p, arena_printf(p->t.arena, "%s=%s.value,true);", declared ? declared->written : "", i));
}

static void for_head(struct parser *p) {
  expect(p, "(");
  struct piece *head = add(p, "");
  bool declares = at(p, "var") || at_lexical(p);
  struct binding *declared = declares ? declaration(p, IN_LOOP_HEAD) : NULL;
  struct use *used = declares || at(p, ";") ? NULL : expression(p, IN_LOOP_HEAD);
  if (used && at(p, "in of")) used->assigns = true;
  if (at(p, "of")) {
    for_of(p, head, declared, used);
  } else if (take(p, "in")) {
    expression(p, ANYWHERE);
  } else {
    p->s.now->carries = true;
    expect(p, ";");
    if (!at(p, ";")) expression(p, ANYWHERE);
    expect(p, ";");
    if (!at(p, ")")) expression(p, ANYWHERE);
  }
  if (declared) declared->ready = p->t.now.text;
  expect(p, ")");
}

static void loop(struct parser *p) {
  struct scope *s = scopes_enter(&p->s, SCOPE_LOOP);
  bool asks_last = take(p, "do");
  if (!asks_last && take(p, "for"))
    for_head(p);
  else if (!asks_last && take(p, "while"))
    enclosed(p, "(", ")");
  s->body = p->t.now.text;
  s->open = add(p, "");
  statement(p);
  s->close = add(p, "");
  scopes_leave(&p->s);
  if (!asks_last) return;
  expect(p, "while");
  enclosed(p, "(", ")");
  if (!take(p, ";")) add(p, ";");
}

static void switch_statement(struct parser *p) {
  struct piece *open = add(p, "");
  expect(p, "switch");
  enclosed(p, "(", ")");
  scopes_enter(&p->s, SCOPE_SWITCH)->open = open;
  expect(p, "{");
  while (at(p, "case default")) {
    if (take(p, "default"))
      expect(p, ":");
    else
      enclosed(p, "case", ":");
    statements(p);
  }
  expect(p, "}");
  p->s.now->close = add(p, "");
  scopes_leave(&p->s);
}

static void block(struct parser *p, bool catches) {
  scopes_enter(&p->s, SCOPE_BLOCK);
  if (catches) parameters(p);
  braces(p);
  scopes_leave(&p->s);
}

static void simple_statement(struct parser *p) {
  if (at(p, "var")) {
    declaration(p, ANYWHERE);
  } else if (take(p, "break continue debugger")) {
    if (is_name(p->t.now) && !p->t.now.on_new_line) tokens_take(&p->t, NULL);
  } else if (take(p, "return throw") ? !p->t.now.on_new_line && before(p, "; }") : !at(p, ";")) {
    expression(p, ANYWHERE);
  }
  end_statement(p);
}

static void statement(struct parser *p) {
  descend(p);
  while (is_name(p->t.now) && token_is(peek(p), ":")) { // labels
    tokens_take(&p->t, NULL);
    expect(p, ":");
  }
  if (at(p, "{")) {
    block(p, false);
  } else if (at(p, "for while do")) {
    loop(p);
  } else if (at(p, "switch")) {
    switch_statement(p);
  } else if (take(p, "if")) {
    enclosed(p, "(", ")");
    statement(p);
    if (take(p, "else")) statement(p);
  } else if (at(p, "with")) {
    variable(p); // as eval, it finds variables by their names
    enclosed(p, "(", ")");
    statement(p);
  } else if (take(p, "try")) {
    block(p, false);
    if (take(p, "catch")) block(p, true);
    if (take(p, "finally")) block(p, false);
  } else if (at(p, "function") && is_name(peek(p))) {
    expect(p, "function");
    declare(p, BINDING_VAR);
    function(p, SCOPE_HOISTED);
  } else {
    simple_statement(p);
  }
  p->depth--;
}

static void statements(struct parser *p) {
  while (before(p, "} case default")) {
    if (at_lexical(p)) {
      declaration(p, ANYWHERE);
      end_statement(p);
    } else {
      statement(p);
    }
  }
}

// --- the whole ---

static bool parse(struct parser *p, struct arena *a, const char *source, size_t len, bool as_expression) {
  arena_reset(a);
  *p = (struct parser){.s.tokens = &p->t, .needed = p->needed};
  tokens_begin(&p->t, a, source, len);
  scopes_enter(&p->s, SCOPE_FUNCTION);
  if (as_expression)
    simple_statement(p);
  else
    statements(p);
  if (p->t.now.kind != TOKEN_END) unexpected(p);
  scopes_finish(&p->s);
  return !p->t.failure.code;
}

bool script_rewrite(const char *source, size_t len, struct buf *out, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct parser p = {0};
  bool ok = parse(&p, a, source, len, true) || parse(&p, a, source, len, false);
  if (!p.needed) {
    buf_add(out, source, len);
    return true;
  }
  if (!ok) return error_set(err, p.t.failure.code, "%s", p.t.failure.message);
  for (const struct piece *piece = p.t.first.next; piece; piece = piece->next) buf_add(out, piece->text, piece->len);
  return true;
}
