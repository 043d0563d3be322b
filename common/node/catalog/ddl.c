// Creating, dropping and renaming collections. See ddl.h.
#include "common/node/catalog/ddl.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/concern_state.h"
#include "common/node/catalog/database_case.h"
#include "common/node/catalog/ddl_evaluate.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/catalog/rename_condition.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/concern_limit.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/service/profiling/profile.h"
#include "common/service/profiling/profiler.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/catalog/views.h"
#include "common/node/internal.h"
#include "common/repl/writes/operations.h"
#include "common/service/requests/oplog_operation.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/successor.h"

bool ddl_begin(struct ddl *d, struct request *r, const char *ns, struct error *err) {
  *d = (struct ddl){.op = r->op, .node = request_node(r), .command = r->body};
  return node_writable_namespace(r, ns, err) && node_enter(r, r->op->arena, ns, true, &d->access, err) &&
         expected_uuid_check_request(r, ns, err);
}

[[nodiscard]] static bool check_uuid(const struct ddl *d, const char *field, const char *ns, struct error *err) {
  const struct collection *c = store_collection(d->node->store, ns);
  return !d->command ||
         expected_uuid_check(d->op->arena, d->node->store, d->command, field, ns, c ? c->uuid : NULL, err);
}

bool ddl_may_act(struct ddl *d, struct error *err) {
  if (!repl_in_office(d->node->repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  return !d->access ||
         (node_still(d->node, d->access, true, err) && check_uuid(d, COLLECTION_UUID, d->access->ns, err));
}

[[nodiscard]] static bool await_transactions(const struct ddl *d, const char *ns, struct error *err) {
  return d->is_creation || !catalog_change_conflicts(d->command) || catalog_await_transactions(d->op, d->node, ns, err);
}

[[nodiscard]] static bool lock(struct ddl *d, struct write *w, const char *ns, bool exclusive, struct error *err) {
  if (exclusive && !await_transactions(d, ns, err)) return false;
  write_atomic(w);
  if (d->quiet) write_of_move(w);
  if (!write_await_namespace(d->op, w, ns, exclusive, err)) return false;
  if (ddl_may_act(d, err)) return true;
  write_abandon(w);
  return false;
}

bool ddl_lock(struct ddl *d, struct write *w, const char *ns, struct error *err) {
  return lock(d, w, ns, true, err);
}

bool ddl_evaluate(struct ddl *d, struct write *w, const char *ns, ddl_evaluation *evaluate, void *ctx,
                  struct error *err) {
  for (bool exclusive = !d->command;; exclusive = true) {
    if (!lock(d, w, ns, exclusive, err)) return false;
    enum ddl_effect effect = evaluate(d, w, ctx, err);
    if (effect == DDL_COMPATIBLE || (effect == DDL_EXCLUSIVE && exclusive)) return true;
    write_abandon(w);
    if (effect == DDL_FAILS) return false;
  }
}

bool ddl_check_no_build(const struct ddl *d, const struct collection *c, struct error *err) {
  if (!catalog_change_conflicts(d->command) || (d->access && d->access->owner_map)) return true;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (!c->indexes[i]->ready)
      return error_set(err, ERR_BackgroundOperationInProgressForNamespace,
                       "The index %s of %s is being built. Repeat this command when it is ready", c->indexes[i]->name,
                       c->ns);
  return true;
}

bool ddl_was_done(struct ddl *d, const bson_t **reply) {
  bson_t *answer = arena_bson(d->op->arena);
  *reply = answer;
  return d->command && done_before(d->node, d->op->arena, d->command, answer);
}

bool ddl_note_done(struct ddl *d, struct write *w, const bson_t *reply, struct error *err) {
  uint8_t key[16];
  if (!d->command || !done_key(d->command, key) || done_add(d->node, d->op->arena, w, key, reply, err)) return true;
  write_abandon(w);
  return false;
}

bool ddl_commit(struct ddl *d, struct write *w, struct error *err) {
  if (d->may_commit && !d->may_commit(d->op, d->ctx, err)) {
    write_abandon(w);
    return false;
  }
  const struct collection *c = d->access ? ddl_namespace(d->node->store, d->access->ns) : NULL;
  if (c && catalog_change_conflicts(d->command)) catalog_note_change(d->node, c);
  bool router_retries = d->command && doc_has(d->command, "clientOperationKey");
  if (!operation_may_write(d->op, err) ||
      !(d->ends_request ? node_commit_last(d->op, w, router_retries, err) : write_commit(d->op, w, err)))
    return false;
  d->index = write_last_index(w);
  return true;
}

static void log_change(const struct ddl *d, const char *message, const char *ns) {
  if (!operation_concern(d->op)->unconfirmed) log_info("STORAGE", message, "namespace:s", ns);
}

void ddl_announce_indexes(struct arena *a, struct write *w, const char *what, const struct collection *c,
                          const bson_t *const *specs, size_t n) {
  bson_t description, *about = arena_bson(a);
  BSON_APPEND_DOCUMENT_BEGIN(about, "operationDescription", &description);
  struct bson_array list = BSON_ARRAY_BEGIN(&description, "indexes");
  for (size_t i = 0; i < n; i++) bson_array_add(&list, specs[i]);
  bson_array_end(&description, &list);
  bson_append_document_end(about, &description);
  struct change_list *l = write_changes(w);
  write_begin_operation(w);
  change_announce(l, what, c->uuid, c->ns, about);
}

// Normalises the specifications and returns them as [{id, spec}]. The ids start at 1, because the _id index has 0.
[[nodiscard]] static bool number_indexes(struct arena *a, const bson_t *specs, const bson_t **out, struct error *err) {
  struct bson_array list = {.bson = arena_bson(a)};
  *out = list.bson;
  for (bson_iter_t it = doc_iter(specs); bson_iter_next(&it);) {
    const bson_t *spec, *child = iter_child(a, &it);
    if (!strcmp(doc_str(child, "name", ""), "_id_")) continue;
    if (!index_spec_normalise(a, child, &spec, err)) return false;
    bson_t *entry = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_INT32(entry, "id", (int32_t)list.n);
    BSON_APPEND_DOCUMENT(entry, "spec", spec);
    bson_array_end_doc(&list, entry);
  }
  return true;
}

struct collection *ddl_namespace(struct store *s, const char *ns) {
  struct collection *c = store_collection(s, ns);
  return c ? c : store_view(s, ns);
}

// A daemon's own step has no command. It follows the config server, which has checked the name.
[[nodiscard]] static bool check_case(const struct ddl *d, const char *ns, struct error *err) {
  return !d->command || database_check_case(d->node, ns, err);
}

[[nodiscard]] static enum ddl_effect effect_of_create(struct ddl *d, struct write *w, void *ns, struct error *err) {
  if (ddl_namespace(d->node->store, ns)) return DDL_COMPATIBLE;
  return check_case(d, ns, err) ? DDL_EXCLUSIVE : DDL_FAILS;
}

// Two clients may choose one UUID for different names, so the UUID is locked like a namespace until the change is applied.
[[nodiscard]] static bool claim_given_uuid(const struct ddl *d, struct write *w, const uint8_t uuid[16],
                                           struct error *err) {
  if (write_lock_namespace(w, aside_namespace(d->op->arena, "local.uuid", uuid), true) &&
      !store_collection_by_uuid(d->node->store, uuid))
    return true;
  write_abandon(w);
  return error_set(err, ERR_ConflictingOperationInProgress, "Another collection has just been given this UUID");
}

bool ddl_create(struct ddl *d, const struct collection_spec *spec, struct error *err) {
  struct arena *a = d->op->arena;
  const bson_t *indexes, *none = arena_bson(a);
  struct write *w = write_begin(d->op, d->node->repl);
  if (!number_indexes(a, spec->indexes, &indexes, err) ||
      !ddl_evaluate(d, w, spec->ns, effect_of_create, (void *)spec->ns, err))
    return false;
  struct collection *there = ddl_namespace(d->node->store, spec->ns);
  if (there) {
    bool same = spec->uuid && !memcmp(there->uuid, spec->uuid, sizeof there->uuid);
    write_abandon(w);
    return same || error_set(err, ERR_NamespaceExists, "Collection %s already exists.", spec->ns);
  }
  bool is_given = spec->uuid && d->command && doc_has(d->command, GIVEN_UUID_FIELD);
  if (is_given && !claim_given_uuid(d, w, spec->uuid, err)) return false;
  bool is_view = spec->options && !collection_kind_traits(collection_kind_of(spec->options))->stored;
  uint8_t uuid[16];
  uuid_new(uuid);
  change_create(write_changes(w), spec->uuid ? spec->uuid : uuid, spec->ns, spec->options ? spec->options : none,
                is_view ? 0 : store_next_file_id(d->node->store), spec->shard_key ? spec->shard_key : none, indexes);
  if (!ddl_commit(d, w, err)) return false;
  log_change(d, is_view ? "View created" : "Collection created", spec->ns);
  return true;
}

struct names {
  struct arena *arena;
  const char *db, **ns;
  size_t n, cap;
};

static bool collect_name(void *ctx, struct collection *c) {
  struct names *l = ctx;
  if (strcmp(c->db, l->db)) return true;
  ARENA_PUSH(l->arena, l->ns, l->n, l->cap, arena_strdup(l->arena, c->ns));
  return true;
}

// Drops system.views, which stands for all views of the database.
[[nodiscard]] static bool drop_views(struct ddl *d, const char *db, bool *existed, int32_t *n_indexes,
                                     struct error *err) {
  struct store *s = d->node->store;
  struct names l = {.arena = d->op->arena, .db = db};
  store_each_collection(s, collect_name, &l);
  size_t n_views = 0;
  for (size_t i = 0; i < l.n; i++) {
    const struct collection *c = store_collection(s, l.ns[i]);
    if (c && c->kind == COLLECTION_TIME_SERIES) // MongoDB defines them in system.views
      return error_set(err, ERR_CommandFailed, "Cannot drop %s.system.views, because %s is a time series collection",
                       db, c->ns);
    if (!c) l.ns[n_views++] = l.ns[i];
  }
  const bson_t *ignored;
  *existed = n_views > 0 && !ddl_was_done(d, &ignored);
  // Only the last drop records that the command is done, so a retry continues with the remaining views.
  struct ddl earlier = *d;
  earlier.command = NULL;
  earlier.ends_request = false;
  for (size_t i = 0; *existed && i < n_views; i++) {
    bool dropped;
    const struct collection *view = store_view(s, l.ns[i]);
    if (view && !ddl_drop(i + 1 < n_views ? &earlier : d, l.ns[i], view->uuid, &dropped, n_indexes, err)) return false;
  }
  d->index = BSON_MAX(d->index, earlier.index);
  *n_indexes = 1;
  return true;
}

static void add_drop(struct write *w, const struct collection *c) {
  (c->n_indexes ? change_drop : change_drop_view)(write_changes(w), c->uuid, c->ns);
}

[[nodiscard]] static enum ddl_effect effect_of_drop(struct ddl *d, struct write *w, void *ns, struct error *err) {
  const bson_t *ignored;
  return ddl_namespace(d->node->store, ns) && !ddl_was_done(d, &ignored) ? DDL_EXCLUSIVE : DDL_COMPATIBLE;
}

bool ddl_drop(struct ddl *d, const char *ns, const uint8_t *uuid, bool *existed, int32_t *n_indexes,
              struct error *err) {
  if (views_is_list(ns)) return drop_views(d, namespace_database(d->op->arena, ns), existed, n_indexes, err);
  if (uuid) uuid = arena_memdup(d->op->arena, uuid, 16); // it may belong to a collection that is freed during the wait
  struct write *w = write_begin(d->op, d->node->repl);
  *existed = false;
  *n_indexes = 0;
  if (!ddl_evaluate(d, w, ns, effect_of_drop, (void *)ns, err)) return false;
  struct collection *c = ddl_namespace(d->node->store, ns);
  const bson_t *ignored;
  if (!c || (uuid && memcmp(c->uuid, uuid, sizeof c->uuid)) || ddl_was_done(d, &ignored)) {
    write_abandon(w);
    return true;
  }
  *existed = true;
  *n_indexes = collection_public_indexes(c);
  add_drop(w, c);
  if (!ddl_note_done(d, w, NULL, err) || !ddl_commit(d, w, err)) return false;
  log_change(d, "Collection dropped", ns);
  return true;
}

bool ddl_await_writers(struct ddl *d, const char *db, struct error *err) {
  struct names l = {.arena = d->op->arena, .db = db};
  store_each_collection(d->node->store, collect_name, &l);
  struct write *w = write_begin(d->op, d->node->repl);
  for (size_t i = 0; i < l.n; i++) {
    if (!write_await_namespace(d->op, w, l.ns[i], true, err)) return false;
    write_abandon(w);
  }
  return true;
}

// Each drop is an entry of its own, as readers of the log expect. The entries are awaited together, so that they share
// the log's syncs.
bool ddl_drop_database(struct ddl *d, const char *db, struct error *err) {
  profiler_forget(dispatcher_profile(d->node->dispatcher)->profiler, db);
  struct names l = {.arena = d->op->arena, .db = db};
  store_each_collection(d->node->store, collect_name, &l);
  struct write *w = write_begin(d->op, d->node->repl);
  size_t dropped = 0;
  for (size_t i = 0; i < l.n; i++) {
    if (!ddl_lock(d, w, l.ns[i], err)) return false;
    const struct collection *c = ddl_namespace(d->node->store, l.ns[i]);
    if (c) {
      add_drop(w, c);
      l.ns[dropped++] = l.ns[i];
    }
    if (!write_propose(w, err) || !op_yield_if_due(d->op, err)) return false;
  }
  // The event is proposed with the drops, because the command may stop waiting before they commit.
  if (dropped && d->ends_request) change_tell(write_changes(w), "dropDatabase", NULL, db, NULL, NULL);
  if (dropped && !ddl_commit(d, w, err)) return false;
  for (size_t i = 0; i < dropped; i++) log_change(d, "Collection dropped", l.ns[i]);
  return true;
}

[[nodiscard]] static bool check_rename(const struct ddl *d, const struct collection *source,
                                       const struct collection *target, const char *from, const char *to,
                                       bool drop_target, struct error *err) {
  if (!check_uuid(d, "dropTarget", to, err)) return false;
  if (!source) return error_set(err, ERR_NamespaceNotFound, "Source collection %s does not exist", from);
  if (target && !drop_target) return error_set(err, ERR_NamespaceExists, "target namespace %s exists", to);
  bson_t condition;
  if (!d->command || !doc_doc(d->command, RENAME_CONDITION, &condition)) return true;
  return rename_condition_check_names(&condition, source->uuid, to, target && !bson_empty(target->shard_key), err) &&
         rename_condition_check_target(&condition, to, target, err);
}

// $out replaces a time series collection by a rename. The participant of a rename has no command, and its coordinator
// has made the check.
[[nodiscard]] static bool may_rename(const struct ddl *d, const char *ns, struct error *err) {
  const struct collection *c = store_collection(d->node->store, ns);
  bool for_out = !d->command || doc_has(d->command, RENAME_CONDITION) || doc_has(d->command, REPLAY_FIELD);
  if (c && c->kind == COLLECTION_TIME_SERIES && for_out) return true;
  return namespace_allows(d->node->store, ns, FEATURE_RENAME, err);
}

[[nodiscard]] static bool may_replace(const struct ddl *d, const char *ns, struct error *err) {
  return may_rename(d, ns, err) ||
         error_set(err, ERR_NamespaceExists, "The target %s is a view or a time series collection", ns);
}

// Checks a rename under the locks of both namespaces. On failure, the write is abandoned.
[[nodiscard]] static bool lock_for_rename(struct ddl *d, struct write *w, const char *from, const char *to,
                                          bool drop_target, bool exclusive, struct error *err) {
  struct store *s = d->node->store;
  write_atomic(w);
  if (d->quiet) write_of_move(w);
  while (!write_lock_namespace(w, from, exclusive) || !write_lock_namespace(w, to, exclusive)) {
    if (!write_wait(d->op, w, err)) return false;
  }
  if (ddl_may_act(d, err) && may_rename(d, from, err) && may_replace(d, to, err) &&
      check_rename(d, store_collection(s, from), store_collection(s, to), from, to, drop_target, err) &&
      check_case(d, to, err))
    return true;
  write_abandon(w);
  return false;
}

bool ddl_rename(struct ddl *d, const char *from, const char *to, bool drop_target, struct error *err) {
  if (!strcmp(from, to)) return error_set(err, ERR_IllegalOperation, "Can't rename a collection to itself");
  struct write *w = write_begin(d->op, d->node->repl);
  if (d->command) { // a rejected rename must not disturb transactions (ddl_evaluate.h)
    if (!lock_for_rename(d, w, from, to, drop_target, false, err)) return false;
    write_abandon(w);
    if (!await_transactions(d, to, err) || !await_transactions(d, from, err)) return false;
  }
  if (!lock_for_rename(d, w, from, to, drop_target, true, err)) return false;
  struct collection *source = store_collection(d->node->store, from), *target = store_collection(d->node->store, to);
  change_rename(write_changes(w), source->uuid, from, to, target ? target->uuid : NULL);
  return ddl_commit(d, w, err);
}
