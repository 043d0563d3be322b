// Adds a new document, for inserts and upserts.
#include "common/node/crud/orphans.h"
#include "common/node/crud/write_batch.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/crud/capped.h"
#include "common/node/crud/preparation.h"
#include "common/node/internal.h"
#include "common/node/plans/executor.h"
#include "common/repl/writes/operations.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/chunk_moves.h"
#include "common/sharding/version.h"
#include "common/store/catalog/description.h"

bool document_is_owned(struct batch *b, const struct collection *c, const bson_t *doc, struct shard_point at,
                       struct error *err) {
  const struct access *x = b->access;
  if (!x->versioned || !x->owner_map) return true;
  bool same_key = doc_equal_bytes(c->shard_key, chunk_map_key(x->owner_map)->pattern);
  if (same_key ? chunk_map_owned_by(x->owner_map, at, x->shard) : access_owns(x, b->scratch, doc)) return true;
  struct chunk_version received = chunk_version_unsharded(), wanted = chunk_map_shard_version(x->owner_map, x->shard);
  // The version check has already parsed this version, and it serves only to fill the error.
  if (b->r->has_shard_version) (void)chunk_version_parse(&b->r->shard_version, &received, NULL);
  return error_stale_config(err, b->scratch, b->ns, &received, &wanted, x->shard,
                            "the document belongs to a chunk of another shard");
}

bool document_is_valid(struct batch *b, const struct preparation *p, struct error *err) {
  const struct node_hooks *h = &b->n->hooks;
  if (h->validate && !strncmp(b->ns, "config.", 7) && !h->validate(h->ctx, b->ns, p->after, err)) return false;
  return validation_enforce(b->scratch, b->ns, p->after, p->validity, err);
}

enum step insert_claim_keys(struct batch *b, struct collection *c, const bson_t *doc, struct error *err) {
  bool removed;
  enum step step = unique_check(b, c, NULL, doc, 0, err);
  if (step != STEP_FAILED || err->code != ERR_DuplicateKey) return step;
  step = orphan_remove(b, c, doc, doc_has(b->r->body, REPLACES_ORPHANS_FIELD), &removed, err);
  if (!removed) return step == STEP_DONE ? STEP_FAILED : step;
  *err = (struct error){0};
  return b->transaction ? unique_check(b, c, NULL, doc, 0, err) : STEP_WAIT;
}

enum step insert_step(struct batch *b, struct collection *c, const struct preparation *p, struct error *err) {
  const bson_t *doc = p->after;
  struct shard_point at = {0};
  struct time_series series;
  if (collection_time_series(c, &series) && !time_series_check_measurement(&series, doc, err)) return STEP_FAILED;
  if (!collection_point_of(c, b->scratch, doc, &at, err) || !document_is_owned(b, c, doc, at, err)) return STEP_FAILED;
  enum step step = insert_claim_keys(b, c, doc, err);
  if (step == STEP_DONE) step = batch_may_act(b, err);
  if (step != STEP_DONE) return step;
  if (!document_is_valid(b, p, err)) return STEP_FAILED;
  if (b->transaction && !collection_allows(c, FEATURE_TRANSACTION_WRITES, err)) return STEP_FAILED;
  step = capped_prepare(b, c, doc, err);
  if (step != STEP_DONE) {
    b->partly = false; // The document is not inserted yet, so the statement can be routed and evaluated again.
    return step;
  }
  int64_t rid = collection_next_rid(c);
  struct range_file *file = collection_file_for(c, at);
  write_expect(b->w, doc->len);
  struct change_list *l = write_changes(b->w);
  l->of_move = orphan_is_written(b, c, doc);
  write_add_to_batch(b->w, c->traits->capped ? 1 : b->oplog_batch);
  change_put(l, c, file->id, rid, doc);
  l->of_move = false;
  batch_wrote(b, c, file->id, rid, doc);
  batch_record(b, l, p->answer, c, &at);
  capped_note_change(b, c, NULL, doc);
  capped_evict(b, l, c);
  return STEP_DONE;
}
