// A snapshot of a cluster's daemons.
//
// Everything is allocated from the roster's arena. Only the functions that take an operation may yield.
#ifndef SHARDLET_CONTROL_ROSTER_H
#define SHARDLET_CONTROL_ROSTER_H

#include "common/net/remote/remote.h"
#include "common/tools/control/member_facts.h"

struct dispatcher;
struct security;

#define ROUTER_SET "mongos"

struct roster_daemon {
  const char *name;
  const char *id;     // "host:port"
  const char *alias;  // another address that identifies it as a target, or NULL
  const char *set;    // the name of the shard or of the config servers' replica set, or ROUTER_SET
  const char *region; // as a configuration or config.mongos has it, or NULL; read it with daemon_region()
  enum daemon_status state;
  struct member_facts member; // zeroed for a router
  const bson_t *faults;       // its reply to _shardletFaults, or an empty document
  const bson_t *links;        // see link_report.h; NULL without a report, and empty if only its peers reach it
  const char *mismatch;       // the reason if the daemon does not belong to the cluster, and otherwise NULL
  bool is_router, is_config;
  bool responds;            // to commands on a control connection
  bool silent;              // it is paused, or a command has timed out
  bool isolated;            // it is cut off the network
  bool retired;             // it no longer belongs to the cluster
  bool died;                // the launcher has seen an exit that nobody had requested
  bool external;            // the launcher did not start it, so it cannot be a target
  struct dispatcher *local; // set if the daemon is this process
  void *source;             // belongs to the creator of the roster
};

struct daemon_list {
  struct roster_daemon **items;
  size_t n, capacity;
};

struct roster {
  struct arena *arena;
  struct daemon_list all;
  bool (*is_cut)(const struct roster_daemon *a, const struct roster_daemon *b); // is symmetric
  // Returns true if the silence of `peer` that `d` reports may have another cause than the network. A fault command leaves
  // this NULL, and health_judge() then ignores all such reports, because they do not show its repair yet.
  bool (*doubts)(const struct roster_daemon *d, const struct roster_daemon *peer);
  // The remaining fields are set only for problems_find().
  bool has_launcher;
  const struct security *security; // of this process
  bool has_login;                  // this process is a client that has logged in as a user
};

void daemon_list_add(struct arena *a, struct daemon_list *list, struct roster_daemon *d);
struct daemon_list daemon_list_silent(struct arena *a, const struct daemon_list *list);
bool daemon_list_has(const struct daemon_list *list, const struct roster_daemon *d);
// Returns the names, separated by commas.
const char *daemon_list_text(struct arena *a, const struct daemon_list *list);
// Appends the names as an array.
void daemon_list_append(struct arena *a, const struct daemon_list *list, const char *field, bson_t *reply);

bool daemon_is(const struct roster_daemon *d, enum daemon_status state);
// Returns true if the daemon responds and is on the network.
bool daemon_is_available(const struct roster_daemon *d);
// Returns true if the daemon is a member whose vote counts.
bool daemon_votes(const struct roster_daemon *d);
// Returns the daemon's region even if it is down, or NULL if it has none.
const char *daemon_region(const struct roster_daemon *d);
bool daemon_is_in_region(const struct roster_daemon *d, const char *region);
// Runs a command on the database admin. `reply` may be NULL. Otherwise *reply is in op's arena, or NULL if none arrived.
[[nodiscard]] bool daemon_call(struct operation *op, const struct roster_daemon *d, const bson_t *body,
                               int64_t timeout_ms, const bson_t **reply, struct error *err);

// Returns "default", "realistic" or "rollbacks", as the responding daemons report it. Returns "mixed" if they differ, and
// "unknown" if none responds.
const char *roster_mode(const struct roster *r);
struct daemon_list roster_set(const struct roster *r, const char *set);
// Returns the daemons to which the links of `d` are cut.
struct daemon_list roster_cut_from(const struct roster *r, const struct roster_daemon *d);

#endif
