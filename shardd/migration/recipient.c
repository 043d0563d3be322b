// The state of a range that is arriving here.
#include <stdlib.h>

#include "common/base/buf.h"
#include "shardd/migration/migration_destination.h"

struct reception *reception_new(struct shard *sh) {
  struct reception *r = object_new(sizeof *r);
  r->sh = sh;
  r->refs = 1;
  r->arena = arena_new();
  return r;
}

void reception_unref(struct reception *r) {
  if (!r || --r->refs > 0) return;
  reception_ids_free(r);
  map_free(r->displaced, free);
  arena_free(r->arena);
  free(r);
}

void reception_set_state(struct reception *r, enum reception_state s) {
  r->state = s;
  event_signal(&r->changed);
}

void reception_interrupt(struct reception *r) {
  if (r->op && r->state < RECEPTION_COMMIT_START) operation_kill(r->op, ERR_Interrupted);
}
