// Reads the documents, records and changes that a donor sends. See donor.h. Start at donor_send().
#include "shardd/reshard/donor.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/store/catalog/description.h"
#include "common/store/session_names.h"
#include "common/store/session_scan.h"
#include "shardd/ranges/id_group.h"
#include "shardd/reshard/outbox.h"
#include "shardd/reshard/walk.h"

enum {
  SAMPLE_MS = 250,
  SAMPLE_REPLY_BYTES = 1 << 20,
  SAMPLE_KEY_BYTES = 800, // a longer key is not sampled, because the bounds of all chunks must fit into one command
};

struct donor {
  struct arena *arena, *scratch; // `scratch` is reset for each document
  struct store *store;
  struct collection *collection; // holds a reference for the capture
  struct capture *capture;
  struct outbox *outbox; // NULL before donor_prepare()
  struct walk sample, clone;
  struct tally *tally;          // the checksum of the owned documents; NULL until the clone has finished
  uint8_t successor[16];        // the UUID of the new collection
  struct session_scan *records; // NULL until the first records are sent
  bool first;                   // this donor has the number 0
  bool defers_records;          // see donor_defer_records()
  bool records_read;            // all stored records are sent; the capture has the newer ones
  bool sends_groups;            // the `_id` is not unique, and the recipients append documents (recipient.h)
  enum donor_round round;
  int64_t until_ms; // when the round ends, by clock_mono_ms()
  int64_t documents, bytes, changes;
};

// The capture starts in the same step that fixes the end of the clone, so no change is missed (rule S1).
struct donor *donor_new(struct shard *sh, struct collection *c, const struct routing *routing) {
  struct arena *a = arena_new();
  struct donor *d = arena_alloc(a, sizeof *d);
  struct walk walk = {.sh = sh, .routing = routing, .end_rid = collection_next_rid(c)};
  *d = (struct donor){.arena = a,
                      .scratch = arena_new(),
                      .store = sh->node.store,
                      .capture = capture_new_whole(c),
                      .collection = collection_ref(c),
                      .sample = walk,
                      .clone = walk};
  return d;
}

void donor_free(struct donor *d) {
  if (!d) return;
  walk_free(&d->sample);
  walk_free(&d->clone);
  capture_free(d->capture);
  tally_free(d->tally);
  collection_unref(d->collection);
  arena_free(d->scratch);
  arena_free(d->arena);
}

void donor_applied(struct donor *d, const bson_t *entry) {
  capture_entry(d->capture, entry);
}

bool donor_prepare(struct donor *d, const bson_t *plan, struct error *err) {
  bson_t donors;
  d->first = doc_doc(plan, "donors", &donors) && doc_i64(&donors, d->clone.sh->name, 0) == 0;
  (void)doc_uuid(plan, "id", d->successor); // outbox_new() checks the plan
  d->sends_groups = d->clone.once = !collection_id_is_unique(d->collection);
  d->outbox = outbox_new(d->arena, d->clone.sh, d->capture, plan, d->sends_groups, err);
  return d->outbox != NULL;
}

void donor_defer_records(struct donor *d, bool defer) {
  d->defers_records = defer && !d->first;
}

// Frees the memory of the previous document. Returns false if the round's time is over.
static bool next_if_time_remains(struct donor *d) {
  arena_reset(d->scratch);
  return clock_mono_ms() < d->until_ms;
}

bool donor_sample(struct operation *op, struct donor *d, const struct shard_key *key, double share, bson_t *reply,
                  struct error *err) {
  struct bson_array keys = {.bson = arena_bson(op->arena)};
  d->until_ms = clock_mono_ms() + SAMPLE_MS;
  while (!d->sample.finished && keys.bytes < SAMPLE_REPLY_BYTES && next_if_time_remains(d)) {
    const bson_t *doc, *value;
    if (!walk_next(op, &d->sample, share, d->scratch, &doc, err)) return false;
    // A document without a valid key is skipped here. The clone reports it with its _id.
    if (doc && shard_key_of_document(key, d->scratch, doc, &value, err) && value->len <= SAMPLE_KEY_BYTES)
      bson_array_add(&keys, value);
  }
  walk_save(&d->sample);
  BSON_APPEND_ARRAY(reply, "keys", keys.bson);
  BSON_APPEND_INT32(reply, "more", !d->sample.finished);
  return true;
}

// --- sending ---

[[nodiscard]] static bool flush(struct operation *op, struct donor *d, struct error *err) {
  walk_save(&d->clone);
  return outbox_send(op, d->outbox, d->round == ROUND_REJECTED, err);
}

[[nodiscard]] static bool flush_if_full(struct operation *op, struct donor *d, size_t bytes, struct error *err) {
  return !outbox_is_full(d->outbox, bytes) || flush(op, d, err);
}

[[nodiscard]] static bool send_clone(struct operation *op, struct donor *d, struct error *err) {
  while (!d->clone.finished && next_if_time_remains(d)) {
    const bson_t *doc;
    if (!walk_next(op, &d->clone, 1, d->scratch, &doc, err)) return false;
    if (!doc) continue;
    if (!flush_if_full(op, d, doc->len, err) || !outbox_document(d->outbox, d->scratch, doc, false, err)) return false;
    d->documents++;
    d->bytes += doc->len;
  }
  return true;
}

static bool is_owned(void *walk, struct arena *scratch, const bson_t *doc) {
  return walk_owns(walk, scratch, doc);
}

static bool is_tallied(const struct donor *d) {
  return d->tally && tally_is_complete(d->tally);
}

[[nodiscard]] static bool advance_tally(struct operation *op, struct donor *d, struct error *err) {
  struct collection *c = walk_collection(&d->clone, err);
  if (!c) return false;
  if (!d->tally) d->tally = tally_new(c, &(struct tally_spec){.includes = is_owned, .ctx = &d->clone});
  if (tally_advance(op, d->tally, d->until_ms - clock_mono_ms(), err)) return true;
  // A drop must be reported as a conflict, as in the other phases, so that the coordinator starts again.
  if (err->code == ERR_QueryPlanKilled) (void)walk_collection(&d->clone, err);
  return false;
}

bool donor_append_checksum(const struct donor *d, bson_t *reply, struct error *err) {
  if (!is_tallied(d)) return error_set(err, ERR_IllegalOperation, "The resharding has not reached this step");
  checksum_append(reply, "donated", tally_checksum(d->tally));
  return true;
}

// Returns true if the record's session has since written to this collection with a newer transaction number. The capture
// has that write's record, which makes the recipients reject the older number.
static bool is_outdated(const struct donor *d, const bson_t *record) {
  uint8_t lsid[16];
  return doc_uuid(record, "l", lsid) && doc_i64(record, "t", 0) < store_session_txn_number(d->store, lsid) &&
         store_session_ends_in(d->store, lsid, d->clone.routing->collection.uuid);
}

[[nodiscard]] static bool send_record(struct operation *op, struct donor *d, const bson_t *record, struct error *err) {
  if (is_outdated(d, record)) return op_yield_if_due(op, err);
  if (!flush_if_full(op, d, record->len, err)) return false;
  // The recipients would give the record the temporary name of the new collection.
  outbox_record(d->outbox, d->scratch, session_record_with_name(d->scratch, record, d->clone.routing->ns));
  return op_yield_if_due(op, err);
}

[[nodiscard]] static bool begin_records(struct donor *d, struct error *err) {
  const struct collection *c = walk_collection(&d->clone, err);
  if (!c) return false;
  capture_records(d->capture); // starts in the same step as the scan, so that no record is missed (rule S1)
  d->records = session_scan_range(d->arena, d->store, c, (struct key){0}, (struct key){0});
  // A donor that has sent a record to this shard has sent it to all recipients, or else the attempt fails.
  session_scan_omit(d->records, d->successor);
  return true;
}

// A recipient needs the records of retryable writes before it serves their keys (rule R4 of write_batch.h).
[[nodiscard]] static bool send_stored_records(struct operation *op, struct donor *d, struct error *err) {
  if (d->defers_records) return true;
  if (!d->records && !begin_records(d, err)) return false;
  while (!d->records_read && next_if_time_remains(d)) {
    bson_t *page = arena_bson(d->scratch);
    d->records_read = !session_scan_next(d->records, page);
    for (bson_iter_t it = doc_iter(page); bson_iter_next(&it);) {
      if (!send_record(op, d, ITER_DOC(&it), err)) return false;
    }
    if (!op_yield_if_due(op, err)) return false;
  }
  return true;
}

// Copies the owned documents with this _id into `out`, in one step.
[[nodiscard]] static bool read_group(struct donor *d, const bson_value_t *id, struct bson_array *out,
                                     struct error *err) {
  struct collection *c = walk_collection(&d->clone, err);
  if (!c) return false;
  struct id_group group = id_group_open(d->scratch, c, id, 0);
  struct scan_row row;
  for (const bson_t *doc; (doc = id_group_next(&group, &row, err));) {
    bool owned = walk_owns(&d->clone, d->scratch, doc);
    if (!id_group_admit(&group, owned ? doc->len : 0, err)) break;
    if (owned) bson_array_add(out, doc);
  }
  id_group_close(&group);
  return !err->code;
}

// The deletion is in the batch of the first document or in an earlier one, so the recipients apply it first.
[[nodiscard]] static bool send_group(struct operation *op, struct donor *d, const bson_value_t *id, struct error *err) {
  struct bson_array group = {.bson = arena_bson(d->scratch)};
  if (!read_group(d, id, &group, err) || !flush_if_full(op, d, 0, err)) return false;
  d->changes++;
  outbox_deletion(d->outbox, d->scratch, id);
  for (bson_iter_t it = doc_iter(group.bson); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (!flush_if_full(op, d, doc->len, err) || !outbox_document(d->outbox, d->scratch, doc, false, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool send_change(struct operation *op, struct donor *d, const bson_value_t *id,
                                      struct error *err) {
  if (d->sends_groups) return send_group(op, d, id, err);
  uint64_t unread = store_unread(d->store);
  const bson_t *doc;
  struct collection *c = walk_collection(&d->clone, err);
  if (!c) return false;
  if (!store_find_id(c, d->scratch, id, NULL, NULL, &doc) || !walk_owns(&d->clone, d->scratch, doc)) doc = NULL;
  if (!store_all_read(d->store, unread, err) || !flush_if_full(op, d, doc ? doc->len : 0, err)) return false;
  d->changes++;
  if (doc) return outbox_document(d->outbox, d->scratch, doc, true, err);
  outbox_deletion(d->outbox, d->scratch, id);
  return true;
}

[[nodiscard]] static bool send_captured_records(struct operation *op, struct donor *d, int64_t until_ms,
                                                struct error *err) {
  for (bson_t *record; clock_mono_ms() < until_ms && (record = capture_take_record(d->capture));) {
    arena_reset(d->scratch);
    bool ok = send_record(op, d, record, err);
    bson_destroy(record);
    if (!ok) return false;
  }
  return true;
}

// Sends the captured records and documents. Each kind gets half of the round, and any time that the other does not
// need. A batch must contain each document at most once, because a recipient applies its deletions first.
[[nodiscard]] static bool send_changes(struct operation *op, struct donor *d, struct error *err) {
  if (!send_captured_records(op, d, (clock_mono_ms() + d->until_ms) / 2, err)) return false;
  capture_begin_batch(d->capture);
  for (bson_value_t id; next_if_time_remains(d) && capture_take(d->capture, d->scratch, &id, NULL);)
    if (!send_change(op, d, &id, err) || !op_yield_if_due(op, err)) return false;
  return send_captured_records(op, d, d->until_ms, err);
}

// Continues the current phase: the clone, the checksum, the stored records, or the changes.
[[nodiscard]] static bool send_next(struct operation *op, struct donor *d, struct error *err) {
  bool ok = !d->clone.finished ? send_clone(op, d, err)
            : !is_tallied(d)   ? advance_tally(op, d, err)
            : !d->records_read ? send_stored_records(op, d, err)
                               : send_changes(op, d, err);
  walk_save(&d->clone);
  return ok && flush(op, d, err);
}

// Checks that the capture still has every change (rule S1).
[[nodiscard]] static bool check_capture(const struct donor *d, struct error *err) {
  if (!capture_saw_catalog_change(d->capture)) return capture_ok(d->capture, err);
  return error_set(err, ERR_ConflictingOperationInProgress,
                   "The name, indexes or options of %s changed while it was copied", d->clone.routing->ns);
}

bool donor_send(struct operation *op, struct donor *d, enum donor_round round, int64_t ms, bson_t *reply,
                struct error *err) {
  if (!d->outbox || (round != ROUND_COPY && !d->records_read))
    return error_set(err, ERR_IllegalOperation, "The resharding has not reached this step");
  d->round = round;
  d->until_ms = clock_mono_ms() + ms;
  // The final rounds send twice, because the first call may only finish the capture's batch of the previous round.
  if (!send_next(op, d, err) || (round != ROUND_COPY && !send_next(op, d, err)) || !check_capture(d, err)) return false;
  int64_t left = (int64_t)capture_count(d->capture);
  if (round == ROUND_BLOCKED && !next_if_time_remains(d) && (left || capture_has_records(d->capture)))
    BSON_APPEND_INT32(reply, "busy", 1);
  BSON_APPEND_INT32(reply, "cloning", !d->records_read);
  BSON_APPEND_INT32(reply, "firstCloning", d->first && !d->records_read);
  BSON_APPEND_INT64(reply, "leftRecords", (int64_t)capture_record_count(d->capture));
  BSON_APPEND_INT64(reply, "left", left);
  BSON_APPEND_INT64(reply, "leftBytes", d->documents ? left * (d->bytes / d->documents) : 0);
  BSON_APPEND_INT64(reply, "documents", d->documents);
  BSON_APPEND_INT64(reply, "bytes", d->bytes);
  BSON_APPEND_INT64(reply, "changes", d->changes);
  return true;
}
