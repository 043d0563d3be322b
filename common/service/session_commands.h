// The commands that start, refresh, end and kill sessions. Routers and members share them.
#ifndef SHARDLET_SERVICE_SESSION_COMMANDS_H
#define SHARDLET_SERVICE_SESSION_COMMANDS_H

#include "common/service/logical_sessions.h"

// The parts that differ between the daemons. A hook does not yield unless its contract says so.
struct session_hooks {
  struct logical_sessions *(*sessions)(const struct request *r);
  // Closes the cursors and ends the transaction of a session, or of all sessions if `lsid` is NULL.
  void (*release)(const struct request *r, const uint8_t lsid[16]);
  // Handles the further fields of refreshSessions. May be NULL.
  void (*refresh)(const struct request *r, bson_t *reply);
  // Sends killSessions or killAllSessions to other daemons. May be NULL, and may yield.
  bool (*forward_kill)(struct request *r, struct error *err);
};

// Installs the hooks of this process, which must outlive its requests. Call it before the first request.
void session_commands_init(const struct session_hooks *daemon_hooks);

extern const struct command session_commands[];

#endif
