// See runs.h. A merge holds one block and one record of each run in memory. If there are too many runs for that, they
// are first merged into fewer, longer runs.
#include "common/query/spill/runs.h"

#include "common/query/merge.h"

struct head {
  struct tape_reader reader;
  struct tape_record record;
};

struct runs {
  struct arena *arena;
  struct tape tape;
  uint64_t *ends; // the offset on the tape at which each run ends
  size_t n, cap;
  size_t largest; // the size of the largest record
  // The state of the merge.
  size_t width; // the number of runs that are merged at once
  struct head *heads;
  struct merge *merge;
  struct head *given; // the run whose record was returned last
};

static void free_runs(void *arg) {
  struct runs *r = arg;
  tape_clear(&r->tape);
  for (size_t i = 0; i < r->width; i++) buf_free(&r->heads[i].reader.buffer);
}

struct runs *runs_new(struct arena *a, struct spill *s) {
  struct runs *r = arena_zalloc(a, sizeof *r);
  r->arena = a;
  r->tape = tape_empty(s);
  arena_on_free(a, free_runs, r);
  return r;
}

bool runs_add(struct runs *r, struct tape_record record, struct error *err) {
  if (record.key.len + record.value.len > r->largest) r->largest = record.key.len + record.value.len;
  return tape_add(&r->tape, record, err);
}

void runs_end_one(struct runs *r) {
  ARENA_PUSH(r->arena, r->ends, r->n, r->cap, tape_end(&r->tape));
}

[[nodiscard]] static bool advance(struct runs *r, struct head *h, struct error *err) {
  if (h->reader.at == h->reader.end) {
    buf_free(&h->reader.buffer);
    return true;
  }
  if (!tape_read(&h->reader, &h->record, err)) return false;
  merge_put(r->merge, (size_t)(h - r->heads), h->record.key);
  return true;
}

// Begins to merge up to r->width runs, starting with the run `first`.
[[nodiscard]] static bool begin_merge(struct runs *r, size_t first, struct error *err) {
  for (size_t i = first; i < r->n && i < first + r->width; i++) {
    struct head *h = &r->heads[i - first];
    h->reader = (struct tape_reader){.tape = &r->tape, .at = i ? r->ends[i - 1] : 0, .end = r->ends[i]};
    if (!advance(r, h, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool next_merged(struct runs *r, const struct tape_record **out, struct error *err) {
  if (r->given && !advance(r, r->given, err)) return false;
  r->given = merge_count(r->merge) ? &r->heads[merge_first(r->merge)] : NULL;
  if (r->given) merge_take(r->merge);
  *out = r->given ? &r->given->record : NULL;
  return true;
}

[[nodiscard]] static bool merge_onto(struct runs *r, size_t first, struct tape *to, struct error *err) {
  if (!begin_merge(r, first, err)) return false;
  for (const struct tape_record *record; next_merged(r, &record, err);) {
    if (!record) return true;
    if (!tape_add(to, *record, err)) break;
  }
  return false;
}

[[nodiscard]] static bool make_fewer(struct runs *r, struct error *err) {
  struct tape longer = tape_empty(r->tape.spill);
  size_t n = 0;
  bool ok = true;
  for (size_t first = 0; ok && first < r->n; first += r->width) {
    ok = merge_onto(r, first, &longer, err);
    r->ends[n++] = tape_end(&longer); // this overwrites only an entry that is no longer needed
  }
  tape_clear(&r->tape);
  r->tape = longer;
  r->n = n;
  return ok;
}

[[nodiscard]] static bool begin(struct runs *r, struct error *err) {
  const struct spill *s = r->tape.spill;
  size_t fit = s->memory / (spill_block_bytes(s) + r->largest);
  r->width = fit < 2 ? 2 : fit < r->n ? fit : r->n;
  r->heads = arena_zalloc(r->arena, r->width * sizeof *r->heads);
  r->merge = merge_new(r->arena, r->width);
  while (r->n > r->width) {
    if (!make_fewer(r, err)) return false;
  }
  return begin_merge(r, 0, err);
}

bool runs_next(struct runs *r, const struct tape_record **out, struct error *err) {
  if (!r->merge && !begin(r, err)) return false;
  if (!next_merged(r, out, err)) return false;
  if (!*out) tape_clear(&r->tape);
  return true;
}
