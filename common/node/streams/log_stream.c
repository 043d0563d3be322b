// Reading the log for a change stream. See log_stream.h.
#include "common/node/streams/log_stream.h"

#include "common/node/internal.h"
#include "common/node/streams/log_events.h"

enum { MOST_EVENTS = 256, MOST_BYTES = 1 << 20 };

struct log_stream {
  struct node *node;
  struct stream_spec *spec;
  struct arena *window; // of the events that were read and not given yet
  struct log_events events;
  size_t at;
  uint64_t next; // index in the log; 0 = to be looked for
  uint64_t read; // time of the last entry that was read
};

struct log_stream *log_stream_new(struct arena *a, struct node *n, struct stream_spec *spec) {
  struct log_stream *s = arena_zalloc(a, sizeof *s);
  *s = (struct log_stream){.node = n, .spec = spec, .window = arena_child(a)};
  if (!spec->starts) spec->start = place_before(repl_last_applied(n->repl).ts + 1);
  s->read = spec->start.ts - 1;
  return s;
}

static bool lost(struct error *err) {
  return error_set(err, ERR_ChangeStreamHistoryLost,
                   "Resume of change stream was not possible, as the resume point may no longer be in the oplog.");
}

struct filling {
  struct log_stream *s;
  size_t bytes;
  bool ok;
  struct error *err;
};

static bool take_entry(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct filling *f = ctx;
  struct log_stream *s = f->s;
  f->ok = log_events_add(&s->events, entry, f->err);
  if (!f->ok) return false;
  s->next = index + 1;
  s->read = entry_ts(entry);
  f->bytes += entry->len;
  return !s->events.n || (s->events.n < MOST_EVENTS && f->bytes < MOST_BYTES);
}

static bool fill(struct operation *op, struct log_stream *s, struct error *err) {
  struct filling f = {.s = s, .ok = true, .err = err};
  uint64_t first, last;
  arena_reset(s->window);
  s->events = (struct log_events){.arena = s->window, .store = s->node->store, .spec = s->spec};
  s->at = 0;
  if (!s->next && !repl_find_time(op, s->node->repl, s->spec->start.ts, &s->next, err)) return lost(err);
  repl_log_bounds(s->node->repl, &first, &last);
  if (s->next > last) return true;
  if (s->next < first) return lost(err);
  uint64_t next = s->next;
  if (!repl_read_log(op, s->node->repl, s->next, take_entry, &f, err)) return false;
  if (s->next == next && f.ok) s->next = last + 1; // only entries that are no documents
  return f.ok;
}

bool log_stream_next(struct operation *op, void *ctx, const bson_t **event, struct error *err) {
  struct log_stream *s = ctx;
  *event = NULL;
  if (s->at == s->events.n && !fill(op, s, err)) return false;
  if (s->at < s->events.n) *event = s->events.list[s->at++];
  return true;
}

struct stream_place log_stream_reached(const void *ctx) {
  const struct log_stream *s = ctx;
  return s->read < s->spec->start.ts ? s->spec->start : place_before(s->read + 1);
}
