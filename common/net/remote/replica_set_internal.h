// The declarations that a replica set's monitor and its member selection share. Internal to
// common/net/remote/replica_set*.c.
#ifndef SHARDLET_NET_REPLICA_SET_INTERNAL_H
#define SHARDLET_NET_REPLICA_SET_INTERNAL_H

#include "common/net/remote/cluster_id.h"
#include "common/net/remote/replica_set.h"
#include "common/net/remote/replica_set_history.h"

enum member_kind { KIND_UNKNOWN, KIND_PRIMARY, KIND_SECONDARY, KIND_OTHER };

struct member {
  char *host;
  enum member_kind kind;
  bson_t *tags;           // NULL = none
  double rtt_ms;          // smoothed, < 0 = not measured
  int64_t delay_ms;       // link_delay_ms() when the measurements began
  int64_t last_write_ms;  // its lastWriteDate
  int64_t last_update_ms; // the wall time of its last reply
  bool gone;              // no longer in the set
  bool look_now;          // do not wait for the interval
  bool silent;            // its last hello failed: calls may hang on it
  bool asked;             // at least one hello has ended, with or without a reply
  int64_t asked_ms;       // the loop time at which the pending hello was sent; 0 = none is pending
  int64_t down_since_ms;  // loop time of the first failed hello since the last reply, or 0
  int64_t replied_ms;     // loop time of its last reply to a hello
  bool replaced;          // another one is primary now, and this one has not answered since
  bson_t *topology;       // its topologyVersion; NULL = it gave none
  struct operation *op;   // the operation that polls it
  struct operation *await_op;
  struct event look;
  struct replica_set *set;
  struct member *next;

  bool timed_out; // its last hello has timed out

  // These fields describe its last hello, and they belong to replica_set_cluster.c.
  enum cluster_match match;
  bool claims_primary, configured;
};

struct replica_set {
  char *name;
  char *given;   // the connection string
  char *current; // the connection string that the set reports; NULL until it has replied
  struct loop *loop;
  struct remotes *remotes;
  struct member *members;
  size_t waiting;       // operations that wait for a member that fits
  struct event changed; // signalled after each hello
  bool falls_back;      // see replica_set_allow_fallback()
  size_t refs;          // one for the owner and one for each member's fiber
  bool closing;
  int64_t primary_lost_ms; // loop time at which a primary was last lost, or at which monitoring started
  uint8_t election[12];    // the greatest electionId of a primary that was seen
  struct set_history history;
  int64_t changed_ms; // loop time at which the kind of a member has last changed

  // These fields belong to replica_set_cluster.c.
  struct cluster_id cluster; // as its accepted members report it
  bool defines_cluster;      // see replica_set_adopt_cluster()
  bool mismatch_logged;

  // These fields belong to replica_sets_get().
  uint64_t topology_time;
  struct replica_set *former; // the shard's previous monitor, or NULL
};

void member_look(struct member *m); // Sends the member another hello at once.
// `took_us` is negative for an awaitable hello, whose duration is not a round-trip time.
void member_take_hello(struct member *m, const bson_t *hello, int64_t took_us);
void replica_set_unref(struct replica_set *s);

// Sets m->match from a hello, and logs a mismatch.
void member_check_cluster(struct member *m, const bson_t *hello);
// Returns the kind of mismatch if the set's addresses lead to another set and none of its own members replies.
enum cluster_match replica_set_match(const struct replica_set *s);

#endif
