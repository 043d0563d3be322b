// Builds indexes over documents that exist already, in slices that the primary paces.
//
// A build begins with a log entry that declares the index, and every later write maintains it. The build then adds the
// existing documents file by file, with one log entry for each slice of record ids. Adding a document's keys again has
// no effect, so a new primary may start from the beginning.
// If a slice meets a duplicate key in a unique index, the store records that, and the index is removed again. When all
// files are done, the index is declared ready, and reads begin to use it.
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/map.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/trace.h"
#include "common/net/loop/work.h"
#include "common/node/catalog/ddl.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/crud/write_batch.h"
#include "common/node/internal.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/query/index/index_form.h"
#include "common/store/lookahead.h"
#include "common/store/tables/build_progress.h"
#include "common/store/reads/scan.h"
#include "proto/reply.h"

enum {
  RETRY_MS = 1000,     // the pause between attempts after an error that the documents did not cause
  SLICES_AT_ONCE = 10, // These slices share one sync of the log, but a write may have to wait for all of them.
};

struct build_key {
  uint8_t uuid[16];
  uint32_t id;
};

struct index_build {
  struct node *node;
  struct build_key key;
  struct arena *arena; // holds the error's extra fields
  struct error err;
  bool done;
  bool incomplete; // the last step found a file that needs another slice
  bool conflicts;  // see index_build_set_conflicts()
  size_t waiters;
};

static void free_build(struct index_build *b) {
  arena_free(b->arena);
  free(b);
}

// Returns the current version of the collection and sets *index. Returns NULL if either has been dropped.
static struct collection *build_target(const struct index_build *b, const struct index **index) {
  struct collection *c = store_collection_by_uuid(b->node->store, b->key.uuid);
  *index = NULL;
  for (size_t i = 0; c && i < c->n_indexes; i++) {
    if (c->indexes[i]->id == b->key.id) *index = c->indexes[i];
  }
  return *index ? c : NULL;
}

[[nodiscard]] static bool report_duplicate(struct index_build *b, uint32_t file, int64_t rid, struct error *err) {
  const struct index *i;
  struct collection *c = build_target(b, &i);
  const bson_t *doc;
  struct index_keys keys;
  if (c && store_find_rid(c, b->arena, file, rid, &doc) &&
      index_form_unfiltered_keys(b->arena, i->form, doc, INDEX_KEYS_MAX_BYTES, &keys) && keys.n) {
    return duplicate_error(err, b->arena, c->ns, i, doc, keys.keys[0]);
  }
  return error_set(err, ERR_DuplicateKey, "E11000 duplicate key error collection: %s index: %s",
                   c ? c->ns : "(dropped)", c ? i->name : "(dropped)");
}

[[nodiscard]] static bool report_failure(struct index_build *b, int32_t code, struct error *err) {
  const struct index *i;
  struct collection *c = build_target(b, &i);
  return error_set(err, code, "Index build failed: a document of %s cannot have a key in an index over %s%s",
                   c ? c->ns : "(dropped)", c ? doc_text(b->arena, i->key) : "(dropped)",
                   code == ERR_CannotIndexParallelArrays ? ": it has arrays in two of the fields"
                   : code == INDEX_AMBIGUOUS             ? ": an array has the position and documents with that name"
                   : code == ERR_CannotBuildIndexKeys
                       ? ": its keys are too many or too large, or the partial filter fails on it"
                   : code == INDEX_HASHED_ARRAY ? ": hashed indexes do not support arrays"
                                                : "");
}

struct round {
  int64_t starts[SLICES_AT_ONCE];
  int32_t rids[SLICES_AT_ONCE]; // the number of record ids in each slice; 0 writes the buffered rows
  size_t n;
  int64_t end; // the last record id that the round reads, or INT64_MAX if it reaches the end of the file
};

static struct round next_round(const struct range_file *f, const struct build_progress *p) {
  struct round r = {.end = p->up_to};
  for (bool more = true; more && r.n < SLICES_AT_ONCE; r.n++) {
    r.starts[r.n] = r.end;
    if (p->rows_to_write) {
      more = (r.n + 1) * BUILD_WRITE_ROWS < p->rows_to_write;
      continue;
    }
    r.rids[r.n] = (int32_t)tunables.build_slice_rids;
    more = build_slice_end(f, &r.rids[r.n], &r.end);
    if (!more) r.end = INT64_MAX;
  }
  return r;
}

// Proposes the slices and waits until they are applied.
[[nodiscard]] static bool build_slices(struct operation *op, struct index_build *b, uint32_t file,
                                       const struct round *r, struct error *err) {
  struct write *w = write_begin(op, b->node->repl);
  for (size_t k = 0; k < r->n; k++) {
    change_index_build(write_changes(w), b->key.uuid, b->key.id, file, r->starts[k], r->rids[k]);
    if (!write_propose(w, err)) return false;
  }
  return write_commit(op, w, err);
}

[[nodiscard]] static bool build_file(struct operation *op, struct index_build *b, uint32_t file, struct error *err) {
  int64_t decided = 0; // the last record id for which a slow partial filter has been evaluated
  for (bool first = true;;) {
    const struct index *i;
    arena_reset(op->arena);
    struct collection *c = build_target(b, &i);
    if (!c)
      return error_set(err, ERR_IndexBuildAborted, "Index build aborted: the index or its collection was dropped");
    const struct range_file *f = collection_file(c, file);
    const struct build_progress *p = f ? build_progress_of(f, i->id) : NULL;
    if (!p) return true; // the file has been removed with its documents
    if (p->failed) return report_failure(b, p->failed, err);
    if (p->duplicate) return report_duplicate(b, file, p->duplicate_rid, err);
    // A finished file still gets one more slice, which tells a new primary of duplicates that have appeared since.
    if (p->done && !first) return true;
    struct round r = next_round(f, p);
    int64_t end = i->form->regex_filter ? r.end : 0;
    if (end > decided) { // Otherwise the applier would evaluate the filter, and all writes would wait for it.
      if (!lookahead_build(b->node->store, file, i->id, BSON_MAX(decided, p->up_to), end, work_yielding(op), err))
        return false;
      decided = end;
      continue;
    }
    if (!build_slices(op, b, file, &r, err)) return false;
    first = false;
  }
}

[[nodiscard]] static bool build_all(struct operation *op, struct index_build *b, struct error *err) {
  const struct index *i;
  struct collection *c = build_target(b, &i);
  if (!c) return error_set(err, ERR_IndexBuildAborted, "Index build aborted: the index or its collection was dropped");
  size_t n = c->n_files;
  uint32_t *files = arena_alloc(b->arena, (n + 1) * sizeof *files);
  for (size_t k = 0; k < n; k++) files[k] = c->files[k]->id;
  for (size_t k = 0; k < n; k++) {
    if (!build_file(op, b, files[k], err)) return false;
  }
  return true;
}

// Computes the key under which the error of a failed build is recorded, like the reply of a DDL command
// (ddl_retries.h).
static void refusal_key(const struct build_key *of, uint8_t key[16]) {
  memcpy(key, of->uuid, sizeof of->uuid);
  for (size_t i = 0; i < sizeof of->id; i++) key[i] ^= (uint8_t)(of->id >> (8 * i));
}

static void note_refusal(struct arena *a, const struct index_build *b, struct write *w, const struct error *why) {
  bson_t *reply = arena_bson(a);
  struct error ignored; // without the record, a later request reports only that the build was aborted
  uint8_t key[16];
  refusal_key(&b->key, key);
  reply_error(reply, why);
  (void)done_add(b->node, a, w, key, reply, &ignored);
}

[[nodiscard]] static bool tell_why_gone(struct arena *a, const struct index_build *b, struct error *err) {
  bson_t *asked = arena_bson(a), *reply = arena_bson(a);
  uint8_t key[16];
  refusal_key(&b->key, key);
  doc_append_uuid(asked, "clientOperationKey", key);
  if (done_before(b->node, a, asked, reply)) return reply_check(reply, a, err);
  return error_set(err, ERR_IndexBuildAborted, "Index build aborted: the index or its collection was dropped");
}

static bool is_complete(const struct collection *c, const struct index *i) {
  for (size_t k = 0; k < c->n_files; k++)
    if (build_needs_slice(c->files[k], i->id)) return false;
  return true;
}

// Writes the build's last entry. It marks the index as ready if `refusal` is NULL, and removes the index otherwise.
[[nodiscard]] static bool conclude(struct operation *op, struct index_build *b, const struct error *refusal,
                                   struct error *err) {
  bool ready = !refusal;
  struct write *w = write_begin(op, b->node->repl);
  const struct index *i;
  struct collection *c = build_target(b, &i);
  if (!c) return true;
  const char *ns = arena_strdup(op->arena, c->ns), *name = arena_strdup(op->arena, i->name);
  if (b->conflicts && !catalog_await_transactions(op, b->node, ns, err)) return false;
  if (!write_await_namespace(op, w, ns, true, err)) return false;
  c = build_target(b, &i);
  // Writes and transactions that ended during the wait may have added duplicates, and a migration may have added a file.
  b->incomplete = c && ready && !is_complete(c, i);
  if (!c || b->incomplete) {
    write_abandon(w);
    return true;
  }
  write_atomic(w);
  if (ready) {
    change_index_ready(write_changes(w), c->uuid, i->id);
  } else {
    change_unindex(write_changes(w), c->uuid, i->id, c->ns, i->name);
    note_refusal(op->arena, b, w, refusal);
  }
  ddl_announce_indexes(op->arena, w, ready ? "createIndexes" : "abortIndexBuild", c, &i->spec, 1);
  if (b->conflicts) catalog_note_change(b->node, c);
  if (!write_commit(op, w, err)) return false;
  log_info("INDEX", ready ? "Index build done" : "Index build failed, the index is removed", "namespace:s index:s", ns,
           name);
  return true;
}

static bool refused_by_documents(int32_t code) {
  return code == ERR_DuplicateKey || index_form_refuses_with(code);
}

// Returns whether the index is ready or gone. Sets *err if it is not ready.
[[nodiscard]] static bool attempt_build(struct operation *op, struct index_build *b, struct error *err) {
  struct error ignored;
  do {
    b->incomplete = false;
    if (!build_all(op, b, err))
      return refused_by_documents(err->code) ? conclude(op, b, err, &ignored) : err->code == ERR_IndexBuildAborted;
    if (!conclude(op, b, NULL, err)) return false;
  } while (b->incomplete);
  *err = (struct error){0};
  return true;
}

static void run_build(struct operation *op, void *arg) {
  struct index_build *b = arg;
  struct node *n = b->node;
  struct error err = {0};
  bool concluded = attempt_build(op, b, &err);
  error_copy(&b->err, &err, b->arena);
  recent_put(&n->own->built, b->key.uuid, b->key.id, operation_event_time(op));
  b->done = true;
  map_remove(n->own->builds, &b->key, sizeof b->key);
  event_signal(&n->own->builds_changed);
  if (!b->waiters) free_build(b);
  // Only an error in the documents aborts a build, so any other failure is retried here. If this member is still
  // primary, no successor would resume the build.
  if (!concluded && op_sleep(op, RETRY_MS, NULL) && repl_in_office(n->repl)) index_builds_resume(n);
}

struct index_build *index_build_start(struct node *n, const struct collection *c, uint32_t index_id) {
  struct build_key key;
  memset(&key, 0, sizeof key);
  memcpy(key.uuid, c->uuid, sizeof key.uuid);
  key.id = index_id;
  struct index_build *b = map_get(n->own->builds, &key, sizeof key);
  if (b) return b;
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (c->indexes[i]->id != index_id || c->indexes[i]->ready) continue;
    b = object_new(sizeof *b);
    b->node = n;
    b->key = key;
    b->arena = arena_new();
    map_put(n->own->builds, &key, sizeof key, b);
    node_background(n, "index build", run_build, b);
    return b;
  }
  return NULL; // the index is ready or does not exist
}

void index_build_set_conflicts(struct index_build *b) {
  b->conflicts = true;
}

bool index_build_wait(struct operation *op, struct index_build *b, struct error *err) {
  struct event *changed = &b->node->own->builds_changed;
  bool ok = true;
  b->waiters++;
  WAITING(op, work, "{detail}", .detail = "the index build");
  while (ok && !b->done) ok = event_wait(op, changed, err);
  b->waiters--;
  if (!b->done) return false; // the waiter was interrupted, and the build continues
  if (ok && b->err.code) {
    error_copy(err, &b->err, op->arena);
    ok = false;
  }
  if (!b->waiters) free_build(b);
  return ok;
}

bool index_builds_follow(struct operation *op, struct node *n, const bson_t *builds, struct error *err) {
  for (bson_iter_t it = doc_iter(builds); bson_iter_next(&it);) {
    struct index_build wanted = {.node = n, .key.id = (uint32_t)strtoul(bson_iter_key(&it), NULL, 10)};
    const struct index *i;
    (void)doc_uuid(builds, bson_iter_key(&it), wanted.key.uuid);
    const struct collection *c = build_target(&wanted, &i);
    if (!c) return tell_why_gone(op->arena, &wanted, err);
    struct index_build *b = index_build_start(n, c, i->id);
    if (b && !index_build_wait(op, b, err)) return false;
    // The time is unknown if an earlier primary has finished the build.
    uint64_t ready_at = recent_get(&n->own->built, wanted.key.uuid, wanted.key.id);
    operation_note_event(op, ready_at ? ready_at : repl_last_applied(n->repl).ts);
  }
  return true;
}

static const struct index *first_unready(const struct collection *c) {
  for (size_t i = 0; c && i < c->n_indexes; i++)
    if (!c->indexes[i]->ready) return c->indexes[i];
  return NULL;
}

bool index_is_being_built(const struct collection *c) {
  return first_unready(c) != NULL;
}

bool index_builds_await(struct operation *op, struct node *n, const uint8_t uuid[16], struct error *err) {
  for (;;) {
    const struct collection *c = store_collection_by_uuid(n->store, uuid);
    const struct index *i = first_unready(c);
    if (!i) return true;
    struct index_build *b = index_build_start(n, c, i->id);
    struct error why = {0};
    // The index is ready or has been removed.
    if (index_build_wait(op, b, &why) || refused_by_documents(why.code)) continue;
    *err = why;
    return false;
  }
}

static bool resume_one(void *ctx, struct collection *c) {
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (!c->indexes[i]->ready) index_build_start(ctx, c, c->indexes[i]->id);
  }
  return true;
}

void index_builds_resume(struct node *n) {
  store_each_collection(n->store, resume_one, n);
}
