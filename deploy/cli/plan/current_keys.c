#include "deploy/cli/plan/current_keys.h"

#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/test/reading.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/input/queries.h"

// MongoDB stores the key of a time series collection with the field names of its buckets.
static const bson_t *key_of_measurements(struct arena *a, const bson_t *key, const bson_t *fields) {
  bson_t *translated = arena_bson(a);
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    if (path_starts_with(path, "meta"))
      path = arena_printf(a, "%s%s", doc_str(fields, "metaField", "meta"), path + strlen("meta"));
    else if (path_starts_with(path, "control.min"))
      path = doc_str(fields, "timeField", path);
    doc_append_iter(translated, path, &it);
  }
  return translated;
}

void current_keys_add(struct plan *p, const bson_t *entry) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *ns = doc_str(entry, "_id", ""), *dot = strchr(ns, '.');
  const bson_t *key = part_at(a, entry, "key");
  struct shard_key parsed;
  struct error ignored;
  // An unsplittable collection is an unsharded one that moveCollection has placed on a shard.
  if (!dot || doc_bool(entry, "dropped", false) || doc_bool(entry, "unsplittable", false)) return;
  const char *time_series = time_series_of_buckets(dot + 1);
  if (time_series) {
    ns = arena_printf(a, "%.*s.%s", (int)(dot - ns), ns, time_series);
    key = key_of_measurements(a, key, part_at(a, entry, "timeseriesFields"));
  }
  if (!shard_key_parse(a, key, &parsed, &ignored)) return;
  if (!p->current_keys) p->current_keys = map_in_arena(p->arena);
  (void)map_puts(p->current_keys, ns, (void *)doc_copy(p->arena, key));
}

const bson_t *current_keys_find(const struct plan *p, const char *ns) {
  return p->current_keys ? map_gets(p->current_keys, ns) : NULL;
}
