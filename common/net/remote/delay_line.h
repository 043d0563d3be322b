// Holds one direction of a connection's traffic for half the round trip of its link (links.h). Internal to common/net.
//
// Packets leave in the order in which they came, and each waits only for its own time, so a line limits no throughput.
// A change of the delay also applies to the waiting packets. No function yields.
#ifndef SHARDLET_NET_DELAY_LINE_H
#define SHARDLET_NET_DELAY_LINE_H

#include "common/base/buf.h"
#include "common/net/loop/loop.h"

struct packet {
  enum : uint8_t { PACKET_DATA, PACKET_HANDSHAKE, PACKET_END } kind;
  struct buf bytes; // of PACKET_DATA
  int error;        // libuv's code for PACKET_END
};

struct delay_line;
// Receives a packet from the loop. It may take over the bytes, add packets to any line, and close this line.
typedef void packet_receiver(void *ctx, struct packet *p);

// `host` must live until the line is closed.
struct delay_line *delay_line_new(struct loop *l, const char *host, packet_receiver *receive, void *ctx);
// Drops the waiting packets. The receiver is not called afterwards. Accepts NULL.
void delay_line_close(struct delay_line *line);
// Takes over the packet's bytes. The caller limits the memory, with delay_line_bytes().
void delay_line_add(struct delay_line *line, struct packet p);
// These two accept NULL as an empty line.
bool delay_line_is_empty(const struct delay_line *line);
size_t delay_line_bytes(const struct delay_line *line);

#endif
