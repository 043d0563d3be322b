// Implements $redact, whose expression decides for a document and for each embedded document whether to keep it, prune
// it or descend into it.
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/elements.h"
#include "common/query/pipeline/pipeline_internal.h"
#include "common/query/variables.h"

// The values of $$DESCEND, $$PRUNE and $$KEEP, which are strings as in MongoDB. The expression must return one of them.
static const char *const ANSWERS[][2] = {{"DESCEND", "descend"}, {"PRUNE", "prune"}, {"KEEP", "keep"}};

static bool parse_redact(struct stage_parser *p, struct stage *s, bool *added) {
  struct variables *vars = arena_memdup(p->arena, p->vars, sizeof *p->vars);
  bson_t *let = arena_bson(p->arena);
  if (p->vars->let) bson_concat(let, p->vars->let);
  for (size_t i = 0; i < sizeof ANSWERS / sizeof *ANSWERS; i++) {
    bson_append_utf8(let, ANSWERS[i][0], -1, ANSWERS[i][1], -1);
  }
  vars->let = let;
  s->state = expression_parse(p->arena, &s->spec, vars, p->err);
  return s->state != NULL;
}

struct redaction {
  const struct expression *expr;
  struct arena *scratch;
  const bson_t *root;
  struct error *err;
  struct budget *budget;
};

static bool redact(const struct redaction *r, const bson_value_t *v, bson_value_t *out);

static bool nests(const struct elements *e) {
  return e->data[e->at] == BSON_TYPE_DOCUMENT || e->data[e->at] == BSON_TYPE_ARRAY;
}

// Redacts the embedded documents and arrays. Sets *out to the document itself if none of them changes.
static bool redact_fields(const struct redaction *r, const bson_value_t *v, bson_value_t *out) {
  struct elements e = elements_in(v->value.v_doc.data, v->value.v_doc.data_len);
  struct buf *made = NULL;
  size_t run = 0;
  for (bson_value_t field; elements_next(&e);) {
    if (!nests(&e) || !elements_value(&e, &field)) continue;
    if (!budget_check(r->budget, r->err) || !redact(r, &field, &field)) return false;
    if (!value_is_missing(&field) && field.value.v_doc.data == e.data + e.value) continue;
    if (!made) made = arena_buf(r->scratch, e.end);
    writer_span(made, e.data, run, e.at);
    writer_value(made, elements_name(&e), &field);
    run = e.next;
  }
  *out = *v;
  if (!made) return true;
  writer_span(made, e.data, run, e.end);
  writer_end(made, 0);
  *out = value_doc(arena_bson_view(r->scratch, made->data, made->len));
  return true;
}

static bool redact_elements(const struct redaction *r, const bson_value_t *v, bson_value_t *out) {
  bool is_flat = true;
  for (struct elements e = elements_in(v->value.v_doc.data, v->value.v_doc.data_len); is_flat && elements_next(&e);)
    is_flat = !nests(&e);
  *out = *v;
  if (is_flat) return true;
  bson_t *made = arena_bson(r->scratch);
  struct bson_array elements = {.bson = made};
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    bson_value_t field = *bson_iter_value(&it);
    if (value_is_doc(&field) || value_is_array(&field)) {
      if (!redact(r, &field, &field)) return false;
      if (value_is_missing(&field)) continue;
    }
    if (!budget_check(r->budget, r->err)) return false;
    bson_array_add_value(&elements, field);
  }
  *out = value_array(made);
  return true;
}

// Sets *out to a missing value if nothing remains. The recursion is bounded by the document's nesting depth.
static bool redact(const struct redaction *r, const bson_value_t *v, bson_value_t *out) {
  if (value_is_array(v)) return redact_elements(r, v, out);
  const bson_t *doc = arena_bson_view(r->scratch, v->value.v_doc.data, v->value.v_doc.data_len);
  bson_value_t answer;
  if (!expression_eval_within(r->expr, r->scratch, r->root, doc, &answer, r->err)) return false;
  if (value_equals_text(&answer, "descend")) return redact_fields(r, v, out);
  if (value_equals_text(&answer, "keep")) {
    *out = *v;
    return true;
  }
  if (value_equals_text(&answer, "prune")) {
    *out = value_missing();
    return true;
  }
  return error_set(r->err, 17053,
                   "$redact's expression should not return anything aside from the variables $$KEEP, $$DESCEND, and "
                   "$$PRUNE, but returned %s",
                   value_text(r->scratch, &answer));
}

[[nodiscard]] static bool next_redact(struct stage *s, const bson_t **doc, struct error *err) {
  for (;;) {
    if (!stage_pull(s, doc, err)) return false;
    if (!*doc) return true;
    struct redaction r = {s->state, s->scratch, *doc, err, pipeline_budget(s->pipeline)};
    bson_value_t v = value_doc(*doc);
    if (!redact(&r, &v, &v)) return false;
    if (value_is_missing(&v)) continue;
    *doc = arena_bson_view(s->scratch, v.value.v_doc.data, v.value.v_doc.data_len);
    return true;
  }
}

const struct stage_type STAGES_REDACT[] = {
    {"$redact", parse_redact, next_redact, .on_router = true},
    {NULL},
};
