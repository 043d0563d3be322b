// The commands that assign shards and ranges of a collection to zones.
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/query/buckets.h"
#include "common/sharding/zone_rows.h"
#include "configsvr/balancer/balancer.h"
#include "configsvr/catalog/chunk_commands.h"
#include "configsvr/catalog/collection_parts.h"
#include "configsvr/catalog/zone_lists.h"
#include "configsvr/commands.h"

static const char *const zone_namespaces[] = {"config.shards", "config.tags", "config.collections"};

bool zone_is_only_on(const struct shard_type *shards, size_t n, const char *shard, const char *zone) {
  for (size_t i = 0; i < n; i++) {
    if (strcmp(shards[i].name, shard) != 0 && tags_name_zone(shards[i].tags, zone)) return false;
  }
  return true;
}

const char *zone_first_namespace(struct config_server *cs, struct arena *a, const char *zone) {
  bson_t *filter = arena_bson(a);
  const bson_t **ranges;
  BSON_APPEND_UTF8(filter, "tag", zone);
  return local_find(&cs->node, a, "config.tags", filter, NULL, 1, &ranges) ? doc_str(ranges[0], "ns", "") : NULL;
}

// --- shards in zones ---

struct membership {
  const char *shard, *zone;
  bool add;
};

// The shard's document with its array of tags changed.
static const bson_t *with_tags(struct commit *c, const bson_t *doc, const struct shard_type *s,
                               const struct membership *x) {
  bson_t *set = arena_bson(c->arena), array;
  bson_append_array_begin(set, "tags", -1, &array);
  uint32_t n = 0;
  bson_iter_t it;
  if (s->tags && bson_iter_init(&it, s->tags)) {
    while (bson_iter_next(&it)) {
      if (!x->add && BSON_ITER_HOLDS_UTF8(&it) && strcmp(bson_iter_utf8(&it, NULL), x->zone) == 0) continue;
      doc_append_iter(&array, arena_printf(c->arena, "%u", n++), &it);
    }
  }
  if (x->add) bson_append_utf8(&array, arena_printf(c->arena, "%u", n), -1, x->zone, -1);
  bson_append_array_end(set, &array);
  return doc_with(c->arena, doc, set, NULL);
}

[[nodiscard]] static bool commit_membership(struct commit *c, void *args, struct error *err) {
  const struct membership *x = args;
  struct shard_type s, *all;
  const bson_t *doc;
  size_t n;
  bool found;
  if (!catalog_read_shard(c->cs, c->arena, x->shard, &s, &found, err)) return false;
  if (!found) return error_set(err, ERR_ShardNotFound, "shard %s does not exist", x->shard);
  if (tags_name_zone(s.tags, x->zone) == x->add) return true;
  if (!catalog_read_shards(c->cs, c->arena, &all, &n, err)) return false;
  if (!x->add && zone_first_namespace(c->cs, c->arena, x->zone) && zone_is_only_on(all, n, x->shard, x->zone)) {
    return error_set(err, ERR_ZoneStillInUse, "cannot remove a shard from zone if a chunk range is associated with it");
  }
  catalog_read_doc(c->cs, c->arena, "config.shards", x->shard, &doc);
  bson_t *details = ARENA_BCON(c->arena, "shard", BCON_UTF8(x->shard), "zone", BCON_UTF8(x->zone));
  return commit_put(c, "config.shards", with_tags(c, doc, &s, x), err) &&
         commit_log(c, x->add ? "addShardToZone" : "removeShardFromZone", "", details, err);
}

[[nodiscard]] static bool change_membership(struct request *r, bool add, struct error *err) {
  struct membership x = {.shard = r->coll, .add = add};
  if (!x.shard || !*x.shard) return error_set(err, ERR_BadValue, "%s needs a shard's name", r->name);
  if (!request_required_str(r, "zone", &x.zone, err)) return false;
  if (!commit_run(r->op, config_of(r), zone_namespaces, 3, commit_membership, &x, err)) return false;
  balancer_wake(config_of(r)->balancer);
  return true;
}

bool config_add_shard_to_zone(struct request *r, bson_t *reply, struct error *err) {
  return change_membership(r, true, err);
}

bool config_remove_shard_from_zone(struct request *r, bson_t *reply, struct error *err) {
  return change_membership(r, false, err);
}

// --- ranges of zones ---

struct range {
  const char *ns, *zone; // a NULL zone removes the range's assignment
  const bson_t *min, *max;
  bool ignored; // the command names a sharded time series instead of its buckets (zone_rows.h)
};

// If the collection is sharded, checks that the bounds are prefixes of its shard key, and extends them to the whole
// key.
[[nodiscard]] static bool complete_bounds(struct commit *c, const struct range *x, const bson_t **min,
                                          const bson_t **max, struct error *err) {
  struct collection_type coll;
  struct shard_key key;
  bool found;
  *min = x->min;
  *max = x->max;
  if (!catalog_read_collection(c->cs, c->arena, x->ns, &coll, &found, err)) return false;
  if (!found || coll.unsplittable || x->ignored) return true;
  if (!shard_key_parse(c->arena, coll.key, &key, err)) return false;
  const bson_t *bounds[] = {x->min, x->max};
  for (size_t i = 0; i < 2; i++) {
    size_t n = 0;
    for (bson_iter_t it = doc_iter(bounds[i]);
         bson_iter_next(&it) && n < key.n && strcmp(bson_iter_key(&it), key.paths[n]) == 0;) {
      bson_type_t t = bson_iter_type(&it);
      bool hash = t == BSON_TYPE_INT64 || t == BSON_TYPE_MINKEY || t == BSON_TYPE_MAXKEY;
      if (key.hashed == (int)n && !hash) {
        return error_set(err, ERR_InvalidOptions,
                         "The hashed field %s of a zone's bound must be a NumberLong, MinKey or MaxKey", key.paths[n]);
      }
      n++;
    }
    if (n == 0 || n != bson_count_keys(bounds[i])) {
      return error_set(err, ERR_ShardKeyNotFound, "bound %s is not a prefix of the shard key %s",
                       doc_text(c->arena, bounds[i]), doc_text(c->arena, coll.key));
    }
  }
  *min = shard_key_extend(&key, c->arena, x->min, false);
  *max = shard_key_extend(&key, c->arena, x->max, false);
  return true;
}

// Finds the zone range with exactly these bounds. When a zone is being assigned, fails if another range overlaps them.
[[nodiscard]] static bool find_row(struct commit *c, const struct range *x, const bson_t *min, const bson_t *max,
                                   struct tag_type *same, bool *found, struct error *err) {
  struct tag_type *tags;
  size_t n;
  *found = false;
  if (!zone_read_rows(c->cs, c->arena, x->ns, x->ignored, &tags, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    if (chunk_bound_compare(tags[i].min, min) == 0 && chunk_bound_compare(tags[i].max, max) == 0) {
      *same = tags[i];
      *found = true;
    } else if (x->zone && chunk_bound_compare(tags[i].min, max) < 0 && chunk_bound_compare(min, tags[i].max) < 0) {
      return error_set(err, ERR_RangeOverlapConflict, "Zone range: %s is overlapping with existing: %s",
                       range_text(c->arena, min, max), range_text(c->arena, tags[i].min, tags[i].max));
    }
  }
  return true;
}

[[nodiscard]] static bool zone_exists(struct commit *c, const char *zone, bool *exists, struct error *err) {
  struct shard_type *shards;
  size_t n;
  *exists = false;
  if (!catalog_read_shards(c->cs, c->arena, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++) *exists |= tags_name_zone(shards[i].tags, zone);
  return true;
}

[[nodiscard]] static bool log_range(struct commit *c, const struct range *x, const struct tag_type *row,
                                    struct error *err) {
  bson_t *details = arena_bson(c->arena);
  bson_value_t zone = x->zone ? value_str(x->zone) : value_null();
  BCON_APPEND(details, "min", BCON_DOCUMENT(row->min), "max", BCON_DOCUMENT(row->max));
  doc_append_value(details, "zone", &zone);
  return commit_log(c, "updateZoneKeyRange", x->ns, details, err);
}

// Finds the row whose stored bounds equal the arguments. A zone that is older than the shard key may not fit that key,
// so completing the arguments would fail or miss it.
[[nodiscard]] static bool find_literal_row(struct commit *c, const struct range *x, struct tag_type *same, bool *found,
                                           struct error *err) {
  if (!find_row(c, x, x->min, x->max, same, found, err)) return false;
  *found = *found && doc_compare(same->min, x->min) == 0 && doc_compare(same->max, x->max) == 0;
  return true;
}

[[nodiscard]] static bool remove_row(struct commit *c, const struct range *x, const struct tag_type *row,
                                     struct error *err) {
  return delete_tag(c, row, err) && log_range(c, x, row, err);
}

// Gives a range of system.buckets.NAME the names of its time series, if that is sharded already.
[[nodiscard]] static bool resolve_buckets(struct commit *c, struct range *x, struct error *err) {
  const char *ns = buckets_series_namespace(c->arena, x->ns);
  struct collection_type coll;
  bool found = false;
  if (ns && !catalog_read_collection(c->cs, c->arena, ns, &coll, &found, err)) return false;
  if (!found || coll.unsplittable || !coll.time_series) return true;
  x->ns = ns;
  x->min = buckets_key_of_series(c->arena, coll.time_series, x->min);
  x->max = buckets_key_of_series(c->arena, coll.time_series, x->max);
  const char *time = doc_str(coll.time_series, "timeField", "");
  bson_iter_t it;
  for (int i = 0; x->zone && i < 2; i++) {
    if (doc_get(i ? x->max : x->min, time, &it) && !BSON_ITER_HOLDS_MINKEY(&it))
      return error_set(err, ERR_InvalidOptions, "The zones of a time series must have MinKey for control.min.%s", time);
  }
  return true;
}

[[nodiscard]] static bool note_ignored(struct commit *c, struct range *x, struct error *err) {
  struct collection_type coll;
  bool found;
  if (!catalog_read_collection(c->cs, c->arena, x->ns, &coll, &found, err)) return false;
  x->ignored = found && !coll.unsplittable && coll.time_series;
  return true;
}

// Handles a removal that has found no range. config.tags shows the zones of the buckets under the series' own name, so a
// client that has copied such a row must learn that the zone remains.
[[nodiscard]] static bool check_not_of_buckets(struct commit *c, const struct range *x, struct error *err) {
  struct range of_buckets = {.ns = x->ns, .min = x->min, .max = x->max};
  struct tag_type row;
  bool found = false;
  if (x->ignored && !find_literal_row(c, &of_buckets, &row, &found, err)) return false;
  return !found || error_set(err, ERR_IllegalOperation, "To remove this range of a time series from its zone, name %s",
                             buckets_namespace(c->arena, x->ns));
}

// Only one range of a collection can start at a bound, so an ignored range gives way to one that takes effect.
[[nodiscard]] static bool put_row(struct commit *c, const struct range *x, const struct tag_type *row,
                                  struct error *err) {
  struct tag_type *others;
  size_t n;
  if (!zone_read_rows(c->cs, c->arena, x->ns, !x->ignored, &others, &n, err)) return false;
  const struct tag_type *rival = zone_starting_at(others, n, row->min);
  if (rival && x->ignored) return true;
  return (!rival || delete_tag(c, rival, err)) &&
         commit_put(c, "config.tags", zone_row_doc(c->arena, row, x->ignored), err) && log_range(c, x, row, err);
}

[[nodiscard]] static bool commit_range(struct commit *c, void *args, struct error *err) {
  struct range copy = *(const struct range *)args, *x = &copy;
  const bson_t *min, *max;
  struct tag_type row;
  bool found, exists;
  if (!note_ignored(c, x, err)) return false;
  if (x->zone) {
    if (!zone_exists(c, x->zone, &exists, err)) return false;
    if (!exists) return error_set(err, ERR_ZoneNotFound, "zone %s does not exist", x->zone);
  } else {
    if (!find_literal_row(c, x, &row, &found, err)) return false;
    if (found) return remove_row(c, x, &row, err);
  }
  if (!resolve_buckets(c, x, err) || !complete_bounds(c, x, &min, &max, err)) return false;
  if (chunk_bound_compare(min, max) >= 0) {
    return error_set(err, ERR_FailedToParse, "min: %s should be less than max: %s", doc_text(c->arena, min),
                     doc_text(c->arena, max));
  }
  if (!find_row(c, x, min, max, &row, &found, err)) return false;
  if (!x->zone) return found ? remove_row(c, x, &row, err) : check_not_of_buckets(c, x, err);
  if (found && strcmp(row.tag, x->zone) == 0) return true;
  if (!found) row = (struct tag_type){.ns = x->ns, .min = min, .max = max};
  row.tag = x->zone;
  return put_row(c, x, &row, err);
}

bool config_update_zone_key_range(struct request *r, bson_t *reply, struct error *err) {
  struct range x = {0};
  bson_iter_t it;
  if (!request_namespace(r, &x.ns, err) || !request_copy_doc(r, "min", &x.min, err) ||
      !request_copy_doc(r, "max", &x.max, err)) {
    return false;
  }
  if (!doc_get(r->body, "zone", &it) || !(BSON_ITER_HOLDS_UTF8(&it) || BSON_ITER_HOLDS_NULL(&it))) {
    return error_set(err, ERR_TypeMismatch, "zone must be a string or null");
  }
  if (BSON_ITER_HOLDS_UTF8(&it)) x.zone = bson_iter_utf8(&it, NULL);
  if (!commit_run(r->op, config_of(r), zone_namespaces, 3, commit_range, &x, err)) return false;
  balancer_wake(config_of(r)->balancer);
  return true;
}
