// See concern_state.h. The functions that need the layout of an operation are in operation.c.
#include "common/net/loop/concern_state.h"

#include "common/bson/doc.h"

void operation_note_concern(struct operation *op, const bson_t *reply) {
  struct concern_state *state = operation_concern(op);
  uint64_t ts;
  state->majority_waits |= doc_bool(reply, MAJORITY_WAITS_FIELD, true);
  if (doc_timestamp(reply, READ_TIME_FIELD, &ts)) state->read_time = BSON_MAX(state->read_time, ts);
}
