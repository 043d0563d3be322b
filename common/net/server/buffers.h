// The memory that a server's connections hold together: large requests, and replies that are not read. Internal to
// common/net.
//
// A large request takes its turn: until then it is not read on, and waits in its sender. Turns go in order within three
// classes of size, so that nobody waits for much larger ones; a request of up to 1 MiB never waits. A connection that
// moves nothing is given up only when what it holds is needed.
#ifndef SHARDLET_NET_BUFFERS_H
#define SHARDLET_NET_BUFFERS_H

#include <bson/bson.h>

#include "common/net/loop/loop.h"

enum { BUFFERS_SMALL_BYTES = 1024 * 1024, BUFFERS_CLASSES = 3 };

// What one connection holds for one direction.
struct claim {
  void *owner;
  enum { CLAIM_NONE, CLAIM_WAITS, CLAIM_MOVES, CLAIM_RUNS } state; // the owner sets RUNS when the request is whole
  size_t bytes;
  size_t moved; // as of the last look that found progress
  int idle_looks;
  struct claim *prev, *next;
};

struct buffer_hooks {
  void (*admitted)(struct claim *c);
  size_t (*moved)(const struct claim *c); // a count of bytes that rises
  void (*stalled)(struct claim *c);       // it has been released: the connection is to end
};

struct buffers {
  const struct buffer_hooks *hooks;
  uv_timer_t timer; // runs while anybody waits, too much is unsent, or a trim is due
  struct size_class {
    struct claim *waiting, *admitted;
    size_t bytes;
    int idle_looks; // since one came or went
  } classes[BUFFERS_CLASSES];
  struct claim *replies;
  size_t unsent;
  int looks_until_trim;    // 0 unless a large reply has left free memory in the allocator
  int64_t queued, stalled; // since the start
};

void buffers_init(struct buffers *b, struct loop *l, const struct buffer_hooks *hooks);
void buffers_close(struct buffers *b); // the timer; claims may still come and go

// A request of more than BUFFERS_SMALL_BYTES. If it is CLAIM_WAITS afterwards, admitted() follows.
void buffers_claim_request(struct buffers *b, struct claim *c, size_t bytes);
void buffers_release_request(struct buffers *b, struct claim *c); // in any state; others may be admitted inside
void buffers_set_unsent(struct buffers *b, struct claim *c, size_t bytes);
// Reports the size of a reply. The allocator keeps the memory of large replies until they have paused for some seconds.
void buffers_note_reply(struct buffers *b, size_t bytes);

void buffers_status(const struct buffers *b, bson_t *network); // appends `buffers`

#endif
