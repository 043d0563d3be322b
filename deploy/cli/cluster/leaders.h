// Finds the primary of each replica set. The launcher asks the members only when it needs to know.
#ifndef SHARDLET_LAUNCHER_LEADERS_H
#define SHARDLET_LAUNCHER_LEADERS_H

#include "deploy/cli/cluster/fleet.h"

// Returns the daemons of one set, or of all sets if `only` is NULL, without contacting them. A running daemon has the state
// "starting". The `source` of each daemon is its struct member. Does not yield.
struct roster *fleet_roster(struct arena *a, struct fleet *f, const struct set *only);
// Returns the same with the daemons' current states, in op's arena. If `only` is NULL, also updates each set->leader.
struct roster *fleet_look(struct operation *op, struct fleet *f, const struct set *only);
// Returns the state of process_condition() or else of probe_daemon(). A process that has never replied is starting.
enum daemon_status member_state(struct operation *op, struct member *m);
// Returns true if the state means that the daemon runs without a fault, but does not serve yet. Does not yield.
bool member_is_unready(const struct member *m, enum daemon_status state);
// Returns the current primary of a set, which may be an external member. Returns NULL if the set has none. A primary
// that is cut from the majority does not count, because it is about to step down.
struct member *set_leader(struct operation *op, struct fleet *f, struct set *set);
bool member_answers(struct operation *op, struct fleet *f, const struct member *m);
// Waits up to ten seconds until each running set has a primary. A timeout is not an error, because a user must be able
// to start a damaged set in order to repair it.
[[nodiscard]] bool fleet_await_primaries(struct operation *op, struct fleet *f, struct error *err);
// Asks the members of a restarted set in turn to stand for election, so that it does not wait for its election timeout.
void set_call_election(struct operation *op, struct set *set);
// Waits up to ten seconds until the launcher's members of the set serve clients, unless it has no primary. A timeout is
// not an error, because an initial sync can take any time.
[[nodiscard]] bool set_await_members(struct operation *op, struct set *set, struct error *err);

// Notes that a member was changed at `since_us` (clock_mono_us()). A background operation then waits for the set's
// primary and reports it as an event (events.h). set_settled() waits for that operation.
void set_unsettle(struct fleet *f, struct set *set, int64_t since_us);
void set_settled(struct operation *op, struct set *set);
// Works like set_settled(), and returns the outcome. It does not wait beyond the end of a timed fault, and it does not
// wait at all if an election would outlast that fault.
struct election set_await_outcome(struct operation *op, struct set *set, struct disturbance change);

#endif
