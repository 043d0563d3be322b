// Judges whether a replica set can elect a primary and accept writes. It is the only model of elections in the
// tools. The functions read nothing but the roster, and they do not yield.
#ifndef SHARDLET_CONTROL_HEALTH_H
#define SHARDLET_CONTROL_HEALTH_H

#include "common/tools/control/roster.h"

// If several conditions apply, the set has the first.
enum set_condition {
  SET_MISMATCHED,        // a member has lost the set's data or belongs to another cluster, and there is no primary
  SET_NO_MAJORITY,       // too few voters are available and have their data
  SET_NO_CANDIDATE,      // no available member is electable
  SET_PARTITIONED,       // no electable member has links to a majority
  SET_ELECTING,          // there is no primary, but an election can succeed
  SET_STALLED,           // the primary completes no write
  SET_LOCKED,            // fsyncLock blocks the primary's writes
  SET_DISK_FULL,         // the primary lacks disk space, or its majority needs a member that lacks it
  SET_NO_WRITE_MAJORITY, // the primary needs an arbiter's vote, so only writes with w: 1 are acknowledged
  SET_WRITABLE,
};

// The messages of `member` do not arrive at `peers`, although all of them run and no injected cut separates them.
struct lost_links {
  struct roster_daemon *member;
  struct daemon_list peers;
  bool one_way; // `member` does not report the loss of the opposite direction
  struct lost_links *next;
};

// The reasons for which a voter has not applied a write.
enum backlog_cause { BACKLOG_LAG, BACKLOG_DELAY, BACKLOG_LOCK, BACKLOG_UNREACHED, BACKLOG_CAUSES };

// The majority commit point, as the primary reports it.
struct point_health {
  bool is_on;            // majority reads stop at the point, and majority writes wait for it
  int64_t age_seconds;   // 0 unless the point is notably old; the other fields are then empty
  bool outlasts_history; // majority reads return newer data than the point
  struct daemon_list awaits[BACKLOG_CAUSES];
};

// The lists are in the roster's arena.
struct set_health {
  enum set_condition condition;
  bool can_elect;                         // the set has a lasting primary, or it can elect one
  bool has_write_majority;                // that primary reaches enough members for w: "majority"
  struct roster_daemon *primary;          // NULL unless a primary reaches a majority
  struct roster_daemon *minority_primary; // a primary that reaches no majority, or NULL
  const char *mismatch;                   // the reason of the first mismatched member, or NULL
  int members, voters;
  struct daemon_list missing;  // the voters that are not available
  struct daemon_list starting; // the available members that have not finished their start or their initial sync
  // If there is no primary, these voters run without the set's data. They cannot vote until a primary adds them again.
  struct daemon_list emptied;
  // If there is no primary, these members could be elected once their `ineligible` reason ends.
  struct daemon_list ineligible;
  struct daemon_list abstaining; // if there is no primary, the available voters that cast no vote
  // If `point` is on, majority writes and index builds wait for these members. The lists are empty unless the set has a
  // primary with a write majority.
  struct daemon_list majority_awaits, index_awaits;
  struct lost_links *lost_links; // each pair of members appears at most once
  struct daemon_list detached;   // the members with data whose link to the primary is among them
  struct daemon_list low_disk;   // the available members that lack disk space
  struct point_health point;
  // The primaries of the roster's other sets that `primary` cannot reach, and those among them that cannot reach it either.
  struct daemon_list unreached, unreached_by;
};

struct set_health health_judge(const struct roster *r, const char *set);
// Describes SET_STALLED or SET_LOCKED in full sentences.
const char *health_blocked_text(struct arena *a, enum set_condition condition, const char *set);
// Fails with OperationFailed and that description if a primary's reply to _shardletFaults shows a stall or a lock.
[[nodiscard]] bool health_check_unblocked(struct arena *a, const bson_t *faults, const char *set, struct error *err);
// Returns a name such as "no majority".
const char *health_condition_name(enum set_condition condition);
// Appends `condition`, `canElect`, `members` and `voters`, and the arrays of names `missing`, `majorityAwaits` and
// `indexAwaits`. Appends `starting`, `emptied`, `ineligible`, `lostLinks`, `detached`, `lowDiskSpace`, `primary`,
// `minorityPrimary`, `mismatch`, `unreachedPrimaries`, `hasMajorityPoint` and `majorityReads` if they are set.
void health_append(struct arena *a, const struct set_health *v, bson_t *out);
// Appends `ageSeconds`, the array `waitsFor` of {name, cause}, and `historyExhausted` if it is true.
void point_health_append(struct arena *a, const struct point_health *point, bson_t *out);
const char *backlog_cause_name(enum backlog_cause cause); // as in `waitsFor`

#endif
