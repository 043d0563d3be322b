// Writes plain JSON instead of Extended JSON, so that any JSON tool can read the report.
#include <math.h>
#include <stdint.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/text.h"

enum { REPORT_LEVELS = 3 }; // the report, its arrays and their elements have one entry on each line

struct json_writer {
  struct arena *arena;
  struct buf *out;
  int indented_levels;
};

static void add_value(const struct json_writer *w, const bson_value_t *v, int level);

static void add_container(const struct json_writer *w, const bson_value_t *v, int level) {
  bool array = v->value_type == BSON_TYPE_ARRAY, indented = level < w->indented_levels, first = true;
  bson_iter_t it;
  (void)bson_iter_init_from_data(&it, v->value.v_doc.data, v->value.v_doc.data_len);
  buf_add_byte(w->out, array ? '[' : '{');
  for (; bson_iter_next(&it); first = false) {
    if (!first) buf_printf(w->out, indented ? "," : ", ");
    if (indented) buf_printf(w->out, "\n%*s", 2 * (level + 1), "");
    if (!array) {
      text_add_quoted(w->out, bson_iter_key(&it));
      buf_printf(w->out, ": ");
    }
    add_value(w, bson_iter_value(&it), level + 1);
  }
  if (indented && !first) buf_printf(w->out, "\n%*s", 2 * level, "");
  buf_add_byte(w->out, array ? ']' : '}');
}

static void add_value(const struct json_writer *w, const bson_value_t *v, int level) {
  switch (v->value_type) {
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY: add_container(w, v, level); break;
  case BSON_TYPE_UTF8: text_add_quoted(w->out, v->value.v_utf8.str); break;
  case BSON_TYPE_DATE_TIME: text_add_quoted(w->out, report_time_text(w->arena, v->value.v_datetime)); break;
  case BSON_TYPE_DOUBLE: buf_printf(w->out, isfinite(v->value.v_double) ? "%.15g" : "null", v->value.v_double); break;
  case BSON_TYPE_INT32:
  case BSON_TYPE_INT64:
  case BSON_TYPE_BOOL:
  case BSON_TYPE_NULL: buf_printf(w->out, "%s", value_text(w->arena, v)); break;
  default: text_add_quoted(w->out, value_text(w->arena, v)); break;
  }
}

static void add_document(const struct json_writer *w, const bson_t *doc) {
  bson_value_t v = value_doc(doc);
  add_value(w, &v, 0);
  buf_add_byte(w->out, '\n');
}

void json_add_document(struct arena *a, struct buf *out, const bson_t *doc) {
  add_document(&(struct json_writer){a, out, 0}, doc);
}

void json_add_report(struct arena *a, struct buf *out, const bson_t *doc) {
  add_document(&(struct json_writer){a, out, REPORT_LEVELS}, doc);
}

static void append_findings(const struct report *r, bson_t *doc) {
  struct bson_array findings = BSON_ARRAY_BEGIN(doc, "findings");
  for (size_t i = 0; i < r->n_findings; i++) {
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&findings);
    (void)bson_concat(one, r->findings[i].source);
    BSON_APPEND_UTF8(one, "group", r->findings[i].group);
    BSON_APPEND_BOOL(one, "inBaseline", r->findings[i].known);
    BSON_APPEND_BOOL(one, "fails", r->findings[i].fails);
    bson_array_end_doc(&findings, one);
  }
  bson_array_end(doc, &findings);
}

void format_json(const struct report *r, struct buf *out) {
  bson_t *doc = arena_bson(r->arena);
  for (bson_iter_t it = doc_iter(r->source); bson_iter_next(&it);) {
    if (!strcmp(bson_iter_key(&it), "findings"))
      append_findings(r, doc);
    else
      doc_append_iter(doc, NULL, &it);
  }
  baseline_append_version(doc, r->plain_set);
  json_add_report(r->arena, out, doc);
}
