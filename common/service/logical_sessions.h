// The sessions that this daemon has served lately.
//
// A session lives for 30 minutes after its last command (refreshSessions is one). While it lives its cursors do.
//
// The daemon that a client talks to also records its sessions in config.system.sessions, for $listSessions: a router on
// the config servers, a member in its own set. Nothing else depends on these records.
#ifndef SHARDLET_SERVICE_LOGICAL_SESSIONS_H
#define SHARDLET_SERVICE_LOGICAL_SESSIONS_H

#include "common/service/parameters/parameters.h"

#define SESSIONS_COLLECTION "system.sessions" // of the database config

struct logical_sessions;
typedef uint8_t session_id[16];

struct logical_sessions *logical_sessions_new(struct parameters *p); // adds logicalSessionRefreshMillis
void logical_sessions_free(struct logical_sessions *s);              // NULL is allowed

// The request has used this session now. err: TooManyLogicalSessions.
bool logical_sessions_use(struct logical_sessions *s, const struct request *r, const uint8_t lsid[16],
                          struct error *err);
// Since its last use; INT64_MAX when it has ended.
int64_t logical_sessions_idle_ms(const struct logical_sessions *s, const uint8_t lsid[16]);
void logical_sessions_forget(struct logical_sessions *s, const uint8_t lsid[16]); // NULL: all
void logical_sessions_append(const struct logical_sessions *s, bson_t *array);    // as $listLocalSessions lists them
void logical_sessions_expire(struct logical_sessions *s);                         // called now and then

// The session's record is to go, whoever wrote it: of endSessions.
void logical_sessions_remove_record(struct logical_sessions *s, const uint8_t lsid[16]);
// Runs a command on the database config that has the records; *reply is in the operation's memory.
typedef bool session_records_call(struct operation *op, void *ctx, const bson_t *command, const bson_t **reply,
                                  struct error *err);
// Every logicalSessionRefreshMillis writes what has changed, if anything has, until the operation is killed.
void logical_sessions_keep_records(struct operation *op, struct logical_sessions *s, session_records_call *call,
                                   void *ctx);

bool sessions_only_there(struct error *err); // refuses $listSessions on any other collection; returns false

void session_append_id(bson_t *to, const char *field, const uint8_t lsid[16]); // field: {id, uid}
// Appends startSession's reply.
void session_append_new(bson_t *reply);

#endif
