// Reading the log for a change stream. See log_stream.h.
#include "common/node/streams/log_stream.h"

#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/streams/late_commits.h"
#include "common/node/streams/log_events.h"
#include "common/service/parameters/cluster_parameters.h"
#include "common/service/streams/split.h"

enum { MOST_BYTES = 1 << 20 };

struct log_stream {
  struct node *node;
  struct stream_spec *spec;
  struct arena *window; // holds the events that have been read but not returned yet
  struct log_events events;
  size_t at;
  uint64_t next;    // the log index of the next entry; 0 = not looked up yet
  uint64_t next_ts; // that entry's events before this time have been read; 0 = none
  uint64_t read;    // all events up to this time have been returned
  struct batch_limit *limit;
  struct arena *passed_arena;
  struct stream_place passed; // the last event before the limit ended a batch; it can be later than `read`
  struct late_commits *late;
  struct arena *options_arena;
  const bson_t *options; // the document of changeStreamOptions as of `options_index`, or NULL
  uint64_t options_index;
  bool more; // the last fill() ended at the end of a window, before the end of the log
};

struct log_stream *log_stream_new(struct arena *a, struct node *n, struct stream_spec *spec,
                                  struct batch_limit *limit) {
  struct log_stream *s = arena_zalloc(a, sizeof *s);
  *s = (struct log_stream){.node = n, .spec = spec, .window = arena_child(a), .options_arena = arena_child(a)};
  s->limit = limit;
  s->passed_arena = arena_child(a);
  if (!spec->starts) spec->start = place_before(repl_last_applied(n->repl).ts + 1);
  s->late = late_commits_new(a, n, spec);
  return s;
}

[[nodiscard]] static bool lost(struct error *err) {
  return error_set(err, ERR_ChangeStreamHistoryLost,
                   "Resume of change stream was not possible, as the resume point may no longer be in the oplog.");
}

// repl_read_log() reports a log that was cut under its reader as OperationFailed.
[[nodiscard]] static bool read_failed(struct error *err) {
  return (err->code == ERR_OperationFailed || err->code == ERR_ChangeStreamHistoryLost) && lost(err);
}

static bool take_time(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  *(uint64_t *)ctx = entry_ts(entry);
  return false;
}

// A log that was never cut counts as complete. But a new replica set at the address of a removed shard does not have the
// events of that shard. It is recognized by a log that begins after the removed shard was a member of the cluster.
[[nodiscard]] static bool find_start(struct operation *op, struct log_stream *s, struct error *err) {
  uint64_t first, last, index, begun = 0;
  repl_log_bounds(s->node->repl, &first, &last);
  if (s->spec->member_at && first <= 1) {
    if (!repl_read_log(op, s->node->repl, 1, take_time, &begun, err)) return false;
    if (!begun || begun > s->spec->member_at) return lost(err);
  }
  if (!repl_find_time(op, s->node->repl, s->spec->start.ts, &index, err)) return false;
  s->next = index;
  return true;
}

struct filling {
  struct operation *op;
  struct log_stream *s;
  uint64_t settled; // events after this time are held back
  size_t bytes;
  bool ok, stopped; // `stopped` means that the read ended before the end of the log
  struct error *err;
};

static bool has_room(const struct filling *f) {
  return f->ok && (!f->s->events.n || (f->s->events.n < (size_t)tunables.stream_events && f->bytes < MOST_BYTES));
}

static bool add_commit(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct filling *f = ctx;
  f->bytes += entry->len;
  log_events_add(&f->s->events, entry, 0, UINT64_MAX);
  return true;
}

// Adds the late commits that precede `before`. Returns false if there is no room for more events.
static bool add_late(struct filling *f, const struct stream_place *before) {
  for (uint64_t index; has_room(f) && (index = late_commits_take(f->s->late, before));)
    if (!repl_read_entry(f->op, f->s->node->repl, index, add_commit, f, f->err)) f->ok = false;
  return has_room(f);
}

// Adds an entry and the late commits that precede its events. Another shard has chosen the time of a late commit, so that
// time can lie between two operations of the entry. Returns false if the rest of the entry must wait for the next fill().
static bool add_entry(struct filling *f, const bson_t *entry, struct entry_place p) {
  struct log_stream *s = f->s;
  do {
    if (s->next_ts) p.first.ts = s->next_ts;
    if (p.first.ts > f->settled || !add_late(f, &p.first)) return false;
    // At equal times, the events of a transaction come last.
    uint64_t late_ts = late_commits_next_time(s->late), until = BSON_MIN(late_ts, f->settled);
    INVARIANT(until >= p.first.ts);
    f->bytes += entry->len;
    log_events_add(&s->events, entry, p.first.ts, until);
    s->next_ts = until < p.last_ts ? until + 1 : 0;
  } while (s->next_ts);
  return true;
}

static bool take_entry(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  struct filling *f = ctx;
  struct log_stream *s = f->s;
  struct entry_place p = log_events_place(s->spec, entry);
  f->stopped = p.late ? p.first.ts > f->settled : !add_entry(f, entry, p);
  if (f->stopped) return false;
  s->next = index + 1;
  // A long run of entries without events also ends the window, so that the stream can report its progress.
  if (!s->events.n && f->bytes >= MOST_BYTES && !p.late && p.last_ts < f->settled) {
    f->settled = p.last_ts;
    s->more = true;
  }
  return true;
}

// Reads the options again only after an entry has been applied, because a stream calls this for each event.
static void follow_expiry(struct log_stream *s) {
  const struct stream_spec *spec = s->spec;
  if (spec->before == IMAGES_OFF && spec->after != IMAGES_AVAILABLE && spec->after != IMAGES_REQUIRED) return;
  uint64_t applied = repl_last_applied(s->node->repl).index;
  if (applied != s->options_index) {
    bson_value_t id = value_str(CHANGE_STREAM_OPTIONS);
    arena_reset(s->options_arena);
    if (!local_find_id(s->node, s->options_arena, "config." CLUSTER_PARAMETERS, &id, &s->options)) s->options = NULL;
    s->options_index = applied;
  }
  s->events.expired_before_ms = images_expired_before_ms(s->options);
}

[[nodiscard]] static bool fill(struct operation *op, struct log_stream *s, struct error *err) {
  struct filling f = {.op = op, .s = s, .ok = true, .err = err};
  uint64_t first, last;
  arena_reset(s->window);
  s->events = (struct log_events){.arena = s->window, .store = s->node->store, .spec = s->spec};
  s->at = 0;
  follow_expiry(s);
  if (!s->next && !find_start(op, s, err)) return false;
  repl_log_bounds(s->node->repl, &first, &last);
  if (s->next < first) return lost(err);
  if (!late_commits_find(op, s->late, s->next, &f.settled, &s->more, err) ||
      !repl_read_log(op, s->node->repl, s->next, take_entry, &f, err))
    return false;
  if (!f.stopped && s->next <= last) s->next = last + 1; // skip the remaining entries, which contain no changes
  struct stream_place end = place_before(f.settled + 1);
  if (add_late(&f, &end) && !s->events.n && f.settled > s->read) s->read = f.settled;
  return f.ok && memory_check(err); // An update description may be incomplete otherwise.
}

// Returns true if the batch ends after the last returned event, and notes that event's place. A time would not do,
// because all events of a transaction share theirs. The slices of an event stay together, because they share its place.
static bool ends_batch(const struct operation *op, struct log_stream *s) {
  bson_t token;
  if (!s->at || !batch_limit_is_reached(s->limit, loop_now_ms(op->loop))) return false;
  const bson_t *last = s->events.list[s->at - 1];
  if (doc_has(last, STREAM_SLICE) || !doc_doc(last, "_id", &token)) return false;
  arena_reset(s->passed_arena);
  if (!place_of_token(s->passed_arena, &token, &s->passed, NULL)) s->passed = (struct stream_place){0};
  return s->passed.event;
}

bool log_stream_next(struct operation *op, void *ctx, const bson_t **event, struct error *err) {
  struct log_stream *s = ctx;
  *event = NULL;
  if (ends_batch(op, s)) return true;
  for (bool empty = s->at == s->events.n; empty;
       empty = !s->events.n && s->more && loop_now_ms(op->loop) < s->limit->until_ms)
    if (!op_yield_if_due(op, err) || !fill(op, s, err)) return read_failed(err);
  if (s->at == s->events.n) return true;
  follow_expiry(s); // An idle cursor can keep its events for a long time.
  s->limit->skipped++;
  *event = log_event_expire_images(&s->events, s->events.list[s->at++]);
  return true;
}

struct stream_place log_stream_reached(const void *ctx) {
  const struct log_stream *s = ctx;
  struct stream_place read = s->read < s->spec->start.ts ? s->spec->start : place_before(s->read + 1);
  return place_compare(&s->passed, &read) > 0 ? s->passed : read;
}
