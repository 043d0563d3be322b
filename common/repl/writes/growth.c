// See growth.h.
#include "common/repl/writes/growth.h"

#include "common/repl/repl_internal.h"
#include "common/repl/writes/write_internal.h"

static void add(struct growth *to, struct growth g) {
  to->count += g.count;
  to->bytes += g.bytes;
  to->inserts += g.inserts;
  to->evictions += g.evictions;
  to->last_evicted = BSON_MAX(to->last_evicted, g.last_evicted);
}

void write_note_growth(struct write *w, struct growth g) {
  add(&w->open->growth, g);
}

struct growth write_pending_growth(const struct write *w) {
  struct growth sum = w->open ? w->open->growth : (struct growth){0};
  for (struct proposal *p = NULL; (p = proposals_next_of(w->ps, p, w->collection));)
    if (p->index > w->repl->apply.index) add(&sum, p->growth);
  return sum;
}
