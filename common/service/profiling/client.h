// The client metadata that a driver sends in its first hello. A router forwards it as $client, so that a shard's log,
// profiler and currentOp also name the application.
#ifndef SHARDLET_SERVICE_CLIENT_H
#define SHARDLET_SERVICE_CLIENT_H

#include "common/service/requests/command.h"

// Stores the metadata in the connection if the request is such a hello. `router` is this process's host:port on a
// router, and otherwise NULL.
void client_note(const struct request *r, const char *router);
bool client_metadata(const struct request *r, bson_t *view); // Returns false if the client has sent no metadata.
// Returns the appName of the client's connection string, or NULL if it has none.
const char *client_application(const struct request *r);
// Appends the metadata as $client to a command for a shard.
void client_pass_on(const struct request *r, bson_t *body);
// Returns whether the client is this daemon, or says that it is another one. Anybody can say so, so it must grant nothing.
bool client_is_daemon(const struct request *r);
// Returns whether the client has connected from a loopback address. Sets *address to that address.
bool client_is_local(const struct request *r, struct sockaddr_storage *address);
// Marks a command that a daemon sends to a member on behalf of a client (rule U6 in common/repl/overlay/overlay.h). The
// mark is the binary subtype of $client. `r` is the client's request.
// It makes a later client_pass_on() do nothing.
void client_append_mark(bson_t *body, const struct request *r);
// The program `shardlet` marks its commands with this comment instead, because access control denies it $client.
#define CLIENT_MARK_COMMENT "shardlet as a client"
bool client_has_mark(const struct request *r);
// These functions append a command, or one of its fields, for display. They show $client as a document and redact
// secrets (secrets.h).
void client_show_command(bson_t *to, const char *name, const bson_t *command);
void client_show_field(bson_t *to, const bson_iter_t *field, bool carried);

#endif
