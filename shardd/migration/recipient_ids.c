// Keeps `_id` unique within a shard's part of a collection while the shard receives a range.
//
// Of two writes with the same `_id`, the second finds the first, because both hold the lock of the `_id` from their
// lookup until they are applied. An incoming document finds a document of another range when it is written to the
// staged file. An insert into another range finds the staged document when the insert is applied. Neither write is
// rejected at that point, because the donor may have deleted its document meanwhile, as it does when a new shard key
// moves the document to another range. Instead, the `_id` is noted, and the adoption checks it again while writes are
// blocked on both shards.
#include "common/store/catalog/description.h"
#include "common/store/change_reader.h"
#include "shardd/migration/recipient.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/store/reads/scan.h"
#include "shardd/metadata/metadata.h"
#include "shardd/ranges/range_deleter.h"

enum { MAX_NOTED = 10000 }; // limited, because each one is looked up while writes are blocked

void recipient_ids_free(struct migration_recipient *r) {
  if (r->met_ids) map_free(r->met_ids, doc_release);
}

void recipient_ids_note(struct migration_recipient *r, const struct collection *c, const bson_value_t *id) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  if (!r->met_ids) r->met_ids = map_new();
  collection_id_key(c, &key, id);
  if (map_count(r->met_ids) > MAX_NOTED || map_get(r->met_ids, key.data, key.len)) return;
  bson_t *doc = bson_new();
  doc_append_value(doc, "_id", id);
  map_put(r->met_ids, key.data, key.len, doc);
}

int64_t recipient_staged_rid(const struct migration_recipient *r, struct collection *c, const struct index *i,
                             struct arena *a, struct key key) {
  struct key_range range = {.low = key, .high = key_prefix_end(a, key)};
  struct scan_row row;
  struct error err = {0};
  struct scan *s =
      scan_open(a, c, &(struct scan_spec){.index = i, .ranges = &range, .n_ranges = 1, .only_file = r->file});
  int64_t rid = scan_next(s, &row, &err) ? row.rid : 0;
  scan_close(s);
  return rid;
}

int64_t recipient_staged_rid_of_id(const struct migration_recipient *r, struct collection *c, struct arena *a,
                                   const bson_value_t *id) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  collection_id_key(c, &key, id);
  return recipient_staged_rid(r, c, c->indexes[0], a, key_copy(a, &key));
}

void recipient_put_applied(struct migration_recipient *r, struct collection *c, const struct change *put) {
  if (!r->file || put->file == r->file || r->state >= RECIPIENT_IN_SECTION) return;
  if (memcmp(put->uuid, r->collection, 16) != 0 || collection_id_fixes_range(c) || !collection_id_is_unique(c)) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (recipient_staged_rid_of_id(r, c, a, &put->id)) recipient_ids_note(r, c, &put->id);
}

struct check {
  struct migration_recipient *r;
  struct write *w;
  struct collection *c;
  struct arena *a;
  struct error *err;
  bool unique;
};

// Returns true if the document is an orphan that awaits deletion. Its `_id` can arrive in another range if the document
// has migrated away and has got a new shard key since.
static bool is_orphan(const struct check *x, const bson_t *doc) {
  struct shard *sh = x->r->sh;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, x->r->ns);
  struct shard_point at;
  struct error ignored;
  return n && n->routing && n->routing->tracked && collection_point_of(x->c, x->a, doc, &at, &ignored) &&
         !chunk_map_owned_by(n->routing->chunks, at, sh->name) &&
         range_deleter_overlaps(sh->deleter, x->c->uuid, at.key, key_prefix_end(x->a, at.key), x->r->id);
}

static bool check_id(void *ctx, const void *key, size_t len, void *value) {
  struct check *x = ctx;
  bson_value_t id;
  uint32_t file;
  int64_t rid;
  const bson_t *other;
  arena_reset(x->a);
  doc_value(value, "_id", &id);
  if (!store_find_id(x->c, x->a, &id, &file, &rid, &other) || !recipient_staged_rid_of_id(x->r, x->c, x->a, &id))
    return true;
  if (is_orphan(x, other)) {
    struct change_list *l = write_changes(x->w);
    l->of_move = true; // the deletion produces no change event
    change_delete(l, x->c, file, rid, &id);
    l->of_move = false;
    return true;
  }
  x->unique = error_set(x->err, ERR_DuplicateKey,
                        "E11000 duplicate key error collection: %s index: _id_ dup key: %s; a document of the range "
                        "being received and one of another range of this shard have it",
                        x->r->ns, doc_text(x->a, value));
  return false;
}

bool recipient_ids_unique(struct operation *op, struct migration_recipient *r, struct write *w, struct collection *c,
                          struct error *err) {
  if (!r->met_ids) return true;
  if (map_count(r->met_ids) > MAX_NOTED)
    return error_set(err, ERR_DuplicateKey, "More than %d documents of the range have _ids that others of %s have",
                     MAX_NOTED, r->ns);
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct check x = {.r = r, .w = w, .c = c, .a = a, .err = err, .unique = true};
  map_each(r->met_ids, check_id, &x);
  return x.unique;
}
