// authenticationRestrictions: from where, and at which address, somebody may log in.
//
// A list of {clientSource: [ranges], serverAddress: [ranges]} is met when one of its documents is, or it is empty.
#ifndef SHARDLET_AUTH_RESTRICTIONS_H
#define SHARDLET_AUTH_RESTRICTIONS_H

#include <sys/socket.h>

#include "common/base/error.h"

bool restrictions_check(const bson_t *list, struct error *err); // its form
bool restrictions_met(const bson_t *list, const struct sockaddr_storage *client, const struct sockaddr_storage *server);

#endif
