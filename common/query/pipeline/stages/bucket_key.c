// See bucket_key.h.
#include "common/query/pipeline/stages/bucket_key.h"

#include "common/bson/compare.h"
#include "common/bson/edit.h"
#include "common/bson/path.h"
#include "common/query/pipeline/stages/foreign.h"

// The offsets of an open expression {name: argument}.
struct call {
  size_t outer, argument;
};

static struct call begin_call(struct buf *out, const char *field, const char *name, bson_type_t argument) {
  size_t outer = field ? writer_begin_field(out, BSON_TYPE_DOCUMENT, field) : writer_begin(out);
  return (struct call){outer, writer_begin_field(out, argument, name)};
}

static void end_call(struct buf *out, struct call c) {
  writer_end(out, c.argument);
  writer_end(out, c.outer);
}

static void write_wrapped(struct buf *out, const char *field, const char *name, const bson_value_t *v) {
  size_t start = writer_begin_field(out, BSON_TYPE_DOCUMENT, field);
  writer_value(out, name, v);
  writer_end(out, start);
}

static void write_comparison(struct buf *out, const char *field, const char *name, const struct bucket_key *b,
                             size_t i) {
  struct call c = begin_call(out, field, name, BSON_TYPE_ARRAY);
  writer_value(out, "0", &b->group_by);
  write_wrapped(out, "1", "$literal", &b->bounds[i]);
  end_call(out, c);
}

// Writes an expression that selects among the buckets from `low` up to `high`.
static void write_search(struct buf *out, struct budget *budget, const char *field, const struct bucket_key *b,
                         size_t low, size_t high) {
  size_t middle = low + (high - low) / 2;
  if (middle == low || !budget_check(budget, NULL)) {
    write_wrapped(out, field, "$literal", &b->bounds[low]);
    return;
  }
  struct call c = begin_call(out, field, "$cond", BSON_TYPE_ARRAY);
  write_comparison(out, "0", "$lt", b, middle);
  write_search(out, budget, "1", b, low, middle);
  write_search(out, budget, "2", b, middle, high);
  end_call(out, c);
}

// Writes {$switch: {branches: [{case: {$and: [{$gte: [x, b0]}, {$lt: [x, b1]}]}, then: b0}, ...], default: d}}. Each
// branch covers `step` buckets.
static void write_switch(struct buf *out, struct budget *budget, const char *field, const struct bucket_key *b,
                         size_t step) {
  struct call c = begin_call(out, field, "$switch", BSON_TYPE_DOCUMENT);
  size_t branches = writer_begin_field(out, BSON_TYPE_ARRAY, "branches");
  for (size_t i = 0; i + step < b->n && budget_check(budget, NULL); i += step) {
    size_t branch = writer_begin_element(out, (uint32_t)(i / step));
    struct call both = begin_call(out, "case", "$and", BSON_TYPE_ARRAY);
    write_comparison(out, "0", "$gte", b, i);
    write_comparison(out, "1", "$lt", b, i + step);
    end_call(out, both);
    write_search(out, budget, "then", b, i, i + step);
    writer_end(out, branch);
  }
  writer_end(out, branches);
  if (!value_is_missing(&b->otherwise)) write_wrapped(out, "default", "$literal", &b->otherwise);
  end_call(out, c);
}

bson_value_t bucket_key_switch(const struct pipeline *p, const struct bucket_key *b) {
  struct buf *out = arena_buf(p->arena, 0);
  write_switch(out, pipeline_budget(p), NULL, b, 1);
  return value_doc(arena_bson_view(p->arena, out->data, out->len));
}

// Reads the values from the positions that they have in a result of bucket_key_switch().
static bool read_switch(const struct pipeline *p, const bson_t *id, struct bucket_key *b) {
  bson_value_t branches;
  size_t capacity = 0, group_by_bytes = 0;
  if (!path_get(id, "$switch.branches", &branches) || !value_is_array(&branches)) return false;
  (void)path_get(id, "$switch.default.$literal", &b->otherwise);
  b->bounds = arena_grow(p->arena, NULL, b->n++, &capacity, sizeof *b->bounds);
  for (bson_iter_t it = value_elements(&branches); bson_iter_next(&it); b->n++) {
    const bson_t *branch = ITER_DOC(&it);
    b->bounds = arena_grow(p->arena, b->bounds, b->n, &capacity, sizeof *b->bounds);
    if (b->n == 1) {
      if (!path_get(branch, "then.$literal", b->bounds) || !path_get(branch, "case.$and.0.$gte.0", &b->group_by) ||
          (!value_is_doc(&b->group_by) && !value_is_string(&b->group_by)))
        return false;
      group_by_bytes = value_is_doc(&b->group_by) ? b->group_by.value.v_doc.data_len : b->group_by.value.v_utf8.len;
    }
    // The test of the size keeps the caller from writing far more bytes than `id` has.
    if (branch->len < group_by_bytes || !budget_check(pipeline_budget(p), NULL) ||
        !path_get(branch, "case.$and.1.$lt.1.$literal", &b->bounds[b->n]) ||
        value_compare_by(pipeline_collation(p), &b->bounds[b->n - 1], &b->bounds[b->n]) >= 0)
      return false;
  }
  return true;
}

bson_value_t bucket_key_search(const struct pipeline *p, bson_value_t id) {
  enum { MIN_BOUNDS = 4 };
  struct buf expected __attribute__((cleanup(buf_cleanup))) = {0};
  struct bucket_key b = {.otherwise = value_missing()};
  if (!value_is_doc(&id)) return id;
  const bson_t *spec = VALUE_DOC(&id);
  if (!read_switch(p, spec, &b) || b.n < MIN_BOUNDS || !stages_are_repeatable(spec)) return id;
  write_switch(&expected, pipeline_budget(p), NULL, &b, 1);
  if (expected.len != spec->len || memcmp(expected.data, bson_get_data(spec), spec->len) != 0) return id;
  struct buf *out = arena_buf(p->arena, 0);
  struct call let = begin_call(out, NULL, "$let", BSON_TYPE_DOCUMENT);
  write_wrapped(out, "vars", "value", &b.group_by);
  b.group_by = value_str("$$value");
  write_switch(out, pipeline_budget(p), "in", &b, b.n - 1);
  end_call(out, let);
  return value_doc(arena_bson_view(p->arena, out->data, out->len));
}
