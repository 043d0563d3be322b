// The idle workloads check that no periodic cleanup removes something that a client is still using.
//
// Each client runs one script. It pauses for almost as long as the manual allows, and it
// remains in its cursor, session or transaction for several periods of the cleanup. No random fault strikes, so every
// error is a violation.
#ifndef SHARDLET_SIMULATOR_IDLE_H
#define SHARDLET_SIMULATOR_IDLE_H

#include "tests/chaos/actor.h"

enum {
  MINUTE_MS = 60000,
  SESSION_MS = 30 * MINUTE_MS,
  HISTORY_MS = MINUTE_MS,
  LIFETIME_MS = 90000,     // of a transaction, which can therefore outlive the history
  ORPHAN_DELAY_MS = 30000, // orphanCleanupDelaySecs
  CURSOR_MS = 14000,       // cursorTimeoutMillis, which is also the duration of a lease
  SWEEPS_MS = 10000,       // an expired cursor or transaction is removed within this time
};

// The collection c has the documents {_id: i, k: i, tag: i, n: 0} for i below DOCUMENTS. If it is sharded, the keys
// from a random boundary on are on sh2. Each shard has more documents than the first batch of a cursor.
enum { DOCUMENTS = 260, LEAST_PER_SHARD = 110 };

enum interlude { // happens while the client is idle
  NO_INTERLUDE,
  UPDATES,
  MIGRATION,
  RESHARDING,
  // The following ones disturb other clients, so their scripts run alone.
  STEP_DOWN,
  OTHER_SHARD_PAUSES,
  COORDINATOR_DIES,
  PARTICIPANT_DIES,
  RESTART,
  CLOCKS_STEP,
};

enum keeper { // keeps a cursor open
  BY_GET_MORE,
  BY_NO_TIMEOUT,
  BY_SESSION,
  BY_OTHER_COMMANDS, // of the session, for longer than SESSION_MS
  BY_REFRESH,        // refreshSessions, for longer than SESSION_MS
};

struct idler;

struct script {
  void (*run)(struct idler *c);
  const char *command;
  enum interlude interlude;
  enum keeper keeper;
  bool on_secondary, unsharded;
  bool quiet;             // runs alone, because any write postpones the cleanup of a small history
  const char *fail_point; // holds the command; such a script runs alone
  int held_set;
};

struct idler {
  struct actor actor;
  const struct script *script;
  bool sharded; // the cluster has routers
  char db[16];
};

extern const struct script idle_scripts[]; // ends with an entry without `run`

// Returns true if the script leaves a sharded collection unchanged. Such scripts share one database.
bool script_only_reads(const struct script *s);

// Runs a command. If it fails, the run fails.
const bson_t *idler_call(struct idler *c, const char *db, const char *command);
// Runs an administrative command on one daemon. If it fails, the run fails.
void idler_configure(const struct member_daemon *d, const char *command_fields);
// Runs a migration or a resharding after those of the other clients.
void idler_change_placement(struct idler *c, const char *command);
// Runs the script's interlude on another connection.
void idler_interlude(struct idler *c);

int idle_main(int argc, char **argv);

#endif
