#include "common/node/plans/top_k.h"

#include "common/bson/doc.h"

struct picks {
  const struct sort *sort;
  struct sorter *places; // {f: file, r: rid}
  bool sorted;
  struct buf key;
};

static void free_picks(void *arg) {
  struct picks *p = arg;
  buf_free(&p->key);
}

struct picks *picks_new(struct arena *a, const struct query *q) {
  struct picks *p = arena_alloc(a, sizeof *p);
  *p = (struct picks){.sort = q->sort, .places = sorter_new(a, NULL, (size_t)(q->skip + q->limit))};
  arena_on_free(a, free_picks, p);
  return p;
}

static struct key key_of(struct picks *p, const bson_t *doc) {
  buf_clear(&p->key);
  sort_key_append(p->sort, doc, &p->key);
  return (struct key){p->key.data, p->key.len};
}

bool picks_offer(struct picks *p, const struct exec_row *row) {
  struct error full;
  bson_t place;
  bson_init(&place);
  BSON_APPEND_INT64(&place, "f", row->file);
  BSON_APPEND_INT64(&place, "r", row->rid);
  bool ok = sorter_add_by(p->places, key_of(p, row->doc), &place, &full);
  bson_destroy(&place);
  return ok;
}

bool picks_next(struct picks *p, struct exec_row *row) {
  if (!p->sorted) p->sorted = sorter_finish(p->places, NULL, NULL);
  const bson_t *place = sorter_next(p->places);
  if (place) *row = (struct exec_row){.file = (uint32_t)doc_i64(place, "f", 0), .rid = doc_i64(place, "r", 0)};
  return place != NULL;
}

bool picks_confirm(struct picks *p, const bson_t *doc) {
  return key_compare(key_of(p, doc), sorter_key(p->places)) == 0;
}
