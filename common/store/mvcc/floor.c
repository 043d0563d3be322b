// See floor.h.
#include "common/store/mvcc/floor.h"

#include "common/store/mvcc/view_internal.h"

uint64_t store_history_start(const struct store *s) {
  return s->history.on ? s->history.since : s->last_ts;
}

void store_keep_history(struct store *s, uint64_t ts) {
  s->history.kept = ts;
}

uint64_t view_floor(struct store *s, const char *ns) {
  uint64_t renamed = (uint64_t)(uintptr_t)map_gets(s->names, ns), ts = BSON_MAX(store_history_start(s), renamed);
  const struct collection *c = store_collection(s, ns);
  if (!c) return ts;
  const struct collection_core *core = core_of(c);
  return BSON_MAX(BSON_MAX(ts, core->floor), BSON_MAX(core->adopted, core->departures.lost_at));
}

void view_raise_floor(struct store *s, const char *ns, uint64_t ts) {
  const struct collection *c = store_collection(s, ns);
  if (c) core_of(c)->floor = BSON_MAX(core_of(c)->floor, ts);
}

void view_tolerate_loss(struct view *v) {
  v->tolerates_loss = true;
}
