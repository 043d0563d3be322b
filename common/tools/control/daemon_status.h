// The states that a probe or a launcher can find a daemon in. Events and `status` carry their names. No function yields.
#ifndef SHARDLET_CONTROL_DAEMON_STATUS_H
#define SHARDLET_CONTROL_DAEMON_STATUS_H

enum daemon_status {
  DAEMON_UNKNOWN, // nobody has looked yet
  // The daemon has replied:
  DAEMON_PRIMARY,
  DAEMON_SECONDARY,
  DAEMON_ARBITER,
  DAEMON_STARTING,
  DAEMON_RECOVERING,
  DAEMON_OTHER, // another state of replSetGetStatus, or a member of another cluster
  DAEMON_ROUTER,
  DAEMON_STOPPING,
  DAEMON_CUT_OFF,
  // The probe has failed:
  DAEMON_UNREACHABLE,
  DAEMON_UNRESPONSIVE,
  // Only a launcher knows these:
  DAEMON_RUNNING, // only a probe can tell more
  DAEMON_PAUSED,
  DAEMON_KILLED,
  DAEMON_ENDED,
  DAEMON_NOT_STARTED,
};

// Returns a static string, such as "cut off".
const char *daemon_status_name(enum daemon_status state);
// Returns DAEMON_UNKNOWN for NULL, and DAEMON_OTHER for a name that only a later release knows.
enum daemon_status daemon_status_parse(const char *name);

// Returns true for a failure whose cause is unknown.
bool is_probe_failure(enum daemon_status state);
// Returns true if the launcher knows that the process does not run.
bool is_halted(enum daemon_status state);
// Returns true for a state in which a daemon does not serve, such as killed or cut off.
bool is_failure(enum daemon_status state);

#endif
