// See retry_records.h.
#include "shardd/ddl/retry_records.h"

#include <string.h>

#include "common/base/arena_map.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/store/session_names.h"
#include "common/store/session_scan.h"
#include "common/store/session_time.h"
#include "shardd/peer.h"

// --- sending ---

struct sending {
  struct shard *sh;
  const char *name;
  const struct shard_list *shards; // the recipients, unless `host` is set
  const char *host;                // the primary of a replica set that is becoming a shard
  struct session_scan *scan;
};

[[nodiscard]] static bool deliver(struct operation *op, const struct sending *x, const bson_t *records,
                                  struct error *err) {
  const bson_t *reply;
  bson_t *cmd = doc_of_int32(op->arena, "_shardsvrStoreRetryRecords", 1);
  BSON_APPEND_ARRAY(cmd, "records", records);
  if (!x->host) return ddl_call(op, x->sh, x->shards, cmd, err);
  struct remote_command call = {.db = "admin", .body = cmd, .timeout_ms = PEER_TIMEOUT_MS};
  return remote_call(op, x->sh->node.remotes, x->host, &call, &reply, err);
}

[[nodiscard]] static bool send_batch(struct operation *op, void *sending, bool *more, struct error *err) {
  struct sending *x = sending;
  bson_t *records = arena_bson(op->arena);
  do {
    *more = session_scan_next(x->scan, records);
    if (!op_yield_if_due(op, err)) return false;
  } while (*more && records->len < tunables.records_batch_bytes);
  return bson_empty(records) || deliver(op, x, records, err);
}

// Another replica set can take the name of a removed shard, so a recipient is identified by its topologyTime too. If a
// shard is unknown, the selection gets no recipients, and all records are sent.
[[nodiscard]] static bool identify_recipients(struct operation *op, struct shard *sh, const struct shard_list *to,
                                              struct name_selection *selection, struct error *err) {
  struct shard_type *all;
  size_t n;
  if (!shard_registry_follow(op, sh->shards, err) || !shard_registry_all(op, sh->shards, false, &all, &n, err))
    return false;
  selection->recipients = arena_alloc(op->arena, to->n * sizeof *selection->recipients);
  for (size_t i = 0; i < to->n; i++) {
    size_t k = 0;
    while (k < n && strcmp(all[k].name, to->names[i]) != 0) k++;
    if (k == n) return true;
    selection->recipients[i] =
        arena_printf(op->arena, "%s/%llu", all[k].name, (unsigned long long)all[k].topology_time);
  }
  selection->n_recipients = to->n;
  return true;
}

[[nodiscard]] static bool send_selection(struct operation *op, struct shard *sh, struct name_selection selection,
                                         const struct shard_list *to, struct error *err) {
  struct shard_list others = {.names = arena_alloc(op->arena, (to->n + 1) * sizeof *others.names)};
  for (size_t i = 0; i < to->n; i++)
    if (strcmp(to->names[i], sh->name) != 0) others.names[others.n++] = to->names[i];
  if (!others.n || !store_sessions_have_name(sh->node.store, selection.name)) return true;
  if (!identify_recipients(op, sh, &others, &selection, err)) return false;
  struct sending x = {.sh = sh, .name = selection.name, .shards = &others};
  x.scan = session_scan_names(op->arena, sh->node.store, &selection);
  if (!op_in_batches(op, send_batch, &x, err)) return false;
  session_scan_delivered(x.scan);
  return true;
}

bool retry_records_send(struct operation *op, struct shard *sh, const char *name, const struct shard_list *to,
                        struct error *err) {
  return send_selection(op, sh, (struct name_selection){.name = name}, to, err);
}

bool retry_records_send_earlier(struct operation *op, struct shard *sh, const char *ns, const uint8_t collection[16],
                                const struct shard_list *to, struct error *err) {
  return send_selection(op, sh, (struct name_selection){.name = ns, .except = collection}, to, err);
}

bool retry_records_send_to(struct operation *op, struct shard *sh, const char *name, const char *to,
                           struct error *err) {
  return retry_records_send(op, sh, name, &(struct shard_list){.names = &to, .n = 1}, err);
}

[[nodiscard]] static bool send_to_new_shard(struct request *r, bson_t *reply, struct error *err) {
  struct sending x = {.sh = shard_of(r), .name = ""};
  if (!shard_require_identity(x.sh, err) || !request_required_str(r, "host", &x.host, err)) return false;
  x.scan = session_scan_names(r->op->arena, x.sh->node.store, &(struct name_selection){.name = x.name});
  return op_in_batches(r->op, send_batch, &x, err);
}

// --- receiving ---

struct record_id {
  uint8_t lsid[16];
  int64_t txn, stmt;
};

// A stored record with a shard key counts as missing, because the key belongs to a collection that has lost the name.
static bool is_missing(struct store *s, struct arena *a, const bson_t *record, struct record_id *id) {
  struct shard_point key;
  id->txn = doc_i64(record, "t", 0);
  id->stmt = doc_i64(record, "s", 0);
  if (!doc_uuid(record, "l", id->lsid) || id->txn < store_session_txn_number(s, id->lsid)) return false;
  return !store_session_time(s, id->lsid, id->txn, (int32_t)id->stmt) ||
         store_session_key(s, a, id->lsid, id->txn, (int32_t)id->stmt, &key);
}

// `added` is the set of markers that this command has written.
static void add_if_new(struct write *w, struct store *s, struct arena *a, bool as_marker, struct map *added,
                       const bson_t *record) {
  struct record_id id;
  bson_t answer;
  if (!is_missing(s, a, record, &id)) return;
  if (as_marker) {
    record = session_record_marker(a, record);
    if (!is_missing(s, a, record, &id) || map_put(added, &id, sizeof id, added)) return;
  }
  if (doc_doc(record, "r", &answer))
    change_session(write_changes(w), id.lsid, id.txn, (int32_t)id.stmt, &answer, NULL, NULL);
}

[[nodiscard]] static bool store_records(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = &shard_of(r)->node;
  bson_t records;
  if (!shard_require_identity(shard_of(r), err)) return false;
  if (!doc_doc(r->body, "records", &records)) return error_set(err, ERR_NoSuchKey, "Missing required field 'records'");
  // A nearly full disk must not block a drop, which may be the way to free the space. The shard then stores only
  // markers, which are few.
  bool full = !write_admit(r->op, n->repl, err);
  if (full && err->code != ERR_OutOfDiskSpace) return false;
  struct map *added = map_in_arena(r->op->arena);
  *err = (struct error){0};
  struct write *w = write_begin(r->op, n->repl);
  write_of_move(w);
  for (bson_iter_t it = doc_iter(&records); bson_iter_next(&it);) {
    const bson_t *record = ITER_DOC(&it);
    add_if_new(w, n->store, r->op->arena, full, added, record);
    if (op_yield_due(r->op) && !(write_propose(w, err) && op_yield(r->op, err))) return false;
  }
  return write_commit(r->op, w, err);
}

// --- a retry on a database that no longer exists ---

[[nodiscard]] static bool newest_txn_number(struct request *r, bson_t *reply, struct error *err) {
  uint8_t lsid[16];
  if (!doc_uuid(r->body, "session", lsid)) return error_set(err, ERR_NoSuchKey, "Missing required field 'session'");
  BSON_APPEND_INT64(reply, "number", store_session_txn_number(shard_of(r)->node.store, lsid));
  return true;
}

const struct command shardd_retry_record_commands[] = {
    {"_shardsvrStoreRetryRecords", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, store_records,
     "Stores records of retryable writes from another shard."},
    {"_shardsvrSendRetryRecords", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, send_to_new_shard,
     "Sends the records of retryable writes on dropped collections to a new shard."},
    {"_shardsvrNewestTxnNumber", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, newest_txn_number,
     "Returns the highest transaction number of a session for which this shard has a record."},
    {0},
};
