// Probes daemons, and describes their states as events (README.md). Only the functions and hooks that take an operation
// may yield.
#ifndef SHARDLET_OBSERVER_OBSERVER_H
#define SHARDLET_OBSERVER_OBSERVER_H

#include "common/tools/control/probe.h"
#include "common/tools/observer/claim_log.h"
#include "common/tools/observer/history_events.h"

enum {
  PROBE_SILENT_MS = 2000, // a daemon that takes longer to reply is unresponsive
  PROBE_POLL_MS = 20,     // between two checks by a fiber that waits for another one's probe
};

// Identifies the last event about one subject. It is zeroed before the first event.
struct published_event {
  uint64_t hash, keyframe;
  int64_t sent_ms; // of a sample's probe
};

struct observer {
  struct loop *loop;
  struct evidence *evidence; // receives every event
  const uint64_t *keyframe;  // is positive, and grows if all states must be published again
  const char *own_id;        // the "host:port" of the observing router, or ""
  bool has_login;            // `call` logs in as a user
  void *ctx;
  probe_transport *call; // NULL if the observer only reads a launcher's records
  // Receives every event, and may be NULL. `type` is a string literal.
  void (*publish)(void *ctx, const char *type, const bson_t *fields);
  // Returns true while a page shows the logs of a set, which are then fetched after each probe. May be NULL.
  bool (*is_live)(void *ctx, const char *set);
  struct claim_log *log; // NULL unless pages need the events `claims` and `hold`
  // The remaining fields are internal.
  struct published_event problems, hold, claims;
  uint64_t last_keyframe;
  int64_t keyframe_ms;
};

// Works like probe_send(), with the observer's connections and time limit.
const bson_t *observer_probe(struct operation *op, const struct observer *o, const char *id, bool is_router,
                             const bson_t *body, enum daemon_status *failure);
// Returns the times of a call that began at `sent_us` of clock_mono_us() and has just ended.
struct span observer_span_since(int64_t sent_us);
// Stores an event in the evidence, and publishes it.
void observer_emit(const struct observer *o, const char *type, const bson_t *fields);
// Does the same if the event differs from *last or if a keyframe is due. The conclusions that it changes follow.
void observer_publish(struct observer *o, const char *type, const bson_t *fields, struct published_event *last);
// Does the same for the result of a probe, and appends its times. It also repeats an unchanged sample after a change
// of any daemon, so that the sets become settled and the reports of lost peers lose their doubts.
void observer_publish_sample(struct observer *o, const char *type, const bson_t *fields, struct span probe,
                             struct published_event *last);
// Publishes each record of a reply of record_ring_reply() as an event of its own, with `host` unless that is NULL.
void observer_publish_records(struct observer *o, const char *type, const char *host, struct history_cursor *cursor,
                              const bson_t *reply, int64_t sent_us);
// Publishes the event `claims` if it has news. Call it several times a second.
void observer_publish_claims(struct observer *o);

// Returns {<name>: 1}.
bson_t *probe_command(struct arena *a, const char *name);

#endif
