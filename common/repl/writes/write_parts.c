// Builds and proposes an entry group. See write_parts.h.
#include "common/repl/writes/write_parts.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/store/change_reader.h"
#include "common/store/entry_group.h"

// Each part has this much room for the fields that it gets when it is proposed. Otherwise, adding them would copy the
// whole transaction in one step of the event loop.
enum { TRAILER_BYTES = 1024 };

static struct entry *resize(struct entry *e, size_t len) {
  INVARIANT(e->refs == 1);
  struct entry *resized = realloc(e, sizeof *e + len);
  if (!resized) memory_exhausted(len);
  return resized;
}

void write_parts_add(struct write_parts *parts, struct change_list *l) {
  if (!l->n) return;
  INVARIANT(!l->at && !l->prepared_at); // write_parts_send() adds these fields
  const bson_t *doc = changes_finish(l, 0, 0);
  struct entry *e = resize(entry_new(ENTRY_COMMAND, 0, bson_get_data(doc), doc->len), doc->len + TRAILER_BYTES);
  ARRAY_PUSH(parts->list, parts->n, parts->cap, (struct write_part){.entry = e, .before = parts->changes});
  parts->bytes += e->len;
  parts->changes += l->n;
  changes_clear(l);
}

void write_parts_clear(struct write_parts *parts) {
  for (size_t i = 0; i < parts->n; i++) entry_unref(parts->list[i].entry);
  free(parts->list);
  *parts = (struct write_parts){0};
}

static void set_times(struct entry *e, uint64_t ts, int64_t wall_ms) {
  bson_t doc;
  bson_iter_t it;
  entry_doc(e, &doc);
  if (bson_iter_init_find(&it, &doc, "ts")) bson_iter_overwrite_timestamp(&it, (uint32_t)(ts >> 32), (uint32_t)ts);
  if (bson_iter_init_find(&it, &doc, "wall")) bson_iter_overwrite_date_time(&it, wall_ms);
}

// Appends the fields of `trailer` to the entry's document. Returns the entry, which may have moved.
static struct entry *append_fields(struct entry *e, const bson_t *trailer) {
  size_t end = e->len - 1, added = trailer->len - sizeof(uint32_t); // the fields and the final zero byte
  e = resize(e, end + added);
  memcpy(e->data + end, bson_get_data(trailer) + sizeof(uint32_t), added);
  e->len = (uint32_t)(end + added);
  uint32_t little = BSON_UINT32_TO_LE(e->len);
  memcpy(e->data, &little, sizeof little);
  return e;
}

static bool copy_record(void *records, const struct change *c) {
  if (c->kind == CHANGE_SESSION) bson_array_add(records, &c->raw);
  return true;
}

// Sends a part that is not the last. Its proposal holds no locks, and no fiber waits for it.
static bool send_early_part(struct proposals *ps, uint64_t writer, struct entry *e, uint64_t ts) {
  struct proposal *p = proposal_new(writer);
  bool sent = proposal_send_entry(ps, p, e, ts);
  proposal_unref(ps, p);
  return sent;
}

uint64_t write_parts_send(struct write_parts *parts, struct proposals *ps, struct proposal *last, uint64_t at,
                          uint64_t prepared_at) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct bson_array records = {.bson = arena_bson(a)};
  struct entry_part part = {0};
  int64_t wall_ms = clock_wall_ms();
  bson_t doc, *trailer = arena_bson(a);
  entry_doc(parts->list[parts->n - 1].entry, &doc);
  changes_each(&doc, copy_record, &records);
  for (size_t i = 0; i < parts->n; i++) {
    uint64_t ts = cluster_clock_tick(ps->clock);
    if (!i) part.first = ts;
    part.left = (uint32_t)(parts->n - 1 - i);
    part.before = parts->list[i].before;
    bson_reinit(trailer);
    doc_append_ts(trailer, "at", at ? at : part.first);
    if (prepared_at) doc_append_ts(trailer, "prepared", prepared_at);
    entry_part_append(&part, records.bson, trailer);
    struct entry *e = parts->list[i].entry = append_fields(parts->list[i].entry, trailer);
    set_times(e, ts, wall_ms);
    if (part.left ? !send_early_part(ps, last->owner.writer, e, ts) : !proposal_send_entry(ps, last, e, ts)) return 0;
    part.previous = ts;
  }
  return part.previous;
}
