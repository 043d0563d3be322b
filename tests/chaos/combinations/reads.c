// Reads, $out, and the check at the end of a round.
#include <string.h>

#include "common/base/fast_hash.h"
#include "tests/chaos/client.h"
#include "tests/chaos/combinations/operations.h"

enum { PERCENT_SECONDARY = 15, PERCENT_STALE_OUT = 25 };

// Returns the options of a read that must see all of the actor's acknowledged writes.
static const char *consistent(struct actor *a) {
  if (rng_chance(&a->rng, PERCENT_SECONDARY))
    return TEXT(a, "%s,'$readPreference':{'mode':'secondaryPreferred'}", actor_read_concern(a, "majority"));
  return rng_chance(&a->rng, 50) ? actor_read_concern(a, committed_level()) : actor_majority_read_concern(a);
}

static enum result read_and_check(struct actor *a, struct collection *c, const char *command, struct selection s) {
  struct documents found;
  command = TEXT(a, "%s,%s", command, consistent(a));
  if (actor_read(a, c->db, command, &found)) return RESULT_FAILED;
  model_check(a, c, s, &found, command);
  return RESULT_DONE;
}

enum result run_point_read(struct actor *a, struct collection *c) {
  int number;
  if (!model_pick(a, c, rng_chance(&a->rng, 75), 1, &number)) return RESULT_SKIPPED;
  return read_and_check(a, c, TEXT(a, "'find':'%s','filter':%s", c->name, random_filter(a, c, number)),
                        (struct selection){a->id, number, -1});
}

enum result run_scan(struct actor *a, struct collection *c) {
  const char *command =
      rng_chance(&a->rng, 50)
          ? TEXT(a, "'find':'%s','filter':{'w':%d},'batchSize':5", c->name, a->id)
          : TEXT(a, "'aggregate':'%s','pipeline':[{'$match':{'w':%d}},{'$sort':{'k':1}}],'cursor':{}", c->name, a->id);
  return read_and_check(a, c, command, (struct selection){a->id, -1, -1});
}

static enum result read_by_index(struct actor *a, struct collection *c, const struct property *p, int owner,
                                 int value) {
  const char *filter = template_fill(a->arena, p->query, value);
  if (owner != EVERY_OWNER) filter = TEXT(a, "%s,'w':%d", filter, owner);
  const char *command = TEXT(a, "'find':'%s','filter':{%s}", c->name, filter);
  if (!p->unhinted) command = TEXT(a, "%s,'hint':'%s'", command, p->name);
  if (p->query_options) command = actor_join(a, command, p->query_options);
  // No document has a payload below least_value, and none has the value PAYLOAD_VALUES.
  return read_and_check(a, c, command, (struct selection){owner, -1, value < p->least_value ? PAYLOAD_VALUES : value});
}

enum result run_index_read(struct actor *a, struct collection *c) {
  int number, first = rng_below(&a->rng, n_properties);
  if (!model_pick(a, c, true, 1, &number)) return RESULT_SKIPPED;
  // The previous version's value finds index entries that an update should have removed.
  struct document version = c->documents[number];
  version.version -= rng_chance(&a->rng, 25);
  for (int i = 0; i < n_properties; i++) {
    int p = (first + i) % n_properties;
    if (description_has(&c->description, p) && properties[p].query)
      return read_by_index(a, c, &properties[p], a->id, payload_value(number, &version));
  }
  return RESULT_SKIPPED;
}

// --- old snapshots ---

static pthread_mutex_t snapshots_mutex = PTHREAD_MUTEX_INITIALIZER;

static struct past_snapshot snapshot_get(const struct collection *c) {
  (void)pthread_mutex_lock(&snapshots_mutex);
  struct past_snapshot s = c->snapshot;
  (void)pthread_mutex_unlock(&snapshots_mutex);
  return s;
}

static void snapshot_set(struct collection *c, struct past_snapshot s) {
  (void)pthread_mutex_lock(&snapshots_mutex);
  c->snapshot = s;
  (void)pthread_mutex_unlock(&snapshots_mutex);
}

static uint64_t digest_of(const struct documents *found) {
  uint64_t sum = 0;
  for (size_t i = 0; i < found->n; i++)
    sum += fnv1a_64(FNV1A_64_BASIS, bson_get_data(found->list[i]), found->list[i]->len);
  return sum;
}

// Reads the whole collection at the time of an earlier read. The result must be the same, whatever has moved since.
enum result run_old_snapshot(struct actor *a, struct collection *c) {
  struct past_snapshot known = snapshot_get(c);
  uint64_t time = known.time ? known.time : a->operation_time;
  if (!time) return RESULT_SKIPPED;
  if (a->cluster_time < time) a->cluster_time = time;
  const char *read = rng_chance(&a->rng, 50)
                         ? TEXT(a, "'find':'%s','batchSize':100", c->name)
                         : TEXT(a, "'aggregate':'%s','pipeline':[{'$sort':{'_id':1}}],'cursor':{}", c->name);
  const char *command =
      TEXT(a, "%s,'readConcern':{'level':'snapshot','atClusterTime':%s},'$readPreference':{'mode':'%s'}", read,
           timestamp_json(a, time), rng_chance(&a->rng, PERCENT_SECONDARY) ? "secondaryPreferred" : "primary");
  struct documents found;
  if (actor_read(a, c->db, command, &found)) {
    snapshot_set(c, (struct past_snapshot){0});
    return RESULT_FAILED;
  }
  struct past_snapshot seen = {.time = time, .count = found.n, .digest = digest_of(&found)};
  if (known.time && (seen.count != known.count || seen.digest != known.digest)) {
    violation(a, c, VIOLATION_CONTENT, "%s returned %zu documents that differ from the %zu of the first read", command,
              seen.count, known.count);
  }
  snapshot_set(c, seen);
  return RESULT_DONE;
}

// --- the catalog ---

// Returns the property's index specification or option as JSON, or "" if the collection does not have it.
static const char *definition_of(struct actor *a, const struct property *p, const struct documents *indexes,
                                 const bson_t *collection) {
  for (size_t i = 0; p->index && i < indexes->n; i++)
    if (!strcmp(doc_str(indexes->list[i], "name", ""), p->name)) return doc_text(a->arena, indexes->list[i]);
  if (!p->option) return "";
  const char *option = json_at(a, collection, TEXT(a, "options.%.*s", (int)strcspn(p->option + 1, "'"), p->option + 1));
  return option ? option : "";
}

// Fills in one definition per row of the property table. Returns false if the catalog cannot be read.
static bool read_definitions(struct actor *a, const char *db, const char *name, const char **definitions) {
  struct documents indexes, collections;
  if (actor_read(a, db, TEXT(a, "'listIndexes':'%s'", name), &indexes) ||
      actor_read(a, db, TEXT(a, "'listCollections':1,'filter':{'name':'%s'}", name), &collections))
    return false;
  const bson_t *collection = collections.n ? collections.list[0] : arena_bson(a->arena);
  for (int i = 0; i < n_properties; i++) definitions[i] = definition_of(a, &properties[i], &indexes, collection);
  return true;
}

bool remember_catalog(struct actor *a, struct collection *c) {
  const char *definitions[MAX_PROPERTIES];
  if (!read_definitions(a, c->db, c->name, definitions)) return false;
  for (int i = 0; i < n_properties; i++) (void)snprintf(c->definitions[i], DEFINITION_BYTES, "%s", definitions[i]);
  return true;
}

// Checks that the collection `name` has the original indexes and options of `c`. Returns false if it cannot be read.
static bool check_catalog(struct actor *a, const struct collection *c, const char *name) {
  const char *definitions[MAX_PROPERTIES];
  if (!read_definitions(a, c->db, name, definitions)) return false;
  for (int i = 0; i < n_properties; i++) {
    if (strncmp(definitions[i], c->definitions[i], DEFINITION_BYTES - 1) != 0)
      violation(a, c, VIOLATION_CATALOG, "%s has \"%s\" instead of \"%s\"", name, definitions[i], c->definitions[i]);
  }
  return true;
}

// --- $out ---

static const char *out_command(struct actor *a, const struct collection *c, const char *target) {
  return TEXT(a,
              "'aggregate':'%s','pipeline':[{'$match':{'w':%d,'expires':null,'role':{'$ne':'twin'}}},{'$out':'%s'}],"
              "'cursor':{},'readConcern':{'level':'majority'}",
              c->name, a->id, target);
}

// Replaces a collection that has the source's properties, and compares the result with the model.
static enum result out_to_copy(struct actor *a, struct collection *c, const char *target) {
  if (!collection_has(c, TRAIT_CAPPED) && reply_code(create_like(a, c, target))) return RESULT_FAILED;
  if (reply_code(actor_call(a, c->db, out_command(a, c, target)))) return RESULT_FAILED;
  if (!collection_has(c, TRAIT_CAPPED) && !check_catalog(a, c, target)) return RESULT_FAILED;
  return read_and_check(a, c, TEXT(a, "'find':'%s'", target), (struct selection){a->id, -1, -1});
}

// Shards the target through the other router. $out must fail although its own router has cached the target as unsharded.
static enum result out_to_sharded(struct actor *a, struct collection *c, const char *target) {
  if (reply_code(actor_call(a, c->db, TEXT(a, "'insert':'%s','documents':[{}]", target)))) return RESULT_FAILED;
  actor_switch_router(a);
  if (reply_code(actor_call(a, "admin", TEXT(a, "'shardCollection':'%s.%s','key':{'_id':1}", c->db, target))))
    return RESULT_FAILED;
  actor_switch_router(a);
  if (!reply_code(actor_call(a, c->db, out_command(a, c, target))))
    violation(a, c, VIOLATION_LOST, "$out replaced the sharded collection %s", target);
  return RESULT_DONE;
}

enum result run_out(struct actor *a, struct collection *c) {
  const char *target = TEXT(a, "out_%d_%d", a->id, ++((struct client *)a)->outputs);
  renew_expiring(a, c);
  enum result result = (rng_chance(&a->rng, PERCENT_STALE_OUT) ? out_to_sharded : out_to_copy)(a, c, target);
  (void)actor_call(a, c->db, TEXT(a, "'drop':'%s'", target));
  return result;
}

// --- the end of a round ---

static bool check_count(struct actor *a, const struct collection *c) {
  int least = 0, most = 0;
  for (int number = 0; number < NUMBERS; number++) {
    const struct document *d = &c->documents[number];
    least += d->present && !d->uncertain;
    most += d->present || d->uncertain;
  }
  const bson_t *reply = actor_call(a, c->db, TEXT(a, "'count':'%s','query':{'v':{'$gt':0}}", c->name));
  int64_t n = reply_i64(reply, "n");
  if (reply_code(reply)) return false;
  if (n < least || n > most) {
    violation(a, c, n < least ? VIOLATION_LOST : VIOLATION_DUPLICATED, "count returned %lld instead of %d to %d",
              (long long)n, least, most);
  }
  return true;
}

static bool check_valid(struct actor *a, const struct collection *c) {
  const bson_t *reply = actor_call_until_known(a, c->db, TEXT(a, "'validate':'%s'", c->name), 0);
  if (!reply)
    violation(a, c, VIOLATION_CATALOG, "validate fails");
  else if (!doc_bool(reply, "valid", false))
    violation(a, c, VIOLATION_CATALOG, "validate returned %s", doc_text(a->arena, reply));
  return true;
}

static bool check_once(struct actor *a, struct collection *c) {
  const struct selection all = {EVERY_OWNER, -1, -1};
  bool ok = read_and_check(a, c, TEXT(a, "'find':'%s'", c->name), all) == RESULT_DONE;
  for (int i = 0; ok && i < n_properties; i++) {
    if (description_has(&c->description, i) && properties[i].query)
      ok = read_by_index(a, c, &properties[i], EVERY_OWNER, rng_below(&a->rng, PAYLOAD_VALUES)) == RESULT_DONE;
  }
  return ok && check_count(a, c) && check_catalog(a, c, c->name) && (a->router || check_valid(a, c));
}

void check_collection(struct actor *a, struct collection *c) {
  enum { PATIENCE_MS = 60000, PAUSE_MS = 200 };
  int64_t end = now_ms() + PATIENCE_MS;
  for (int router = 0; router < FLEET_ROUTERS; router++) {
    for (a->router = router; !check_once(a, c); a->router = router) {
      if (now_ms() > end) return violation(a, c, VIOLATION_HANG, "the collection cannot be read after the last fault");
      wait_ms(PAUSE_MS);
    }
  }
}
