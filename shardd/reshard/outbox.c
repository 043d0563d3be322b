// Groups documents by their new owners and sends them. See outbox.h.
#include "shardd/reshard/outbox.h"

#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "shardd/peer.h"

// The limit applies to all recipients together. It is small, because a client's write on a recipient may wait in the
// Raft log for one batch of every donor.
enum { BATCH_BYTES = 512 * 1024 };
// A record goes to every recipient, but it counts for at most this many. Otherwise the messages would become smaller
// with each shard, and their number would grow with the square of the shards.
enum { COUNTED_COPIES = 8 };

enum list { DELETED, DOCUMENTS, RECORDS, LISTS };

struct batch {
  const char *shard;
  struct bson_array lists[LISTS];
};

struct outbox {
  struct arena *arena;
  struct shard *sh;
  struct capture *capture;
  bson_t *header; // the fields with which every batch starts
  struct chunk_map *map;
  struct batch *batches;
  size_t n, cap, bytes, documents;
};

// --- reading the plan ---

[[nodiscard]] static struct chunk_map *map_of(struct arena *a, const bson_t *key, const bson_t *list,
                                              struct error *err) {
  struct chunk *chunks = arena_zalloc(a, bson_count_keys(list) * sizeof *chunks);
  struct chunk_version any = chunk_version_ignored();
  size_t n = 0;
  bson_t min, max;
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    const bson_t *row = ITER_DOC(&it);
    if (!doc_doc(row, "min", &min) || !doc_doc(row, "max", &max)) continue; // chunk_map_make() rejects the gap
    chunks[n++] = (struct chunk){.min = bound_key(a, &min),
                                 .max = bound_key(a, &max),
                                 .max_doc = doc_copy(a, &max),
                                 .shard = doc_str(row, "shard", ""),
                                 .major = 1};
  }
  return chunk_map_make(key, &any, chunks, n, err);
}

static void release_map(void *map) {
  chunk_map_unref(map);
}

static bool add_batch(void *outbox, const char *shard) {
  struct outbox *o = outbox;
  o->batches = arena_grow(o->arena, o->batches, o->n, &o->cap, sizeof *o->batches);
  struct batch *b = &o->batches[o->n++];
  b->shard = shard;
  for (int i = 0; i < LISTS; i++) b->lists[i] = (struct bson_array){.bson = arena_bson(o->arena)};
  return true;
}

struct outbox *outbox_new(struct arena *a, struct shard *sh, struct capture *capture, const bson_t *plan, bool appends,
                          struct error *err) {
  bson_t key, chunks, donors;
  uint8_t id[16];
  if (!doc_uuid(plan, "id", id) || !doc_doc(plan, "key", &key) || !doc_doc(plan, "chunks", &chunks) ||
      !doc_doc(plan, "donors", &donors)) {
    return error_null(err, ERR_NoSuchKey, "The plan of a resharding requires id, key, chunks and donors");
  }
  struct outbox *o = arena_alloc(a, sizeof *o);
  *o = (struct outbox){
      .arena = a, .sh = sh, .capture = capture, .header = arena_bson(a), .map = map_of(a, &key, &chunks, err)};
  if (!o->map) return NULL;
  arena_on_free(a, release_map, o->map);
  chunk_map_shards(o->map, add_batch, o);
  BSON_APPEND_INT32(o->header, "_shardsvrReshardReceive", 1);
  doc_append_uuid(o->header, "id", id);
  BSON_APPEND_INT64(o->header, "donor", doc_i64(&donors, sh->name, -1));
  BSON_APPEND_INT64(o->header, "donors", bson_count_keys(&donors));
  if (appends) BSON_APPEND_BOOL(o->header, "appends", true);
  return o;
}

// --- filling the batches ---

bool outbox_is_full(const struct outbox *o, size_t bytes) {
  return o->documents >= (size_t)tunables.reshard_batch_documents || (o->bytes && o->bytes + bytes > BATCH_BYTES);
}

static void add(struct outbox *o, size_t batch, enum list list, const bson_t *doc) {
  bson_array_add(&o->batches[batch].lists[list], doc);
  o->bytes += doc->len;
}

bool outbox_document(struct outbox *o, struct arena *scratch, const bson_t *doc, bool changed, struct error *err) {
  struct shard_point at;
  struct chunk owner;
  bson_value_t id = value_null();
  doc_value(doc, "_id", &id);
  if (!path_shard_point(scratch, doc, chunk_map_key(o->map)->pattern, &at, err))
    return error_prefix(err, "The document with _id %s cannot have the new shard key", value_text(scratch, &id));
  chunk_map_find(o->map, at, &owner);
  o->documents++;
  const bson_t *deletion = changed ? doc_of_value(scratch, "_id", &id) : NULL;
  for (size_t i = 0; i < o->n; i++) {
    if (!strcmp(o->batches[i].shard, owner.shard))
      add(o, i, DOCUMENTS, doc);
    else if (deletion)
      add(o, i, DELETED, deletion);
  }
  return true;
}

void outbox_deletion(struct outbox *o, struct arena *scratch, const bson_value_t *id) {
  const bson_t *deletion = doc_of_value(scratch, "_id", id);
  o->documents++;
  for (size_t i = 0; i < o->n; i++) add(o, i, DELETED, deletion);
}

void outbox_record(struct outbox *o, struct arena *scratch, const bson_t *record) {
  bson_t *keyless = DOC_WITHOUT(scratch, record, "sk", "u");
  for (size_t i = 0; i < o->n; i++) bson_array_add(&o->batches[i].lists[RECORDS], keyless);
  o->bytes += keyless->len * BSON_MIN(o->n, COUNTED_COPIES);
}

// --- sending ---

struct send_state {
  struct outbox *o;
  bool last;
  struct error error; // the first error
};

static void capture_rejected(struct outbox *o, const bson_t *reply) {
  for (bson_iter_t it = doc_children(reply, "refused"); bson_iter_next(&it);)
    capture_note(o->capture, bson_iter_value(&it));
}

static void send_batch(struct operation *op, size_t i, void *ctx) {
  static const char *const names[LISTS] = {"deleted", "documents", "records"};
  struct send_state *s = ctx;
  struct batch *b = &s->o->batches[i];
  struct error err = {0};
  const bson_t *reply;
  if (!b->lists[DELETED].n && !b->lists[DOCUMENTS].n && !b->lists[RECORDS].n) return;
  bson_t *cmd = doc_clone(op->arena, s->o->header);
  BSON_APPEND_BOOL(cmd, "last", s->last);
  for (int k = 0; k < LISTS; k++) {
    doc_append_array(cmd, names[k], b->lists[k].bson);
    bson_reinit(b->lists[k].bson);
    b->lists[k] = (struct bson_array){.bson = b->lists[k].bson};
  }
  if (peer_call(op, s->o->sh, b->shard, "admin", cmd, PEER_TIMEOUT_MS, false, &reply, &err))
    capture_rejected(s->o, reply);
  else if (!s->error.code)
    s->error = err;
}

[[nodiscard]] static bool send_all(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct send_state *s = ctx;
  *more = false;
  op_parallel(op, s->o->n, send_batch, s);
  *err = s->error;
  return !err->code;
}

bool outbox_send(struct operation *op, struct outbox *o, bool last, struct error *err) {
  if (!o->bytes) return true;
  o->bytes = o->documents = 0;
  // op_in_batches() gives the call a temporary arena.
  return op_in_batches(op, send_all, &(struct send_state){.o = o, .last = last}, err);
}
