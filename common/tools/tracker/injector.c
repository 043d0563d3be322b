#include "common/tools/tracker/injector.h"

#include <stdlib.h>

#include "common/base/clock.h"
#include "common/tools/tracker/attempts.h"

void injector_free_entry(void *entry) {
  if (entry) arena_free(*(struct arena **)entry);
}

static void start(struct injector *in) {
  in->operations = 0;
  in->test_operations = map_new();
  in->committers = map_new();
  in->commits = map_new();
  in->open_streams = map_new();
  in->interrupted_streams = map_new();
  in->stream_counts = map_new();
  in->risky_writes = map_new();
  for (size_t k = 0; k < FAULT_KINDS; k++) in->shapes[k] = map_new();
}

static void stop(struct injector *in) {
  map_free(in->commits, injector_free_entry);
  map_free(in->open_streams, injector_free_entry);
  map_free(in->interrupted_streams, injector_free_entry);
  map_free(in->stream_counts, free);
  map_free(in->committers, NULL);
  map_free(in->test_operations, NULL);
  map_free(in->risky_writes, free);
  for (size_t k = 0; k < FAULT_KINDS; k++) map_free(in->shapes[k], NULL);
}

struct injector *injector_new(void) {
  struct injector *in = object_new(sizeof *in);
  in->losses = map_new();
  in->aborted.history = &in->history;
  start(in);
  return in;
}

void injector_free(struct injector *in) {
  stop(in);
  map_free(in->losses, free);
  aborted_free(&in->aborted);
  fault_history_clear(&in->history);
  free(in);
}

bool injector_follow_settings(struct injector *in) {
  const struct testing_settings *s = &process_tracker->settings;
  if (s->version == in->version) return false;
  unsigned kinds = 0;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (testing_chaos_includes(s, fault_kinds[kind].setting)) kinds |= 1u << kind;
  bool restarts = kinds && (kinds != in->kinds || s->seed != in->seed);
  if (restarts) {
    stop(in);
    start(in);
  }
  in->history.enabled |= kinds;
  in->version = s->version;
  in->kinds = kinds;
  in->seed = s->seed;
  return restarts;
}

bool injector_is_first(struct injector *in, enum fault_kind kind, uint64_t shape) {
  return map_count(in->shapes[kind]) < MAX_SHAPES && !map_put(in->shapes[kind], &shape, sizeof shape, in);
}

struct recent_commit {
  struct arena *arena;
  int64_t txn_number;
  struct victim victim;
};

static bool drop_oldest(void *commits, const void *key, size_t len, void *value) {
  injector_free_entry(map_remove(commits, key, len));
  return false;
}

void injector_note_commit(struct injector *in, const struct request *r) {
  enum { MAX_COMMITS = 1000 };
  const struct attempt *x = current_attempt(r);
  if (!x || !x->victim.finding.ns) return;
  struct arena *a = arena_new();
  struct recent_commit *commit = arena_alloc(a, sizeof *commit);
  *commit = (struct recent_commit){a, r->txn_number, victim_copy(a, &x->victim)};
  injector_free_entry(map_remove(in->commits, r->lsid, sizeof r->lsid));
  if (map_count(in->commits) == MAX_COMMITS) map_each(in->commits, drop_oldest, in->commits);
  (void)map_put(in->commits, r->lsid, sizeof r->lsid, commit);
}

struct victim injector_victim_of(const struct injector *in, const struct request *r) {
  const struct recent_commit *commit =
      is_command(r, "commitTransaction") ? map_get(in->commits, r->lsid, sizeof r->lsid) : NULL;
  return commit && commit->txn_number == r->txn_number ? victim_copy(r->op->arena, &commit->victim)
                                                       : victim_of_request(r);
}

int64_t injector_note_fault(struct injector *in, const struct request *r, struct fault_event *e) {
  const struct tracker_host *host = &process_tracker->host;
  e->at_ms = clock_wall_ms();
  e->operation = in->operations;
  if (!e->subject) {
    struct victim victim = injector_victim_of(in, r);
    e->subject = victim_describe(r->op->arena, &victim);
  }
  if (host->show_fault) host->show_fault(r, fault_kinds[e->kind].action, e->target, e->detail);
  return fault_history_add(&in->history, e);
}

void injector_note_error(struct injector *in, const struct request *r, const char *detail) {
  struct victim victim = victim_of_request(r);
  in->history.errors++;
  victim_note_error(process_tracker, &victim, r, detail);
}

void injector_clear_history(struct injector *in) {
  fault_history_clear(&in->history);
  in->history.enabled = in->kinds;
}
