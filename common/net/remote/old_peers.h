// Refuses the daemons of releases that are too old to share a replica set or a cluster with this one.
//
// A rolling upgrade works only from the previous release, so no other code has to allow for older daemons. Both sides of
// a handshake check the other, because the older one does not know the limit. The checks fail with
// UnsupportedFormat, and they log a warning at most once a minute. No function here yields.
#ifndef SHARDLET_NET_OLD_PEERS_H
#define SHARDLET_NET_OLD_PEERS_H

#include "common/base/error.h"

// Checks the hello that a member has received. Accepts every client that is not one of shardlet's programs.
[[nodiscard]] bool old_peers_check_caller(const bson_t *hello, const char *address, struct error *err);

// Adds this release to a member's reply to another daemon.
void old_peers_append_release(bson_t *reply);
// Returns true if the reply names a release that this one accepts.
bool old_peers_is_recent(const bson_t *reply);
// Returns true if the reply to a hello comes from 0.11.0 or 0.12.0, which only buildInfo can tell apart.
bool old_peers_needs_build_info(const bson_t *reply);
// Checks the reply to a daemon's hello. Accepts every server that is not a member of a replica set. `build_info` is the
// server's reply to that command, or NULL if it is not needed.
[[nodiscard]] bool old_peers_check_member(const bson_t *reply, const bson_t *build_info, struct error *err);

#endif
