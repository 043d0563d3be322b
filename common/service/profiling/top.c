#include "common/service/profiling/top.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"

enum use { USE_TOTAL, USE_READ, USE_WRITE, USE_QUERIES, USE_GETMORE, USE_INSERT, USE_UPDATE, USE_REMOVE, USE_COMMANDS };
enum { USES = 9, FIRST_CLEANING = 1000 };

static const char *const names[USES] = {"total",  "readLock", "writeLock", "queries", "getmore",
                                        "insert", "update",   "remove",    "commands"};

struct usage {
  int64_t micros[USES], count[USES];
};

struct top {
  bool (*exists)(void *ctx, const char *ns);
  void *ctx;
  struct map *by_ns; // struct usage *
  size_t clean_at;   // when the map reaches this size, the entries of dropped collections are removed
};

struct top *top_new(bool (*exists)(void *ctx, const char *ns), void *ctx) {
  struct top *t = object_new(sizeof *t);
  *t = (struct top){.exists = exists, .ctx = ctx, .by_ns = map_new(), .clean_at = FIRST_CLEANING};
  return t;
}

void top_free(struct top *t) {
  if (!t) return;
  map_free(t->by_ns, free);
  free(t);
}

static bool forget_dropped(void *ctx, const void *key, size_t len, void *value) {
  struct top *t = ctx;
  char ns[512];
  (void)snprintf(ns, sizeof ns, "%.*s", (int)len, (const char *)key);
  if (!t->exists(t->ctx, ns)) free(map_remove(t->by_ns, key, len));
  return true;
}

static enum use use_of(const struct request *r) {
  static const enum use uses[] = {[COUNTER_COMMAND] = USE_COMMANDS, [COUNTER_QUERY] = USE_QUERIES,
                                  [COUNTER_GETMORE] = USE_GETMORE,  [COUNTER_INSERT] = USE_INSERT,
                                  [COUNTER_UPDATE] = USE_UPDATE,    [COUNTER_DELETE] = USE_REMOVE};
  return uses[command_counter(r->command)];
}

void top_count(struct top *t, const struct request *r, int64_t micros) {
  // A getMore names its collection in this field.
  const char *more = r->coll || !r->db ? NULL : doc_str(r->body, "collection", NULL);
  const char *ns = r->coll ? r->ns : more ? arena_printf(r->op->arena, "%s.%s", r->db, more) : NULL;
  if (!ns || !t->exists(t->ctx, ns)) return;
  struct usage *u = map_gets(t->by_ns, ns);
  if (!u) {
    if (map_count(t->by_ns) >= t->clean_at) {
      map_each(t->by_ns, forget_dropped, t);
      t->clean_at = 2 * map_count(t->by_ns) + FIRST_CLEANING;
    }
    u = object_new(sizeof *u);
    (void)map_puts(t->by_ns, ns, u);
  }
  enum use counted[] = {USE_TOTAL, r->command->flags & CMD_WRITE ? USE_WRITE : USE_READ, use_of(r)};
  for (size_t i = 0; i < sizeof counted / sizeof *counted; i++) {
    u->micros[counted[i]] += micros;
    u->count[counted[i]]++;
  }
}

static bool append_usage(void *ctx, const void *key, size_t len, void *value) {
  const struct usage *u = value;
  bson_t doc;
  bson_append_document_begin(ctx, key, (int)len, &doc);
  for (int i = 0; i < USES; i++) {
    bson_t *one = DOC_BEGIN(&doc, names[i]);
    doc_append_num(one, "time", u->micros[i]);
    doc_append_num(one, "count", u->count[i]);
    bson_append_document_end(&doc, one);
  }
  bson_append_document_end(ctx, &doc);
  return true;
}

void top_append(struct top *t, bson_t *reply) {
  map_each(t->by_ns, forget_dropped, t);
  bson_t *totals = DOC_BEGIN(reply, "totals");
  BSON_APPEND_UTF8(totals, "note", "all times in microseconds");
  map_each(t->by_ns, append_usage, totals);
  bson_append_document_end(reply, totals);
}
