// Creates, frees and interrupts the state of an incoming migration. See recipient.h.
#include <stdlib.h>

#include "common/base/buf.h"
#include "shardd/migration/recipient.h"

struct migration_recipient *recipient_new(struct shard *sh) {
  struct migration_recipient *r = object_new(sizeof *r);
  r->sh = sh;
  r->refs = 1;
  r->arena = arena_new();
  return r;
}

void recipient_unref(struct migration_recipient *r) {
  if (!r || --r->refs > 0) return;
  recipient_ids_free(r);
  map_free(r->displaced, free);
  arena_free(r->arena);
  free(r);
}

void recipient_set_state(struct migration_recipient *r, enum recipient_state s) {
  r->state = s;
  event_signal(&r->changed);
}

void recipient_interrupt(struct migration_recipient *r) {
  if (r->op && r->state < RECIPIENT_COMMIT_START) operation_kill(r->op, ERR_Interrupted);
}
