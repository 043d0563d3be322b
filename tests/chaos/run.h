// One round of a chaos run: what all its threads share.
#ifndef SHARDLET_CHAOS_RUN_H
#define SHARDLET_CHAOS_RUN_H

#include <stdatomic.h>

#include "tests/chaos/fleet.h"
#include "tests/chaos/rng.h"

#define CHAOS_DB "chaos"

enum place { PLACE_HASHED, PLACE_RANGED, PLACES }; // {_id: "hashed"}; {k: 1}. Each document's k is its _id.

struct registers;  // work_register.c
struct lists;      // work_list.c
struct sets;       // work_set.c
struct counters;   // work_counter.c
struct contention; // work_contention.c
struct transfers;  // work_transfer.c
struct appends;    // work_append.c
struct streams;    // work_stream.c

struct run {
  uint64_t seed;
  const char *only; // selects the workloads whose name contains one of these comma-separated texts; NULL = all
  struct fleet fleet;
  struct report report;
  atomic_bool stop;
  struct registers *registers;
  struct lists *lists;
  struct sets *sets;
  struct counters *counters;
  struct contention *contention;
  struct transfers *transfers;
  struct appends *appends;
  struct streams *streams;
};

struct worker { // a thread with a client of its own
  struct run *run;
  const char *name;
  int id;
  struct rng rng;
  mongoc_client_t *client;
  mongoc_client_session_t *session; // of its transactions; NULL before the first one
  void (*turn)(struct worker *w);   // called again and again until the run stops
  pthread_t thread;
  int64_t next_value; // unique values: id in the upper digits
  void *own;
};

// --- workers.c ---
enum { MAX_WORKERS = 36 };
struct workers {
  struct worker list[MAX_WORKERS];
  int n;
};
// Returns whether one of the selected workloads writes to the collections of this name, such as "ledger".
bool run_uses(const struct run *run, const char *load);
void workers_start(struct workers *ws, struct run *run);
void workers_stop(struct workers *ws); // after run->stop is set: waits for all of them

// --- the workloads ---
void registers_setup(struct run *run);
void registers_turn(struct worker *w);
void registers_check(struct run *run); // after the end; through a router, and each history
void lists_setup(struct run *run);
void lists_turn(struct worker *w);
void lists_check(struct run *run);
void sets_setup(struct run *run);
void sets_turn(struct worker *w);
void sets_end_turn(struct worker *w);
void sets_scan_turn(struct worker *w);
void sets_check(struct run *run);
void counters_setup(struct run *run);
void counters_turn(struct worker *w);
void counters_check(struct run *run);
void contention_setup(struct run *run); // a sequence and a job queue
void sequence_turn(struct worker *w);
void queue_turn(struct worker *w);
void contention_check(struct run *run);
void streams_setup(struct run *run); // what change streams tell of the counters
void streams_turn(struct worker *w);
void streams_end(struct worker *w);
void transfer_stream_turn(struct worker *w); // ... and of the transfers
void transfer_stream_end(struct worker *w);
void streams_check(struct run *run);
bool bank_setup(struct run *run);
void bank_turn(struct worker *w);
void bank_check(struct run *run);
void session_turn(struct worker *w); // reads of secondaries in causally consistent sessions
void session_end(struct worker *w);
bool transfers_setup(struct run *run); // a bank in transactions
void transfers_turn(struct worker *w);
void transfers_read_turn(struct worker *w);
void transfers_check(struct run *run);
void appends_setup(struct run *run); // lists in transactions
void appends_turn(struct worker *w);
void appends_check(struct run *run);

// --- chunks.c: the collections, their moves, splits and merges ---
bool chunks_setup(struct run *run);
void chunks_turn(struct worker *w);
bool chunks_settle(struct run *run); // no balancer, no move under way

// --- final.c: what must hold when everything has come to rest ---
void final_checks(struct run *run);
// Checks that the members of each replica set have the same documents, and validates each collection on each member.
void final_check_members(struct run *run);

#endif
