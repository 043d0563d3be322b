// The driver runs a program of tests/chaos against simulated machines, and injects the faults.
#ifndef SHARDLET_SIMULATOR_DRIVER_H
#define SHARDLET_SIMULATOR_DRIVER_H

#include "common/service/faults/fail_point_table.h"
#include "tests/chaos/rounds.h"
#include "tests/simulator/kernel/control.h"

// fail_points.h defines this type too, but its `struct option` conflicts with that of getopt.h.
#define FAIL_POINT_ID(name, ...) FAIL_##name,
enum fail_point { FAIL_POINT_TABLE(FAIL_POINT_ID) };

// --- scenario.c ---

enum { USUAL_DESCRIPTORS = 1024 };

enum protocol {
  PROTOCOL_WRITE = 1,
  PROTOCOL_MIGRATION = 2,
  PROTOCOL_COMMIT = 4,
  PROTOCOL_RESHARDING = 8,
  PROTOCOL_MOVE_PRIMARY = 16,
  PROTOCOL_MOVE_COLLECTION = 32,
  PROTOCOL_DDL = 64,
};

struct scenario { // everything that the seed decides before the cluster starts
  const struct run_request *request;
  const char *workload;
  unsigned protocols; // the workload runs these often, so their steps can be held
  int shards, members, config_members, election_ms, tuned_percent;
  int background_period_ms; // minBackgroundPeriodMillis of the members
  int failover_ms;          // failoverTimeMillis of all daemons
  bool realistic;           // realisticFailures of all daemons
  bool rollbacks;           // the parameter rollbacks of all daemons, which implies `realistic`
  bool delays;              // the operator of delays.h runs beside the workload
  bool risks_writes;        // the clients of rollbacks.h run beside the workload
  bool reconfigures;        // the workload changes the voters of a set
  int stranded_percent;     // of the episodes, which leave a primary without a majority while it accepts writes
  int regions;              // 0, 2 or 3
  bool arbiter;
  int episodes;           // each has a burst of operations and one fault
  int burst_turns;        // the most operations of a burst
  struct machine machine; // the settings with which every machine starts
  int64_t clock_skew;
  int disk_spread;     // the disks of some machines are up to this many times slower
  bool checks_members; // the workload does not compare and validate the members itself
};
extern struct scenario scenario;

// --- hosts.c ---

struct machine *machine_of(const struct member_daemon *d);
struct member_daemon *daemon_on(struct fleet *f, const struct machine *m); // NULL for the driver's machine
int64_t machine_usual_sync_time(const struct machine *m);
void fleet_step_clocks(struct fleet *f, int64_t step); // Adds the nanoseconds to the wall clock of every daemon.

// --- pace.c ---

// Lets the workers run this many operations without pauses. Afterwards each runs about one a second.
void pace_burst(int turns);
void pace_turn(void);    // lets each paused worker run one operation
void pace_idle(bool on); // lengthens the pauses, for a long outage

// --- observer.c ---

void observer_start(struct run *run);
// Chooses a random kind of moment among those that have occurred, such as a command, a log message or the sync of a
// file. Waits until it occurs again, and returns one of the machines that it concerns. That machine has not continued
// yet. If `of_disk` is true, the moment is a change of a disk. If `only` is not NULL, the moment is one of that machine.
// Returns NULL after the timeout.
struct machine *observer_await_moment(struct rng *rng, bool of_disk, const struct machine *only, int timeout_ms);
// Returns the receiving endpoint if the last moment was a message between two daemons, and NULL otherwise.
struct endpoint *observer_last_message(void);
// Chooses a kind of command that the replica sets send to each other, and waits until one of them sends it. Returns the
// receiving endpoint, or NULL after the timeout.
struct endpoint *observer_await_request(struct rng *rng, int timeout_ms);
// Works like observer_await_request(), for the commands whose names have this prefix.
struct endpoint *observer_await_command(const char *prefix, int timeout_ms);
// Works like observer_await_request(), for the commands that routers send to shards.
struct endpoint *observer_await_routed_request(struct rng *rng, int timeout_ms);
struct member_daemon *observer_last_sender(void);
// Holds the next operation that reaches the fail point, and returns its machine. Returns NULL after the timeout.
struct machine *observer_hold_step(int point, int timeout_ms);
int observer_placement_changes(void); // counts the migrations, reshardings and moves of a database
int observer_failovers(void);
// Returns true if a replaced primary has neither stepped down nor restarted yet.
bool observer_has_deposed_primary(void);
// Waits until the sender of the last request sends that command again. Returns as observer_await_request() does.
struct endpoint *observer_await_retry(int timeout_ms);
// Waits for the machine's next moment of this kind, or for the timeout.
void observer_await_next(const struct machine *m, enum moment_kind kind, int timeout_ms);
bool observer_await_election(int timeout_ms); // returns as soon as any replica set has a new primary
// Must be called before a forced reconfiguration, after which the set may use terms and indexes again.
void observer_forget_history(int set);
// Returns the member that last announced that it is primary, or NULL.
struct member_daemon *observer_last_primary(int set);
void observer_report(void); // prints the numbers of elections and migrations

// --- promises.c ---

void promises_observe(const struct moment *m); // takes the kinds from MOMENT_STORED on

// --- episodes.c ---

// Runs the scenario's episodes. `without` has a bit for each excluded enum fault_kind.
void episodes_run(struct run *run, uint64_t seed, uint32_t without);
extern enum protocol awaited_protocol; // an episode is waiting for the workload to start it; 0 = none

// --- nemesis.c ---

// Starts a burst, and stops all members of the set at a moment within it, by killing them or by cutting their power.
// Returns the member that was slow before, or NULL.
struct member_daemon *nemesis_stop_set(struct run *run, int set);

#endif
