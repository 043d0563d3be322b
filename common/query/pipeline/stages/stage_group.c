// Implements $group, which returns one document for each value of _id. The groups are in the order of their first
// documents, unless the command has an ORDER_SEED_VARIABLE.
//
// If the stage is split, the shards run it with {$willBeMerged: true} and return the partial values of the
// accumulators. The router groups these by _id with {$doingMerge: true}. If the groups exceed the memory limit, they
// are spilled to disk in the same partial form, as a run that is sorted by _id. The results then have that order.
#include <stdlib.h>
#include <string.h>

#include "common/base/arena_held.h"
#include "common/base/fast_hash.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/field_subset.h"
#include "common/bson/key_table.h"
#include "common/query/expression/field_slots.h"
#include "common/query/pipeline/accumulators/accumulators.h"
#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/pipeline/stages/bucket_key.h"
#include "common/query/script/script.h"
#include "common/query/spill/runs.h"
#include "common/query/variables.h"

enum { RECENT_BITS = 10, MAX_RECENT_BYTES = 64, BATCH_CALLS = 64, BATCH_BYTES = 48 << 10 };

struct group_field {
  const char *name;
  struct accumulator_call call;
  bool reads_subset; // its input depends only on the stage's `subset`
};

struct group {
  struct key key; // must be first
  bson_value_t id;
  struct accumulator *accumulators;
};

// A round trip to a script's process takes longer than a short script, so the calls of a $function that is an
// accumulator's whole input are sent together. It must be the only script so far, or the order of calls could change.
struct script_batch {
  const struct script *script;
  const struct accumulator_call *of;
  struct arena *held; // the arguments
  size_t bytes;
  bson_value_t arguments[BATCH_CALLS];
  struct accumulator *accumulators[BATCH_CALLS]; // the accumulators that receive the results
  // `n` counts the waiting calls. `answered` counts the results in the last reply, which has few if the script is slow.
  size_t n, answered;
};

struct group_stage {
  struct expression *id;
  struct group_field *fields;
  size_t n_fields;
  bool partial, merging;
  uint64_t order_seed;               // 0 = the orders are not varied
  const struct field_subset *subset; // see plan_subset(); NULL = all expressions read the document itself
  struct script_batch *batch;        // NULL = none
  // The state during execution.
  struct arena *held; // the groups in memory
  struct key_table by_key;
  struct group **groups; // malloc'd
  size_t n, cap, given;
  struct runs *runs;               // the spilled groups; NULL if there are none
  const struct tape_record *ahead; // the next record of `runs`
  struct buf key;                  // the key of the current document
  size_t bytes;                    // the memory that the groups use outside `held`
  bool collected;
  bool has_one_group; // the _id is a constant
  // Finds a group by the bytes of its _id, which saves encoding a key. It is NULL for the first documents.
  struct group **recent;
  struct field_slots *slots; // NULL for the first documents, or if the expressions read few fields
  size_t documents;
};

// --- parsing ---

// Rejects an _id such as {a: 1}, which looks like an inclusion projection.
static bool check_id(struct stage_parser *p, const bson_value_t *id) {
  if (!value_is_doc(id)) return true;
  for (bson_iter_t it = value_elements(id); bson_iter_next(&it);) {
    const bson_value_t *v = bson_iter_value(&it);
    if (bson_iter_key(&it)[0] == '$') return true;
    if (value_is_number(v) || v->value_type == BSON_TYPE_BOOL) {
      return error_set(p->err, 17390, "$group does not support inclusion-style expressions");
    }
  }
  return true;
}

static bool parse_flags(struct group_stage *g, const bson_value_t *spec, size_t *n) {
  *n = 0;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it); (*n)++) {
    if (strcmp(bson_iter_key(&it), "$doingMerge") == 0) g->merging = value_truthy(bson_iter_value(&it));
    if (strcmp(bson_iter_key(&it), "$willBeMerged") == 0) g->partial = value_truthy(bson_iter_value(&it));
  }
  return *n > 0;
}

static void free_groups(void *arg) {
  struct group_stage *g = arg;
  free(g->groups);
  buf_free(&g->key);
}

// Parses the _id. If it has a single field, as in {a: '$x'}, a missing value becomes null, as it does for '$x' alone.
// If it has several fields, a missing one is omitted.
static struct expression *parse_id(struct stage_parser *p, const bson_value_t *spec) {
  bson_iter_t field, more;
  bool one =
      value_is_doc(spec) && value_iter(spec, &field) && bson_iter_next(&field) && bson_iter_key(&field)[0] != '$';
  if (one) more = field;
  if (!one || bson_iter_next(&more)) return expression_parse(p->arena, spec, p->vars, p->err);
  bson_t *id = arena_bson(p->arena);
  bson_t *either = arena_bson(p->arena), *call = arena_bson(p->arena);
  doc_append_iter(either, "0", &field);
  BSON_APPEND_NULL(either, "1");
  BSON_APPEND_ARRAY(call, "$ifNull", either);
  bson_append_document(id, bson_iter_key(&field), -1, call);
  bson_value_t or_null = value_doc(id);
  return expression_parse(p->arena, &or_null, p->vars, p->err);
}

// An accumulator of $$ROOT keeps the input wide, so each other expression would walk over the unused fields. If several
// expressions read fields, this function selects those fields, which accumulate() then extracts in one walk.
static void plan_subset(struct stage *s, struct group_stage *g) {
  enum { MAX_ACCUMULATORS = 64 };
  struct dependencies all = {.arena = s->pipeline->arena};
  bson_value_t id = stage_option(s, "_id");
  if (g->merging || g->n_fields < 2 || g->n_fields > MAX_ACCUMULATORS) return;
  depend_on_expression(&all, &id);
  size_t readers = all.n > 0;
  bool stays_wide = false;
  for (struct group_field *f = g->fields; f < g->fields + g->n_fields; f++) {
    struct dependencies own = {.arena = all.arena};
    depend_on_expression(&own, &f->call.argument);
    stays_wide |= own.whole;
    f->reads_subset = !own.whole && own.n;
    for (size_t i = 0; f->reads_subset && i < own.n; i++) depend_on_top(&all, own.paths[i]);
    readers += f->reads_subset;
  }
  if (stays_wide && readers > 1) g->subset = dependencies_fields(&all);
}

static void plan_batch(struct stage *s, struct group_stage *g, const struct accumulator_call *call) {
  const struct script *script = call->sort ? NULL : expression_defer_script(call->input); // a sort needs the document
  if (!script) return;
  g->batch = arena_alloc(s->pipeline->arena, sizeof *g->batch);
  *g->batch = (struct script_batch){script, call, stage_arena(s)};
}

static bool parse_group(struct stage_parser *p, struct stage *s, bool *added) {
  struct group_stage *g = arena_zalloc(p->arena, sizeof *g);
  size_t n;
  s->state = g;
  if (!value_is_doc(&s->spec)) return error_set(p->err, 15947, "a group's fields must be specified in an object");
  parse_flags(g, &s->spec, &n);
  if (!g->partial && p->vars && p->vars->let) g->order_seed = (uint64_t)doc_i64(p->vars->let, ORDER_SEED_VARIABLE, 0);
  g->fields = arena_zalloc(p->arena, n * sizeof *g->fields);
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "$doingMerge") == 0 || strcmp(name, "$willBeMerged") == 0) continue;
    if (strcmp(name, "_id") != 0) {
      bson_value_t spec = *bson_iter_value(&it);
      struct group_field *f = &g->fields[g->n_fields++];
      f->name = arena_strdup(p->arena, name);
      if (!accumulator_parse_field(p->arena, f->name, &spec, g->merging, p->vars, &f->call, p->err)) return false;
      continue;
    }
    if (g->id) return error_set(p->err, 15948, "a group's _id may only be specified once");
    if (!g->merging && !check_id(p, bson_iter_value(&it))) return false;
    bson_value_t id = bucket_key_search(p->pipeline, *bson_iter_value(&it));
    g->id = parse_id(p, &id);
    if (!g->id) return false;
  }
  if (!g->id) return error_set(p->err, 15955, "a group specification must include an _id");
  bson_value_t constant;
  g->has_one_group = expression_is_constant(g->id, &constant);
  plan_subset(s, g);
  for (size_t i = 0; i < g->n_fields && p->vars->scripts == 1; i++) plan_batch(s, g, &g->fields[i].call);
  g->held = stage_arena(s);
  arena_on_free(p->arena, free_groups, g);
  arena_holds_bytes(p->arena, &g->bytes);
  return true;
}

// --- running ---

[[nodiscard]] static struct group *group_new(struct stage *s, struct group_stage *g, const bson_value_t *id,
                                             struct key key, struct error *err) {
  struct group *group = arena_alloc(g->held, sizeof *group);
  group->id = value_copy(g->held, id);
  group->key = (struct key){arena_memdup(g->held, key.data, key.len), key.len};
  group->accumulators = arena_alloc(g->held, g->n_fields * sizeof *group->accumulators);
  for (size_t i = 0; i < g->n_fields; i++) {
    if (!accumulator_begin(&group->accumulators[i], &g->fields[i].call, id, g->held, s->scratch, err)) return NULL;
  }
  return group;
}

[[nodiscard]] static struct group *group_of(struct stage *s, struct group_stage *g, const bson_value_t *id,
                                            struct error *err) {
  struct group *group = key_table_get(&g->by_key, (struct key){g->key.data, g->key.len});
  if (group) return group;
  group = group_new(s, g, id, (struct key){g->key.data, g->key.len}, err);
  if (!group) return NULL;
  key_table_add(&g->by_key, g->held, group);
  ARRAY_PUSH(g->groups, g->n, g->cap, group);
  g->bytes += 2 * sizeof(struct group *);
  for (size_t i = 0; i < g->n_fields; i++) g->bytes += group->accumulators[i].bytes;
  return group;
}

static bool calls(const struct group_field *f, const char *accumulator) {
  return strcmp(f->call.type->name, accumulator) == 0;
}

// This is Sattolo's shuffle, which moves every element, so that even two elements change their order.
static void displace(void **elements, size_t n, uint64_t seed) {
  for (; n > 1; n--) {
    void **other = &elements[splitmix64(&seed) % (n - 1)], *last = elements[n - 1];
    elements[n - 1] = *other;
    *other = last;
  }
}

static bson_value_t displaced_set(struct arena *a, const bson_value_t *set, uint64_t seed) {
  struct bson_array out = {.bson = arena_bson(a)};
  void **elements = NULL;
  size_t n = 0, capacity = 0;
  for (bson_iter_t it = value_elements(set); bson_iter_next(&it);) {
    ARENA_PUSH(a, elements, n, capacity, arena_memdup(a, bson_iter_value(&it), sizeof(bson_value_t)));
  }
  displace(elements, n, seed);
  for (size_t i = 0; i < n; i++) bson_array_add_value(&out, *(bson_value_t *)elements[i]);
  return value_array(out.bson);
}

// Returns the group's document, allocated from the stage's scratch arena. Returns NULL after setting err.
[[nodiscard]] static const bson_t *finish_group(struct stage *s, struct group_stage *g, struct group *group,
                                                bool partial, struct error *err) {
  arena_reset(s->scratch);
  struct buf *out = arena_buf(s->scratch, 0);
  size_t start = writer_begin(out);
  writer_value(out, "_id", &group->id);
  for (size_t i = 0; i < g->n_fields; i++) {
    bson_value_t v;
    if (!accumulator_finish(&group->accumulators[i], partial, s->scratch, &v, err)) return NULL;
    if (value_is_missing(&v)) v = value_null();
    if (g->order_seed && !partial && calls(&g->fields[i], "$addToSet"))
      v = displaced_set(s->scratch, &v, g->order_seed);
    writer_value(out, g->fields[i].name, &v);
    if (out->len > INT32_MAX / 2 && !stage_memory_exceeded(s, err)) return NULL; // a length must fit an int32
  }
  writer_end(out, start);
  return arena_bson_view(s->scratch, out->data, out->len);
}

[[nodiscard]] static bool evaluate_id(struct stage *s, const struct expression *by, const bson_t *doc, bson_value_t *id,
                                      struct error *err) {
  if (!expression_eval(by, s->scratch, doc, id, err)) {
    // $bucket expands to a $switch, which has this code in a $group if no branch matches.
    if (err && err->code == 40066) err->code = 7158303;
    return false;
  }
  if (value_is_missing(id)) *id = value_null();
  return true;
}

static void encode_id(const struct stage *s, const bson_value_t *id, struct buf *key) {
  buf_clear(key);
  key_append_by(pipeline_collation(s->pipeline), key, id, false);
}

bool stage_group_key(struct stage *s, const struct expression *by, const bson_t *doc, bson_value_t *id, struct buf *key,
                     struct error *err) {
  if (!evaluate_id(s, by, doc, id, err)) return false;
  encode_id(s, id, key);
  return true;
}

// Returns bytes that identify the value among those of its type. Returns no bytes for a rare type.
static inline struct key bytes_of(const bson_value_t *v) {
  const uint8_t *own = (const uint8_t *)&v->value;
  switch (v->value_type) {
  case BSON_TYPE_INT32: return (struct key){own, sizeof(int32_t)};
  case BSON_TYPE_INT64:
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DATE_TIME: return (struct key){own, sizeof(int64_t)};
  case BSON_TYPE_OID: return (struct key){own, sizeof(bson_oid_t)};
  case BSON_TYPE_UTF8: return (struct key){(const uint8_t *)v->value.v_utf8.str, v->value.v_utf8.len};
  case BSON_TYPE_DOCUMENT: return (struct key){v->value.v_doc.data, v->value.v_doc.data_len};
  default: return (struct key){0};
  }
}

[[nodiscard]] static struct group *group_for(struct stage *s, struct group_stage *g, const bson_t *doc,
                                             struct error *err) {
  bson_value_t id;
  if (g->n && g->has_one_group) return g->groups[0]; // counts and totals need no key
  if (!evaluate_id(s, g->id, doc, &id, err)) return NULL;
  struct key bytes = bytes_of(&id);
  struct group *uncached = NULL, **slot = &uncached;
  if (g->recent && g->n <= 2 << RECENT_BITS && bytes.len && bytes.len <= MAX_RECENT_BYTES) {
    slot = &g->recent[hash_mix(fnv1a_32(bytes.data, bytes.len)) >> (64 - RECENT_BITS)];
    struct key known = *slot && (*slot)->id.value_type == id.value_type ? bytes_of(&(*slot)->id) : (struct key){0};
    if (known.len == bytes.len && !memcmp(known.data, bytes.data, bytes.len)) return *slot;
  }
  encode_id(s, &id, &g->key);
  *slot = group_of(s, g, &id, err);
  return *slot;
}

// Prepares the shortcuts that pay only for many documents.
static void begin_shortcuts(struct stage *s, struct group_stage *g) {
  struct arena *a = s->pipeline->arena;
  struct expression **inputs = arena_alloc(s->scratch, (g->n_fields + 1) * sizeof(struct expression *));
  for (size_t i = 0; i < g->n_fields; i++) inputs[i] = g->fields[i].call.input;
  inputs[g->n_fields] = g->id;
  g->slots = field_slots_new(a, inputs, g->n_fields + 1);
  if (!g->has_one_group) g->recent = arena_zalloc(a, sizeof(struct group *) << RECENT_BITS);
}

[[nodiscard]] static bool add_to_batch(struct script_batch *b, struct accumulator *a, const bson_t *doc,
                                       struct arena *scratch, struct error *err) {
  bson_value_t arguments;
  if (!expression_eval(a->call->input, scratch, doc, &arguments, err)) return false;
  b->arguments[b->n] = value_copy(b->held, &arguments);
  b->accumulators[b->n++] = a;
  b->bytes += arguments.value.v_doc.data_len;
  return true;
}

static bool batch_is_full(const struct script_batch *b) {
  return b && (b->n == BATCH_CALLS || b->n >= 2 * b->answered || b->bytes > BATCH_BYTES);
}

[[nodiscard]] static bool take_input(struct stage *s, struct accumulator *a, const bson_t *doc, bool merging,
                                     struct error *err) {
  struct script_batch *batch = ((struct group_stage *)s->state)->batch;
  if (batch && a->call == batch->of) return add_to_batch(batch, a, doc, s->scratch, err);
  const bson_value_t *known = merging ? NULL : field_slots_value(a->call->input, doc);
  if (!known) return accumulator_take(a, doc, merging, s->scratch, err);
  a->doc = doc;
  return a->type->add(a, known, err) && budget_spend(a->call->budget, 1, err);
}

// Makes the waiting calls, and gives each result to its accumulator.
[[nodiscard]] static bool run_batch(struct group_stage *g, struct error *err) {
  struct script_batch *b = g->batch;
  if (!b) return true;
  for (size_t done = 0; done < b->n; done += b->answered) {
    struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct bson_array waiting = {.bson = arena_bson(scratch)};
    for (size_t i = done; i < b->n; i++) bson_array_add_value(&waiting, b->arguments[i]);
    bson_value_t calls = value_array(waiting.bson), results, v;
    if (!script_run(b->script, SCRIPT_EACH, NULL, &calls, b->of->budget, scratch, &results, err)) return false;
    b->answered = 0;
    for (bson_iter_t it = value_elements(&results); b->answered < waiting.n && bson_iter_next(&it);) {
      struct accumulator *a = b->accumulators[done + b->answered++];
      size_t before = a->bytes;
      v = *bson_iter_value(&it);
      if (!value_is_number(&v) && (!doc_value(ITER_DOC(&it), "value", &v) || value_is_nullish(&v))) v = value_null();
      if (!a->type->add(a, &v, err)) return false;
      g->bytes += a->bytes - before;
    }
  }
  b->n = b->bytes = 0;
  arena_reset(b->held);
  return true;
}

[[nodiscard]] static bool accumulate(struct stage *s, struct group_stage *g, const bson_t *doc, struct error *err) {
  enum { MAX_BYTES = 16 << 10 }; // a larger document mostly has large values, which are slow to copy
  bool extracts = g->subset && doc->len >= tunables.subset_from_bytes && doc->len <= MAX_BYTES;
  const bson_t *subset = extracts ? field_subset_copy(g->subset, s->scratch, doc) : doc;
  if (++g->documents == (size_t)tunables.recent_groups_from) begin_shortcuts(s, g);
  if (g->slots) field_slots_select(g->slots, subset);
  struct group *group = group_for(s, g, subset, err);
  if (!group) return false;
  for (size_t i = 0; i < g->n_fields; i++) {
    struct accumulator *a = &group->accumulators[i];
    size_t before = a->bytes;
    if (!take_input(s, a, g->fields[i].reads_subset ? subset : doc, g->merging, err)) return false;
    g->bytes += a->bytes - before;
  }
  return !batch_is_full(g->batch) || run_batch(g, err);
}

static int by_key(const void *a, const void *b) {
  return key_compare((*(struct group *const *)a)->key, (*(struct group *const *)b)->key);
}

[[nodiscard]] static bool write_run(struct stage *s, struct group_stage *g, struct error *err) {
  if (!spill_begin(&s->spill, err) || !budget_sort(s->spill.budget, g->groups, g->n, sizeof *g->groups, by_key, err))
    return false;
  if (!g->runs) g->runs = runs_new(s->pipeline->arena, &s->spill);
  for (size_t i = 0; i < g->n; i++) {
    const bson_t *doc = finish_group(s, g, g->groups[i], true, err);
    if (!doc || !runs_add(g->runs, (struct tape_record){g->groups[i]->key, {bson_get_data(doc), doc->len}}, err))
      return false;
  }
  runs_end_one(g->runs);
  g->n = g->bytes = 0;
  g->by_key = (struct key_table){0};
  if (g->recent) memset(g->recent, 0, sizeof(struct group *) << RECENT_BITS);
  arena_reset(g->held);
  return true;
}

// Reads the next group from the runs, and merges its partial values. Returns NULL after setting err.
[[nodiscard]] static struct group *read_group(struct stage *s, struct group_stage *g, struct error *err) {
  struct group *group = NULL;
  arena_reset(g->held);
  do {
    bson_iter_t it;
    size_t bytes = 0;
    (void)bson_iter_init_from_data(&it, g->ahead->value.data, g->ahead->value.len);
    (void)bson_iter_next(&it); // skips the _id
    if (!group) group = group_new(s, g, bson_iter_value(&it), g->ahead->key, err);
    if (!group) return NULL;
    for (struct accumulator *a = group->accumulators; bson_iter_next(&it); a++) {
      if (!accumulator_merge(a, bson_iter_value(&it), err)) return NULL;
      bytes += a->bytes;
    }
    if (!(bytes <= PIPELINE_STAGE_MAX_BYTES || stage_memory_exceeded(s, err)) || !runs_next(g->runs, &g->ahead, err))
      return NULL;
  } while (g->ahead && key_compare(g->ahead->key, group->key) == 0);
  return group;
}

[[nodiscard]] static bool collect(struct stage *s, struct group_stage *g, struct error *err) {
  size_t memory = stage_spill(s, SPILL_GROUP)->memory;
  memory_accumulates();
  for (const bson_t *doc;;) {
    if (!stage_pull(s, &doc, err)) return false;
    if (!doc) break;
    if (!accumulate(s, g, doc, err)) return false;
    if (g->bytes + arena_bytes(g->held) > memory && !(run_batch(g, err) && write_run(s, g, err))) return false;
  }
  if (!run_batch(g, err)) return false;
  g->collected = true;
  if (g->order_seed) displace((void **)g->groups, g->n, g->order_seed);
  return !g->runs || (write_run(s, g, err) && runs_next(g->runs, &g->ahead, err));
}

[[nodiscard]] static bool next_group(struct stage *s, const bson_t **doc, struct error *err) {
  struct group_stage *g = s->state;
  if (!g->collected && !collect(s, g, err)) return false;
  *doc = NULL;
  if (!g->ahead && g->given == g->n) return true;
  struct group *group = g->ahead ? read_group(s, g, err) : g->groups[g->given++];
  if (group) *doc = finish_group(s, g, group, g->partial, err);
  return *doc != NULL;
}

// --- splitting ---

const bson_t *stage_group_partial(struct arena *a, const struct stage *s) {
  bson_t *spec = doc_clone(a, arena_bson_view(a, s->spec.value.v_doc.data, s->spec.value.v_doc.data_len));
  bson_append_bool(spec, "$willBeMerged", -1, true);
  return spec;
}

const bson_t *stage_group_merge(struct arena *a, const struct stage *s) {
  const struct group_stage *g = s->state;
  bson_t *spec = arena_bson(a), accumulator;
  bson_append_utf8(spec, "_id", -1, "$_id", -1);
  for (size_t i = 0; i < g->n_fields; i++) {
    bson_append_document_begin(spec, g->fields[i].name, -1, &accumulator);
    accumulator_merging_call(&g->fields[i].call, g->fields[i].name, &accumulator);
    bson_append_document_end(spec, &accumulator);
  }
  bson_append_bool(spec, "$doingMerge", -1, true);
  return spec;
}

bool stage_group_takes_ends(const struct stage *s, bool *last) {
  if (s->type != STAGES_GROUP) return false;
  const struct group_stage *g = s->state;
  *last = false;
  for (const struct group_field *f = g->fields; f < g->fields + g->n_fields; f++) {
    if (!calls(f, "$first") && !calls(f, "$last")) return false;
    *last |= calls(f, "$last");
  }
  return true;
}

bool stage_group_only_counts(const struct stage *s) {
  if (s->type != STAGES_GROUP) return false;
  const struct group_stage *g = s->state;
  bson_value_t constant;
  for (const struct group_field *f = g->fields; f < g->fields + g->n_fields; f++) {
    if (!(calls(f, "$sum") || calls(f, "$count")) || !expression_is_constant(f->call.input, &constant)) return false;
  }
  return expression_is_constant(g->id, &constant);
}

bool stage_group_collects(const struct stage *s) {
  const struct group_stage *g = s->state;
  for (const struct group_field *f = g->fields; f < g->fields + g->n_fields; f++) {
    if (calls(f, "$push") || calls(f, "$addToSet") || calls(f, "$mergeObjects")) return true;
  }
  return false;
}

const struct stage_type STAGES_GROUP[] = {
    {"$group", parse_group, next_group, .placement = PLACE_GROUP, .on_router = true},
    {NULL},
};
