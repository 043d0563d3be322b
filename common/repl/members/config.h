// The configuration document of a set (rs.conf()).
#ifndef SHARDLET_REPL_CONFIG_H
#define SHARDLET_REPL_CONFIG_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/net/loop/operation.h"

struct repl;

enum {
  DEFAULT_ELECTION_MS = 2000, // electionTimeoutMillis; raft's own timeout is half of it (it waits 1 to 2 times that)
  MIN_ELECTION_MS = 200,
};

const bson_t *config_load(struct repl *r, struct arena *a); // as applied; NULL = none
void config_applied(struct repl *r, const bson_t *entry);   // takes a new one over, if the entry has one
// Takes over a newer configuration from a committed entry that is not applied yet (delay.h).
void config_adopt_early(struct repl *r, const bson_t *entry);
// A configuration as another member has applied it. Taken over, until the process ends, if it is newer than this one's
// and does not name this member. Returns whether.
bool config_learn_removal(struct repl *r, const bson_t *told);
// Takes one over that is not in the data yet, and notes it beside the log. The next primary writes it.
void config_replace(struct repl *r, const bson_t *config);
bool config_is_unwritten(const struct repl *r, const bson_t *applied); // applied: NULL = none
void config_reload(struct repl *r, struct arena *a);                   // all applied data is another
// Writes it as an entry (creating the collection before, if need be) and waits until it is applied.
bool config_write(struct operation *op, struct repl *r, const bson_t *config, struct error *err);

// A full document out of what a user gave: defaults filled in, number types as MongoDB has them. err: what is wrong
// with it, as MongoDB says it.
bool config_normalize(const struct repl *r, struct arena *a, const bson_t *given, int64_t term, bson_t *out,
                      struct error *err);

struct config_member {
  int32_t id;
  const char *host;
  double priority;
  int64_t votes;
  int64_t delay_s; // secondaryDelaySecs; 0 for an arbiter
  bool hidden, arbiter;
};
struct config_walk { // zeroed at first
  bson_iter_t it;    // at the present member
  bool begun;
};
bool config_next_member(const bson_t *config, struct config_walk *walk, struct config_member *out);
bool config_find_member(const bson_t *config, const char *host, struct config_member *out);
bool config_find_voter(const bson_t *config, int32_t id, struct config_member *out);
// Returns true if Raft counts the votes as the configuration does, except those of members that still lack the data.
bool config_is_committed(const struct repl *r);
size_t config_members(const bson_t *config);
// Gets settings.replicaSetId, which changes only if the set is forced to go on without a majority. Returns false if there
// is no configuration.
bool config_set_id(const bson_t *config, bson_oid_t *out);
void config_put_set_id(bson_t *config, const bson_oid_t *id); // in the place of the one that it has
int64_t config_election_timeout(const bson_t *config);        // ms
// Returns the electionTimeoutMillis that users see. Unless a user has set it, realisticFailures makes it MongoDB's default,
// which is then the time of a failover. Raft keeps its shorter timeout.
int64_t config_shown_election_timeout(const bson_t *config);
// Returns a copy of the configuration with that value. Only such a copy can pass config_normalize() without a change.
const bson_t *config_as_shown(struct arena *a, const bson_t *config);
// Appends electionTimeoutMillis to the `settings` of a configuration that follows `current`, which may be NULL. `given`
// has the user's settings.
void config_append_election_timeout(const bson_t *current, const bson_t *given, bson_t *settings);
int64_t config_heartbeat_interval(const bson_t *config); // ms; shown, but members talk more often
// Whether a set may go from one configuration to the other in one step. force: only what can never be.
bool config_may_follow(const bson_t *old, const bson_t *next, bool force, struct error *err);
// Whether this member is in the configuration, and may be primary by it: who founds a set, or leads it, has to.
bool config_elects(const struct repl *r, const bson_t *config, const char *self, struct error *err);

#endif
