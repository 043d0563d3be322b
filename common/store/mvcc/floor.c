// See floor.h.
#include "common/store/mvcc/floor.h"

#include "common/store/mvcc/view_internal.h"

uint64_t store_history_start(const struct store *s) {
  return s->history.on ? s->history.since : s->last_ts;
}

static uint64_t time_in(const struct map *times, const char *ns) {
  return (uint64_t)(uintptr_t)map_gets(times, ns);
}

static bool forget_if_passed(void *store, const void *ns, size_t len, void *ts) {
  struct store *s = store;
  if ((uint64_t)(uintptr_t)ts <= (s->history.kept ? s->history.kept : s->last_ts)) (void)map_remove(s->floors, ns, len);
  return true;
}

void store_keep_history(struct store *s, uint64_t ts) {
  s->history.kept = ts;
  map_each(s->floors, forget_if_passed, s);
}

uint64_t view_floor(struct store *s, const char *ns) {
  uint64_t ts = BSON_MAX(store_history_start(s), BSON_MAX(time_in(s->names, ns), time_in(s->floors, ns)));
  const struct collection *c = store_collection(s, ns);
  return c ? BSON_MAX(ts, BSON_MAX(core_of(c)->adopted, core_of(c)->departures.lost_at)) : ts;
}

uint64_t store_changed_until(struct store *s, const char *ns) {
  const struct collection *c = store_collection(s, ns);
  return BSON_MAX(view_floor(s, ns), c ? core_of(c)->written : 0);
}

void view_raise_floor(struct store *s, const char *ns, uint64_t ts) {
  if (ts <= time_in(s->floors, ns)) return;
  (void)map_puts(s->floors, ns, (void *)(uintptr_t)ts); // NOLINT(performance-no-int-to-ptr)
  s->floors_raised++;
}

uint64_t store_floors_raised(const struct store *s) {
  return s->floors_raised;
}

static bool append_floor(void *doc, const void *ns, size_t len, void *value) {
  uint64_t ts = (uint64_t)(uintptr_t)value;
  return bson_append_timestamp(doc, ns, (int)len, (uint32_t)(ts >> 32), (uint32_t)ts);
}

void store_append_floors(const struct store *s, bson_t *doc) {
  map_each(s->floors, append_floor, doc);
}

void view_tolerate_loss(struct view *v) {
  v->tolerates_loss = true;
}
