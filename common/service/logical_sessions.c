// See logical_sessions.h.
#include "common/service/logical_sessions.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/operation_internal.h"
#include "common/service/profiling/client.h"

enum { TIMEOUT_MINUTES = 30, MAX_SESSIONS = 1000000, REFRESH_MS = 5 * 60 * 1000, RECORDS_A_COMMAND = 1000 };

struct session {
  int64_t last_use_ms; // monotonic
  char *user;          // "name@db", or NULL if the client has not authenticated
  bool recorded; // this daemon writes the record, because the session came from a client and not from another daemon
};

struct logical_sessions {
  struct map *by_id;
  struct map *ended; // the ids whose records must be deleted; the map's values are unused
  int64_t refresh_ms;
};

struct logical_sessions *logical_sessions_new(struct parameters *p) {
  struct logical_sessions *s = object_new(sizeof *s);
  *s = (struct logical_sessions){.by_id = map_new(), .ended = map_new(), .refresh_ms = REFRESH_MS};
  parameters_add_int(p, "logicalSessionRefreshMillis", &s->refresh_ms, 1, INT32_MAX, false);
  return s;
}

static void session_free(void *session) {
  struct session *x = session;
  if (x) bson_free(x->user);
  free(x);
}

void logical_sessions_free(struct logical_sessions *s) {
  if (!s) return;
  map_free(s->by_id, session_free);
  map_free(s->ended, NULL);
  free(s);
}

bool logical_sessions_use(struct logical_sessions *s, const struct request *r, const uint8_t lsid[16],
                          struct error *err) {
  struct session *x = map_get(s->by_id, lsid, sizeof(session_id));
  if (!x && map_count(s->by_id) >= MAX_SESSIONS) {
    return error_set(err, ERR_TooManyLogicalSessions,
                     "Unable to add session into the cache because the number of active sessions is too high");
  }
  if (!x) {
    x = object_new(sizeof *x);
    x->user = r->user ? bson_strdup_printf("%s@%s", r->user->user, r->user->db) : NULL;
    x->recorded = !client_is_daemon(r);
    (void)map_put(s->by_id, lsid, sizeof(session_id), x);
  }
  x->last_use_ms = clock_mono_ms();
  return true;
}

int64_t logical_sessions_idle_ms(const struct logical_sessions *s, const uint8_t lsid[16]) {
  const struct session *x = map_get(s->by_id, lsid, sizeof(session_id));
  return x ? clock_mono_ms() - x->last_use_ms : INT64_MAX;
}

void logical_sessions_forget(struct logical_sessions *s, const uint8_t lsid[16]) {
  if (lsid) {
    session_free(map_remove(s->by_id, lsid, sizeof(session_id)));
    return;
  }
  map_free(s->by_id, session_free);
  s->by_id = map_new();
}

static bool expire_one(void *ctx, const void *key, size_t len, void *value) {
  const struct session *x = value;
  if (clock_mono_ms() - x->last_use_ms > (int64_t)TIMEOUT_MINUTES * 60 * 1000) logical_sessions_forget(ctx, key);
  return true;
}

void logical_sessions_expire(struct logical_sessions *s) {
  map_each(s->by_id, expire_one, s);
}

void session_append_id(bson_t *to, const char *field, const uint8_t lsid[16]) {
  // The uid of an unauthenticated user is the SHA-256 hash of the empty string.
  static const uint8_t nobody[] = {0xe3, 0xb0, 0xc4, 0x42, 0x98, 0xfc, 0x1c, 0x14, 0x9a, 0xfb, 0xf4,
                                   0xc8, 0x99, 0x6f, 0xb9, 0x24, 0x27, 0xae, 0x41, 0xe4, 0x64, 0x9b,
                                   0x93, 0x4c, 0xa4, 0x95, 0x99, 0x1b, 0x78, 0x52, 0xb8, 0x55};
  bson_t *id = DOC_BEGIN(to, field);
  doc_append_uuid(id, "id", lsid);
  BSON_APPEND_BINARY(id, "uid", BSON_SUBTYPE_BINARY, nobody, sizeof nobody);
  bson_append_document_end(to, id);
}

static void append_last_use(bson_t *to, const struct session *x) {
  BSON_APPEND_DATE_TIME(to, "lastUse", clock_wall_ms() - (clock_mono_ms() - x->last_use_ms));
}

static void append_user(bson_t *to, const struct session *x) {
  if (x->user) BCON_APPEND(to, "user", "{", "name", BCON_UTF8(x->user), "}");
}

static bool append_session(void *ctx, const void *key, size_t len, void *value) {
  bson_t doc = BSON_INITIALIZER;
  session_append_id(&doc, "_id", key);
  append_last_use(&doc, value);
  append_user(&doc, value);
  bson_array_add(ctx, &doc);
  bson_destroy(&doc);
  return true;
}

void logical_sessions_append(const struct logical_sessions *s, bson_t *array) {
  map_each(s->by_id, append_session, &(struct bson_array){.bson = array});
}

// --- config.system.sessions ---

void logical_sessions_remove_record(struct logical_sessions *s, const uint8_t lsid[16]) {
  // If the map is full, the record remains until the TTL index removes it.
  if (map_count(s->ended) < MAX_SESSIONS) (void)map_put(s->ended, lsid, sizeof(session_id), s);
}

// The sessions whose records must be written. It holds only their ids, because sessions can end while the writer
// yields.
struct due {
  struct arena *arena;
  int64_t used_since_ms;
  session_id *ids;
  size_t n, cap;
};

static bool note_due(void *ctx, const void *key, size_t len, void *value) {
  struct due *d = ctx;
  d->ids = arena_grow(d->arena, d->ids, d->n, &d->cap, sizeof *d->ids);
  memcpy(d->ids[d->n++], key, len);
  return true;
}

static bool note_if_used(void *ctx, const void *key, size_t len, void *value) {
  const struct session *x = value;
  return !x->recorded || x->last_use_ms < ((struct due *)ctx)->used_since_ms || note_due(ctx, key, len, value);
}

struct writer {
  struct operation *op;
  struct logical_sessions *sessions;
  session_records_call *call;
  void *ctx;
};

// Runs a command from BCON_NEW(), and frees it.
[[nodiscard]] static bool run(const struct writer *w, bson_t *command, struct error *err) {
  const bson_t *reply;
  bson_t failures, first;
  bool ok = w->call(w->op, w->ctx, command, &reply, err);
  if (ok && doc_doc(reply, "writeErrors", &failures) && doc_doc(&failures, "0", &first))
    ok = error_set(err, (int32_t)doc_i64(&first, "code", ERR_InternalError), "%s", doc_str(&first, "errmsg", ""));
  bson_destroy(command);
  return ok;
}

static void add_delete(const struct writer *w, struct bson_array *statements, const uint8_t lsid[16]) {
  bson_t *q = arena_bson(w->op->arena), *statement = arena_bson(w->op->arena);
  session_append_id(q, "_id", lsid);
  BCON_APPEND(statement, "q", BCON_DOCUMENT(q), "limit", BCON_INT32(1));
  bson_array_add(statements, statement);
}

// The update uses $max, because another router may have recorded a later use of the session.
static void add_upsert(const struct writer *w, struct bson_array *statements, const uint8_t lsid[16]) {
  const struct session *x = map_get(w->sessions->by_id, lsid, sizeof(session_id));
  if (!x) return;
  struct arena *a = w->op->arena;
  bson_t *q = arena_bson(a), *time = arena_bson(a), *user = arena_bson(a), *statement = arena_bson(a);
  session_append_id(q, "_id", lsid);
  append_last_use(time, x);
  append_user(user, x);
  BCON_APPEND(statement, "q", BCON_DOCUMENT(q), "u", "{", "$max", BCON_DOCUMENT(time), "$setOnInsert",
              BCON_DOCUMENT(user), "}", "upsert", BCON_BOOL(true));
  bson_array_add(statements, statement);
}

[[nodiscard]] static bool write_all(const struct writer *w, const struct due *d, const char *command, const char *list,
                                    void (*add)(const struct writer *w, struct bson_array *statements,
                                                const uint8_t lsid[16]),
                                    struct error *err) {
  for (size_t i = 0; i < d->n;) {
    arena_reset(w->op->arena);
    struct bson_array statements = {.bson = arena_bson(w->op->arena)};
    while (i < d->n && statements.n < RECORDS_A_COMMAND) add(w, &statements, d->ids[i++]);
    if (statements.n &&
        !run(w, BCON_NEW(BCON_UTF8(command), SESSIONS_COLLECTION, BCON_UTF8(list), BCON_ARRAY(statements.bson)), err))
      return false;
  }
  return true;
}

// Creates the TTL index. This is repeated at each refresh, because the collection is created with its first record, and
// it may have been dropped since.
[[nodiscard]] static bool ensure_index(const struct writer *w, struct error *err) {
  return run(w,
             BCON_NEW("createIndexes", SESSIONS_COLLECTION, "indexes", "[", "{", "key", "{", "lastUse", BCON_INT32(1),
                      "}", "name", "lsidTTLIndex", "expireAfterSeconds", BCON_INT32(TIMEOUT_MINUTES * 60), "}", "]"),
             err);
}

// Deletes records before it writes any, because a session may be used again after it has ended. A failed delete is not
// retried, because the TTL index removes the record eventually.
[[nodiscard]] static bool write_records(const struct writer *w, int64_t used_since_ms, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct logical_sessions *s = w->sessions;
  struct due ended = {.arena = a}, used = {.arena = a, .used_since_ms = used_since_ms};
  map_each(s->ended, note_due, &ended);
  map_each(s->by_id, note_if_used, &used);
  map_free(s->ended, NULL);
  s->ended = map_new();
  return write_all(w, &ended, "delete", "deletes", add_delete, err) && (!used.n || ensure_index(w, err)) &&
         write_all(w, &used, "update", "updates", add_upsert, err);
}

void logical_sessions_keep_records(struct operation *op, struct logical_sessions *s, session_records_call *call,
                                   void *ctx) {
  const struct writer w = {.op = op, .sessions = s, .call = call, .ctx = ctx};
  for (int64_t written_until_ms = 0; op_sleep(op, s->refresh_ms, NULL); arena_reset(op->arena)) {
    struct error err = {0};
    int64_t now = clock_mono_ms();
    if (write_records(&w, written_until_ms, &err))
      written_until_ms = now;
    else if (!error_is_interruption(err.code))
      log_info("CONTROL", "Failed to record the sessions; retrying at the next refresh", "error:e", &err);
  }
}

// --- the commands ---

bool sessions_only_there(struct error *err) {
  return error_set(err, ERR_InvalidNamespace, "$listSessions may only be run against config." SESSIONS_COLLECTION);
}

void session_append_new(bson_t *reply) {
  uint8_t uuid[16];
  uuid_new(uuid);
  BCON_APPEND(reply, "id", "{", "id", BCON_UUID(uuid), "}");
  BSON_APPEND_INT32(reply, "timeoutMinutes", TIMEOUT_MINUTES);
}
