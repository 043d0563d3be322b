// The sessions that this daemon has served recently.
//
// A session expires 30 minutes after its last command, which may be refreshSessions. Its cursors stay open until then.
//
// The daemon that a client talks to also records its sessions in config.system.sessions, for $listSessions. A router
// writes these records to the config servers, and a member writes them to its own replica set. Nothing else depends on
// them.
#ifndef SHARDLET_SERVICE_LOGICAL_SESSIONS_H
#define SHARDLET_SERVICE_LOGICAL_SESSIONS_H

#include "common/service/parameters/parameters.h"

#define SESSIONS_COLLECTION "system.sessions" // in the config database

struct logical_sessions;
typedef uint8_t session_id[16];

struct logical_sessions *logical_sessions_new(struct parameters *p); // adds logicalSessionRefreshMillis
void logical_sessions_free(struct logical_sessions *s);              // NULL is allowed

// Records that the request has just used this session. Fails with TooManyLogicalSessions.
[[nodiscard]] bool logical_sessions_use(struct logical_sessions *s, const struct request *r, const uint8_t lsid[16],
                                        struct error *err);
// Returns the time since the session's last use, or INT64_MAX if the session has ended.
int64_t logical_sessions_idle_ms(const struct logical_sessions *s, const uint8_t lsid[16]);
// Forgets a session, or all sessions if `lsid` is NULL.
void logical_sessions_forget(struct logical_sessions *s, const uint8_t lsid[16]);
// Appends the sessions in the format of $listLocalSessions.
void logical_sessions_append(const struct logical_sessions *s, bson_t *array);
// Forgets the sessions that have expired. Call it periodically.
void logical_sessions_expire(struct logical_sessions *s);

// Schedules the deletion of the session's record, even if another daemon wrote it. endSessions calls this function.
void logical_sessions_remove_record(struct logical_sessions *s, const uint8_t lsid[16]);
// Runs a command on the config database that stores the records. *reply is allocated from the operation's arena.
typedef bool session_records_call(struct operation *op, void *ctx, const bson_t *command, const bson_t **reply,
                                  struct error *err);
// Writes the changed records, if there are any, every logicalSessionRefreshMillis. Returns when the operation is
// killed.
void logical_sessions_keep_records(struct operation *op, struct logical_sessions *s, session_records_call *call,
                                   void *ctx);

// Sets the error for $listSessions on any collection other than config.system.sessions, and returns false.
[[nodiscard]] bool sessions_only_there(struct error *err);

void session_append_id(bson_t *to, const char *field, const uint8_t lsid[16]); // field: {id, uid}
// Appends startSession's reply.
void session_append_new(bson_t *reply);

#endif
