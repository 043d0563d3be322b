// Compares a request's versions with this shard's metadata. version_check.h states the rules.
#include "shardd/metadata/version_check.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/loop/atomic.h"
#include "common/repl/writes/confirm.h"
#include "common/sharding/chunk_moves.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/long_writes.h"
#include "shardd/metadata/metadata_secondary.h"
#include "common/service/faults/fail_points.h"
#include "shardd/metadata/new_collection.h"
#include "shardd/ranges/range_deleter.h"

// Each attempt follows a critical section or a refresh. After this many, the router must retry the request.
enum { CHECK_ATTEMPTS = 20 };

// Rejects a router's request on a member without a shard identity. Such a member has lost the shard's data, or has only
// taken its address, so it would return incomplete results. A secondary may just be behind, and the router then retries.
[[nodiscard]] static bool check_unrouted(const struct shard *sh, const struct request *r, struct error *err) {
  if (!r->has_shard_version && !r->has_database_version) return true;
  return repl_is_primary(sh->node.repl)
             ? shard_require_identity(sh, err)
             : error_set(err, ERR_NotPrimaryOrSecondary, "This secondary has not replicated a shardIdentity document");
}

// --- databases ---

static bool database_fits(const struct shard *sh, const struct db_metadata *d, const struct database_version *v) {
  return d && d->exists && database_version_equal(&d->version, v) && !strcmp(d->primary, sh->name);
}

static bool is_older(const struct database_version *v, const struct db_metadata *d) {
  if (!d || !d->exists) return false;
  return v->timestamp != d->version.timestamp ? v->timestamp < d->version.timestamp : v->last_mod < d->version.last_mod;
}

[[nodiscard]] static bool check_database(struct operation *op, struct shard *sh, const char *db,
                                         const struct database_version *v, struct error *err) {
  for (bool fresh = false;; fresh = true) {
    if (!metadata_wait_database(op, sh->metadata, db, err)) return false;
    const struct db_metadata *d = metadata_database(sh->metadata, db);
    if (database_fits(sh, d, v)) return true;
    if (fresh || (is_older(v, d) && !repl_in_office(sh->node.repl)))
      return error_stale_db_version(err, op->arena, db, v, d && d->exists ? &d->version : NULL);
    // The router's version may be newer than the cached one, so the shard refreshes once before it rejects the request.
    if (!metadata_refresh_database(op, sh->metadata, db, err)) return false;
  }
}

bool version_check_database(struct operation *op, struct shard *sh, const struct request *r, const char *db,
                            struct error *err) {
  if (!shard_enabled(sh)) return check_unrouted(sh, r, err);
  if (!r->has_database_version) return true;
  struct database_version v;
  if (!database_version_parse(&r->database_version, &v, err)) return false;
  return v.last_mod == 0 || check_database(op, sh, db, &v, err);
}

// --- collections ---

// Returns true if the router may have newer metadata than this shard. UNSHARDED is not comparable with other versions.
// A member without a primary cannot refresh, so it then assumes that the router is stale.
static bool may_be_newer(const struct shard *sh, const struct chunk_version *received,
                         const struct chunk_version *known) {
  if (chunk_version_is_unsharded(received) || chunk_version_is_unsharded(known)) return !secondary_lacks_primary(sh);
  if (!chunk_version_same_generation(received, known)) return received->timestamp > known->timestamp;
  return chunk_version_compare(received, known) > 0;
}

static const char *mismatch_text(struct arena *a, const char *ns, const struct chunk_version *received,
                                 const struct chunk_version *wanted) {
  if (chunk_version_is_unsharded(received))
    return arena_printf(a, "this shard contains chunks for %s, but the client expects unsharded collection", ns);
  if (!chunk_version_same_generation(received, wanted))
    return arena_printf(a, "timestamp mismatch detected for %s", ns);
  if (wanted->major == 0)
    return arena_printf(a, "this shard no longer contains chunks for %s, the collection may have been dropped", ns);
  return arena_printf(a, "placement version mismatch detected for %s", ns);
}

// Gives the request the table by which it filters orphans. Registers the request, so that the range deleter waits for it.
static void grant_access(struct shard *sh, struct ns_metadata *n, struct access *out) {
  const struct routing *r = n->routing;
  out->versioned = true;
  // An unsharded collection needs the filter only on a shard that it has left.
  out->filtered = r->tracked && (!r->collection.unsplittable || n->version.major == 0);
  out->owner_map = r->tracked ? chunk_map_ref(r->chunks) : NULL;
  out->shard = sh->name;
  out->token = n->seq;
  out->prev = NULL;
  out->next = n->users;
  if (n->users) n->users->prev = out;
  n->users = out;
}

// Makes a snapshot read filter by the owners at its time. The router's moves fit this shard's table, because both have
// the same shard version.
[[nodiscard]] static bool use_past_owners(const struct request *r, struct access *x, struct error *err) {
  bson_t moves;
  if (!x->owner_map || !doc_doc(r->body, MOVES_FIELD, &moves)) return true;
  struct chunk_map *past = chunk_moves_undo(x->owner_map, &moves, err);
  if (!past) return false;
  chunk_map_unref(x->owner_map);
  x->owner_map = past;
  x->filtered |= !bson_empty(&moves);
  // A filter that accepts all keys does not hide the ranges that have arrived since.
  x->of_snapshot = !chunk_moves_predate_sharding(&moves);
  return true;
}

// Returns true if this secondary may not know yet that its primary has given a range away before the snapshot's time.
static bool may_miss_migration(const struct shard *sh, const struct request *r, const char *ns) {
  return r->read_level == LEVEL_SNAPSHOT && !repl_is_primary(sh->node.repl) &&
         range_deleter_is_donating(sh->deleter, ns);
}

// The check of one request's shard version.
struct check {
  struct shard *sh;
  const struct request *request;
  struct ns_metadata *metadata; // pinned during the check
  struct chunk_version received;
  bool write;
  bool refreshed;        // this check has refreshed the metadata
  struct access *access; // receives the result
};

enum verdict { VERDICT_WAIT, VERDICT_REFRESH, VERDICT_ACCEPT, VERDICT_STALE };

// Applies the table of version_check.h. The verdict holds only until the next yield.
static enum verdict compare_versions(const struct check *c) {
  const struct ns_metadata *n = c->metadata;
  if (!c->access->inside && section_blocks(n, c->write || c->request->transaction)) return VERDICT_WAIT;
  if (!n->routing) return VERDICT_REFRESH;
  if (chunk_version_is_ignored(&c->received) || chunk_version_compatible(&c->received, &n->version))
    return VERDICT_ACCEPT;
  if (!c->refreshed && may_be_newer(c->sh, &c->received, &n->version)) return VERDICT_REFRESH;
  return VERDICT_STALE;
}

// Compares the versions, and registers an accepted request in the same step.
static enum verdict try_to_accept(const struct check *c) {
  ATOMIC_SECTION();
  enum verdict verdict = compare_versions(c);
  if (verdict == VERDICT_ACCEPT) grant_access(c->sh, c->metadata, c->access);
  return verdict;
}

// A transaction waits only briefly, because the holder of the section may be waiting for the transaction's locks.
[[nodiscard]] static bool wait_for_section(struct operation *op, const struct check *c, struct error *err) {
  if (c->request->transaction) return section_wait_briefly(op, c->metadata, false, err);
  return section_wait(op, c->metadata, c->write, err);
}

[[nodiscard]] static bool refresh_metadata(struct operation *op, struct check *c, struct error *err) {
  if (!c->metadata->routing) c->sh->counters.stale_config_errors++; // MongoDB counts unknown metadata as stale
  if (chunk_version_is_unsharded(&c->received) && new_collection_admit(op, c->sh, c->request, c->metadata)) return true;
  c->refreshed = true;
  return metadata_refresh(op, c->sh->metadata, c->metadata->ns, err);
}

[[nodiscard]] static bool reject_as_stale(struct arena *a, const struct check *c, struct error *err) {
  const struct ns_metadata *n = c->metadata;
  const char *reason = mismatch_text(a, n->ns, &c->received, &n->version);
  return error_stale_config(err, a, n->ns, &c->received, &n->version, c->sh->name, reason);
}

[[nodiscard]] static bool reject_as_unknown(struct arena *a, const struct check *c, struct error *err) {
  const char *ns = c->access->ns;
  const char *reason =
      arena_printf(a, "sharding status of collection %s is not currently known and needs to be recovered", ns);
  return error_stale_config(err, a, ns, &c->received, NULL, c->sh->name, reason);
}

// MongoDB repeats a request after a refresh only if it does not continue a transaction. An application meets that rule
// when it uses a missing collection for the first time. Other metadata is unknown only after a failure.
static bool is_unknown_to_transaction(const struct check *c) {
  const struct request *r = c->request;
  return r->transaction && r->conn && !r->starts_transaction && !c->metadata->routing &&
         chunk_version_is_unsharded(&c->received) && !store_collection(c->sh->node.store, c->access->ns) &&
         !store_view(c->sh->node.store, c->access->ns);
}

// Slows a write down while a resharding of the collection is catching up.
[[nodiscard]] static bool yield_to_resharding(struct operation *op, const struct check *c, struct error *err) {
  const struct critical_section *section = &c->metadata->section;
  if (!c->write || (!section->brake_ms && !section->closed)) return true;
  return section_approach(c->request, op, c->metadata, c->request->transaction && !c->access->inside, err);
}

[[nodiscard]] static bool check_shard_version(struct operation *op, struct check *c, struct error *err) {
  for (int attempt = 0; attempt < CHECK_ATTEMPTS; attempt++) {
    // The database is checked again after each wait. Otherwise a write could create a collection in a dropped database.
    if (!version_check_database(op, c->sh, c->request, c->request->db, err)) return false;
    switch (try_to_accept(c)) {
    case VERDICT_ACCEPT: return true;
    case VERDICT_STALE: return reject_as_stale(op->arena, c, err);
    case VERDICT_WAIT:
      if (!wait_for_section(op, c, err)) return false;
      break;
    case VERDICT_REFRESH: {
      bool fails = is_unknown_to_transaction(c);
      if (!refresh_metadata(op, c, err)) return false;
      if (fails) return reject_as_unknown(op->arena, c, err);
      break;
    }
    }
  }
  return reject_as_unknown(op->arena, c, err);
}

// Checks the versions that the request carries. A request without a shard version sees orphans too.
[[nodiscard]] static bool check_request(struct operation *op, struct check *c, struct error *err) {
  struct shard *sh = c->sh;
  const struct request *r = c->request;
  const char *ns = c->access->ns;
  if (!shard_enabled(sh)) return check_unrouted(sh, r, err);
  if (r->read_level == LEVEL_AVAILABLE && !c->write) return true;
  if (!r->has_shard_version) return version_check_database(op, sh, r, r->db, err);
  if (!chunk_version_parse(&r->shard_version, &c->received, err)) return false;
  if (c->write && test_commands_enabled() && !fail_point_pause(op, FAIL_hangBeforeVersionCheckOfWrite, err))
    return false;
  if (may_miss_migration(sh, r, ns) && !metadata_refresh(op, sh->metadata, ns, err)) return false;
  c->metadata = metadata_ns(sh->metadata, ns);
  metadata_pin(c->metadata);
  bool ok = yield_to_resharding(op, c, err) && check_shard_version(op, c, err);
  metadata_unpin(c->metadata);
  return ok;
}

// --- the hooks, whose contracts are in common/node/node.h ---

// Returns true if this shard still owns the ranges that it owned at the version check. An equal shard version proves
// that, because a migration raises the major version on both sides. An untracked collection has no such proof.
static bool same_ranges(const struct access *a, const struct ns_metadata *n) {
  if (n->seq == a->token) return true;
  if (!a->owner_map || !n->routing->tracked) return false;
  struct chunk_version then = chunk_map_shard_version(a->owner_map, a->shard);
  return chunk_version_compatible(&then, &n->version);
}

// Returns true if the version check still holds after a yield (rule V3). A reader continues with its table, because the
// range deleter waits for it. A writer must stop if the placement has changed, because the new owner would miss the write.
[[nodiscard]] static bool still(void *ctx, const struct access *a, bool write, struct error *err) {
  struct shard *sh = ctx;
  if (!a->versioned || !write) return true;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, a->ns);
  // The critical section waits for a transaction that holds the namespace lock, so its writes precede the section.
  bool blocked = n && !a->inside && section_blocks(n, true);
  // No range leaves while a multi-document statement is running on it (long_writes.h).
  if (a->many_since_ms && n && !blocked) return true;
  if (n && !blocked && n->routing && same_ranges(a, n)) return true;
  return error_set(err, ERR_StaleConfig, "The placement of %s changed while the statement waited", a->ns);
}

// Unregisters the request, so that the range deleter no longer waits for it.
static void leave(void *ctx, struct access *a) {
  struct shard *sh = ctx;
  if (!a->versioned) return;
  if (a->many_since_ms) sh->node.hooks.many_end(ctx, a);
  if (a->next) a->next->prev = a->prev;
  if (a->prev) {
    a->prev->next = a->next;
  } else {
    struct ns_metadata *n = metadata_find_ns(sh->metadata, a->ns);
    if (n && n->users == a) n->users = a->next;
  }
  chunk_map_unref(a->owner_map);
  *a = (struct access){.ns = a->ns};
  range_deleter_wake(sh->deleter);
}

[[nodiscard]] static bool may_create(struct operation *op, void *ctx, const struct request *r, const char *ns,
                                     struct error *err) {
  struct shard *sh = ctx;
  if (!shard_enabled(sh) || !r->has_shard_version) return true;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  if (n && n->routing && !n->routing->tracked) return true;
  struct chunk_version received;
  if (!chunk_version_parse(&r->shard_version, &received, err)) return false;
  if (!n || !n->routing || chunk_version_is_unsharded(&received))
    return error_set(err, ERR_StaleConfig, "The placement of %s changed before it was created", ns);
  // A tracked collection is created by its coordinator or by the migration that brings its first range, with its UUID.
  return error_set(err, ERR_CannotImplicitlyCreateCollection,
                   "Implicitly creating the sharded collection %s on shard %s is not allowed", ns, sh->name);
}

static enum document_state document_state(void *ctx, const struct collection *c, struct arena *scratch,
                                          const bson_t *doc) {
  struct shard *sh = ctx;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, c->ns);
  const struct routing *r = n && !n->section.owner ? n->routing : NULL; // ownership changes in a critical section
  struct shard_point at;
  if (!r || !r->tracked || memcmp(r->collection.uuid, c->uuid, sizeof c->uuid) != 0 ||
      !path_shard_point(scratch, doc, chunk_map_key(r->chunks)->pattern, &at, NULL) ||
      chunk_map_owned_by(r->chunks, at, sh->name))
    return DOCUMENT_OWNED;
  return metadata_has_older_users(sh->metadata, c->ns, at.key, key_prefix_end(scratch, at.key)) ? DOCUMENT_ORPHAN_IN_USE
                                                                                                : DOCUMENT_ORPHAN;
}

static bool has_orphaned_range(void *ctx, const struct collection *c) {
  struct shard *sh = ctx;
  return range_deleter_has_ready(sh->deleter, c->uuid);
}

static void stale_config_seen(void *ctx) {
  struct shard *sh = ctx;
  sh->counters.stale_config_errors++;
}

// Checks the versions and completes the access. A test can hold a write here, as a long search for its document does.
[[nodiscard]] static bool enter(struct operation *op, void *ctx, const struct request *r, const char *ns, bool write,
                                struct access *out, struct error *err) {
  struct shard *sh = ctx;
  *out = (struct access){.ns = ns, .inside = out->inside};
  struct check check = {.sh = sh, .request = r, .write = write, .access = out};
  if (!check_request(op, &check, err)) return false;
  // Rule V9. Writes and commits fail on a deposed primary anyway.
  const struct ns_metadata *n = check.metadata;
  bool is_unproved = !write && !r->transaction && out->owner_map && n->version.major > 1 && n->confirmed != n->routing;
  bool ok = !is_unproved || !repl_in_office(sh->node.repl) || repl_confirm(op, sh->node.repl, err);
  if (ok && !write && (r->read_level == LEVEL_SNAPSHOT || r->transaction))
    ok = use_past_owners(r, out, err);
  else if (write && out->versioned && test_commands_enabled())
    ok = fail_point_pause(op, FAIL_hangAfterVersionCheckOfWrite, err);
  if (!ok) leave(sh, out);
  return ok;
}

void version_check_hooks(struct shard *sh, struct node_hooks *hooks) {
  hooks->ctx = sh;
  hooks->enter = enter;
  hooks->still = still;
  hooks->leave = leave;
  hooks->document_state = document_state;
  hooks->has_orphaned_range = has_orphaned_range;
  hooks->may_create = may_create;
  hooks->stale_config_seen = stale_config_seen;
  long_writes_hooks(hooks);
}
