#include "common/tools/tracker/observation.h"

#include <string.h>

#include "common/bson/doc.h"

static void list_open(struct indexed_list *l, const bson_t *doc, const char *field, const char *index_field) {
  l->index_field = index_field;
  l->has_entry = doc_doc(doc, field, &l->entries) && doc_first(&l->entries, &l->it);
}

const bson_t *indexed_list_entry(struct indexed_list *l, size_t index) {
  for (; l->has_entry; l->has_entry = bson_iter_next(&l->it)) {
    iter_doc(&l->entry, &l->it);
    int64_t at = doc_i64(&l->entry, l->index_field, -1);
    if (at >= (int64_t)index) return at == (int64_t)index ? &l->entry : NULL;
  }
  return NULL;
}

const bson_t *shape_in_findings(struct arena *a, const struct statement *s, const bson_t *collation,
                                const bson_t *built) {
  if (s->rewritten == NULL) return built;
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  shape_append(&bytes, s->filter, is_collated(s->options, collation));
  return bytes.len > MAX_SHAPE_BYTES ? overflow_shape(a) : arena_bson_copy(a, bytes.data, bytes.len);
}

void tracker_build_shape(struct tracker *t, const struct statement *s, const bson_t *collation, bson_t *shape) {
  buf_clear(&t->shape);
  buf_add_byte(&t->shape, (uint8_t)s->method);
  shape_append(&t->shape, statement_target_filter(s), is_collated(s->options, collation));
  doc_view(shape, t->shape.data + 1, t->shape.len - 1);
}

// The findings whose shapes are not kept share one shape, so that they still fail a build.
const bson_t *overflow_shape(struct arena *a) {
  return doc_of_str(a, "$overflow", "?");
}

int64_t observed_writes(const struct observation *o, const struct statement *s) {
  bson_t last;
  if (s->method == METHOD_INSERT) return 1;
  if (doc_doc(o->reply, "lastErrorObject", &last)) return doc_i64(&last, "n", 0);
  int64_t n = doc_i64(o->reply, "n", 0) + doc_i64(o->reply, "nMatched", 0) + doc_i64(o->reply, "nDeleted", 0) +
              doc_i64(o->reply, "nUpserted", 0);
  return n > 1 && s->method != METHOD_UPDATE_MANY && s->method != METHOD_DELETE_MANY ? 1 : n;
}

static bool deletes_all(const struct statement *s) {
  return s->method == METHOD_DELETE_MANY && bson_empty(s->filter);
}

bool observed_clean_up(const struct observation *o, const struct statement *s) {
  return deletes_all(s) && (o->origin.file == NULL || o->origin.is_test || o->origin.library != NULL);
}

void observation_count(struct observation *o, const struct statement *s) {
  struct records *all = o->t->records;
  o->statements++;
  all->operations++;
  if (o->origin.line == 0 && !o->origin.is_test) all->gaps[o->gap]++;
  if (o->origin.library != NULL && !observed_clean_up(o, s))
    return; // it does not show that the project has code outside of its tests
  if (observed_clean_up(o, s))
    all->clean_ups++;
  else if (o->origin.file != NULL)
    ++*(o->origin.is_test ? &all->from_tests : &all->from_application);
  else
    all->without_site += s->method != METHOD_INSERT;
}

// A driver repeats a retryable write with the same transaction number.
static bool is_repetition(struct tracker *t, const struct request *r) {
  if (!r->has_txn_number || !r->has_lsid || r->autocommit_given) return false;
  uint32_t hash;
  memcpy(&hash, r->lsid, sizeof hash);
  typeof(t->last_writes[0]) *slot = &t->last_writes[hash % RETRY_SLOTS];
  if (slot->number == r->txn_number && memcmp(slot->session, r->lsid, sizeof slot->session) == 0) return true;
  memcpy(slot->session, r->lsid, sizeof slot->session);
  slot->number = r->txn_number;
  return false;
}

struct shape_record *observation_count_shape(const struct observation *o, const struct statement *s,
                                             struct collection_record *c, struct shape_record *unkept) {
  struct tracker *t = o->t;
  struct shape_record *record = records_shape(t->records, c, t->shape.data, t->shape.len);
  if (record == NULL) {
    t->records->overflow++;
    unkept->shape = overflow_shape(o->r->op->arena);
    record = unkept;
  }
  // No key could target a deleteMany({}), so it says nothing about the choice of a key.
  if (!deletes_all(s) && !request_is_exempt(o->r))
    tally_add(t->records->arena, o->origin.is_test ? &record->tests : &record->application, &o->origin);
  return record;
}

bool observation_begin(struct observation *o, struct request *r, const bson_t *reply) {
  bson_t cursor;
  if (is_repetition(process_tracker, r)) return false;
  o->t = process_tracker;
  o->r = r;
  o->reply = reply;
  o->err = NULL;
  o->rejections = 0;
  o->origin = origin_of(r);
  o->gap = o->origin.line == 0 ? gap_of(r) : GAPS;
  o->statements = 0;
  o->last_ns = NULL;
  o->errors.has_entry = o->upserts.has_entry = false;
  if (r->command->flags & CMD_WRITE) {
    if (is_command(r, "bulkWrite") && doc_doc(reply, "cursor", &cursor))
      list_open(&o->errors, &cursor, "firstBatch", "idx");
    else
      list_open(&o->errors, reply, "writeErrors", "index");
    if (is_command(r, "update")) list_open(&o->upserts, reply, "upserted", "index");
  }
  return true;
}
