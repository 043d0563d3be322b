// Commits a migration on the config server, determines the outcome if that request fails, and updates the donor's
// metadata. donor.h has the contracts, and migrations.h states the safety rules.
#include "shardd/migration/donor.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/faults/fail_points.h"
#include "shardd/metadata/metadata.h"
#include "shardd/peer.h"

enum { OUTCOME_RETRY_MS = 500 }; // between the attempts to determine a commit's outcome

bool commit_tell(struct operation *op, struct migration_donor *d, const bson_t **reply, struct error *err) {
  bson_t *cmd = arena_bson(op->arena), chunk;
  BSON_APPEND_UTF8(cmd, "_configsvrCommitChunkMigration", d->request.ns);
  BSON_APPEND_UTF8(cmd, "fromShard", d->sh->name);
  BSON_APPEND_UTF8(cmd, "toShard", d->request.to);
  BSON_APPEND_DOCUMENT_BEGIN(cmd, "migratedChunk", &chunk);
  // The config server rejects the commit if the chunk's version has changed since the migration began (rule M5).
  chunk_version_append(&chunk, "lastmod", &d->doc.before);
  BSON_APPEND_DOCUMENT(&chunk, "min", d->doc.min);
  BSON_APPEND_DOCUMENT(&chunk, "max", d->doc.max);
  bson_append_document_end(cmd, &chunk);
  chunk_version_append(cmd, "fromShardCollectionVersion", &d->collection_version);
  append_majority(cmd);
  d->commit_begun = true; // from here on, the donor may abort only after decision_find() (rule M5)
  if (!config_call(op, d->sh, cmd, reply, err)) return false;
  if (!fail_point_fires(FAIL_migrationCommitNetworkError)) return true;
  *reply = NULL;
  return error_set(err, ERR_HostUnreachable, "The fail point migrationCommitNetworkError discarded the reply");
}

// The critical section blocks reads and writes during this loop (rule M4). The loop ends without an outcome only if the
// operation is killed. The donor then invalidates its metadata, so that the next request determines the outcome.
bool commit_find_outcome(struct operation *op, struct migration_donor *d, struct error *err) {
  struct error attempt_error = {0};
  log_warn("MIGRATE", "Failed to confirm the migration's commit; reading its outcome from the config server",
           "namespace:s migrationId:s error:e", d->request.ns, d->id_text, err);
  while (!decision_find(op, d->sh, &d->doc, &attempt_error)) {
    log_warn("MIGRATE", "Failed to determine the outcome of the migration; retrying",
             "namespace:s migrationId:s error:e", d->request.ns, d->id_text, &attempt_error);
    if (!op_sleep(op, OUTCOME_RETRY_MS, &attempt_error))
      return error_prefix(err, "The outcome of the commit is unknown");
  }
  if (d->doc.decision == DECISION_COMMITTED) {
    *err = (struct error){0};
    return true;
  }
  return error_prefix(err, "Migration was not committed on the config server");
}

// Applies the changed chunks in the commit's reply to the cached routing table, which saves a refresh. Returns false if
// the reply has no chunks, or if the cached table does not have the version on which the commit was based.
static bool update_from_reply(struct operation *op, struct migration_donor *d, const bson_t *reply) {
  const struct ns_metadata *n = metadata_find_ns(d->sh->metadata, d->request.ns);
  const struct routing *known = n ? n->routing : NULL;
  struct chunk_version previous;
  bson_t version, row, chunks;
  struct error err = {0};
  if (!known || !known->tracked || !doc_doc(reply, "previousVersion", &version) ||
      !doc_doc(reply, "collection", &row) || !doc_doc(reply, "chunks", &chunks) ||
      !chunk_version_parse(&version, &previous, &err))
    return false;
  struct chunk_version cached = chunk_map_version(known->chunks);
  struct routing *next;
  return chunk_version_same_generation(&cached, &previous) && chunk_version_compare(&cached, &previous) == 0 &&
         catalog_routing_after(known, &row, &chunks, &next, &err) &&
         metadata_advance(d->sh->metadata, d->request.ns, known, next);
}

void commit_learn(struct operation *op, struct migration_donor *d, const bson_t *reply) {
  struct error err = {0};
  bool updated =
      (reply && update_from_reply(op, d, reply)) || metadata_refresh(op, d->sh->metadata, d->request.ns, &err);
  if (!updated) {
    metadata_invalidate(d->sh->metadata, d->request.ns); // the next request must refresh first (rule M4)
    log_warn("MIGRATE", "Failed to refresh metadata after the migration committed; the next request will refresh it",
             "namespace:s migrationId:s error:e", d->request.ns, d->id_text, &err);
    return;
  }
  log_info("MIGRATE", "Migration succeeded and updated collection placement version", "namespace:s migrationId:s",
           d->request.ns, d->id_text);
}
