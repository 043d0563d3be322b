// Parsing and writing wire protocol messages. These functions do no I/O and never yield. proto/README.md describes the
// behaviour that clients rely on.
#ifndef SHARDLET_PROTO_MESSAGE_H
#define SHARDLET_PROTO_MESSAGE_H

#include <bson/bson.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/error.h"

enum opcode { OP_REPLY = 1, OP_QUERY = 2004, OP_COMPRESSED = 2012, OP_MSG = 2013 };
enum msg_flags { MSG_CHECKSUM = 1, MSG_MORE_TO_COME = 2, MSG_EXHAUST_ALLOWED = 0x10000 };
enum compressor { COMPRESSOR_NONE = 0, COMPRESSOR_SNAPPY = 1, COMPRESSOR_ZLIB = 2, COMPRESSOR_ZSTD = 3 };
enum { MESSAGE_MAX_BYTES = 48000000, MESSAGE_HEADER_BYTES = 16, MESSAGE_MAX_STATEMENTS = 100000 };

struct sequence { // a section of kind 1, which holds consecutive documents
  const char *name;
  const uint8_t *data;
  size_t len;
  size_t count;
};

enum { MESSAGE_MAX_SEQUENCES = 4 };

struct message {
  bson_t body; // points into the message
  int32_t request_id, response_to;
  int32_t opcode; // OP_MSG, OP_QUERY or OP_REPLY; for OP_COMPRESSED, the inner opcode
  uint32_t flags; // msg_flags, or the flags of an OP_QUERY
  struct sequence sequences[MESSAGE_MAX_SEQUENCES];
  size_t n_sequences;
  const char *query_ns;       // the namespace of an OP_QUERY, such as "admin.$cmd"; otherwise NULL
  enum compressor compressor; // the compressor with which the message arrived
};

// Reads the message length from a header of 16 bytes. Fails with ProtocolError if the length is out of bounds or the
// opcode is unknown.
[[nodiscard]] bool message_length(const uint8_t *header, size_t *total, struct error *err);

// Parses a whole message of `len` bytes, and validates each document once with doc_validate(). *out points into `data`,
// or into `a` if the message was compressed. Fails with ProtocolError, InvalidBSON or Overflow. If the header is
// complete, request_id is set even on failure. The caller then replies with the error and closes the connection.
[[nodiscard]] bool message_parse(struct arena *a, const uint8_t *data, size_t len, struct message *out,
                                 struct error *err);

// Returns the next document of a sequence. *at must start at 0. Returns false at the end.
bool sequence_next(const struct sequence *s, size_t *at, bson_t *doc);

// Appends a whole OP_MSG to the buffer.
void message_write(struct buf *to, int32_t request_id, int32_t response_to, uint32_t flags, const bson_t *body,
                   const struct sequence *sequences, size_t n_sequences);
// Like message_write(), but appends the fields of `more` to those of `body`, so that a large body is copied only once.
void message_write_joined(struct buf *to, int32_t request_id, int32_t response_to, uint32_t flags, const bson_t *body,
                          const bson_t *more, const struct sequence *sequences, size_t n_sequences);
void message_write_op_reply(struct buf *to, int32_t request_id, int32_t response_to, const bson_t *body);
// Compresses the message at to->data + start in place, unless it is a handshake or would not become smaller.
bool message_compress(struct buf *to, size_t start, enum compressor c);
// Returns COMPRESSOR_NONE unless the name is "zlib", "snappy" or "zstd" and this process offers that compressor.
enum compressor compressor_by_name(const char *name);
// Sets the offered compressors. `mask` has the bit 1 << c for each compressor c. All are offered by default.
void compressors_offer(unsigned mask);

#endif
