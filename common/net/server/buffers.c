// Admits large requests in order, and closes the connections that hold memory without transferring data.
#include "common/net/server/buffers.h"

#include <malloc.h>
#include <utlist.h>

#include "common/base/memory_shares.h"
#include "proto/message.h"

enum {
  MIB = 1024 * 1024,
  // Time is counted in checks of the timer, so that a process that was paused does not consider all connections
  // stalled.
  LOOK_MS = 500,
  STALLED_LOOKS = 6,
  PROGRESS_BYTES = 64 * 1024,
  // The running requests may be waiting for a lock that only a queued request can release. A size class that makes no
  // progress for this many checks therefore admits one more request.
  STUCK_LOOKS = 10,
  OVERDRAFT = 4,
  UNSENT_BYTES = 256 * MIB, // above OVERDRAFT times this limit, one check without progress closes a connection
  LARGE_REPLY_BYTES = 4 * MIB,
  TRIM_LOOKS = 10,
};

static const struct {
  size_t largest, together;
} sizes[BUFFERS_CLASSES] = {{4UL * MIB, 64UL * MIB}, {17UL * MIB, 96UL * MIB}, {SIZE_MAX, 3UL * MESSAGE_MAX_BYTES}};

static size_t class_of(const struct claim *c) {
  size_t i = 0;
  while (c->bytes > sizes[i].largest) i++;
  return i;
}

void buffers_init(struct buffers *b, struct loop *l, const struct buffer_hooks *hooks) {
  b->hooks = hooks;
  (void)uv_timer_init(loop_uv(l), &b->timer);
  b->timer.data = b;
}

void buffers_close(struct buffers *b) {
  if (!uv_is_closing((uv_handle_t *)&b->timer)) uv_close((uv_handle_t *)&b->timer, NULL);
}

static void look(uv_timer_t *timer);

static void keep_looking(struct buffers *b) {
  // has no effect once the timer is closed.
  if (!uv_is_active((uv_handle_t *)&b->timer)) (void)uv_timer_start(&b->timer, look, LOOK_MS, 0);
}

static void append(struct claim **list, struct claim *c) {
  DL_APPEND(*list, c);
}

static void take_out(struct claim **list, struct claim *c) {
  DL_DELETE(*list, c);
}

static void begin_moving(struct buffers *b, struct claim **list, struct claim *c) {
  c->state = CLAIM_MOVES;
  c->moved = b->hooks->moved(c);
  c->idle_looks = 0;
  append(list, c);
}

// --- requests ---

static void admit(struct buffers *b, struct size_class *k, struct claim *c) {
  k->bytes += c->bytes;
  k->idle_looks = 0;
  begin_moving(b, &k->admitted, c);
}

static bool admit_first(struct buffers *b, struct size_class *k, size_t together) {
  struct claim *c = k->waiting;
  if (!c || k->bytes + c->bytes > together) return false;
  take_out(&k->waiting, c);
  admit(b, k, c);
  b->hooks->admitted(c);
  return true;
}

void buffers_claim_request(struct buffers *b, struct claim *c, size_t bytes) {
  c->bytes = bytes;
  struct size_class *k = &b->classes[class_of(c)];
  if (!k->waiting && k->bytes + bytes <= sizes[class_of(c)].together) {
    admit(b, k, c);
    return;
  }
  c->state = CLAIM_WAITS;
  append(&k->waiting, c);
  b->queued++;
  keep_looking(b);
}

void buffers_release_request(struct buffers *b, struct claim *c) {
  if (c->state == CLAIM_NONE) return;
  size_t i = class_of(c);
  struct size_class *k = &b->classes[i];
  take_out(c->state == CLAIM_WAITS ? &k->waiting : &k->admitted, c);
  if (c->state != CLAIM_WAITS) k->bytes -= c->bytes;
  c->state = CLAIM_NONE;
  k->idle_looks = 0;
  while (admit_first(b, k, sizes[i].together)) continue;
}

// --- replies ---

void buffers_set_unsent(struct buffers *b, struct claim *c, size_t bytes) {
  if (bytes && !c->bytes) begin_moving(b, &b->replies, c);
  if (!bytes && c->bytes) take_out(&b->replies, c);
  b->unsent = b->unsent - c->bytes + bytes;
  c->bytes = bytes;
  if (b->unsent > UNSENT_BYTES) keep_looking(b);
}

// --- stalled connections ---

static int idle_looks(const struct buffers *b, struct claim *c) {
  size_t moved = b->hooks->moved(c);
  if (moved - c->moved < PROGRESS_BYTES) return ++c->idle_looks;
  c->moved = moved;
  return c->idle_looks = 0;
}

static void look_at_class(struct buffers *b, size_t i) {
  struct size_class *k = &b->classes[i];
  for (struct claim *c = k->admitted, *next; c && k->waiting; c = next) {
    next = c->next;
    if (c->state != CLAIM_MOVES || idle_looks(b, c) < STALLED_LOOKS) continue;
    b->stalled++;
    buffers_release_request(b, c);
    b->hooks->stalled(c);
  }
  if (k->waiting && ++k->idle_looks >= STUCK_LOOKS) (void)admit_first(b, k, OVERDRAFT * sizes[i].together);
  if (k->waiting) keep_looking(b);
}

static void look(uv_timer_t *timer) {
  struct buffers *b = timer->data;
  for (size_t i = 0; i < BUFFERS_CLASSES; i++) look_at_class(b, i);
  for (struct claim *c = b->replies, *next; c && b->unsent > UNSENT_BYTES; c = next) {
    next = c->next;
    if (idle_looks(b, c) < (b->unsent / OVERDRAFT > UNSENT_BYTES ? 1 : STALLED_LOOKS)) continue;
    b->stalled++;
    buffers_set_unsent(b, c, 0);
    b->hooks->stalled(c);
  }
  if (b->looks_until_trim && (!--b->looks_until_trim || memory_spare().extra < 0)) (void)malloc_trim(0);
  if (b->unsent > UNSENT_BYTES || b->looks_until_trim) keep_looking(b);
}

void buffers_note_reply(struct buffers *b, size_t bytes) {
  // Only the first reply of a series calls the allocator, because that call can itself make it return memory.
  if (bytes < LARGE_REPLY_BYTES || (!b->looks_until_trim && !memory_keep_batches())) return;
  b->looks_until_trim = TRIM_LOOKS;
  keep_looking(b);
}

void buffers_status(const struct buffers *b, bson_t *network) {
  size_t large = 0;
  for (size_t i = 0; i < BUFFERS_CLASSES; i++) large += b->classes[i].bytes;
  BCON_APPEND(network, "buffers", "{", "largeMessageBytes", BCON_INT64((int64_t)large), "largeMessagesQueued",
              BCON_INT64(b->queued), "unsentBytes", BCON_INT64((int64_t)b->unsent), "stalledClosed",
              BCON_INT64(b->stalled), "}");
}
