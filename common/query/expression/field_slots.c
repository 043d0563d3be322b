// See field_slots.h.
#include "common/query/expression/field_slots.h"

#include "common/bson/elements.h"
#include "common/bson/field_subset.h"
#include "common/query/expression/expression_internal.h"

enum {
  MIN_REFERENCES = 3,
  MAX_REFERENCES = 1024,
  MAX_VISITS = 8192, // further nodes of the expressions keep the plain evaluation
  MAX_DEPTH = 8,     // the maximum number of components of a path
  HASHES = 64,       // the range of field_name_hash()
};

struct slot {
  uint64_t filled; // the selection that `value` belongs to
  bson_value_t value;
  const char *name;
  size_t len;
  struct slot *parent, *same_hash;
  struct slot **children; // by hash; NULL if there are none
  uint64_t walked;        // the selection that `walk` belongs to
  struct elements walk;   // over `value`
};

struct field_slots {
  const bson_t *doc;
  uint64_t selection; // counts from 1
  struct slot root;
};

struct reference {
  struct field_slots *slots;
  struct slot *slot;
  expr_eval *plain;
};

static inline struct slot *child_named(const struct slot *parent, const char *name, size_t len) {
  for (struct slot *s = parent->children[field_name_hash(name, len)]; s; s = s->same_hash) {
    if (s->len != len) continue;
    size_t same = 0;
    while (same < len && s->name[same] == name[same]) same++;
    if (same == len) return s;
  }
  return NULL;
}

// --- reading ---

// Continues the walk over the parent's document until it finds the field. The first of two equal names counts.
static bool walk_to(struct slot *wanted, uint64_t selection) {
  struct slot *parent = wanted->parent;
  struct elements e = parent->walk;
  if (parent->walked != selection) e = elements_in(parent->value.value.v_doc.data, parent->value.value.v_doc.data_len);
  parent->walked = selection;
  struct slot *s = NULL;
  while (s != wanted && elements_next(&e)) {
    s = child_named(parent, elements_name(&e), elements_name_length(&e));
    if (!s || s->filled == selection) continue;
    struct elements field = e; // keeps `e` in registers
    if (!elements_value(&field, &s->value)) s->value = value_missing();
    s->filled = selection;
  }
  parent->walk = e;
  return s == wanted;
}

// Returns false if the path leads through an array.
static bool fill(struct slot *s, uint64_t selection) {
  struct slot *parent = s->parent;
  if ((parent->filled != selection && !fill(parent, selection)) || value_is_array(&parent->value)) return false;
  if (!value_is_doc(&parent->value) || !walk_to(s, selection)) s->value = value_missing();
  s->filled = selection;
  return true;
}

static inline const bson_value_t *value_of(const struct reference *r, const bson_t *doc) {
  uint64_t selection = r->slots->selection;
  return doc == r->slots->doc && (r->slot->filled == selection || fill(r->slot, selection)) ? &r->slot->value : NULL;
}

static bool eval_slot(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  const struct reference *r = e->extra;
  const bson_value_t *value = v->root ? NULL : value_of(r, v->doc);
  if (!value) return r->plain(e, v, out);
  *out = *value;
  return true;
}

void field_slots_select(struct field_slots *s, const bson_t *doc) {
  s->doc = doc;
  s->root.value = value_doc(doc);
  s->root.filled = ++s->selection;
}

const bson_value_t *field_slots_value(const struct expression *e, const bson_t *doc) {
  if (e->eval == eval_slot) return value_of(e->extra, doc);
  return !e->args && expr_is_constant(e) ? &e->constant : NULL;
}

// --- preparing ---

struct references {
  struct arena *arena;
  struct expression **paths;
  size_t n, capacity, visits;
};

static void find_references(struct references *found, struct expression *e) {
  if (!e || found->n == MAX_REFERENCES || ++found->visits > MAX_VISITS) return;
  for (size_t i = 0; e->args && i < e->n && found->visits < MAX_VISITS; i++) find_references(found, e->args[i]);
  if (!e->reads_field || e->op || e->args || !e->n || e->n > MAX_DEPTH) return;
  ARENA_PUSH(found->arena, found->paths, found->n, found->capacity, e);
}

static struct slot *add_child(struct arena *a, struct slot *parent, const char *name) {
  size_t len = strlen(name);
  if (!parent->children) parent->children = arena_zalloc(a, HASHES * sizeof(struct slot *));
  struct slot *s = child_named(parent, name, len), **first = &parent->children[field_name_hash(name, len)];
  if (s) return s;
  s = arena_alloc(a, sizeof *s);
  *s = (struct slot){.name = name, .len = len, .parent = parent, .same_hash = *first};
  return *first = s;
}

struct field_slots *field_slots_new(struct arena *a, struct expression *const *expressions, size_t n) {
  struct references found = {.arena = a};
  for (size_t i = 0; i < n; i++) find_references(&found, expressions[i]);
  if (found.n < MIN_REFERENCES) return NULL;
  struct field_slots *s = arena_zalloc(a, sizeof *s);
  for (size_t i = 0; i < found.n; i++) {
    struct expression *e = found.paths[i];
    if (e->eval == eval_slot) continue; // an operator can use one node in several places
    struct reference r = {s, &s->root, e->eval};
    for (size_t part = 0; part < e->n; part++) r.slot = add_child(a, r.slot, e->names[part]);
    e->extra = arena_memdup(a, &r, sizeof r);
    e->eval = eval_slot;
  }
  return s;
}
