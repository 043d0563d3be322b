#include "configsvr/balancer/failed_moves.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"

enum {
  MAX_FAILURES = 32,
  BLOCK_MS = 60000, // after this time, a failed migration no longer gives way to others
  LASTING_FAILURES = 3,
};

struct failure {
  struct arena *arena; // holds the strings and bounds
  const char *ns, *from, *to, *error;
  const bson_t *min, *max;
  int64_t at_ms;  // monotonic
  int64_t series; // the donor's failures in a row in this collection; only the newest of them has the number
};

struct failed_moves {
  struct failure all[MAX_FAILURES]; // newest first
  size_t n;
};

struct failed_moves *failed_moves_new(void) {
  return object_new(sizeof(struct failed_moves));
}

static void remove_at(struct failed_moves *f, size_t i) {
  arena_free(f->all[i].arena);
  memmove(&f->all[i], &f->all[i + 1], (--f->n - i) * sizeof *f->all);
}

void failed_moves_free(struct failed_moves *f) {
  failed_moves_keep_only(f, NULL, 0);
  free(f);
}

// Ends the donor's series of failures, and returns its length. Removes an earlier failure of the same migration.
static int64_t end_series(struct failed_moves *f, const struct ordered_move *m) {
  int64_t series = 0;
  for (size_t i = f->n; i-- > 0;) {
    struct failure *x = &f->all[i];
    if (strcmp(x->ns, m->collection->ns) != 0 || strcmp(x->from, m->from) != 0) continue;
    series += x->series;
    x->series = 0;
    if (!strcmp(x->to, m->to) && bson_equal(x->min, m->min)) remove_at(f, i);
  }
  return series;
}

void failed_moves_add(struct failed_moves *f, const struct ordered_move *m) {
  int64_t series = end_series(f, m) + 1;
  struct arena *a = arena_new();
  if (f->n == MAX_FAILURES) remove_at(f, f->n - 1);
  memmove(&f->all[1], &f->all[0], f->n++ * sizeof *f->all);
  f->all[0] = (struct failure){.arena = a,
                               .ns = arena_strdup(a, m->collection->ns),
                               .from = arena_strdup(a, m->from),
                               .to = arena_strdup(a, m->to),
                               .error = arena_strdup(a, m->err.message),
                               .min = doc_copy(a, m->min),
                               .max = doc_copy(a, m->max),
                               .at_ms = clock_mono_ms(),
                               .series = series};
}

void failed_moves_note_success(struct failed_moves *f, const struct ordered_move *m) {
  (void)end_series(f, m);
}

void failed_moves_forget(struct failed_moves *f, const char *ns) {
  for (size_t i = f->n; i-- > 0;)
    if (!strcmp(f->all[i].ns, ns)) remove_at(f, i);
}

void failed_moves_keep_only(struct failed_moves *f, const struct collection_view *list, size_t n) {
  for (size_t i = f->n; i-- > 0;) {
    size_t k = 0;
    while (k < n && strcmp(list[k].type.ns, f->all[i].ns) != 0) k++;
    if (k == n) remove_at(f, i);
  }
}

bool failed_moves_has(const struct failed_moves *f, const char *ns) {
  for (size_t i = 0; i < f->n; i++)
    if (!strcmp(f->all[i].ns, ns)) return true;
  return false;
}

const char *failed_moves_error(const struct failed_moves *f, const char *ns, const char *from) {
  for (const struct failure *x = f->all; x < f->all + f->n; x++)
    if (x->series && !strcmp(x->ns, ns) && !strcmp(x->from, from)) return x->error;
  return NULL;
}

size_t failed_moves_blocks(const struct failed_moves *f, struct arena *a, const char *ns, struct policy_block *out) {
  size_t n = 0;
  for (const struct failure *x = f->all; x < f->all + f->n && clock_mono_ms() - x->at_ms < BLOCK_MS; x++) {
    if (strcmp(x->ns, ns) != 0) continue;
    if (out) out[n] = (struct policy_block){arena_strdup(a, x->to), bound_key(a, x->min), bound_key(a, x->max)};
    n++;
  }
  return n;
}

void failed_moves_report(const struct failed_moves *f, struct obstacles *to) {
  for (const struct failure *x = f->all; x < f->all + f->n; x++) {
    if (x->series < LASTING_FAILURES) continue;
    bson_t *row = obstacle_new(to, "failing migration", x->from, x->ns);
    BCON_APPEND(row, "to", BCON_UTF8(x->to), "failures", BCON_INT64(x->series), "error", BCON_UTF8(x->error));
    obstacles_add(to, row);
  }
}
