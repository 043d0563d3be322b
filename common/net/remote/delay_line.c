#include "common/net/remote/delay_line.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/base/clock.h"
#include "common/net/remote/links.h"

enum { CHECK_MS = 50 }; // A line notices within this time that its delay was shortened.

struct waiting {
  struct packet packet;
  int64_t since_us;
  size_t bytes; // the memory that it occupies
  struct waiting *next, *prev;
};

struct delay_line {
  uv_timer_t timer;
  const char *host;
  packet_receiver *receive;
  void *ctx;
  struct waiting *packets;
  size_t bytes;
};

static struct packet take_first(struct delay_line *line) {
  struct waiting *first = line->packets;
  struct packet p = first->packet;
  line->bytes -= first->bytes;
  DL_DELETE(line->packets, first);
  free(first);
  return p;
}

static void deliver(uv_timer_t *timer);

// Returns true if the first packet is due. Otherwise it sets the timer.
static bool is_due(struct delay_line *line, int64_t now_us) {
  int64_t left_us = line->packets->since_us + link_delay_ms(line->host) * 1000 / 2 - now_us;
  if (left_us <= 0) return true;
  (void)uv_timer_start(&line->timer, deliver, (uint64_t)BSON_MIN((left_us + 999) / 1000, CHECK_MS), 0);
  return false;
}

static void deliver(uv_timer_t *timer) {
  struct delay_line *line = timer->data;
  int64_t now_us = clock_mono_us();
  while (!uv_is_closing((uv_handle_t *)timer) && line->packets && is_due(line, now_us)) {
    struct packet p = take_first(line);
    line->receive(line->ctx, &p);
    buf_free(&p.bytes);
  }
}

struct delay_line *delay_line_new(struct loop *l, const char *host, packet_receiver *receive, void *ctx) {
  struct delay_line *line = object_new(sizeof *line);
  *line = (struct delay_line){.host = host, .receive = receive, .ctx = ctx};
  (void)uv_timer_init(loop_uv(l), &line->timer);
  line->timer.data = line;
  return line;
}

static void free_line(uv_handle_t *timer) {
  struct delay_line *line = timer->data;
  while (line->packets) {
    struct packet p = take_first(line);
    buf_free(&p.bytes);
  }
  free(line);
}

void delay_line_close(struct delay_line *line) {
  if (line) uv_close((uv_handle_t *)&line->timer, free_line);
}

void delay_line_add(struct delay_line *line, struct packet p) {
  struct waiting *w = object_new(sizeof *w);
  *w = (struct waiting){.packet = p, .since_us = clock_mono_us(), .bytes = sizeof *w + p.bytes.cap};
  line->bytes += w->bytes;
  DL_APPEND(line->packets, w);
  if (line->packets == w && is_due(line, w->since_us)) (void)uv_timer_start(&line->timer, deliver, 0, 0);
}

bool delay_line_is_empty(const struct delay_line *line) {
  return !line || !line->packets;
}

size_t delay_line_bytes(const struct delay_line *line) {
  return line ? line->bytes : 0;
}
