#include "common/node/plans/random_sample.h"

#include <math.h>

#include "common/base/clock.h"
#include "common/store/reads/scan.h"

enum {
  LEAST_DOCUMENTS = 100,
  DOCUMENTS_A_PICK = 20, // the fewest documents for each sampled one; both limits are MongoDB's
  DOCUMENTS_A_TRY = 4,   // a scan reads this many documents in the time of one draw
  MOST_SIZE = 100000,    // limits the sample, because its record ids are kept in memory
  MOST_FILES = 64,       // limits the files, because all of them are examined without yielding
};

struct span {
  uint32_t file;
  int64_t first, n; // record ids
};

struct draws {
  struct span spans[MOST_FILES];
  int64_t ids; // the number of record ids in all spans
  int64_t tries_left;
  double time;
};

static int64_t documents_of(const struct collection *c) {
  struct collection_stats stats;
  collection_stats(c, &stats);
  return stats.count;
}

bool draws_are_worth(const struct collection *c, int64_t size) {
  int64_t documents = documents_of(c);
  return c->n_files <= MOST_FILES && size <= MOST_SIZE && documents > LEAST_DOCUMENTS &&
         size < documents / DOCUMENTS_A_PICK;
}

// Returns the file's first or last record id, or 0 if the file is empty.
static int64_t end_of(struct arena *a, struct collection *c, uint32_t file, bool last) {
  struct scan *s = scan_open(a, c, &(struct scan_spec){.only_file = file, .backward = last});
  struct scan_row row;
  struct error err;
  int64_t rid = scan_next(s, &row, &err) ? row.rid : 0;
  scan_close(s);
  return rid;
}

struct draws *draws_new(struct arena *a, struct collection *c) {
  struct draws *d = arena_zalloc(a, sizeof *d);
  struct span *next = d->spans;
  for (size_t i = 0; i < c->n_files; i++) {
    uint32_t file = c->files[i]->id;
    int64_t first = c->files[i]->state == FILE_ACTIVE ? end_of(a, c, file, false) : 0;
    int64_t last = first ? end_of(a, c, file, true) : 0;
    if (!last) continue;
    *next = (struct span){file, first, last - first + 1};
    d->ids += next++->n;
  }
  d->tries_left = d->ids ? documents_of(c) / DOCUMENTS_A_TRY : 0;
  return d;
}

// Returns the random time until the next draw of a given id, which is exponentially distributed.
static double random_wait(void) {
  return -log1p(-ldexp((double)(random_u64() >> 11), -53));
}

bool draws_next(struct draws *d, uint32_t *file, int64_t *rid) {
  if (d->tries_left-- <= 0) return false;
  const struct span *s = d->spans;
  int64_t at = (int64_t)(random_u64() % (uint64_t)d->ids);
  for (; at >= s->n; s++) at -= s->n;
  d->time += random_wait() / (double)d->ids;
  *file = s->file;
  *rid = s->first + at;
  return true;
}

bool draws_given_up(const struct draws *d) {
  return d->tries_left < 0;
}

uint64_t draws_lot(const struct draws *d) {
  double share = -expm1(-(d->time + (draws_given_up(d) ? random_wait() : 0)));
  return share < 1 ? (uint64_t)ldexp(share, 64) : UINT64_MAX;
}
