// authenticationRestrictions, which limit the client addresses from which a user may log in, and the server addresses
// at which it may do so.
//
// A list of {clientSource: [ranges], serverAddress: [ranges]} is met if it is empty or if one of its documents is met.
#ifndef SHARDLET_AUTH_RESTRICTIONS_H
#define SHARDLET_AUTH_RESTRICTIONS_H

#include <sys/socket.h>

#include "common/base/error.h"

[[nodiscard]] bool restrictions_check(const bson_t *list,
                                      struct error *err); // Checks only that the list is well-formed.
bool restrictions_met(const bson_t *list, const struct sockaddr_storage *client, const struct sockaddr_storage *server);

#endif
