// The cache of prepare records. See prepared_set.h.
#include "common/node/transactions/prepared_set.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/node/transactions/prepared.h"
#include "common/node/transactions/prepared_parts.h"
#include "common/store/change_reader.h"

struct cached {
  struct prepared prepared; // first, so that a pointer to it is a pointer to the whole
  struct arena *arena;      // holds this structure and the record
  struct map *documents;    // the set of struct document_name; NULL until prepared_changes() needs it
  size_t refs;
  uint64_t last_seen; // the refresh_count of the last refresh that found the record
};

struct prepared_set {
  struct node *node;
  struct map *by_record; // record id and _id key -> struct cached
  uint64_t refresh_count;
  size_t count; // the number of records at the last refresh
  bool stale;   // records were added or removed since the last refresh
  struct event changed;
};

static void release(void *arg) {
  struct cached *c = arg;
  if (--c->refs) return;
  map_free(c->documents, NULL);
  arena_free(c->arena);
}

struct prepared_set *prepared_set_new(struct node *n) {
  struct prepared_set *s = object_new(sizeof *s);
  s->node = n;
  s->by_record = map_new();
  return s;
}

void prepared_set_free(struct prepared_set *s) {
  map_free(s->by_record, release);
  free(s);
}

// --- reading a record ---

struct parser {
  struct arena *arena;
  struct map *names; // collection UUID -> namespace
  struct prepared_change *list;
  size_t n, cap;
};

static bool parse_change(void *ctx, const struct change *c) {
  struct parser *p = ctx;
  const char *ns = c->ns;
  bool put = c->kind == CHANGE_PUT;
  if (ns) (void)map_put(p->names, c->uuid, sizeof c->uuid, (void *)ns);
  if (!change_kind_is_write(c->kind)) return true;
  if (!ns) ns = map_get(p->names, c->uuid, sizeof c->uuid);
  if (!ns) return true; // an internal collection
  p->list = arena_grow(p->arena, p->list, p->n, &p->cap, sizeof *p->list);
  p->list[p->n++] =
      (struct prepared_change){.ns = ns,
                               .collection = arena_memdup(p->arena, c->uuid, sizeof c->uuid),
                               .file = c->file,
                               .rid = c->rid,
                               .after = put ? arena_bson_view(p->arena, bson_get_data(&c->doc), c->doc.len) : NULL,
                               .inserts = put && !c->replaces};
  return true;
}

// Lists the changes that are stored outside the record. Returns false if a part is missing, or if the changes are too
// large to be copied in one step of the event loop.
static bool parse_parts(struct node *n, const struct prepared *p, const bson_t *record, struct parser *parser) {
  int32_t n_parts = (int32_t)doc_i64(record, "parts", 0);
  if (doc_i64(record, "bytes", 0) > tunables.prepared_listed_bytes) return false;
  for (int32_t i = 0; i < n_parts; i++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const bson_t *part = prepared_parts_get(n, a, p->lsid, p->txn_number, i);
    if (!part) return false;
    if (doc_has(part, "c")) changes_each(doc_copy(parser->arena, part), parse_change, parser);
  }
  return true;
}

static struct cached *load(struct node *n, const bson_t *stored) {
  struct arena *a = arena_new();
  struct cached *c = arena_zalloc(a, sizeof *c);
  struct prepared *p = &c->prepared;
  const bson_t *record = doc_copy(a, stored);
  bson_t id, list;
  c->arena = a;
  c->refs = 1;
  if (doc_doc(record, "_id", &id) && doc_uuid(&id, "lsid", p->lsid)) p->txn_number = doc_i64(&id, "txnNumber", 0);
  (void)doc_timestamp(record, "time", &p->time);
  p->coordinator = doc_str(record, "coordinator", "");
  p->namespaces = doc_doc(record, "ns", &list) ? doc_copy(a, &list) : arena_bson(a);
  struct parser parser = {.arena = a, .names = map_new()};
  changes_each(record, parse_change, &parser);
  p->large = !parse_parts(n, p, record, &parser);
  map_free(parser.names, NULL);
  p->changes = parser.list;
  p->n_changes = parser.n;
  return c;
}

// --- following the collection ---

static size_t count_records(const struct prepared_set *s) {
  const struct collection *c = store_collection(s->node->store, PREPARED_NS);
  struct collection_stats stats = {0};
  if (c) collection_stats(c, &stats);
  return (size_t)stats.count;
}

bool prepared_set_any(const struct prepared_set *s) {
  return count_records(s) > 0;
}

static void visit_records(struct prepared_set *s, struct collection *c, bool load_new) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  struct scan *scan = scan_open(a, c, &(struct scan_spec){.index = c->indexes[0]});
  struct scan_row row;
  struct error ignored; // the internal database is always open
  while (scan_next(scan, &row, &ignored)) {
    buf_set(&key, &row.rid, sizeof row.rid);
    buf_add(&key, row.key.data, row.key.len);
    struct cached *found = map_get(s->by_record, key.data, key.len);
    const bson_t *record = found || !load_new ? NULL : scan_document(scan, &row);
    if (record) {
      found = load(s->node, record);
      (void)map_put(s->by_record, key.data, key.len, found);
    }
    if (found) found->last_seen = s->refresh_count;
  }
}

static bool drop_if_ended(void *ctx, const void *key, size_t len, void *value) {
  struct prepared_set *s = ctx;
  struct cached *c = value;
  if (c->last_seen == s->refresh_count) return true;
  c->prepared.ended = true;
  (void)map_remove(s->by_record, key, len);
  release(c);
  return true;
}

// Drops the transactions whose records are gone. If `load_new` is set, also reads the new records.
static void refresh(struct prepared_set *s, bool load_new) {
  struct collection *c = store_collection(s->node->store, PREPARED_NS);
  s->refresh_count++;
  if (c) visit_records(s, c, load_new);
  map_each(s->by_record, drop_if_ended, s);
  s->count = count_records(s);
  s->stale = false;
}

// No entry both adds a record and removes one, so the count shows every change.
void prepared_set_applied(struct prepared_set *s) {
  if (map_count(s->by_record) && !s->stale && count_records(s) != s->count) prepared_set_invalidate(s);
}

void prepared_set_invalidate(struct prepared_set *s) {
  s->stale = true;
  event_signal(&s->changed);
}

void prepared_set_trim(struct prepared_set *s) {
  if (s->stale) refresh(s, false);
}

// --- for operations ---

struct listing {
  struct arena *arena;
  struct prepared **list;
  size_t n;
};

static bool list_one(void *ctx, const void *key, size_t len, void *value) {
  struct listing *l = ctx;
  struct cached *c = value;
  c->refs++;
  arena_on_free(l->arena, release, c);
  l->list[l->n++] = &c->prepared;
  return true;
}

size_t prepared_set_list(struct prepared_set *s, struct arena *a, struct prepared ***out) {
  if (s->stale || map_count(s->by_record) != count_records(s)) refresh(s, true);
  struct listing l = {.arena = a, .list = arena_alloc(a, (map_count(s->by_record) + 1) * sizeof *l.list)};
  map_each(s->by_record, list_one, &l);
  *out = l.list;
  return l.n;
}

struct document_name {
  uint8_t collection[16];
  int64_t rid;
};

static struct document_name name_of(const uint8_t collection[16], int64_t rid) {
  struct document_name name = {.rid = rid};
  memcpy(name.collection, collection, sizeof name.collection);
  return name;
}

bool prepared_changes(struct prepared *p, const uint8_t collection[16], int64_t rid) {
  struct cached *c = (struct cached *)p;
  struct document_name wanted = name_of(collection, rid);
  if (!c->documents) {
    c->documents = map_new();
    for (size_t i = 0; i < p->n_changes; i++) {
      struct document_name name = name_of(p->changes[i].collection, p->changes[i].rid);
      (void)map_put(c->documents, &name, sizeof name, c);
    }
  }
  return map_get(c->documents, &wanted, sizeof wanted) != NULL;
}

bool prepared_set_await(struct operation *op, struct prepared_set *s, const struct prepared *p, int64_t ms,
                        struct error *err) {
  int64_t until = loop_now_ms(op->loop) + ms;
  for (bool timed_out = false; !timed_out;) {
    prepared_set_trim(s);
    if (p->ended) return true;
    int64_t left = ms < 0 ? INT64_MAX : until - loop_now_ms(op->loop);
    if (!event_wait_for(op, &s->changed, left > 0 ? left : 0, &timed_out, err) && !timed_out) return false;
  }
  return true;
}
