// Keeps the fault commands and the claims of a run, so that they outlive the daemons. No function yields or reads a clock, and
// all times are wall times of this process.
#ifndef SHARDLET_CLI_WATCH_REPORT_RECORD_H
#define SHARDLET_CLI_WATCH_REPORT_RECORD_H

#include "common/tools/observer/claims.h"
#include "deploy/cli/watch/report/calls.h"

struct kept_command {
  const bson_t *note; // the latest one (common/tools/control/command_note.h)
  int64_t start_ms;
};

// The reason for which a primary has handed over.
enum handover { HANDOVER_NONE, HANDOVER_REQUESTED, HANDOVER_SHUTDOWN, HANDOVER_OTHER };

struct kept_claim {
  enum claim_kind kind; // CLAIM_KINDS for an event of run_record_event()
  enum claim_state state;
  const char *kind_name;
  const char *lane, *name, *text, *detail; // `lane` is a replica set or a router; each is "" if there is none
  const char **subjects;                   // results of subject_of(), and then NULL
  struct span when;                        // `earliest_ms` is 0 if it is unknown
  size_t position;                         // in the order of arrival
  bool holds_operation;                    // only for a hold
  // Only for an election:
  const char *former; // the former primary, or NULL if the winner knew none
  enum handover handover;
  int64_t failover_ms; // or -1
};

struct run_record {
  struct arena *arena;
  const char *mode;
  int64_t start_ms, end_ms;
  struct bson_array lanes;
  struct kept_command **commands;
  struct kept_claim **claims;
  struct call_gap *gaps;
  size_t n_commands, n_claims, n_gaps;
  // internal:
  size_t commands_capacity, claims_capacity, gaps_capacity;
  int64_t observed_ms;
  struct map *by_key, *names, *lane_of, *seen_lanes;
};

struct run_record *run_record_new(struct arena *a, int64_t now_ms); // The record is freed with `a`.
// Adds an observer's event `command`. Several daemons can report the same one.
void run_record_command(struct run_record *r, const bson_t *event, int64_t clock_offset_ms);
// Adds a result of claim_log_take().
void run_record_claim(struct run_record *r, const struct claim *c, int64_t clock_offset_ms);
// Adds an event that is no claim, such as a migration. `kind` must outlive the record.
void run_record_event(struct run_record *r, int64_t at_ms, const char *kind, const char *text);
// Notes the daemons. A long time without a call is a gap.
void run_record_evidence(struct run_record *r, const struct evidence *e, int64_t now_ms);
// Notes that the evidence has not changed since a time, because its router has been silent.
void run_record_silence(struct run_record *r, int64_t since_ms);
// Sorts the commands and the claims by their times. Nothing can be added afterwards.
void run_record_finish(struct run_record *r, int64_t now_ms);

// Returns the name under which the claims know an element of a note's `targets` or `peers`.
const char *run_record_name(const struct run_record *r, const bson_t *daemon);
// Returns the lane of a daemon's name, or "".
const char *run_record_lane(const struct run_record *r, const char *name);

// Returns true if the claim says that a process does not serve.
bool claim_is_absence(enum claim_kind kind);
// Identifies the thing that a fault changes, such as one link or one daemon's delay. All absences of a process have the same
// subject, except for its isolation. `name` and `peer` may be "".
const char *subject_of(struct arena *a, enum claim_kind kind, const char *name, const char *peer);

#endif
