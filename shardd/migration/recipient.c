// Creates, frees and interrupts the state of an incoming migration, and calls its donor. See recipient.h.
#include <stdlib.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/net/remote/links.h"
#include "shardd/migration/recipient.h"
#include "shardd/peer.h"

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

// Each batch needs a round trip to the donor and one for its commit. Between distant daemons, batches of the usual size
// would therefore limit the speed. A throttled migration keeps them, because it is meant to be slow.
const bson_t *recipient_fetch(struct operation *op, struct migration_recipient *r, const char *command, int factor,
                              struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, command, r->ns);
  BSON_APPEND_UTF8(cmd, "sessionId", r->session_id);
  if (link_longest_delay_ms() && !r->throttle) BSON_APPEND_INT32(cmd, "batchFactor", factor);
  const bson_t *reply = NULL;
  // The request is never retried, because the donor does not send the same batch twice.
  return peer_call(op, r->sh, r->from_shard, "admin", cmd, PEER_TIMEOUT_MS, false, &reply, err) ? reply : NULL;
}
