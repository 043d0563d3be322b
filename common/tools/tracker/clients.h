// Finds out which requests come from one client object of a driver. No request names its client, but a client shares
// neither its sessions nor its connections. A session and a connection that have met therefore belong to one client.
// No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_CLIENTS_H
#define SHARDLET_WORKLOAD_TESTING_CLIENTS_H

#include "common/service/requests/command.h"

struct clients;

struct clients *clients_new(struct arena *a); // The arena owns the result.
// Notes an application's request, and returns its sender. The sender is a number for its session, or for its connection
// if it has no session. All daemons have the same number for a session.
uint64_t clients_note_request(struct clients *all, const struct request *r);
// Returns a number that is equal for the senders of one client. A later request or import may change it.
uint64_t clients_owner(struct clients *all, uint64_t sender);

// Returns a hash of the application's name, the driver and the platform of the request's connection.
uint64_t client_program(const struct request *r);
// Notes that this member has received the handshake of the request's program.
void clients_note_handshake(struct clients *all, const struct request *r);
// Returns whether a program has contacted several members. A program with a direct connection contacts only one.
bool clients_has_discovered_set(const struct clients *all, uint64_t program);

void clients_export(struct clients *all, bson_t *out);
void clients_import(struct clients *all, const bson_t *exported); // Adds the output of clients_export().

#endif
