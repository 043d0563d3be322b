// Deletes the excess of a capped collection in slices. See capped_trim.h.
#include "common/node/crud/capped_trim.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/trace.h"
#include "common/node/catalog/ddl.h"
#include "common/node/crud/capped.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/repl/writes/operations.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/version.h"
#include "common/store/reads/scan.h"

#define TRIMS_NS "config.system.capped_evictions"

enum { SLICE = 500, SLICE_BYTES = 256 << 10 };

struct trim {
  struct node *node;
  uint8_t id[16], uuid[16]; // of the row and of the collection
  int users;                // the job and its caller
  bool ended;
  uint64_t event_time; // of its last deletion, or 0
  struct event changed;
};

// Checks the placement that the shard knows now, as a request without a router does. A member outside a cluster rejects
// versions.
[[nodiscard]] static bool enter(struct ddl *d, const char *ns, struct error *err) {
  struct arena *a = d->op->arena;
  bson_t *body = arena_bson(a);
  struct request r = {.op = d->op, .daemon = d->node, .body = body, .db = namespace_database(a, ns), .ns = ns};
  struct chunk_version any = chunk_version_ignored();
  chunk_version_append(body, "shardVersion", &any);
  r.has_shard_version = node_cluster_role(d->node, a) && doc_doc(body, "shardVersion", &r.shard_version);
  return node_enter(&r, a, ns, true, &d->access, err);
}

// Adds the deletion of a slice of documents. The caller holds the namespace's exclusive lock.
static void add_deletions(struct arena *a, struct write *w, struct collection *c) {
  struct capped_limits most;
  struct collection_stats rest;
  struct scan_row row;
  struct error ended;
  size_t n = 0, bytes = 0;
  if (!capped_limits(c, &most)) return;
  collection_stats(c, &rest);
  struct scan *s = scan_open(a, c, &(struct scan_spec){.by_order = true});
  while (n < SLICE && bytes < SLICE_BYTES && rest.count > 1 &&
         (rest.count > most.documents || rest.bytes > most.bytes) && scan_next(s, &row, &ended)) {
    const bson_t *doc = scan_document(s, &row);
    if (!doc) continue;
    struct change_list *l = write_changes(w);
    write_begin_operation(w);
    change_remove(l, c, (struct document_place){row.file, row.rid}, doc);
    rest.count--;
    rest.bytes -= doc->len;
    bytes += doc->len;
    n++;
  }
  scan_close(s);
}

// The exclusive lock has waited for the entry with the job's row, so the row is either stored or lost.
static bool is_due(const struct trim *t, const struct ddl *d) {
  const struct access *x = d->access;
  bson_value_t id = value_uuid(t->id);
  const bson_t *row;
  return local_find_id(t->node, d->op->arena, TRIMS_NS, &id, &row) &&
         (!x->owner_map || chunk_map_shard_count(x->owner_map, x->shard));
}

[[nodiscard]] static bool delete_slice(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct trim *t = ctx;
  struct ddl d = {.op = op, .node = t->node};
  struct collection *c = store_collection_by_uuid(t->node->store, t->uuid);
  *more = c != NULL;
  if (!c) return true;
  const char *ns = arena_strdup(op->arena, c->ns);
  struct write *w = write_begin(op, t->node->repl);
  if (!write_admit_batch(op, t->node->repl, (struct batch_kind){.is_bulk = true, .only_deletes = true}, err) ||
      !enter(&d, ns, err))
    return false;
  if (!ddl_lock(&d, w, ns, err)) return err->code == ERR_StaleConfig && op_yield(op, err);
  c = store_collection(t->node->store, ns);
  if (!c || memcmp(c->uuid, t->uuid, sizeof t->uuid) != 0) return true; // the next slice looks for its new name
  if (is_due(t, &d)) add_deletions(op->arena, w, c);
  *more = !write_is_empty(w);
  if (*more && !ddl_commit(&d, w, err)) return false;
  t->event_time = operation_event_time(op);
  return true;
}

static void run(struct operation *op, void *arg) {
  struct trim *t = arg;
  struct error err = {0};
  bson_value_t id = value_uuid(t->id);
  bool ok = op_in_batches(op, delete_slice, t, &err) && local_delete_now(op, t->node, TRIMS_NS, &id, &err);
  if (!ok && !error_is_interruption(err.code) && !error_is_not_primary(err.code))
    log_warn("STORAGE", "Failed to evict documents from a capped collection; retrying at its next insert", "error:e",
             &err);
  t->ended = true;
  event_signal(&t->changed);
  trim_release(t);
}

static struct trim *start_job(struct node *n, const bson_t *row) {
  struct trim *t = object_new(sizeof *t);
  *t = (struct trim){.node = n, .users = 2};
  (void)doc_uuid(row, "_id", t->id);
  (void)doc_uuid(row, "collection", t->uuid);
  node_background(n, "evict from a capped collection", run, t);
  return t;
}

struct trim *trim_start(struct node *n, struct write *w, const struct collection *c) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *row = arena_bson(a);
  uint8_t id[16];
  struct error ignored; // without the row, the evictions are left to the next insert
  uuid_new(id);
  doc_append_uuid(row, "_id", id);
  doc_append_uuid(row, "collection", c->uuid);
  write_extend_entry(w);
  (void)local_put(n, w, TRIMS_NS, row, &ignored);
  return start_job(n, row);
}

void trims_resume(struct node *n) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t **rows;
  size_t count = local_find(n, a, TRIMS_NS, arena_bson(a), NULL, 0, &rows);
  for (size_t i = 0; i < count; i++) trim_release(start_job(n, rows[i]));
}

void trim_await(struct operation *op, struct trim *t) {
  WAITING(op, work, "the eviction of documents from a capped collection");
  while (!t->ended && event_wait(op, &t->changed, NULL)) continue;
  operation_note_event(op, t->event_time);
}

void trim_release(struct trim *t) {
  if (t && !--t->users) free(t);
}
