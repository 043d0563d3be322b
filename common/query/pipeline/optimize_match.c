// Moves the conditions of $match stages forward, each as far as it may go: there an index may answer it, a router may
// target by it, and fewer documents take the rest of the way.
//
// Invariant: a condition passes a stage only if it says the same of a document before the stage and of all that the
// stage makes of it. One that may fail ($expr) never gets to see a document that it would not have seen.
#include "common/bson/doc_array.h"
#include "common/query/pipeline/dependencies.h"
#include "common/query/projection_internal.h"

enum { MAX_CONDITIONS = 64 }; // of a filter that is taken apart

struct condition {
  const char *name;
  bson_value_t operand;
  struct dependencies reads;
  bool by_value;      // see compares_values()
  const char **paths; // what reads.paths are called where it stands now
  size_t before;      // the stage before which that is
};

struct conditions {
  struct condition *list;
  size_t n, cap;
};

static void conditions_add(struct arena *a, struct conditions *to, const struct condition *c) {
  to->list = arena_grow(a, to->list, to->n, &to->cap, sizeof *to->list);
  to->list[to->n++] = *c;
}

// --- conditions ---

static bool is_plain(const bson_value_t *v) {
  bson_type_t t = v->value_type;
  return value_is_number(v) || t == BSON_TYPE_UTF8 || t == BSON_TYPE_OID || t == BSON_TYPE_BOOL ||
         t == BSON_TYPE_DATE_TIME || t == BSON_TYPE_TIMESTAMP || t == BSON_TYPE_BINARY;
}

// Whether it says the same of all values that fall into one group: 1 and 1.0, null and none, strings that collate
// alike.
static bool compares_values(const char *name, const bson_value_t *operand) {
  static const char *const comparisons[] = {"$eq", "$ne", "$gt", "$gte", "$lt", "$lte", "$in", "$nin"};
  bool known = name[0] != '$' || condition_is_list(name);
  for (size_t i = 0; !known && i < sizeof comparisons / sizeof *comparisons; i++)
    known = strcmp(name, comparisons[i]) == 0;
  if (!known || !(value_is_doc(operand) || value_is_array(operand))) return known && is_plain(operand);
  bson_iter_t it;
  for (value_iter(operand, &it); bson_iter_next(&it);) {
    if (!compares_values(bson_iter_key(&it), bson_iter_value(&it))) return false;
  }
  return true;
}

// Returns whether the condition is an $and, or an $or with a single branch.
static bool is_conjunction(const struct condition *c) {
  bson_iter_t it;
  if (strcmp(c->name, "$or") != 0) return strcmp(c->name, "$and") == 0;
  return value_iter(&c->operand, &it) && bson_iter_next(&it) && !bson_iter_next(&it);
}

// false: they are too many.
static bool take_apart(struct arena *a, const bson_value_t *filter, struct conditions *out) {
  bson_iter_t it, part;
  for (value_iter(filter, &it); bson_iter_next(&it);) {
    struct condition c = {.name = bson_iter_key(&it), .operand = *bson_iter_value(&it), .reads.arena = a};
    if (is_conjunction(&c)) {
      for (value_iter(&c.operand, &part); bson_iter_next(&part);) {
        if (!take_apart(a, bson_iter_value(&part), out)) return false;
      }
      continue;
    }
    if (out->n == MAX_CONDITIONS) return false;
    depend_on_condition(&c.reads, c.name, &c.operand);
    c.paths = arena_memdup(a, c.reads.paths, c.reads.n * sizeof *c.paths);
    c.by_value = compares_values(c.name, &c.operand);
    conditions_add(a, out, &c);
  }
  return true;
}

// {name: operand}, a part of c, with the paths that c has now.
static void append_renamed(bson_t *to, const struct condition *c, const char *name, const bson_value_t *operand) {
  if (!condition_is_list(name)) {
    size_t i = 0;
    while (i < c->reads.n && strcmp(c->reads.paths[i], name) != 0) i++;
    doc_append_value(to, i < c->reads.n ? c->paths[i] : name, operand);
    return;
  }
  bson_t list, filter;
  bson_iter_t it, field;
  BSON_APPEND_ARRAY_BEGIN(to, name, &list);
  for (value_iter(operand, &it); bson_iter_next(&it);) {
    BSON_APPEND_DOCUMENT_BEGIN(&list, bson_iter_key(&it), &filter);
    for (value_iter(bson_iter_value(&it), &field); bson_iter_next(&field);)
      append_renamed(&filter, c, bson_iter_key(&field), bson_iter_value(&field));
    bson_append_document_end(&list, &filter);
  }
  bson_append_array_end(to, &list);
}

static bson_value_t put_together(struct arena *a, const struct conditions *all) {
  bson_t *filter = arena_bson(a);
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; i < all->n; i++) {
    bson_t *one = arena_bson(a);
    append_renamed(one, &all->list[i], all->list[i].name, &all->list[i].operand);
    if (all->n == 1) return value_doc(one);
    bson_array_add(&list, one);
  }
  BSON_APPEND_ARRAY(filter, "$and", list.bson);
  return value_doc(filter);
}

// --- what a path is called before a stage; NULL: the stage makes or changes its value ---

// The first component of `path` has the value of the expression. "$a.b" will not do: where `a` is an array, it makes
// arrays that a filter on a.b does not see.
static const char *renamed(struct arena *a, const bson_value_t *expression, const char *path) {
  const char *text = value_is_string(expression) ? expression->value.v_utf8.str : "";
  if (text[0] != '$' || strpbrk(text + 1, "$.")) return NULL;
  return arena_printf(a, "%s%s", text + 1, path + strcspn(path, "."));
}

// ... of the expression that a document of them has for it.
static const char *renamed_within(struct arena *a, const bson_value_t *expressions, const char *path) {
  bson_iter_t it;
  bool found =
      path[0] != '$' && value_iter(expressions, &it) && bson_iter_find_w_len(&it, path, (int)strcspn(path, "."));
  return found ? renamed(a, bson_iter_value(&it), path) : NULL;
}

static const char *before_projection(struct arena *a, const struct stage *s, const char *path) {
  const struct projection *p = stage_projection_of(s);
  const struct projection_node *n = projection_child(p->root, path, strcspn(path, "."));
  if (!n) return p->mode == PROJECT_INCLUDE ? NULL : path;
  if (n->kind == NODE_COMPUTED) return renamed_within(a, &s->spec, path);
  return n->kind == NODE_INCLUDE ? path : NULL;
}

static const char *before_group(struct arena *a, const struct stage *s, const char *path) {
  bson_value_t id = stage_option(s, "_id");
  const char *dot = strchr(path, '.');
  if (!path_begins(path, "_id")) return NULL;
  return dot && value_is_doc(&id) ? renamed_within(a, &id, dot + 1) : renamed(a, &id, path);
}

static bool same_top(const char *path, const char *other) {
  size_t len = strcspn(path, ".");
  return other && strcspn(other, ".") == len && memcmp(path, other, len) == 0;
}

static bool is_lookup(const struct stage *s) {
  return stage_is(s, "$lookup") || stage_is(s, "$graphLookup");
}

static const char *before_stage(struct arena *a, const struct stage *s, const char *path) {
  const char *unwound, *index;
  bool preserve;
  if (stage_projection_of(s)) return before_projection(a, s, path);
  if (stage_unwind_of(s, &unwound, &index, &preserve))
    return same_top(path, unwound) || same_top(path, index) ? NULL : path;
  if (is_lookup(s)) return same_top(path, stage_option(s, "as").value.v_utf8.str) ? NULL : path;
  return before_group(a, s, path);
}

// --- moving ---

// Takes c to before the stage, if it may go there.
static bool pass(struct arena *a, struct condition *c, const struct stage *s) {
  if (c->reads.unsteady) return false;
  if (stage_is(s, "$sort")) return true;
  if (stage_is(s, "$match")) return !c->reads.evaluates;
  bool possible = stage_projection_of(s) || is_lookup(s) || (stage_is(s, "$unwind") && !c->reads.evaluates) ||
                  (stage_is(s, "$group") && c->by_value);
  if (!possible || c->reads.whole) return false;
  const char **paths = arena_alloc(a, c->reads.n * sizeof *paths);
  for (size_t i = 0; i < c->reads.n; i++) {
    paths[i] = before_stage(a, s, c->paths[i]);
    if (!paths[i] || (c->reads.evaluates && strcmp(paths[i], c->paths[i]) != 0)) return false;
  }
  c->paths = paths;
  return true;
}

struct moving {
  struct arena *arena;
  struct pipeline *pipeline;
  struct conditions *before; // by stage: what has come to stand before it
  int64_t work;              // that is left: nobody else runs meanwhile. Without it conditions stay where they are.
};

// From stage `at` to before stage `least` at best.
static void advance(struct moving *m, struct condition *c, size_t at, size_t least) {
  for (c->before = at; at > least; at--) {
    const struct stage *s = m->pipeline->stages[at - 1];
    size_t searched = value_is_doc(&s->spec) && !stage_is(s, "$match") ? s->spec.value.v_doc.data_len : 0;
    for (size_t i = 0; i < c->reads.n && m->work >= 0; i++) m->work -= (int64_t)(searched + strlen(c->paths[i]));
    if (m->work < 0 || !pass(m->arena, c, s)) return;
    if (!stage_is(s, "$match")) c->before = at - 1;
  }
}

// Whether the $match at `at` has dissolved into m->before.
static bool dissolve(struct moving *m, size_t at) {
  struct conditions all = {0};
  if (!take_apart(m->arena, &m->pipeline->stages[at]->spec, &all)) return false;
  size_t expressions = 0;
  for (size_t i = 0; i < all.n; i++) expressions += all.list[i].reads.evaluates;
  size_t hindmost = expressions > 1 ? at : 0; // several may guard each other
  bool moved = false;
  for (int evaluates = 0; evaluates <= 1; evaluates++) { // the others may be there to guard an expression
    for (size_t i = 0; i < all.n; i++) {
      struct condition *c = &all.list[i];
      if (c->reads.evaluates != evaluates) continue;
      advance(m, c, at, evaluates ? hindmost : 0);
      if (c->before > hindmost) hindmost = c->before;
      moved |= c->before < at;
    }
  }
  for (size_t i = 0; moved && i < all.n; i++) conditions_add(m->arena, &m->before[all.list[i].before], &all.list[i]);
  return moved;
}

bool pipeline_advance_matches(struct pipeline *p, struct error *err) {
  enum { WORK = 4 << 20 }; // bytes looked through: some milliseconds
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct moving m = {a, p, arena_zalloc(a, p->n * sizeof *m.before), WORK};
  bool *gone = arena_zalloc(a, p->n * sizeof *gone), any = false;
  for (size_t i = 1; i < p->n; i++) {
    gone[i] = stage_is(p->stages[i], "$match") && dissolve(&m, i);
    any |= gone[i];
  }
  if (!any) return true;
  struct stage_parser parser = {.arena = p->arena, .pipeline = p, .vars = p->vars, .err = err};
  struct stage **old = p->stages;
  size_t n = p->n;
  p->stages = NULL;
  p->n = p->cap = 0;
  for (size_t i = 0; i < n; i++) {
    if (m.before[i].n) {
      bson_value_t filter = put_together(a, &m.before[i]);
      if (!pipeline_add_stage(&parser, "$match", &filter)) return false;
    }
    if (!gone[i]) pipeline_append(p, old[i]);
  }
  return true;
}
