// Clusters whose config server and shards are replica sets of several members, whose primaries the tests end or stop.
#ifndef SHARDLET_TESTS_SETS_H
#define SHARDLET_TESTS_SETS_H

#include "tests/support/harness.h"

enum { SET_MAX_MEMBERS = 3, SET_SHARDS = 2, SET_ROUTERS = 2 };
enum { SHORT_ELECTION_MS = 1500 }; // for cases that must wait for an election timeout

struct set {
  char name[16];
  struct process members[SET_MAX_MEMBERS];
  bool stopped[SET_MAX_MEMBERS]; // by set_pause(): such a member is asked nothing
  int n;
};

struct set_cluster {
  char folder[256];
  struct set config, shards[SET_SHARDS];
  struct process routers[SET_ROUTERS];
};

// The member that says it is primary; waits for one.
struct process *set_primary(struct set *s);
// The same, but another one than `earlier`.
struct process *set_other_primary(struct set *s, const struct process *earlier);
// Returns the nth member, counted from 0, that is not the primary, killed or paused. Waits until it is a secondary.
struct process *set_secondary(struct set *s, int nth);
// Asks the primary, and its successor when it gives up its role meanwhile; fails with any other error. The reply must
// be destroyed.
void set_must_answer(struct set *s, const char *db, bson_t *reply, const char *json);
mongoc_client_t *set_client(struct set *s); // follows its primary
void set_await_all(struct set *s);          // until all three members have what was written

// Waits until all members that are not killed or paused serve.
void set_await_service(struct set *s);

// The primary goes: killed, or asked to step down. Returns the member that it was. Waits for its successor.
struct process *set_kill_primary(struct set *s);
struct process *set_step_down_primary(struct set *s);
void set_pause(struct set *s, struct process *member, bool pause); // SIGSTOP, SIGCONT
void set_kill_all(struct set *const *sets, int n);                 // every member of each, at one instant
// Restarts the members that do not run, and waits until all members that are not paused serve.
void set_restart_all(struct set *s);

// Starts the plain set "rs" of three members with SHORT_ELECTION_MS, and waits until they serve.
void set_start(struct set *s);
void set_stop(struct set *s);

// Starts the sets cfg, sh1 and sh2 and two routers, and waits until all of them serve. Every shardd gets the arguments.
void set_cluster_start(struct set_cluster *c, int members, const char *shard_arguments);
void set_cluster_stop(struct set_cluster *c);
void set_cluster_wait_settled(struct set_cluster *c, mongoc_client_t *router); // see moves_settled()
// A group's teardown: stops the cluster that the group's setup has put into *state.
int set_cluster_teardown(void **state);

// Reconfigures the set, and waits until every member has the new timeout. A cluster starts with ELECTION_TIMEOUT_MS.
void set_election_timeout(struct set *s, int ms);
// These fixtures of a case take the cluster from *state. The second one resumes and restarts all members, and restores
// ELECTION_TIMEOUT_MS.
int set_cluster_shorten_elections(void **state);
int set_cluster_restore(void **state);
#define CASE_WITH_SHORT_ELECTIONS(f)                                                                                   \
  cmocka_unit_test_setup_teardown(f, set_cluster_shorten_elections, set_cluster_restore)

#endif
