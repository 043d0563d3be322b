// Capped collections. See capped.h.
#include "common/node/crud/capped.h"

#include "common/bson/doc.h"
#include "common/node/catalog/ddl.h"
#include "common/node/internal.h"
#include "common/repl/writes/operations.h"
#include "common/service/requests/oplog_operation.h"
#include "common/sharding/chunk_map.h"
#include "common/store/catalog/description.h"

enum { SLICE = 500, SLICE_BYTES = 256 << 10 };
// After this many evictions or bytes, an insert waits until its evictions are applied.
enum { STEP_EVICTIONS = 2000, STEP_BYTES = 4 << 20 };

// --- options ---

bool capped_limits(const struct collection *c, struct capped_limits *out) {
  if (!c->traits->capped) return false;
  int64_t max = doc_i64(c->options, "max", 0);
  *out = (struct capped_limits){doc_i64(c->options, "size", INT64_MAX), max > 0 ? max : INT64_MAX};
  return true;
}

bool capped_check(const bson_t *command, struct error *err) {
  bool has_size = doc_has(command, "size"), has_max = doc_has(command, "max");
  if (!doc_bool(command, "capped", false))
    return (!has_size && !has_max) ||
           error_set(err, ERR_InvalidOptions,
                     "the 'capped' field needs to be true when either the 'size' or 'max' fields are present");
  if (!has_size) return error_set(err, ERR_InvalidOptions, "specify size:<n> when capped is true");
  int64_t size = doc_i64(command, "size", 0), max = doc_i64(command, "max", 0);
  if (size < 1)
    return error_set(err, ERR_BadValue, "BSON field 'size' value must be >= 1, actual value '%lld'", (long long)size);
  return max <= INT32_MAX ||
         error_set(err, ERR_BadValue, "BSON field 'max' value must be < 2147483648, actual value '%lld'",
                   (long long)max);
}

static void append_limits(bson_t *to, int64_t size, bool has_max, int64_t max) {
  BSON_APPEND_BOOL(to, "capped", true);
  doc_append_num(to, "size", size);
  if (has_max) doc_append_num(to, "max", max > 0 ? max : INT32_MAX);
}

void capped_append(const bson_t *command, bson_t *options) {
  if (!doc_bool(command, "capped", false)) return;
  append_limits(options, doc_i64(command, "size", 0), doc_has(command, "max"), doc_i64(command, "max", 0));
}

const bson_t *capped_options(struct arena *a, const bson_t *options, const bson_t *command) {
  bson_t *out = arena_bson(a);
  bool has_max = doc_has(command, "cappedMax");
  if (!has_max && !doc_has(command, "cappedSize")) return options;
  append_limits(out, doc_i64(command, "cappedSize", doc_i64(options, "size", 0)), has_max || doc_has(options, "max"),
                doc_i64(command, "cappedMax", doc_i64(options, "max", 0)));
  bson_copy_to_excluding_noinit(options, out, "capped", "size", "max", NULL);
  return out;
}

// --- room for a new document ---

// The batch's count of the collection's contents. It is valid while no other command adds documents.
struct capped_room {
  uint64_t entry; // the log entry (write_entry()) for which the counts are valid
  int64_t count, bytes;
  int64_t after;     // the record ids up to this one are being evicted
  bool added;        // the counts include documents that this entry adds
  struct scan *scan; // positioned after `after`, and saved between statements; NULL = none
  struct arena *scan_arena;
};

static void evict(struct batch *b, struct collection *c, const struct scan_row *row, const bson_t *doc,
                  struct capped_room *room) {
  bson_value_t id;
  if (!document_id(doc, &id)) id = value_null();
  struct change_list *l = write_preceding_changes(b->w);
  write_begin_operation(b->w);
  change_delete(l, c, row->file, row->rid, &id);
  room->count--;
  room->bytes -= doc->len;
  room->after = row->rid;
}

// A later insert of the same _id in this batch has to wait until the eviction is applied.
static bool lock_id(struct batch *b, struct collection *c, const bson_t *doc) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t id;
  if (!document_id(doc, &id)) return true;
  collection_id_key(c, &key, &id);
  return write_lock_unique(b->w, c, 0, (struct key){key.data, key.len});
}

static void close_scan(struct capped_room *room) {
  arena_reset(room->scan_arena);
  room->scan = NULL;
}

// Evicts the oldest document that is not being evicted yet. If there is none, it returns STEP_DONE and clears *found.
static enum step evict_oldest(struct batch *b, struct collection *c, struct capped_room *room, bool *found,
                              struct error *err) {
  if (!room->scan) room->scan = scan_open(room->scan_arena, c, &(struct scan_spec){.by_order = true});
  struct scan_row row;
  const bson_t *doc = NULL;
  struct error ended;
  while (!doc && scan_next(room->scan, &row, &ended)) {
    if (row.rid > room->after) doc = scan_document(room->scan, &row);
  }
  if (doc) doc = doc_copy(b->scratch, doc);
  scan_save(room->scan);
  *found = doc != NULL;
  enum step step = doc ? batch_lock_document(b, c, row.rid, err) : STEP_DONE;
  if (doc && step == STEP_DONE) step = unique_check(b, c, doc, NULL, row.rid, err);
  if (doc && step == STEP_DONE && !lock_id(b, c, doc)) step = STEP_WAIT;
  if (doc && step == STEP_DONE)
    evict(b, c, &row, doc, room);
  else
    close_scan(room);
  return step;
}

enum step capped_make_room(struct batch *b, struct collection *c, const bson_t *doc, struct error *err) {
  struct capped_limits most;
  struct capped_room *room = b->capped;
  if (!capped_limits(c, &most) || doc_has(b->r->body, REPLAY_FIELD)) return STEP_DONE;
  // invariant: only one command at a time adds documents. The collection's UUID is locked like a session, so all
  // entries of the write share the lock.
  if (!write_lock_session(b->w, c->uuid)) return STEP_WAIT;
  if (!room) {
    room = b->capped = arena_zalloc(b->op->arena, sizeof *room);
    room->scan_arena = arena_child(b->op->arena);
  }
  if (room->entry != write_entry(b->w)) {
    struct collection_stats stats;
    if (write_last_index(b->w) > repl_last_applied(b->n->repl).index) return STEP_WAIT;
    collection_stats(c, &stats);
    close_scan(room);
    *room = (struct capped_room){
        .entry = write_entry(b->w), .count = stats.count, .bytes = stats.bytes, .scan_arena = room->scan_arena};
  }
  write_reserve_locks(b->w); // keeps the locks on the keys of the new document
  const struct capped_room before = *room;
  bool found = true;
  while (room->count && (room->count >= most.documents || room->bytes + doc->len > most.bytes)) {
    if (before.count - room->count >= STEP_EVICTIONS || before.bytes - room->bytes >= doc->len + STEP_BYTES)
      return STEP_WAIT;
    enum step step = evict_oldest(b, c, room, &found, err);
    if (step != STEP_DONE) return step;
    // Only this command's own documents are left, and they can be evicted only after they are applied.
    if (!found && room->added) return STEP_WAIT;
    if (!found) break;
    if (before.count - room->count < SLICE && before.bytes - room->bytes < doc->len) write_extend_entry(b->w);
  }
  if (room->count < before.count) write_extend_entry(b->w);
  room->count++;
  room->bytes += doc->len;
  room->added = true;
  return STEP_DONE;
}

// --- convertToCapped ---

// Deletes a slice of the oldest documents that exceed the limits. The caller holds the namespace's exclusive lock.
static bool trim(struct ddl *d, struct write *w, struct collection *c, bool *more) {
  struct capped_limits most;
  struct collection_stats stats;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct scan *s = scan_open(a, c, &(struct scan_spec){.by_order = true});
  struct scan_row row;
  struct error ended;
  size_t n = 0, bytes = 0;
  collection_stats(c, &stats);
  bool capped = capped_limits(c, &most);
  while (capped && n < SLICE && bytes < SLICE_BYTES && (stats.count > most.documents || stats.bytes > most.bytes) &&
         scan_next(s, &row, &ended)) {
    const bson_t *doc = scan_document(s, &row);
    bson_value_t id;
    if (!doc || !document_id(doc, &id)) continue;
    change_delete(write_changes(w), c, row.file, row.rid, &id);
    stats.count--;
    stats.bytes -= doc->len;
    bytes += doc->len;
    n++;
  }
  scan_close(s);
  *more = n == SLICE || bytes >= SLICE_BYTES;
  return n > 0;
}

static bool trim_all(struct ddl *d, const char *ns, struct error *err) {
  for (bool more = true; more;) {
    struct write *w = write_begin(d->op, d->node->repl);
    if (!ddl_lock(d, w, ns, err)) return false;
    struct collection *c = store_collection(d->node->store, ns);
    if (!c || !trim(d, w, c, &more)) {
      write_abandon(w);
      return true;
    }
    if (!ddl_commit(d, w, err)) return false;
  }
  return true;
}

static bool convert(struct ddl *d, const char *ns, int64_t size, struct error *err) {
  struct write *w = write_begin(d->op, d->node->repl);
  if (!ddl_lock(d, w, ns, err)) return false;
  const struct collection *c = store_collection(d->node->store, ns);
  if (!c) {
    write_abandon(w);
    return error_set(err, ERR_NamespaceNotFound, "source collection %s does not exist", ns);
  }
  bson_t *options = arena_bson(d->op->arena);
  append_limits(options, size, false, 0);
  bson_copy_to_excluding_noinit(c->options, options, "capped", "size", "max", NULL);
  change_options(write_changes(w), c->uuid, options);
  for (size_t i = 1; i < c->n_indexes; i++) {
    change_unindex(write_changes(w), c->uuid, c->indexes[i]->id, c->ns, c->indexes[i]->name);
    ddl_announce_indexes(d->op->arena, w, "dropIndexes", c, &c->indexes[i]->spec, 1);
  }
  bson_t *about = ARENA_BCON(d->op->arena, "operationDescription", "{", "size", BCON_INT64(size), "}");
  struct change_list *l = write_changes(w);
  write_begin_operation(w);
  change_announce(l, "convertToCapped", c->uuid, c->ns, about);
  return ddl_commit(d, w, err) && (d->quiet || doc_has(d->command, REPLAY_FIELD) || trim_all(d, ns, err));
}

bool convert_to_capped_run(struct request *r, bson_t *reply, struct error *err) {
  struct ddl d;
  int64_t size = doc_i64(r->body, "size", 0);
  if (!request_needs_collection(r, err) || !ddl_begin(&d, r, r->ns, err) ||
      !namespace_allows(d.node->store, r->ns, FEATURE_CONVERT_TO_CAPPED, err))
    return false;
  if (size < 1) return error_set(err, ERR_InvalidOptions, "Capped collection size must be greater than zero");
  // A primary shard from which the collection has moved only records the options. Its documents are orphans.
  d.quiet = d.access->owner_map && !chunk_map_shard_count(d.access->owner_map, d.access->shard);
  if (!convert(&d, r->ns, size, err)) return false;
  node_write_concern(r, d.index, reply);
  return true;
}
