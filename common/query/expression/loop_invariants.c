// An invariant is evaluated in its original position when the loop first needs it, so a branch that is never taken
// cannot fail. Its value is then kept until the outermost loop on which it does not depend has ended.
#include "common/query/expression/loop_invariants.h"

#include "common/base/tunables.h"
#include "common/query/expression/array_view.h"
#include "common/query/variables.h"

struct invariant {
  struct loop *loop;
  struct array_cache *cache; // NULL if the value is no array argument
  enum { UNUSED, USED, KEPT } state;
  bson_value_t value;
  struct invariant *next_used;
};

struct loop {
  struct invariant *used;
  struct arena *copies; // NULL until the first copy
  size_t copied_bytes;
};

// --- evaluation ---

// Returns true if the value stays valid when a loop frees the intermediate values of its rounds.
static bool outlives_rounds(const struct evaluation *v, const bson_value_t *value) {
  const void *data;
  switch (value->value_type) {
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY: data = value->value.v_doc.data; break;
  case BSON_TYPE_UTF8: data = value->value.v_utf8.str; break;
  case BSON_TYPE_BOOL:
  case BSON_TYPE_DATE_TIME:
  case BSON_TYPE_OID: return true;
  default: return value_is_nullish(value) || value_is_number(value);
  }
  return (uintptr_t)data - (uintptr_t)bson_get_data(v->doc) < v->doc->len;
}

// Returns false if the copies already use too much memory.
static bool copy_into(struct loop *loop, struct evaluation *v, bson_value_t *value) {
  if (v->kept_bytes + expr_value_bytes(value) > (size_t)tunables.loop_invariant_bytes) return false;
  if (!loop->copies) loop->copies = arena_new();
  *value = value_copy(loop->copies, value);
  v->kept_bytes += arena_bytes(loop->copies) - loop->copied_bytes;
  loop->copied_bytes = arena_bytes(loop->copies);
  return true;
}

static bool eval_invariant(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  struct invariant *x = (struct invariant *)e->extra;
  if (x->state == KEPT) {
    *out = x->value;
    return expr_spend(v, 1);
  }
  if (!e->args[0]->eval(e->args[0], v, out) || v->stopped) return false;
  bool is_repeated = x->state == USED;
  if (!is_repeated) {
    x->state = USED;
    x->next_used = x->loop->used;
    x->loop->used = x;
  }
  // A value that is needed only once is not worth a copy.
  if (!outlives_rounds(v, out) && !(is_repeated && copy_into(x->loop, v, out))) return true;
  x->state = KEPT;
  x->value = *out;
  if (x->cache) array_cache_pin(x->cache);
  return true;
}

// The result of a loop never points into a value of its body, so the copies can be freed here.
static bool eval_loop(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  struct loop *loop = (struct loop *)e->extra;
  bool ok = e->op->eval(e, v, out);
  for (struct invariant *x = loop->used; x; x = x->next_used) {
    if (x->cache) array_cache_unpin(x->cache);
    x->state = UNUSED;
  }
  v->kept_bytes -= loop->copied_bytes;
  arena_free(loop->copies);
  *loop = (struct loop){0};
  return ok;
}

// --- analysis ---
//
// The dependencies of an expression are a set of bits. Bit d stands for the variables of the enclosing loop at depth d,
// where the outermost loop has depth 0. The highest bit marks a value that can differ in every evaluation.

enum { MAX_DEPTH = 31 };
static const uint32_t VOLATILE = UINT32_C(1) << MAX_DEPTH;

struct binding {
  uint32_t dependencies;
  bool is_constant;
};

struct analysis {
  struct expr_parser *p;
  struct binding *bindings; // by slot, from first_slot on
  size_t first_slot;
  struct expression *loops[MAX_DEPTH];
};

// Returns the depth of the outermost loop during which the value stays the same.
static unsigned first_invariant_depth(uint32_t dependencies) {
  return dependencies ? 32 - (unsigned)__builtin_clz(dependencies) : 0;
}

static struct binding *binding_of(const struct analysis *a, size_t slot) {
  return &a->bindings[slot - a->first_slot];
}

static bool is_constant(const struct analysis *a, const struct expression *e) {
  return expr_is_constant(e) || (e->reads_slot && binding_of(a, e->slot)->is_constant);
}

// Wraps *e if its value stays the same during one of the `depth` outermost loops.
static void keep_if_invariant(struct analysis *a, struct expression **e, uint32_t dependencies, unsigned depth) {
  struct arena *arena = a->p->arena;
  unsigned first = first_invariant_depth(dependencies);
  if (!*e || first >= depth || expr_is_constant(*e)) return;
  struct array_cache *cache = is_constant(a, *e) ? NULL : (*e)->cache; // the cache of a constant stays pinned
  if ((*e)->reads_slot && !(*e)->n && !cache) return;                  // a variable is already a kept value
  struct expression *owner = a->loops[first];
  if (!owner->extra) owner->extra = arena_zalloc(arena, sizeof(struct loop));
  owner->eval = eval_loop;
  struct invariant x = {.loop = (struct loop *)owner->extra, .cache = cache};
  struct expression wrapper = {.eval = eval_invariant,
                               .args = arena_memdup(arena, e, sizeof(struct expression *)),
                               .n = 1,
                               .cache = (*e)->cache,
                               .extra = arena_memdup(arena, &x, sizeof x)};
  *e = arena_memdup(arena, &wrapper, sizeof wrapper);
}

static bool analyze(struct analysis *a, struct expression *e, unsigned depth, uint32_t *dependencies);

static bool analyze_body(struct analysis *a, struct expression *loop, unsigned depth, uint32_t *dependencies) {
  struct expression **body = &loop->args[loop->op->loop_body];
  *dependencies = VOLATILE;
  if (depth == MAX_DEPTH) return true;
  uint32_t own = UINT32_C(1) << depth;
  a->loops[depth] = loop;
  for (size_t i = 0; i < loop->op->loop_variables; i++) binding_of(a, loop->slot + i)->dependencies = own;
  if (!analyze(a, *body, depth + 1, dependencies)) return false;
  keep_if_invariant(a, body, *dependencies, depth + 1);
  *dependencies &= ~own;
  return true;
}

static bool is_body(const struct expression *e, size_t i) {
  return e->op && e->op->loop_variables && e->op->loop_body == i;
}

// Sets the dependencies of `e`, which is inside `depth` loops, and wraps the invariants below it.
static bool analyze(struct analysis *a, struct expression *e, unsigned depth, uint32_t *dependencies) {
  *dependencies = e->op && e->op->volatile_value ? VOLATILE : 0;
  if (e->reads_slot) *dependencies = binding_of(a, e->slot)->dependencies;
  if (e->cache && is_constant(a, e)) array_cache_pin(e->cache);
  if (!e->args) return true;
  bool is_let = e->op && strcmp(e->op->name, "$let") == 0;
  uint32_t *of_argument = arena_zalloc(a->p->arena, e->n * sizeof *of_argument);
  for (size_t i = 0; i < e->n; i++) {
    if (!e->args[i]) continue;
    if (!budget_check(a->p->vars->budget, a->p->err)) return false;
    if (!(is_body(e, i) ? analyze_body(a, e, depth, &of_argument[i]) : analyze(a, e->args[i], depth, &of_argument[i])))
      return false;
    if (is_let && i + 1 < e->n)
      *binding_of(a, e->slot + i) = (struct binding){of_argument[i], is_constant(a, e->args[i])};
    *dependencies |= of_argument[i];
  }
  // If `e` itself will be kept, an argument needs a wrapper only if it stays the same for longer.
  if (first_invariant_depth(*dependencies) < depth) depth = first_invariant_depth(*dependencies);
  for (size_t i = 0; i < e->n; i++) {
    if (!is_body(e, i)) keep_if_invariant(a, &e->args[i], of_argument[i], depth);
  }
  return true;
}

bool expr_keep_invariants(struct expr_parser *p, struct expression *root, size_t first_slot) {
  size_t n = p->vars->n_slots - first_slot;
  if (!n) return true;
  struct analysis a = {.p = p, .bindings = arena_zalloc(p->arena, n * sizeof *a.bindings), .first_slot = first_slot};
  uint32_t dependencies;
  return analyze(&a, root, 0, &dependencies);
}
