// The sessions that this daemon has served lately, and the commands about them, which every daemon answers alike.
//
// A session lives for 30 minutes after its last command (refreshSessions is one). While it lives its cursors do.
#ifndef SHARDLET_NET_LOGICAL_SESSIONS_H
#define SHARDLET_NET_LOGICAL_SESSIONS_H

#include "common/net/requests/command.h"

struct logical_sessions;
typedef uint8_t session_id[16];

struct logical_sessions *logical_sessions_new(void);
void logical_sessions_free(struct logical_sessions *s); // NULL is allowed

// Its session was used now. err: TooManyLogicalSessions.
bool logical_sessions_use(struct logical_sessions *s, const uint8_t lsid[16], struct error *err);
// Since its last use; INT64_MAX when it has ended.
int64_t logical_sessions_idle_ms(const struct logical_sessions *s, const uint8_t lsid[16]);
void logical_sessions_forget(struct logical_sessions *s, const uint8_t lsid[16]); // NULL: all
void logical_sessions_append(const struct logical_sessions *s, bson_t *array);    // as $listLocalSessions lists them
void logical_sessions_expire(struct logical_sessions *s);                         // called now and then

// The ids in {killSessions: [{id: UUID}, ...]}; err: the array or an element has another type.
bool session_ids_of(const struct request *r, session_id **ids, size_t *n, struct error *err);
// Ends what runs in the session (NULL: in any) with Interrupted, but for the request that asks for it.
void session_operations_kill(const struct request *r, const uint8_t lsid[16]);
void session_append_id(bson_t *to, const char *field, const uint8_t lsid[16]); // field: {id, uid}
// Appends startSession's reply.
void session_append_new(bson_t *reply);

#endif
