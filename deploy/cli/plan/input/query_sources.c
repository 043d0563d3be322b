#include "deploy/cli/plan/input/query_sources.h"

#include <stdlib.h>
#include <string.h>

#include "deploy/cli/plan/input/dump.h"
#include "deploy/cli/test/reading.h"

enum { SNIFFED_BYTES = 16 << 10 };

struct search {
  struct query_sources *sources;
  const char *path; // the value of --queries that is being read
  struct map *seen;
  bool has_empty, has_dumped;
};

struct query_file *query_sources_add(struct query_sources *s, const char *name) {
  struct arena *a = s->files->arena;
  struct query_file *f = arena_alloc(a, sizeof *f);
  *f = (struct query_file){.name = arena_strdup(a, name)};
  entries_begin(&f->entries, s->queries, s->scratch, s->hidden);
  ARENA_PUSH(a, s->all, s->n, s->cap, f);
  return f;
}

// A rotation can leave a link to the newest log, and two wildcards can match the same file.
static bool is_repeated(struct search *x, const struct found_file *found) {
  char *real = found->bundle ? NULL : realpath(found->path, NULL);
  bool repeated = real && map_puts(x->seen, real, x);
  free(real);
  return repeated;
}

// An export of queries can lie among the exports of collections, and parsing all of those twice would be slow.
static bool may_export_queries(struct input *s) {
  static const char *const fields[] = {"\"command\"", "\"cmdName\"", "\"queryShape\"", "\"findings\"", "\"ctx\""};
  const uint8_t *data;
  size_t n = input_peek(s, SNIFFED_BYTES, &data);
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
    if (memmem(data, BSON_MIN(n, SNIFFED_BYTES), fields[i], strlen(fields[i]))) return true;
  }
  return false;
}

[[nodiscard]] static bool read_found(void *search, const struct found_file *found, struct error *err) {
  struct search *x = search;
  struct query_sources *s = x->sources;
  const struct dump_collection *dumped = map_gets(s->dumped, found->path);
  if (dumped) {
    x->has_dumped = true;
    if (dump_is_profile(dumped)) return true; // it is read with the dump
    if (strcmp(found->path, x->path) != 0 && !may_export_queries(found->contents)) return true;
  }
  if (is_repeated(x, found)) {
    files_skip(s->files, found->path, "was already read under another name.");
    return true;
  }
  struct query_file *f = query_sources_add(s, found->path);
  if (!query_file_read(f, found->contents, err)) return false;
  x->has_empty |= f->is_empty;
  if (f->unusable) {
    files_skip(s->files, f->name, f->unusable);
    s->n--;
  } else {
    files_use(s->files, f->name);
  }
  return true;
}

bool query_sources_may_hide_bias(const struct query_sources *s) {
  for (size_t i = 0; i < s->n; i++) {
    const struct entries *e = &s->all[i]->entries;
    if (e->assumes_threshold && s->hidden->threshold_ms) return true;
    if (e->assumes_filter && e->slow + e->filtered < e->statements && map_count(s->hidden->filtered)) return true;
  }
  return false;
}

bool query_sources_read(struct query_sources *s, const char *const *paths, bool accepts_empty, struct error *err) {
  struct search x = {.sources = s, .seen = map_in_arena(s->files->arena)};
  struct file_walk walk = {s->files, s->progress, .opens_inner_bundles = true, .visit = read_found, .ctx = &x};
  for (size_t i = 0; paths[i]; i++) progress_expect(s->progress, paths[i]);
  for (size_t i = 0; paths[i]; i++) {
    x.path = paths[i];
    if (!files_walk(&walk, paths[i], err)) return false;
  }
  if (!paths[0] || s->n || x.has_dumped || (x.has_empty && accepts_empty)) return true;
  return files_none_usable(s->files, paths[0], "no log and no export of queries", err);
}
