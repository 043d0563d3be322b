// See text_ranking.h.
#include "common/node/plans/text_ranking.h"

#include <string.h>

#include "common/base/fast_hash.h"
#include "common/base/heap.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/node/plans/candidate.h"
#include "common/node/plans/plan_keys.h"
#include "common/store/reads/relocation.h"

enum { STEP_ROWS = 16, STEP_SIFTS = 128, FIRST_SLOTS = 1024 };

struct scored {
  int64_t rid;
  double score;
  uint32_t file;
  uint32_t arrival; // its position in the order of the scan
};

struct text_ranking {
  struct plan_run *run;
  size_t score_field;
  struct scored *list; // has room for n_slots / 2; a heap with the best document first once `unsifted` is 0
  size_t n, unsifted;
  uint32_t *slots; // a hash table by record id, of positions in `list` plus 1
  size_t n_slots;
  bool incomplete; // a sum may be too low, so every document has to be fetched
  struct buf key;
};

static void free_ranking(void *arg) {
  struct text_ranking *t = arg;
  memory_free(t->list);
  memory_free(t->slots);
  buf_free(&t->key);
}

struct text_ranking *text_ranking_open(struct plan_run *r) {
  const struct query *q = r->x->query;
  const struct plan *p = r->plan;
  if (!sort_begins_with_score(q->sort) || q->as_write || !r->rows || !p->index_name || p->n_branches) return NULL;
  const char *special = special_path(q->match);
  size_t word_field = plan_field(p, "_fts"), score_field = plan_field(p, "_ftsx");
  struct scan *scan = plan_rows_scan(r->rows);
  if (!scan || !special || strcmp(special, "_fts") != 0 || p->near || word_field > score_field ||
      score_field == p->bounds.n_fields)
    return NULL;
  scan_every_key(scan);
  struct text_ranking *t = arena_alloc(r->x->arena, sizeof *t);
  *t = (struct text_ranking){.run = r, .score_field = score_field};
  arena_on_free(r->x->arena, free_ranking, t);
  return t;
}

// --- adding up the scores ---

static uint32_t *slot_of(const struct text_ranking *t, int64_t rid) {
  for (size_t i = (size_t)((uint64_t)rid * GOLDEN_RATIO_64 >> 32);; i++) {
    uint32_t *slot = &t->slots[i & (t->n_slots - 1)];
    if (!*slot || t->list[*slot - 1].rid == rid) return slot;
  }
}

static void grow(struct text_ranking *t) {
  t->n_slots = t->n_slots ? t->n_slots * 2 : FIRST_SLOTS;
  t->list = memory_resize(t->list, t->n_slots / 2 * sizeof *t->list);
  memory_free(t->slots);
  t->slots = memset(memory_resize(NULL, t->n_slots * sizeof *t->slots), 0, t->n_slots * sizeof *t->slots);
  for (size_t i = 0; i < t->n; i++) *slot_of(t, t->list[i].rid) = (uint32_t)i + 1;
}

static double score_of_key(struct text_ranking *t, struct key key) {
  const struct plan *p = t->run->plan;
  struct key fields[KEY_MAX_FIELDS];
  bson_value_t score = value_real(1);
  plan_key_fields(p, key, fields);
  if (key_field_value(t->run->x->scratch, fields[t->score_field], p->bounds.fields[t->score_field].direction < 0,
                      key_type_bit(&score), &score) &&
      value_is_number(&score))
    return value_double(&score);
  t->incomplete = true;
  return 0;
}

// The scan reads the words in the order in which text_query_score() adds them, so both sums are rounded alike.
static void add_key(struct text_ranking *t, const struct plan_row *row) {
  if (t->n == t->n_slots / 2) grow(t);
  uint32_t *slot = slot_of(t, row->at.rid);
  if (*slot) {
    row->counters->rows--; // the counter counts documents, not keys
  } else {
    t->list[t->n] = (struct scored){.rid = row->at.rid, .file = row->at.file, .arrival = (uint32_t)t->n};
    *slot = (uint32_t)++t->n;
  }
  t->list[*slot - 1].score += score_of_key(t, row->at.key);
}

[[nodiscard]] static enum rows_step read_keys(struct text_ranking *t, struct error *err) {
  struct plan_run *r = t->run;
  for (int i = 0; i < STEP_ROWS && !r->done; i++) {
    struct plan_row row;
    enum rows_step got = plan_rows_next(r->rows, &row, err);
    if (got == ROWS_ERROR) return got;
    if (got == ROWS_ROW) add_key(t, &row);
    r->done = got == ROWS_END;
  }
  t->incomplete |= scan_met_relocation(plan_rows_scan(r->rows));
  t->unsifted = t->n / 2;
  return ROWS_AGAIN;
}

// --- taking the best ---

static inline bool is_better(const void *a, const void *b, const void *unused) {
  const struct scored *x = a, *y = b;
  return x->score != y->score ? x->score > y->score : x->arrival < y->arrival;
}

static const struct heap_type best_first = {.size = sizeof(struct scored), .precedes = is_better};

static bool is_excluded(struct text_ranking *t, const struct sorter *sorter, double score) {
  bson_value_t v = value_real(score);
  buf_clear(&t->key);
  key_append(&t->key, &v, true);
  return !t->incomplete && sorter_excludes(sorter, (struct key){t->key.data, t->key.len});
}

enum rows_step text_ranking_step(struct text_ranking *t, const struct sorter *sorter, struct error *err) {
  if (!t->run->done) return read_keys(t, err);
  for (int i = 0; i < STEP_SIFTS && t->unsifted; i++) {
    struct scored moved = t->list[--t->unsifted];
    heap_sift_down(best_first, t->list, t->n, t->unsifted, &moved);
  }
  if (t->unsifted) return ROWS_AGAIN;
  if (!t->n || is_excluded(t, sorter, t->list->score)) return ROWS_END;
  plan_run_fetch(t->run, &(struct exec_row){.file = t->list->file, .rid = t->list->rid});
  heap_remove(best_first, t->list, &t->n, 0);
  return ROWS_ROW;
}
