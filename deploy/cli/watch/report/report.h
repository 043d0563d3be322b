// Keeps the claims and the troubled requests of a run, so that they outlive the daemons, and turns them into a report. No
// function yields or reads a clock, and all times are wall times of this process.
#ifndef SHARDLET_CLI_WATCH_REPORT_REPORT_H
#define SHARDLET_CLI_WATCH_REPORT_REPORT_H

#include "common/tools/observer/claims.h"
#include "deploy/cli/test/test_settings.h"

struct kept_claim {
  enum claim_kind kind;
  enum claim_state state;
  const char *lane, *name, *text, *detail; // `lane` is a replica set or a router; each is "" if there is none
  const char *request;                     // for an election that a user has requested, the sentence about that
  const char *leaver;                      // for a handover that a shutdown can explain, the former primary
  struct span when;
  size_t position;     // in the order of arrival
  int64_t failover_ms; // of an election, or -1
  int64_t held_ms;     // the last time at which a claim about its subject held, or INT64_MAX if that is not tracked
  int open;            // the number of its subjects for which it has not been ended or replaced
  struct kept_claim *previous; // the claim that this one ends or replaces, or NULL
  struct incident *incident;   // for incidents.c
};

// The common parts of similar requests.
struct kept_story {
  const char *app, *error, *server; // the first two may be ""
  const char *set;                  // the replica set that they have waited for or failed on, or else `server`
  int64_t example_at_ms, example_ms;
};

struct kept_request {
  struct kept_story *story;
  const char *text; // NULL if a similar request of the same second took longer, or if there are too many texts
  int64_t start_ms, ms, count;
  bool unfinished, in_doubt;
};

struct gap {
  int64_t start_ms, end_ms;
  const char *text;
};

struct run_record {
  struct arena *arena;
  const char *mode;
  bool has_routers;
  int64_t start_ms, end_ms;
  struct bson_array lanes;
  struct kept_claim **claims;
  struct kept_request *requests;
  struct gap *gaps;
  size_t n_claims, n_requests, n_gaps;
  // internal:
  size_t claims_capacity, requests_capacity, gaps_capacity, text_bytes;
  int64_t observed_ms;
  struct map *subjects, *seen, *sources, *stories, *apps, *bursts, *longest, *doubts;
};

struct run_record *run_record_new(struct arena *a, int64_t now_ms); // The record is freed with `a`.
// Adds a result of claim_log_take().
void run_record_claim(struct run_record *r, const struct claim *c, int64_t clock_offset_ms);
// Notes the daemons, their own faults and the claims that hold. A long time without a call is a gap.
void run_record_evidence(struct run_record *r, const struct evidence *e, const struct claims *holding, int64_t now_ms);
// Notes that the evidence has not changed since a time, because its router has been silent.
void run_record_silence(struct run_record *r, int64_t since_ms);
// Adds a result of request_list_fetch(), whose reader must have cursors.
void run_record_requests(struct run_record *r, const bson_t *list);
// Adds the requests that are still waiting, and the gaps that last. Nothing can be added afterwards.
void run_record_finish(struct run_record *r, int64_t now_ms);

// Returns a GameDayReport (deploy/npm/formats.d.ts) in the finished record's arena, without the results of the command and
// of the writer.
bson_t *incidents_build(struct run_record *r);
void game_day_print(struct arena *a, const bson_t *report); // on standard output
// Appends the report as JSON, Markdown or HTML, in which all names and texts remain plain text.
void game_day_format(const struct run_record *r, const bson_t *report, enum report_format format, struct buf *out);

#endif
