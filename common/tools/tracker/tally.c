#include "common/tools/tracker/tally.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

enum { MAX_SITES = 50, MAX_STACKS = 10 };

static void add_site(struct arena *a, struct tally *t, const struct site *site) {
  for (struct site *s = t->sites; s != NULL && s < t->sites + t->n_sites; s++) {
    if (s->line != site->line || strcmp(s->file, site->file) != 0) continue;
    s->count += site->count;
    return;
  }
  if (t->n_sites == MAX_SITES) return;
  ARENA_PUSH(a, t->sites, t->n_sites, t->capacity,
             (struct site){arena_strdup(a, site->file), site->line, site->count, site->function_hash});
}

static bool is_same_text(const char *left, const char *right) {
  return left == NULL || right == NULL ? left == right : strcmp(left, right) == 0;
}

static bool is_same_stack(const struct call_stack *left, const struct call_stack *right) {
  for (size_t i = 0; i <= MAX_CALLERS; i++) {
    const struct position *x = &left->frames[i], *y = &right->frames[i];
    if (x->line != y->line || !is_same_text(x->file, y->file)) return false;
  }
  return is_same_text(left->library, right->library);
}

static void add_stack(struct arena *a, struct tally *t, struct call_stack stack) {
  for (size_t i = 0; i < t->n_stacks; i++) {
    if (!is_same_stack(&t->stacks[i], &stack)) continue;
    t->stacks[i].count += stack.count;
    return;
  }
  if (t->n_stacks == MAX_STACKS) return;
  for (size_t i = 0; i <= MAX_CALLERS && stack.frames[i].file != NULL; i++)
    stack.frames[i].file = arena_strdup(a, stack.frames[i].file);
  if (stack.library != NULL) stack.library = arena_strdup(a, stack.library);
  t->stacks = arena_grow(a, t->stacks, t->n_stacks, &t->stacks_capacity, sizeof stack);
  t->stacks[t->n_stacks++] = stack;
}

void tally_add(struct arena *a, struct tally *t, const struct origin *origin) {
  t->count++;
  if (origin->file == NULL) return;
  if (origin->line > 0) add_site(a, t, &(struct site){origin->file, origin->line, 1, origin->function_hash});
  if (origin->line > 0 && origin->callers[0].file == NULL && origin->library == NULL) return;
  struct call_stack stack = {.frames = {{origin->file, origin->line}}, .library = origin->library, .count = 1};
  memcpy(stack.frames + 1, origin->callers, sizeof origin->callers);
  add_stack(a, t, stack);
}

void tally_merge(struct arena *a, struct tally *to, const struct tally *from) {
  to->count += from->count;
  for (size_t i = 0; i < from->n_stacks; i++) add_stack(a, to, from->stacks[i]);
  for (size_t i = 0; i < from->n_sites; i++) add_site(a, to, &from->sites[i]);
}

// --- as BSON ---

static int compare_sites(const void *first, const void *second) {
  const struct site *a = first, *b = second;
  if (a->count != b->count) return a->count > b->count ? -1 : 1;
  int order = strcmp(a->file, b->file);
  return order != 0 ? order : a->line - b->line;
}

static int compare_stacks(const void *first, const void *second) {
  const struct call_stack *a = first, *b = second;
  return (a->count < b->count) - (a->count > b->count);
}

static const bson_t *describe_stack(struct arena *a, const struct call_stack *stack) {
  struct bson_array frames = {.bson = arena_bson(a)};
  bson_t *doc = arena_bson(a);
  for (size_t i = 0; i <= MAX_CALLERS && stack->frames[i].file != NULL; i++) {
    bson_t *frame = ARENA_BCON(a, "file", BCON_UTF8(stack->frames[i].file), "line", BCON_INT32(stack->frames[i].line));
    bson_array_add(&frames, frame);
  }
  BSON_APPEND_ARRAY(doc, "frames", frames.bson);
  if (stack->library != NULL) BSON_APPEND_UTF8(doc, "library", stack->library);
  doc_append_num(doc, "count", stack->count);
  return doc;
}

static void append_stacks(const struct tally *t, bson_t *out) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct bson_array stacks = {.bson = arena_bson(scratch)};
  qsort(t->stacks, t->n_stacks, sizeof *t->stacks, compare_stacks);
  for (size_t i = 0; i < t->n_stacks; i++) bson_array_add(&stacks, describe_stack(scratch, &t->stacks[i]));
  BSON_APPEND_ARRAY(out, "stacks", stacks.bson);
}

static void append_functions(const struct tally *t, bson_t *out) {
  size_t known = 0;
  for (size_t i = 0; i < t->n_sites; i++) known += t->sites[i].function_hash != 0;
  if (known == 0) return;
  struct bson_array list = BSON_ARRAY_BEGIN(out, "functions");
  for (size_t i = 0; i < t->n_sites; i++) {
    char text[sizeof "ffffffff"];
    (void)snprintf(text, sizeof text, "%" PRIx32, t->sites[i].function_hash);
    bson_array_add_str(&list, text);
  }
  bson_array_end(out, &list);
}

void tally_append(const struct tally *t, bson_t *out) {
  bson_t list;
  struct bson_array sites = {.bson = &list};
  doc_append_num(out, "count", t->count);
  if (t->n_sites > 1) qsort(t->sites, t->n_sites, sizeof *t->sites, compare_sites);
  BSON_APPEND_ARRAY_BEGIN(out, "sites", &list);
  for (size_t i = 0; i < t->n_sites; i++) {
    bson_t *site = BCON_NEW("file", BCON_UTF8(t->sites[i].file), "line", BCON_INT32(t->sites[i].line));
    doc_append_num(site, "count", t->sites[i].count);
    bson_array_add(&sites, site);
    bson_destroy(site);
  }
  bson_append_array_end(out, &list);
  append_functions(t, out);
  if (t->n_stacks > 0) append_stacks(t, out);
}

static bool open_array(const bson_t *doc, const char *field, bson_iter_t *it) {
  bson_iter_t array;
  return doc_get(doc, field, &array) && bson_iter_recurse(&array, it);
}

static struct call_stack read_stack(const bson_t *doc) {
  struct call_stack stack = {.library = doc_str(doc, "library", NULL), .count = doc_i64(doc, "count", 0)};
  bson_iter_t it;
  if (!open_array(doc, "frames", &it)) return stack;
  for (size_t i = 0; i <= MAX_CALLERS && bson_iter_next(&it); i++) {
    const bson_t *frame = ITER_DOC(&it);
    stack.frames[i] = (struct position){doc_str(frame, "file", ""), (int32_t)doc_i64(frame, "line", 0)};
  }
  return stack;
}

void tally_import(struct arena *a, struct tally *t, const bson_t *doc) {
  bson_iter_t it, function;
  bool has_function = open_array(doc, "functions", &function);
  t->count += doc_i64(doc, "count", 0);
  for (bool any = open_array(doc, "sites", &it); any && bson_iter_next(&it);) {
    const bson_t *one = ITER_DOC(&it);
    struct site site = {doc_str(one, "file", ""), (int32_t)doc_i64(one, "line", 0), doc_i64(one, "count", 0), 0};
    has_function = has_function && bson_iter_next(&function) && BSON_ITER_HOLDS_UTF8(&function);
    if (has_function) site.function_hash = (uint32_t)strtoul(bson_iter_utf8(&function, NULL), NULL, 16);
    add_site(a, t, &site);
  }
  for (bool any = open_array(doc, "stacks", &it); any && bson_iter_next(&it);) {
    const bson_t *one = ITER_DOC(&it);
    add_stack(a, t, read_stack(one));
  }
}
