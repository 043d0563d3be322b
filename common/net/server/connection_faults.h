// Applies injected faults (cut.h, client_cuts.h and last_reply.h) to one connection. Internal to common/net.
// Only connection_outlasts_silence() may yield.
#ifndef SHARDLET_NET_CONNECTION_FAULTS_H
#define SHARDLET_NET_CONNECTION_FAULTS_H

#include "common/net/server/connection.h"

// Recognizes a control connection at its first request. Returns false if a cut forbids the request.
bool connection_passes_cut(struct connection *c, const bson_t *request);
// Decides at the first request whether client cuts apply to a connection. Returns false if a cut closes it.
bool connection_passes_client_cuts(struct connection *c, const bson_t *first_request);
// Makes the running request wait until a silent cut is repaired. Returns false if the connection ends first. A client
// that connects during the cut and gives up therefore leaves nothing behind.
bool connection_outlasts_silence(struct connection *c);
// Silences, closes or resumes the connection, as the current client cuts require.
void connection_apply_client_cuts(struct connection *c);
// Applies the faults that the running request has postponed, and updates c->has_backlog. Call it after the reply.
void connection_faults_after_request(struct connection *c);

#endif
