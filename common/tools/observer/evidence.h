// What an observer knows about each daemon, with the source and the time of that knowledge. An observation is an event of
// the observer (README.md), so every reader of the journal builds the same evidence. No function yields.
//
// The launcher's records and the probes are stored apart. A launcher knows only its own processes, so a killed member still
// counts as killed if a user starts it by hand.
#ifndef SHARDLET_OBSERVER_EVIDENCE_H
#define SHARDLET_OBSERVER_EVIDENCE_H

#include "common/base/arena.h"
#include "common/base/map.h"
#include "common/tools/control/health.h"

#define CONFIG_SET "config"

enum {
  BEHIND_SECONDS = 5, // a busy machine causes a shorter lag
  DOUBT_MS = 3500,    // a daemon's report of a silent peer can outlast the return of that peer for this long
};

// All times are wall times of the observer, in milliseconds. `earliest_ms` is 0 if it is unknown.
struct span {
  int64_t earliest_ms, latest_ms;
};

// The launcher's last word about one of its daemons.
struct launcher_row {
  const char *name;
  enum daemon_status state; // stopping, cut off, or one that only a launcher knows
  int64_t pid;              // 0 if it is not running
  bool died;                // nobody had requested its exit
  bool resumed;             // the state has followed a pause, which can have hidden its beginning
  bson_t *cut_from, *timers;
  struct span since; // of the state and the pid
  // The latest times of the last change of both, of the start of the process, and of the last change of its cuts. Each is 0 if
  // no change is known.
  int64_t changed_ms, started_ms, cut_ms;
};

// One record of a member, a router or the launcher, or the first of a series of failed probes. The state "unknown" marks the
// last time at which the preceding state is known to have held.
struct record {
  bson_t *fields;
  const char *kind; // as in README.md, or "process" or "probe" with the field `state`
  const char *run;  // identifies the process that has made it
  double time_ms;
};

// The latest records about one daemon, oldest first.
struct records {
  struct record *items;
  size_t n, capacity;
  uint64_t added; // counts all records so far
  // The time and the term of the newest records that were dropped to make room, or 0.
  double dropped_ms;
  int64_t dropped_term;
};

// All strings live as long as the evidence, and the documents until the next observation.
struct daemon_state {
  const char *id;   // the host of a member, or the name of a router in config.mongos
  const char *host; // the address that the observing router uses
  const char *name, *set;
  const char *replica_set; // the name in its configuration; `set` is the name of its shard or "config" instead
  const char *region;      // NULL if it has none; it is also known while the daemon is down
  bool is_router, votes, arbiter, passive;
  bool removed; // it no longer belongs to the cluster

  // The last probe, and the fields of the last reply:
  enum daemon_status probed;
  enum daemon_status peers_see; // its role if only the other members reach it, and otherwise unknown
  const char *mismatch;         // the reason if it does not belong to the cluster, and otherwise NULL
  const char *run;              // identifies the process; NULL before the first reply
  bson_t *faults;               // the fields of faults_copy_all()
  bson_t *links;                // as in struct roster_daemon
  int64_t term, lag_seconds;
  bool replied_as_primary, unconfirmed;
  int64_t sent_ms, received_ms; // of the probe
  int64_t answered_ms;          // the last probe that got a reply, or 0
  bool answered_earlier;        // that probe preceded evidence_await(), so it counts only for the same observer
  int64_t failed_ms;            // the first probe that has failed since, or 0
  int64_t faults_ms;            // the last change of `faults`
  int64_t rollback_ms;          // the first reply with its last rollback if the preceding reply is known, or 0
  int64_t elected_ms;           // its first reply as the primary of this term if an earlier one is known, or 0
  int64_t restarted_ms;         // the first reply of this process if the preceding probe reached another one, or 0

  const struct launcher_row *row; // NULL unless a launcher has started it

  // The conclusions from both:
  enum daemon_status state;
  bool outdated; // the launcher has resumed, reconnected or started it since the probe, so `state` is the former one
  bool was_down; // `state` has been a failure at some time
  int64_t changed_ms; // the first observation of all that health_judge() reads, or 0 if it has never changed
  int64_t steady_ms;  // it has run on the network with the same cuts since this time
};

struct evidence {
  struct arena *arena;
  struct daemon_state **daemons; // the config servers, the shards and the routers; none is ever freed
  size_t n, capacity;
  struct map *by_id, *strings;
  struct map *launcher_rows;           // by host
  struct map *records;                 // by id
  const struct daemon_state *observer; // the router that probes, or NULL
  const char *own_name;                // names the observer if it is no router, such as "this command"
  bson_t *problems;                    // the fields of the event `problems`
  bson_t *unanswered;                  // those of `unanswered`, or empty
  const char *launcher_run;            // the rows include this launcher's records up to the number `launcher_after`
  int64_t launcher_after;
  int64_t launcher_ms;     // the launcher's rows were current at this time
  int64_t changed_ms;      // the latest `changed_ms` of all daemons
  int64_t latest_ms;       // the time of the last observation
  int64_t clock_offset_ms; // converts a time of the observer to a wall time of this process
  bool reaches_nobody;
  bool realistic; // the observer has the parameter realisticFailures
  bool lacks_members, lacks_routers, lacks_launcher;
  void (*on_observation)(void *ctx); // runs after each one, and may be NULL
  void *ctx;
};

struct evidence *evidence_new(struct arena *a);         // The evidence is freed with `a`.
struct map *evidence_new_map(const struct evidence *e); // The map is freed with the evidence.
// Makes the evidence incomplete until a new observer has described all daemons.
void evidence_await(struct evidence *e, bool has_launcher);
bool evidence_is_complete(const struct evidence *e);
// Returns true if the observer reaches no other daemon and has no launcher to ask. The other states are then unknown.
bool evidence_is_blind(const struct evidence *e);
// Stores an event, or ignores it if it is no observation.
void evidence_add(struct evidence *e, const char *type, const bson_t *event);
// Stores the daemons of a controller that has just probed all of them. This completes the evidence.
void evidence_add_roster(struct evidence *e, const struct roster *r, int64_t now_ms);

// Returns the current members of a set, for health_judge(). If they may be cut from other sets, the primaries of those
// follow. If `set` is NULL, returns the daemons for problems_find(). The `source` of each is its struct daemon_state.
struct roster *evidence_roster(struct arena *a, const struct evidence *e, const char *set);
struct set_health evidence_health(struct arena *a, const struct evidence *e, const char *set);
// Returns true if each member of the set has been observed after the last change of any of them, so that all their states
// were true at one instant. If `set` is NULL, that applies to the members of all sets. Sets *since_ms to the time of that
// change, or to 0, unless the pointer is NULL.
bool evidence_is_settled(const struct evidence *e, const char *set, int64_t *since_ms);
// Returns true if a daemon reports that it does not reach a running one. With `doubtful`, only a report that may still be
// outdated counts.
bool evidence_has_lost_peers(const struct evidence *e, bool doubtful);
// Returns true if `d` does not hear a member that responds, and health_judge() does not count that link as lost yet.
bool evidence_has_open_silence(const struct evidence *e, const struct daemon_state *d);
// Returns the primary with the highest term, or NULL.
const struct daemon_state *evidence_primary(const struct evidence *e, const char *set);
// Returns true if daemon i is the first current member of a replica set.
bool evidence_starts_set(const struct evidence *e, size_t i);
// Returns the name of a daemon, or `otherwise` if the id is unknown.
const char *evidence_name(const struct evidence *e, const char *id, const char *otherwise);
// Returns the array of a daemon's timers, including those that the launcher or another daemon keeps for it.
const bson_t *evidence_timers(struct arena *a, const struct evidence *e, const struct daemon_state *d);
// Returns the hold of the members that reply, as cluster_hold_merge() describes it.
bson_t *evidence_hold(struct arena *a, const struct evidence *e);
// Returns true if the set has a primary that the router cannot reach, although the router is on the network. `router` may be NULL.
bool router_misses(const struct evidence *e, const struct daemon_state *router, const char *set);

// Returns true if the daemon has answered the last probe, and the launcher has not stopped it since.
bool daemon_reports(const struct daemon_state *d);
// Returns true if `shardlet cut --from` has cut the link between the two daemons.
bool daemons_are_cut(const struct daemon_state *a, const struct daemon_state *b);

#endif
