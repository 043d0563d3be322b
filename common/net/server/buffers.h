// Limits the total memory that a server's connections hold for large requests and for unread replies. Internal to
// common/net.
//
// A large request must wait for admission. Until then the server does not read the rest of it, so the data stays with
// the sender. Requests are admitted in order within three size classes, so that none waits for much larger ones. A
// request of up to 1 MiB never waits. A connection that transfers nothing is closed only when its memory is needed.
#ifndef SHARDLET_NET_BUFFERS_H
#define SHARDLET_NET_BUFFERS_H

#include <bson/bson.h>

#include "common/net/loop/loop.h"

enum { BUFFERS_SMALL_BYTES = 1024 * 1024, BUFFERS_CLASSES = 3 };

// The memory that one connection holds for its input or its output.
struct claim {
  void *owner;
  enum { CLAIM_NONE, CLAIM_WAITS, CLAIM_MOVES, CLAIM_RUNS } state; // the owner sets RUNS when the request is whole
  size_t bytes;
  size_t moved; // the result of moved() at the last check that found progress
  int idle_looks;
  struct claim *prev, *next;
};

struct buffer_hooks {
  void (*admitted)(struct claim *c);
  size_t (*moved)(const struct claim *c); // Returns the number of bytes transferred so far, which only increases.
  void (*stalled)(struct claim *c);       // The claim has been released, and its connection must be closed.
};

struct buffers {
  const struct buffer_hooks *hooks;
  uv_timer_t timer; // runs while a request waits, too much is unsent, or a trim is due
  struct size_class {
    struct claim *waiting, *admitted;
    size_t bytes;
    int idle_looks; // the checks since a claim was last admitted or released
  } classes[BUFFERS_CLASSES];
  struct claim *replies;
  size_t unsent;
  int looks_until_trim;    // 0 unless a large reply has left free memory in the allocator
  int64_t queued, stalled; // since the start
};

void buffers_init(struct buffers *b, struct loop *l, const struct buffer_hooks *hooks);
void buffers_close(struct buffers *b); // Closes the timer. Claims may still be made and released afterwards.

// Claims the memory for a request of more than BUFFERS_SMALL_BYTES. If its state is then CLAIM_WAITS, admitted() is
// called later.
void buffers_claim_request(struct buffers *b, struct claim *c, size_t bytes);
// Releases a claim in any state. It may admit other claims before it returns.
void buffers_release_request(struct buffers *b, struct claim *c);
void buffers_set_unsent(struct buffers *b, struct claim *c, size_t bytes);
// Reports the size of a reply. The allocator keeps the memory of large replies until they have paused for some seconds.
void buffers_note_reply(struct buffers *b, size_t bytes);

void buffers_status(const struct buffers *b, bson_t *network); // appends `buffers`

#endif
