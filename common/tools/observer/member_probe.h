// Probes one member of a replica set, and describes its state.
#ifndef SHARDLET_OBSERVER_MEMBER_PROBE_H
#define SHARDLET_OBSERVER_MEMBER_PROBE_H

#include "common/net/remote/cluster_id.h"
#include "common/tools/observer/member_history.h"
#include "common/tools/observer/observer.h"

// The observer's wall times of the probes of one daemon. It starts as zero.
struct probe_times {
  struct span last;
  int64_t answered_ms; // the start of the last probe that got a reply, or 0
  int64_t failed_ms;   // the time at which the first unanswered command since then was sent or refused, or 0
  struct history_cursor faults;
};

// Notes a probe that began at `sent_us` of clock_mono_us(), and publishes the records in its reply to _shardletFaults.
// `faults` is NULL if the probe has failed. Does not yield.
void probe_times_note(struct probe_times *t, struct observer *o, const char *id, const bson_t *faults, int64_t sent_us);
// Appends `run`, or `answered` and `failed`.
void probe_times_append(const struct probe_times *t, bson_t *fields);

// It owns its strings and documents. The times are in loop_now_ms() time, unless a comment says otherwise.
struct member_watch {
  struct member_list *list;
  struct operation *op;    // NULL after its fiber has ended
  char *replica_set;       // `set` is the name of the shard instead, or "config"
  char *set, *name, *host; // name: see member_name()
  enum daemon_status role; // unknown before the first probe
  bool replies, wanted;
  bool was_silent;         // since its last reply, there was a time at which its peers did not hear from it either
  bson_t *status, *config; // its last results of replSetGetStatus and replSetGetConfig, or NULL
  bson_t *faults;          // see faults_keep()
  int64_t status_ms;       // the arrival of `status`
  int64_t probed_ms;       // the start of its last complete probe
  int64_t failed_ms;       // a time during the first of the probes that have failed since its last reply, or 0
  int64_t doubted_ms;      // the start of its transition (see member_is_in_transition()), or 0
  int64_t lag_seconds;
  struct probe_times times;
  enum cluster_match match; // in its last reply
  bool mismatched;          // its last reply shows that it does not belong to this cluster
  struct published_event published;
  struct member_history history;
  struct member_watch *next;
};

// The owner sets the first four fields.
struct member_list {
  struct observer *observer;
  int64_t pause_ms; // between two probes of a member; it is longer if there are many members
  // Runs after each probe, before its result is published. May be NULL, and may yield.
  void (*on_probe)(struct operation *op, void *ctx, const struct member_watch *m);
  void *ctx;
  struct member_watch *first;
  size_t n;
  struct published_event roster;
};

// Updates the member's state. May yield.
void member_probe(struct operation *op, struct member_watch *m);
// Waits briefly after a failed probe, until the other members have reported whether they still reach this one.
void member_await_peers(struct operation *op, const struct member_watch *m);
// Returns true if the member may be starting, resuming or shutting down. It then talks to its peers although probes fail,
// which looks like a fault of the network for a few seconds. Also returns true after the first timeout of a member
// that its peers still hear. Call it after each probe. Does not yield.
bool member_is_in_transition(struct member_watch *m);
// Adds the event `member` if the state has changed or a keyframe is due. Does not yield.
void member_publish(struct arena *a, struct member_watch *m);
// Returns true if `a` knows more about the replica set than `b`, which may be NULL. Both must have a status.
bool member_is_better_informed(const struct member_watch *a, const struct member_watch *b);
// Returns the best informed member of the same set, or NULL if none has replied yet.
const struct member_watch *member_best_of_set(const struct member_watch *m);
void member_free(struct member_watch *m);

#endif
