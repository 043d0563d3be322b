// See logical_sessions.h.
#include "common/net/logical_sessions.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/buf.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/query/type_names.h"

enum { TIMEOUT_MINUTES = 30, MAX_SESSIONS = 1000000 };

// lsid -> its last use, a time in ms that takes the place of the pointer.
struct logical_sessions {
  struct map *last_use;
};

struct logical_sessions *logical_sessions_new(void) {
  struct logical_sessions *s = object_new(sizeof *s);
  s->last_use = map_new();
  return s;
}

void logical_sessions_free(struct logical_sessions *s) {
  if (!s) return;
  map_free(s->last_use, NULL);
  free(s);
}

static void *now(void) {
  return (void *)(uintptr_t)(clock_mono_ms() + 1); // never NULL
}

bool logical_sessions_use(struct logical_sessions *s, const uint8_t lsid[16], struct error *err) {
  if (!map_get(s->last_use, lsid, sizeof(session_id)) && map_count(s->last_use) >= MAX_SESSIONS) {
    return error_set(err, ERR_TooManyLogicalSessions,
                     "Unable to add session into the cache because the number of active sessions is too high");
  }
  (void)map_put(s->last_use, lsid, sizeof(session_id), now());
  return true;
}

int64_t logical_sessions_idle_ms(const struct logical_sessions *s, const uint8_t lsid[16]) {
  uintptr_t last_use = (uintptr_t)map_get(s->last_use, lsid, sizeof(session_id));
  return last_use ? (int64_t)((uintptr_t)now() - last_use) : INT64_MAX;
}

void logical_sessions_forget(struct logical_sessions *s, const uint8_t lsid[16]) {
  if (lsid) {
    (void)map_remove(s->last_use, lsid, sizeof(session_id));
    return;
  }
  map_free(s->last_use, NULL);
  s->last_use = map_new();
}

static bool expire_one(void *ctx, const void *key, size_t len, void *value) {
  struct logical_sessions *s = ctx;
  if ((uintptr_t)now() - (uintptr_t)value > (uintptr_t)TIMEOUT_MINUTES * 60 * 1000)
    (void)map_remove(s->last_use, key, len);
  return true;
}

void logical_sessions_expire(struct logical_sessions *s) {
  map_each(s->last_use, expire_one, s);
}

struct listing {
  bson_t *array;
  uint32_t n;
};

void session_append_id(bson_t *to, const char *field, const uint8_t lsid[16]) {
  // Of the user that nobody is: SHA-256 of "".
  static const uint8_t nobody[] = {0xe3, 0xb0, 0xc4, 0x42, 0x98, 0xfc, 0x1c, 0x14, 0x9a, 0xfb, 0xf4,
                                   0xc8, 0x99, 0x6f, 0xb9, 0x24, 0x27, 0xae, 0x41, 0xe4, 0x64, 0x9b,
                                   0x93, 0x4c, 0xa4, 0x95, 0x99, 0x1b, 0x78, 0x52, 0xb8, 0x55};
  bson_t id;
  BSON_APPEND_DOCUMENT_BEGIN(to, field, &id);
  doc_append_uuid(&id, "id", lsid);
  BSON_APPEND_BINARY(&id, "uid", BSON_SUBTYPE_BINARY, nobody, sizeof nobody);
  bson_append_document_end(to, &id);
}

static bool append_session(void *ctx, const void *key, size_t len, void *value) {
  struct listing *l = ctx;
  char text[16];
  const char *at;
  bson_t doc;
  size_t at_len = bson_uint32_to_string(l->n++, &at, text, sizeof text);
  bson_append_document_begin(l->array, at, (int)at_len, &doc);
  session_append_id(&doc, "_id", key);
  BSON_APPEND_DATE_TIME(&doc, "lastUse", clock_wall_ms() - (int64_t)((uintptr_t)now() - (uintptr_t)value));
  bson_append_document_end(l->array, &doc);
  return true;
}

void logical_sessions_append(const struct logical_sessions *s, bson_t *array) {
  map_each(s->last_use, append_session, &(struct listing){.array = array});
}

// --- the commands ---

bool session_ids_of(const struct request *r, session_id **ids, size_t *n, struct error *err) {
  bson_iter_t it = r->first, one;
  *n = 0;
  if (!BSON_ITER_HOLDS_ARRAY(&it)) {
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' is the wrong type '%s', expected type 'array'", r->name,
                     r->name, type_name(bson_iter_type(&it)));
  }
  size_t cap = 0;
  *ids = NULL;
  bson_iter_recurse(&it, &one);
  while (bson_iter_next(&one)) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&one)) {
      return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s.%s' is the wrong type '%s', expected type 'object'",
                       r->name, r->name, bson_iter_key(&one), type_name(bson_iter_type(&one)));
    }
    bson_t session;
    iter_doc(&session, &one);
    *ids = arena_grow(r->op->arena, *ids, *n, &cap, sizeof **ids);
    if (!doc_uuid(&session, "id", (*ids)[*n])) {
      return error_set(err, doc_has(&session, "id") ? ERR_TypeMismatch : ERR_IDLFailedToParse,
                       "BSON field '%s.%s.id' must be a UUID", r->name, r->name);
    }
    (*n)++;
  }
  return true;
}

struct choice {
  const struct operation *killer;
  const uint8_t *lsid;
};

static bool is_of_session(void *ctx, const struct operation *op) {
  const struct choice *x = ctx;
  const struct request *r = operation_request(op);
  if (op == x->killer || !r || !r->has_lsid) return false;
  return !x->lsid || !memcmp(r->lsid, x->lsid, sizeof(session_id));
}

void session_operations_kill(const struct request *r, const uint8_t lsid[16]) {
  operations_kill(r->op->loop, ERR_Interrupted, is_of_session, &(struct choice){r->op, lsid});
}

void session_append_new(bson_t *reply) {
  uint8_t uuid[16];
  bson_t id;
  uuid_new(uuid);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "id", &id);
  doc_append_uuid(&id, "id", uuid);
  bson_append_document_end(reply, &id);
  BSON_APPEND_INT32(reply, "timeoutMinutes", TIMEOUT_MINUTES);
}
