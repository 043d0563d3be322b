#include "common/repl/writes/operations.h"

#include "common/repl/writes/write_internal.h"

void write_begin_operation(struct write *w) {
  struct change_operations *o = &w->list.operations;
  if (w->part_bytes) return;
  write_end_batch(w);
  buf_add_u32le(&o->starts, w->list.n);
  o->n++;
  o->after_event = w->list.of_move ? o->after_event + 1 : 0;
}

void write_add_to_batch(struct write *w, uint32_t limit) {
  struct change_operations *o = &w->list.operations;
  bool batches = limit > 1 && !w->list.of_move && !w->part_bytes;
  if (batches && o->batch_room) {
    buf_add_u32le(&o->starts, w->list.n);
    if (!--o->batch_room) write_end_batch(w);
    return;
  }
  write_begin_operation(w);
  if (batches) o->batch_room = limit - 1;
}

void write_end_batch(struct write *w) {
  struct change_operations *o = &w->list.operations;
  o->starts.len = o->n * sizeof(uint32_t);
  o->batch_room = 0;
}

void write_split_batch(struct write *w) {
  struct change_operations *o = &w->list.operations;
  o->n = (uint32_t)(o->starts.len / sizeof(uint32_t));
  o->batch_room = 0;
}
