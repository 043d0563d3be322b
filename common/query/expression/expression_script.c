// Expressions in JavaScript: $function, and the internal operators that implement $where and mapReduce.
#include "common/query/expression/expression_families.h"
#include "common/query/script/script.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

static bool take_script(struct expr_parser *p, struct expression *e, const struct expression *body) {
  struct script *s = arena_alloc(p->arena, sizeof *s);
  if (!script_enabled()) return error_set(p->err, 31264, "JavaScript is switched off on this server (--noscripting)");
  if (!expr_is_constant(body)) return error_set(p->err, 31432, "the body of a function must be a constant");
  if (!script_of(p->arena, &body->constant, s) || (s->scope && e->op->parse))
    return error_set(p->err, 31262, "the body of a function must be a string or code");
  e->extra = s;
  p->vars->scripts++;
  return true;
}

static bool parse_function(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  bson_value_t body, args, lang;
  if (!value_is_doc(spec))
    return error_set(p->err, 31260, "$function takes an object, not %s", type_name(spec->value_type));
  const bson_t *fields = VALUE_DOC(spec);
  if (!doc_value(fields, "body", &body)) return error_set(p->err, 31261, "$function needs a 'body'");
  if (!doc_value(fields, "args", &args)) return error_set(p->err, 31263, "$function needs 'args'");
  if (!doc_value(fields, "lang", &lang)) return error_set(p->err, 31418, "$function needs 'lang'");
  if (!value_equals_text(&lang, "js")) return error_set(p->err, 31419, "the 'lang' of $function must be 'js'");
  e->n = 2;
  e->args = arena_alloc(p->arena, e->n * sizeof(struct expression *));
  e->args[0] = expr_parse(p, &body);
  e->args[1] = e->args[0] ? expr_parse(p, &args) : NULL;
  return e->args[1] != NULL;
}

static bool check(struct expr_parser *p, struct expression *e) {
  return take_script(p, e, e->args[0]);
}

static bool run(const struct expr_call *c, enum script_use use, bson_value_t *out) {
  const bson_value_t *with = &c->args[1];
  bool calls = use == SCRIPT_CALL;
  if (calls ? !value_is_array(with) : !value_is_doc(with))
    return error_set(c->v->err, 31266, "the 'args' of %s must be an %s", c->e->op->name, calls ? "array" : "object");
  return script_run(c->e->extra, use, calls ? NULL : with, calls ? with : NULL, c->v->budget, c->v->scratch, out,
                    c->v->err);
}

static bool call_function(const struct expr_call *c, bson_value_t *out) {
  return run(c, SCRIPT_CALL, out);
}

static bool call_where(const struct expr_call *c, bson_value_t *out) {
  return run(c, SCRIPT_TEST, out);
}

static bool call_map(const struct expr_call *c, bson_value_t *out) {
  return run(c, SCRIPT_MAP, out);
}

static bool give_arguments(const struct expr_call *c, bson_value_t *out) {
  *out = c->args[1];
  return value_is_array(out) || call_function(c, out); // call_function() reports the error for any other type
}

const struct script *expression_defer_script(struct expression *e) {
  static const struct expr_operator arguments = {"$function", .call = give_arguments, .volatile_value = true};
  if (!e->op || e->op->parse != parse_function) return NULL;
  e->op = &arguments;
  return e->extra;
}

// The internal operators take [code, arguments], and their code may have a scope.
const struct expr_operator EXPR_SCRIPT[] = {
    {"$function", .call = call_function, .parse = parse_function, .check = check, .volatile_value = true},
    {"$_jsCall", NULL, 2, 2, call_function, .check = check, .volatile_value = true},
    {"$_jsWhere", NULL, 2, 2, call_where, .check = check, .volatile_value = true},
    {"$_jsMap", NULL, 2, 2, call_map, .check = check, .volatile_value = true},
    {NULL},
};
