#include "deploy/cli/test/reading.h"

#include <string.h>
#include <time.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"

// --- values as text ---

static void add_shape(struct arena *a, struct buf *out, const bson_value_t *v) {
  bool array = v->value_type == BSON_TYPE_ARRAY;
  if (!array && v->value_type != BSON_TYPE_DOCUMENT) {
    const char *text = v->value_type == BSON_TYPE_UTF8 ? v->value.v_utf8.str : "";
    bool placeholder = strchr(text, '?') || !strcmp(text, "...");
    buf_printf(out, "%s", placeholder ? text : value_text(a, v));
    return;
  }
  bson_iter_t it;
  const char *separator = "";
  (void)bson_iter_init_from_data(&it, v->value.v_doc.data, v->value.v_doc.data_len);
  buf_add_byte(out, array ? '[' : '{');
  for (; bson_iter_next(&it); separator = ", ") {
    const char *name = bson_iter_key(&it);
    buf_printf(out, array ? "%s" : strpbrk(name, ". ,:") ? "%s\"%s\": " : "%s%s: ", separator, name);
    add_shape(a, out, bson_iter_value(&it));
  }
  buf_add_byte(out, array ? ']' : '}');
}

const char *shape_text(struct arena *a, const bson_t *shape) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  bson_value_t v = value_doc(shape);
  add_shape(a, &out, &v);
  return arena_strdup(a, buf_str(&out));
}

const char *report_time_text(struct arena *a, int64_t ms) {
  char text[32] = "";
  time_t seconds = (time_t)(ms / 1000);
  struct tm parts;
  if (gmtime_r(&seconds, &parts)) (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
  return arena_printf(a, "%s.%03dZ", text, (int)(ms % 1000));
}

// An empty shape is also the value for commands that have no filter at all.
const char *operation_text(struct arena *a, const bson_t *doc) {
  static const char filtering[] =
      " find aggregate count distinct updateOne updateMany replaceOne deleteOne deleteMany findAndModify ";
  const char *text = doc_str(doc, "method", doc_str(doc, "command", ""));
  bson_t shape, sort;
  if (doc_doc(doc, "shape", &shape) && (!bson_empty(&shape) || strstr(filtering, arena_printf(a, " %s ", text))))
    text = arena_printf(a, "%s %s", text, shape_text(a, &shape));
  if (doc_doc(doc, "sort", &sort) && !bson_empty(&sort))
    text = arena_printf(a, "%s sorted by %s", text, shape_text(a, &sort));
  return strcmp(doc_str(doc, "cause", ""), "transaction") ? text
                                                          : arena_printf(a, "transaction that begins with %s", text);
}

// --- arrays ---

void sentences_add(struct arena *a, struct sentences *s, const char *text) {
  ARENA_PUSH(a, s->all, s->n, s->cap, text);
}

void sentences_add_array(struct arena *a, struct sentences *s, const bson_t *doc, const char *name) {
  bson_iter_t field, it;
  if (!doc_get(doc, name, &field) || !BSON_ITER_HOLDS_ARRAY(&field) || !bson_iter_recurse(&field, &it)) return;
  while (bson_iter_next(&it))
    if (BSON_ITER_HOLDS_UTF8(&it)) sentences_add(a, s, bson_iter_utf8(&it, NULL));
}

const char **sentences_finish(struct arena *a, struct sentences *s) {
  sentences_add(a, s, NULL);
  return s->all;
}

const char *joined_strings(struct arena *a, const bson_t *doc, const char *name, size_t limit) {
  struct sentences list = {0};
  const char *text = "";
  sentences_add_array(a, &list, doc, name);
  for (size_t i = 0; i < list.n && i < limit; i++) text = arena_printf(a, "%s%s%s", text, i ? ", " : "", list.all[i]);
  return list.n > limit ? arena_printf(a, "%s and %zu more", text, list.n - limit) : text;
}

// --- sites ---

void sites_add(struct arena *a, struct sites *sites, const bson_t *doc) {
  enum { MAX_SITES = 200 };
  for (const bson_t **given = array_docs(a, doc, "sites", NULL); *given; given++) {
    struct site site = {doc_str(*given, "file", ""), doc_i64(*given, "line", 0), doc_i64(*given, "count", 0)};
    size_t at = 0;
    while (at < sites->n && (sites->all[at].line != site.line || strcmp(sites->all[at].file, site.file) != 0)) at++;
    if (at == MAX_SITES) continue;
    if (at < sites->n)
      site.count += sites->all[at].count;
    else
      sites->all = arena_grow(a, sites->all, sites->n++, &sites->cap, sizeof site);
    for (; at && sites->all[at - 1].count < site.count; at--) sites->all[at] = sites->all[at - 1];
    sites->all[at] = site;
  }
}

const char *sites_text(struct arena *a, const struct sites *sites, size_t limit) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  for (size_t i = 0; i < sites->n && i < limit; i++)
    buf_printf(&out, "%s%s:%lld", i ? ", " : "", sites->all[i].file, (long long)sites->all[i].line);
  if (sites->n > limit) buf_printf(&out, " and %zu more", sites->n - limit);
  return arena_strdup(a, buf_str(&out));
}

const char *position_text(struct arena *a, const bson_t *position) {
  const char *file = doc_str(position, "file", "");
  long long line = doc_i64(position, "line", 0);
  return line ? arena_printf(a, "%s:%lld", file, line) : file;
}

const bson_t *main_stack(struct arena *a, const bson_t *doc) {
  const char *site = position_text(a, part_at(a, doc, "sites.0"));
  for (const bson_t **stack = array_docs(a, doc, "stacks", NULL); *stack; stack++) {
    if (!*site || !strcmp(site, position_text(a, part_at(a, *stack, "frames.0")))) return *stack;
  }
  return arena_bson(a);
}

const char *callers_text(struct arena *a, const bson_t *doc) {
  size_t n;
  const bson_t *stack = main_stack(a, doc), **frames = array_docs(a, stack, "frames", &n);
  if (doc_has(stack, "library")) return arena_printf(a, "through %s", doc_str(stack, "library", ""));
  const char *text = "";
  if (n && !doc_i64(frames[0], "line", 0))
    text = arena_printf(a, "in %s%s", position_text(a, frames[0]), n > 1 ? ", " : "");
  for (size_t i = 1; i < n; i++)
    text = arena_printf(a, "%s%s%s", text, i == 1 ? "called from " : " < ", position_text(a, frames[i]));
  return text;
}

const char *all_callers_text(struct arena *a, const bson_t *doc) {
  enum { NAMED_CALLERS = 3 };
  const bson_t *first = main_stack(a, doc);
  const char *text = callers_text(a, doc), *site = position_text(a, part_at(a, first, "frames.0"));
  if (bson_empty(part_at(a, first, "frames.1"))) return text;
  struct map *seen = map_in_arena(a);
  (void)map_puts(seen, position_text(a, part_at(a, first, "frames.1")), seen);
  for (const bson_t **stack = array_docs(a, doc, "stacks", NULL); *stack; stack++) {
    const char *caller = position_text(a, part_at(a, *stack, "frames.1"));
    if (strcmp(site, position_text(a, part_at(a, *stack, "frames.0"))) != 0) continue;
    if (!*caller || map_puts(seen, caller, seen)) continue;
    if (map_count(seen) > NAMED_CALLERS) return arena_printf(a, "%s and others", text);
    text = arena_printf(a, "%s, %s%s", text, map_count(seen) == 2 ? "also from " : "", caller);
  }
  return text;
}
