// Accumulators in JavaScript: $accumulator, and mapReduce's {$_jsReduce: {merge: reduce, accumulateArgs: the value}}.
//
// The state is sent to the script with every call. Input values are therefore queued until the queue is at least as
// large as the state, which keeps the total cost linear even if the state grows.
#include "common/bson/doc_array.h"
#include "common/query/expression/expression_internal.h"
#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/script/script.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

enum { FOLD_BYTES = 16 * 1024, REDUCE_BYTES = 1024 * 1024 };

// The accumulator's scripts. A script that was not given has no code.
struct accumulator_scripts {
  struct script init, accumulate, merge, finalize;
  struct expression *init_args; // NULL: none
};

// --- parsing ---

static bool parse_script(struct accumulator_parser *p, const char *name, const bson_value_t *spec, struct script *out) {
  bson_value_t code;
  if (!script_enabled()) return error_set(p->err, 31264, "JavaScript is switched off on this server (--noscripting)");
  const struct expression *e = expression_parse(p->arena, spec, p->vars, p->err);
  if (!e) return false;
  p->vars->scripts++;
  if (!expression_is_constant(e, &code))
    return error_set(p->err, 4544701, "'%s' of %s must be a constant", name, p->name);
  return script_of(p->arena, &code, out) ||
         error_set(p->err, 4544702, "'%s' of %s must be a string or code", name, p->name);
}

static bool parse_field(struct accumulator_parser *p, const char *name, const bson_value_t *v,
                        struct accumulator_call *out) {
  struct accumulator_scripts *s = out->scripts;
  if (!strcmp(name, "init")) return parse_script(p, name, v, &s->init);
  if (!strcmp(name, "accumulate")) return parse_script(p, name, v, &s->accumulate);
  if (!strcmp(name, "merge")) return parse_script(p, name, v, &s->merge);
  if (!strcmp(name, "finalize")) return parse_script(p, name, v, &s->finalize);
  if (!strcmp(name, "initArgs")) return (s->init_args = expression_parse(p->arena, v, p->vars, p->err)) != NULL;
  if (!strcmp(name, "accumulateArgs")) return (out->input = expression_parse(p->arena, v, p->vars, p->err)) != NULL;
  if (strcmp(name, "lang") != 0) return error_set(p->err, 4544706, "%s has no field '%s'", p->name, name);
  return value_equals_text(v, "js") ||
         error_set(p->err, value_is_string(v) ? 4544705 : 4544704, "the 'lang' of %s must be 'js'", p->name);
}

static bool parse_fields(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out) {
  if (!value_is_doc(arg))
    return error_set(p->err, 4544703, "%s takes an object, not %s", p->name, type_name(arg->value_type));
  out->scripts = arena_zalloc(p->arena, sizeof *out->scripts);
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    if (!parse_field(p, bson_iter_key(&it), bson_iter_value(&it), out)) return false;
  }
  if (value_is_missing(&out->scripts->merge.code)) return error_set(p->err, 4544709, "%s needs 'merge'", p->name);
  return out->input || error_set(p->err, 4544710, "%s needs 'accumulateArgs'", p->name);
}

static bool parse_accumulator(struct accumulator_parser *p, const bson_value_t *arg, struct accumulator_call *out) {
  if (!parse_fields(p, arg, out)) return false;
  if (value_is_missing(&out->scripts->init.code)) return error_set(p->err, 4544707, "%s needs 'init'", p->name);
  return !value_is_missing(&out->scripts->accumulate.code) ||
         error_set(p->err, 4544708, "%s needs 'accumulate'", p->name);
}

// --- the queue of input values ---

static void queue(struct accumulator *a, const bson_value_t *v) {
  if (!a->list) a->list = arena_bson(a->arena);
  struct bson_array queued = {.bson = a->list, .n = a->n++};
  bson_array_add_value(&queued, value_is_missing(v) ? value_null() : *v);
  a->bytes = a->held.holder->len + a->list->len;
}

static void empty_queue(struct accumulator *a) {
  bson_destroy(a->list); // Destroy the list, because after bson_reinit() each of many groups would keep its buffer.
  bson_init(a->list);
  a->n = 0;
}

static bson_value_t arguments(struct arena *a, const bson_value_t *first, const bson_value_t *second) {
  bson_t *list = arena_bson(a);
  doc_append_value(list, "0", first);
  if (second) doc_append_value(list, "1", second);
  return value_array(list);
}

[[nodiscard]] static bool call(const struct accumulator *a, const struct script *s, bson_value_t args,
                               struct arena *scratch, bson_value_t *out, struct error *err) {
  return script_run(s, SCRIPT_CALL, NULL, &args, a->call->budget, scratch, out, err);
}

// --- $accumulator: a->held is the state ---

[[nodiscard]] static bool start_state(struct accumulator *a, const bson_value_t *id, struct arena *scratch,
                                      struct error *err) {
  const struct accumulator_scripts *s = a->call->scripts;
  const bson_t *none = arena_bson(scratch);
  const bson_t *fields =
      value_is_doc(id) ? arena_bson_view(scratch, id->value.v_doc.data, id->value.v_doc.data_len) : none;
  bson_value_t args = value_array(none), state;
  if (s->init_args && !expression_eval(s->init_args, scratch, fields, &args, err)) return false;
  if (!value_is_array(&args)) return error_set(err, 4544711, "'initArgs' of $accumulator must be an array");
  if (!call(a, &s->init, args, scratch, &state, err)) return false;
  accumulator_hold(a, &state);
  return true;
}

[[nodiscard]] static bool fold(struct accumulator *a, struct error *err) {
  if (!a->n) return true;
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_value_t calls = value_array(a->list), state;
  if (!script_run(&a->call->scripts->accumulate, SCRIPT_FOLD, &a->held.value, &calls, a->call->budget, scratch, &state,
                  err))
    return false;
  empty_queue(a);
  accumulator_hold(a, &state);
  return true;
}

[[nodiscard]] static bool add_arguments(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!value_is_array(v)) return error_set(err, 4544712, "'accumulateArgs' of $accumulator must be an array");
  queue(a, v);
  return a->list->len < a->held.holder->len + FOLD_BYTES || fold(a, err);
}

[[nodiscard]] static bool merge_state(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_value_t state = value_is_missing(partial) ? value_null() : *partial;
  if (!fold(a, err) ||
      !call(a, &a->call->scripts->merge, arguments(scratch, &a->held.value, &state), scratch, &state, err))
    return false;
  accumulator_hold(a, &state);
  return true;
}

[[nodiscard]] static bool finish_state(struct accumulator *a, bool partial, struct arena *scratch, bson_value_t *out,
                                       struct error *err) {
  const struct script *finalize = &a->call->scripts->finalize;
  if (!fold(a, err)) return false;
  *out = a->held.value;
  return partial || value_is_missing(&finalize->code) ||
         call(a, finalize, arguments(scratch, out, NULL), scratch, out, err);
}

// --- reduce: a->held is the key, and each result is queued as a further value ---

[[nodiscard]] static bool start_reduce(struct accumulator *a, const bson_value_t *id, struct arena *scratch,
                                       struct error *err) {
  bson_value_t key = value_is_missing(id) ? value_null() : *id;
  accumulator_hold(a, &key);
  return true;
}

[[nodiscard]] static bool reduce(struct accumulator *a, bool partial, struct arena *scratch, bson_value_t *out,
                                 struct error *err) {
  struct evaluation v = {.scratch = scratch};
  struct array_builder reversed; // MongoDB passes the values in reverse order
  bson_value_t values = value_array(a->list);
  size_t n;
  const bson_value_t *each = array_elements(scratch, &values, &n);
  array_begin(&reversed, &v);
  while (n) array_add(&reversed, &each[--n]);
  values = array_end(&reversed);
  return call(a, &a->call->scripts->merge, arguments(scratch, &a->held.value, &values), scratch, out, err);
}

[[nodiscard]] static bool add_value(struct accumulator *a, const bson_value_t *v, struct error *err) {
  queue(a, v);
  if (a->list->len < 2 * a->joined + REDUCE_BYTES) return true;
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_value_t so_far;
  if (!reduce(a, true, scratch, &so_far, err)) return false;
  empty_queue(a);
  queue(a, &so_far);
  a->joined = a->list->len;
  return true;
}

const struct accumulator_type ACCUMULATORS_SCRIPT[] = {
    {"$accumulator", add_arguments, merge_state, .parse = parse_accumulator, .input = "accumulateArgs",
     .start = start_state, .finish = finish_state},
    {"$_jsReduce", add_value, .parse = parse_fields, .input = "accumulateArgs", .start = start_reduce,
     .finish = reduce},
    {NULL},
};
