#include "common/workload/finding_group.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/workload/names.h"
#include "common/workload/shape.h"
#include "common/workload/statements.h"

struct fields {
  struct arena *arena;
  const char **paths;
  size_t n, capacity;
};

static void add_field(void *ctx, const char *path) {
  struct fields *f = ctx;
  ARENA_PUSH(f->arena, f->paths, f->n, f->capacity, arena_strdup(f->arena, path));
}

static void add_all_fields(struct fields *f, const bson_t *shape) {
  for (bson_iter_t it = doc_iter(shape); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool is_branch = !strcmp(name, "$and") || !strcmp(name, "$or") || !name[strspn(name, "0123456789")];
    const bson_t *inner = ITER_DOC(&it);
    if (is_branch && !BSON_ITER_HOLDS_UTF8(&it))
      add_all_fields(f, inner);
    else
      add_field(f, name);
  }
}

static const char *collection_of(struct arena *a, const char *ns) {
  return collection_name_pattern(a, namespace_collection(ns));
}

static void add_written_collections(struct fields *f, const bson_t *shape) {
  for (bson_iter_t it = doc_iter(part_at(f->arena, shape, "writes")); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it)) add_field(f, collection_of(f->arena, bson_iter_utf8(&it, NULL)));
  }
}

// A search form adds conditions of many kinds to one query, so only the equalities identify it. A query without any is
// identified by all of its fields, and a transaction by its collections.
static void add_identifying_fields(struct arena *a, const struct finding_subject *subject, struct buf *out) {
  const bson_t *shape = subject->shape;
  struct fields f = {.arena = a};
  if (!strcmp(subject->method, "transaction")) add_written_collections(&f, shape);
  if (!f.n) shape_each_identifying_path(shape, add_field, &f);
  buf_printf(out, f.n ? " =" : " ~");
  if (!f.n) add_all_fields(&f, shape);
  if (f.n) qsort(f.paths, f.n, sizeof *f.paths, string_list_compare);
  for (size_t i = 0; i < f.n; i++) {
    if (!i || strcmp(f.paths[i], f.paths[i - 1]) != 0) buf_printf(out, "%s%s", i ? "," : "", f.paths[i]);
  }
}

const char *finding_group_of(struct arena *a, const struct finding_subject *subject) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  buf_printf(&out, "%s %s %s", subject->kind, collection_of(a, subject->ns), subject->method);
  if (subject->cause) buf_printf(&out, " %s", subject->cause);
  add_identifying_fields(a, subject, &out);
  if (subject->scope) buf_printf(&out, " in %s", subject->scope);
  return arena_strdup(a, buf_str(&out));
}

// --- aliases ---

static const char alias_prefix[] = "collection ";

const char *alias_text(struct arena *a, struct alias alias) {
  return arena_printf(a, "%s%" PRIx32 " %s", alias_prefix, alias.function_hash, alias.collection);
}

bool alias_parse(const char *text, struct alias *alias) {
  char *end;
  if (strncmp(text, alias_prefix, strlen(alias_prefix)) != 0) return false;
  alias->function_hash = (uint32_t)strtoul(text + strlen(alias_prefix), &end, 16);
  alias->collection = end + (*end == ' ');
  return true;
}
