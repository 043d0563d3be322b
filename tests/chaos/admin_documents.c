// The writers of the random administrator's collections, and what they know of their documents.
#include <stdlib.h>
#include <string.h>

#include "common/base/map.h"
#include "tests/chaos/administrator.h"
#include "tests/chaos/client.h"
#include "tests/chaos/rounds.h"
#include "tests/chaos/history.h"

enum { PAUSE_MS = 3, BATCH = 8, MAX_TIME_MS = 20000, SPREAD = 1000 };

const char *database_of(int name) {
  static const char *const names[DATABASES] = {"adm0", "adm1"};
  return names[name / NAMES_OF_DATABASE];
}

const char *collection_named(int name) {
  static const char *const names[NAMES_OF_DATABASE] = {"a", "b", "c"};
  return names[name % NAMES_OF_DATABASE];
}

static int64_t key_of(int64_t id) {
  return id * 7919 % SPREAD;
}

static void tell(struct writer *w, const struct document *d, const char *what, place_set places) {
  report_violation(&w->office->run.report,
                   "%s: document %lld, which can be in the places 0x%x (its counter from %lld "
                   "to %lld)",
                   what, (long long)d->id, places, (long long)d->least, (long long)d->most);
}

// --- what writers do ---

static void insert(struct writer *w, mongoc_collection_t *coll, int name) {
  int n = rng_chance(&w->worker.rng, 70) ? 1 : BATCH;
  const bson_t *docs[BATCH];
  if (w->n + BATCH > MAX_DOCUMENTS) return;
  struct document *first = &w->documents[w->n];
  for (int i = 0; i < n; i++) {
    first[i] = (struct document){.id = unique_value(&w->worker)};
    whereabouts_begin(&first[i].where, &w->office->changes, name);
    docs[i] = json("{'_id':{'$numberLong':'%lld'},'k':%d,'w':%d,'n':{'$numberLong':'0'}}", (long long)first[i].id,
                   (int)key_of(first[i].id), w->worker.id);
  }
  bson_error_t why = {0};
  bool ok = mongoc_collection_insert_many(coll, docs, (size_t)n, NULL, NULL, &why);
  (void)outcome_of(&w->worker, n > 1 ? "insert many" : "insert", ok, true, &why);
  for (int i = 0; i < n; i++) {
    whereabouts_end(&first[i].where, !ok);
    bson_destroy((bson_t *)(uintptr_t)docs[i]);
  }
  w->n += (size_t)n;
}

// One document, by its shard key and _id or by its _id alone.
static void count_one(struct writer *w, mongoc_collection_t *coll, int name, struct document *d) {
  int64_t from = now_ns();
  bson_t *filter = rng_chance(&w->worker.rng, 50)
                       ? json("{'_id':{'$numberLong':'%lld'},'k':%d}", (long long)d->id, (int)key_of(d->id))
                       : json("{'_id':{'$numberLong':'%lld'}}", (long long)d->id);
  bson_t *update = json("{'$inc':{'n':{'$numberLong':'1'}}}"), reply;
  bson_error_t why = {0};
  bool ok = mongoc_collection_update_one(coll, filter, update, NULL, &reply, &why);
  int64_t matched = doc_number(&reply, "matchedCount");
  (void)outcome_of(&w->worker, "count one", ok, true, &why);
  place_set places = whereabouts(&d->where, &w->office->changes, from);
  if (ok && matched == 0 && places == 1 << name) tell(w, d, "an update found nothing", places);
  if (ok && matched > 0 && !(places & 1 << name)) tell(w, d, "an update found what cannot be there", places);
  if (!ok || matched) d->most++;
  if (ok && matched) d->least++;
  bson_destroy(&reply);
  bson_destroy(filter);
  bson_destroy(update);
}

// All of this writer's documents under a name: each once.
static void count_all(struct writer *w, mongoc_collection_t *coll, int name) {
  int64_t from = now_ns();
  bson_t *filter = json("{'w':%d}", w->worker.id), *update = json("{'$inc':{'n':{'$numberLong':'1'}}}"), reply;
  bson_error_t why = {0};
  bool ok = mongoc_collection_update_many(coll, filter, update, NULL, &reply, &why);
  (void)outcome_of(&w->worker, "count all", ok, true, &why);
  for (size_t i = 0; i < w->n; i++) {
    struct document *d = &w->documents[i];
    place_set places = whereabouts(&d->where, &w->office->changes, from);
    if (!(places & 1 << name)) continue;
    d->most++;
    if (ok && places == 1 << name) d->least++;
  }
  bson_destroy(&reply);
  bson_destroy(filter);
  bson_destroy(update);
}

static void delete_one(struct writer *w, mongoc_collection_t *coll, int name, struct document *d) {
  int64_t from = now_ns();
  bson_t *filter = json("{'_id':{'$numberLong':'%lld'},'k':%d}", (long long)d->id, (int)key_of(d->id)), reply;
  bson_error_t why = {0};
  bool ok = mongoc_collection_delete_one(coll, filter, NULL, &reply, &why);
  int64_t deleted = doc_number(&reply, "deletedCount");
  (void)outcome_of(&w->worker, "delete", ok, true, &why);
  place_set places = whereabouts(&d->where, &w->office->changes, from);
  if (ok && deleted == 0 && places == 1 << name) tell(w, d, "a delete found nothing", places);
  if (ok && deleted) d->where.places = 1 << GONE;
  if (!ok) d->where.places |= 1 << GONE;
  bson_destroy(&reply);
  bson_destroy(filter);
}

static void look_for(struct writer *w, mongoc_collection_t *coll, int name, struct document *d) {
  int64_t from = now_ns();
  bson_t *doc = NULL;
  bson_error_t why = {0};
  bson_t *filter = json("{'_id':{'$numberLong':'%lld'}}", (long long)d->id),
         *opts = json("{'maxTimeMS':%d}", MAX_TIME_MS);
  mongoc_cursor_t *cursor = mongoc_collection_find_with_opts(coll, filter, opts, NULL);
  const bson_t *found;
  if (mongoc_cursor_next(cursor, &found)) doc = bson_copy(found);
  bool ok = !mongoc_cursor_error(cursor, &why);
  (void)outcome_of(&w->worker, "look for", ok, false, &why);
  place_set places = whereabouts(&d->where, &w->office->changes, from);
  if (ok && !doc && places == 1 << name) tell(w, d, "a read found nothing", places);
  if (ok && doc && !(places & 1 << name)) tell(w, d, "a read found what cannot be there", places);
  if (doc) bson_destroy(doc);
  mongoc_cursor_destroy(cursor);
  bson_destroy(filter);
  bson_destroy(opts);
}

static void writer_turn(struct writer *w) {
  struct rng *rng = &w->worker.rng;
  int name = rng_below(rng, NAMES), what = rng_below(rng, 100);
  mongoc_collection_t *coll = mongoc_client_get_collection(w->worker.client, database_of(name), collection_named(name));
  struct document *d = w->n ? &w->documents[rng_below(rng, (int)w->n)] : NULL;
  if (d && rng_chance(rng, 97)) { // where there is something: names are free for a while after a drop
    place_set places = whereabouts(&d->where, &w->office->changes, now_ns());
    for (int i = 0; i < NAMES; i++) {
      if (!(places & 1 << i)) continue;
      name = i;
      mongoc_collection_destroy(coll);
      coll = mongoc_client_get_collection(w->worker.client, database_of(name), collection_named(name));
      break;
    }
  }
  if (!d || what < 50)
    insert(w, coll, name);
  else if (what < 75)
    count_one(w, coll, name, d);
  else if (what < 78)
    count_all(w, coll, name);
  else if (what < 88)
    delete_one(w, coll, name, d);
  else
    look_for(w, coll, name, d);
  mongoc_collection_destroy(coll);
}

void *writer_run(void *arg) {
  struct writer *w = arg;
  while (goes_on(w->office)) {
    writer_turn(w);
    rounds_pause(PAUSE_MS);
  }
  return NULL;
}

// --- the check ---

struct sighting {
  int64_t n; // the counter
  place_set places;
  int times; // in all collections
};

struct look {
  struct office *office;
  struct map *seen; // id -> struct sighting
  int name;
  int64_t found;
};

static void see(struct look *l, const bson_t *doc) {
  int64_t id = doc_number(doc, "_id");
  struct sighting *s = map_get(l->seen, &id, sizeof id);
  if (!s) {
    s = calloc(1, sizeof *s);
    if (!s) abort();
    (void)map_put(l->seen, &id, sizeof id, s);
  }
  s->n = doc_number(doc, "n");
  s->places |= (place_set)(1 << l->name);
  s->times++;
  l->found++;
}

// Reads a collection whole; `hint` JSON or "". false: an error, which is told.
static bool scan(struct office *o, mongoc_client_t *c, int name, const char *hint,
                 void (*fn)(struct look *l, const bson_t *doc), struct look *l) {
  mongoc_collection_t *coll = mongoc_client_get_collection(c, database_of(name), collection_named(name));
  bson_t *opts = json("{%s}", hint), all = BSON_INITIALIZER;
  mongoc_cursor_t *cursor = mongoc_collection_find_with_opts(coll, &all, opts, NULL);
  const bson_t *doc;
  bson_error_t why = {0};
  while (mongoc_cursor_next(cursor, &doc)) fn(l, doc);
  bool ok = !mongoc_cursor_error(cursor, &why);
  if (!ok)
    report_violation(&o->run.report, "%s.%s cannot be read %s: %s", database_of(name), collection_named(name), hint,
                     why.message);
  mongoc_cursor_destroy(cursor);
  bson_destroy(opts);
  mongoc_collection_destroy(coll);
  return ok;
}

static void only_count(struct look *l, const bson_t *doc) {
  l->found++;
}

// Every index, the count, and the other router agree with the scan.
static void check_ways(struct office *o, mongoc_client_t *c, mongoc_client_t *other, int name, int64_t found) {
  bson_t reply, indexes;
  bson_iter_t it, cursor, batch;
  if (command(c, database_of(name), &reply, "{'listIndexes':'%s'}", collection_named(name)) &&
      bson_iter_init(&it, &reply) && bson_iter_find_descendant(&it, "cursor.firstBatch", &cursor) &&
      bson_iter_recurse(&cursor, &batch)) {
    while (bson_iter_next(&batch)) {
      uint32_t len;
      const uint8_t *data;
      bson_iter_t field;
      bson_iter_document(&batch, &len, &data);
      if (!bson_init_static(&indexes, data, len) || !bson_iter_init_find(&field, &indexes, "name")) continue;
      char hint[200];
      (void)snprintf(hint, sizeof hint, "'hint':'%s'", bson_iter_utf8(&field, NULL));
      struct look l = {.office = o, .name = name};
      if (scan(o, c, name, hint, only_count, &l) && l.found != found)
        report_violation(&o->run.report, "%s.%s: %lld documents by %s, %lld by a scan", database_of(name),
                         collection_named(name), (long long)l.found, hint, (long long)found);
    }
  }
  bson_destroy(&reply);
  struct look l = {.office = o, .name = name};
  if (scan(o, other, name, "", only_count, &l) && l.found != found)
    report_violation(&o->run.report, "%s.%s: %lld documents through the other router, %lld through one",
                     database_of(name), collection_named(name), (long long)l.found, (long long)found);
  int64_t counted = count_documents(c, database_of(name), collection_named(name), "{}");
  if (counted != found)
    report_violation(&o->run.report, "%s.%s: %lld documents counted, %lld by a scan", database_of(name),
                     collection_named(name), (long long)counted, (long long)found);
}

// What was found is what the next checks begin with; what is gone is forgotten.
static void check_writer(struct writer *w, struct map *seen) {
  size_t kept = 0;
  for (size_t i = 0; i < w->n; i++) {
    struct document *d = &w->documents[i];
    place_set places = whereabouts(&d->where, &w->office->changes, now_ns());
    struct sighting *s = map_remove(seen, &d->id, sizeof d->id);
    if (!s) {
      if (!(places & 1 << GONE)) tell(w, d, "lost", places);
      continue;
    }
    if (s->times > 1) tell(w, d, "there more than once", places);
    if (!(places & s->places)) tell(w, d, "back from where it was gone", places);
    if (s->n < d->least || s->n > d->most) {
      report_violation(&w->office->run.report, "document %lld was counted %lld times, from %lld to %lld are right",
                       (long long)d->id, (long long)s->n, (long long)d->least, (long long)d->most);
    }
    d->least = d->most = s->n;
    d->where.places = s->places;
    w->documents[kept++] = *d;
    free(s);
  }
  w->n = kept;
}

static bool tell_stranger(void *ctx, const void *key, size_t len, void *value) {
  struct office *o = ctx;
  int64_t id;
  memcpy(&id, key, sizeof id);
  report_violation(&o->run.report, "document %lld is back, though it was gone at an earlier check", (long long)id);
  free(value);
  return true;
}

void documents_check(struct office *o) {
  struct look l = {.office = o, .seen = map_new()};
  mongoc_client_t *c = fleet_router_client(&o->run.fleet, 1), *other = fleet_router_client(&o->run.fleet, 2);
  bool all = true;
  for (l.name = 0; l.name < NAMES; l.name++) {
    l.found = 0;
    all = scan(o, c, l.name, "", see, &l) && all;
    check_ways(o, c, other, l.name, l.found);
  }
  for (int i = 0; all && i < WRITERS; i++) check_writer(&o->writers[i], l.seen);
  if (all) map_each(l.seen, tell_stranger, o);
  map_free(l.seen, all ? NULL : free);
  mongoc_client_destroy(c);
  mongoc_client_destroy(other);
}
