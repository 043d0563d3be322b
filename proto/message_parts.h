// Writes a large OP_MSG in two parts, so that its body is not copied.
#ifndef SHARDLET_PROTO_MESSAGE_PARTS_H
#define SHARDLET_PROTO_MESSAGE_PARTS_H

#include <bson/bson.h>

#include "common/base/buf.h"

// The bytes of `head` precede those of `body`. The caller frees both buffers.
struct message_parts {
  struct buf head, body;
};

// Returns an OP_MSG without flags or sequences. It takes the memory of `body`, which must be a writable document on the
// stack, and leaves that document empty. Does not yield.
struct message_parts message_write_parts(int32_t request_id, int32_t response_to, bson_t *body);

#endif
