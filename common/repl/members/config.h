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

// Returns the applied configuration, or NULL if there is none.
const bson_t *config_load(struct repl *r, struct arena *a);
// Adopts the configuration in an applied entry, if the entry has one.
void config_applied(struct repl *r, const bson_t *entry);
// Takes over a newer configuration from a committed entry that is not applied yet (delay.h).
void config_adopt_early(struct repl *r, const bson_t *entry);
// Adopts the configuration that another member has applied, if it is newer than this member's and does not name this
// member. It is kept only in memory. Returns true if it was adopted.
bool config_learn_removal(struct repl *r, const bson_t *told);
// Adopts a configuration that is not stored as a document yet, and saves it in the log's notes. The next primary writes
// the document.
void config_replace(struct repl *r, const bson_t *config);
// Returns true if r->config is newer than the applied configuration, which may be NULL.
bool config_is_unwritten(const struct repl *r, const bson_t *applied);
// Reloads the configuration after an initial sync has replaced all data.
void config_reload(struct repl *r, struct arena *a);
// Writes the configuration through the log, and waits until it is applied. Creates its collection first if necessary.
[[nodiscard]] bool config_write(struct operation *op, struct repl *r, const bson_t *config, struct error *err);

// Builds the complete document from a user's configuration, with the defaults and with MongoDB's number types. If the
// configuration is invalid, it fails with MongoDB's error.
[[nodiscard]] bool config_normalize(const struct repl *r, struct arena *a, const bson_t *given, int64_t term,
                                    bson_t *out, struct error *err);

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
// Gets settings.replicaSetId, which changes only if the set is forced to continue without a majority. Returns false if
// there is no configuration.
bool config_set_id(const bson_t *config, bson_oid_t *out);
void config_put_set_id(bson_t *config, const bson_oid_t *id); // Overwrites the existing settings.replicaSetId.
int64_t config_election_timeout(const bson_t *config);        // ms
// Returns the electionTimeoutMillis that users see. Unless a user has set it, realisticFailures makes it MongoDB's default,
// which is then the time of a failover. Raft keeps its shorter timeout.
int64_t config_shown_election_timeout(const bson_t *config);
// Returns a copy of the configuration with that value. Only such a copy can pass config_normalize() without a change.
const bson_t *config_as_shown(struct arena *a, const bson_t *config);
// Appends electionTimeoutMillis to the `settings` of a configuration that follows `current`, which may be NULL. `given`
// has the user's settings.
void config_append_election_timeout(const bson_t *current, const bson_t *given, bson_t *settings);
// Returns the interval in ms that users see. Members actually exchange messages more often.
int64_t config_heartbeat_interval(const bson_t *config);
// Returns true if a set may change from `old` to `next` in one step. With `force`, it rejects only the changes that are
// never allowed.
[[nodiscard]] bool config_may_follow(const bson_t *old, const bson_t *next, bool force, struct error *err);
// Returns true if the configuration names this member and lets it become primary. The member that initiates or leads a
// set must meet this condition.
[[nodiscard]] bool config_elects(const struct repl *r, const bson_t *config, const char *self, struct error *err);

#endif
