// See session_commands.h.
#include "common/service/session_commands.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/query/type_names.h"

static const struct session_hooks *hooks;

void session_commands_init(const struct session_hooks *daemon_hooks) {
  hooks = daemon_hooks;
}

// Reads the ids of a command such as {killSessions: [{id: UUID}, ...]}.
[[nodiscard]] static bool session_ids_of(const struct request *r, session_id **ids, size_t *n, struct error *err) {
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
    const bson_t *session = ITER_DOC(&one);
    *ids = arena_grow(r->op->arena, *ids, *n, &cap, sizeof **ids);
    if (!doc_uuid(session, "id", (*ids)[*n])) {
      return error_set(err, doc_has(session, "id") ? ERR_TypeMismatch : ERR_IDLFailedToParse,
                       "BSON field '%s.%s.id' must be a UUID", r->name, r->name);
    }
    (*n)++;
    if (!op_yield_if_due(r->op, err)) return false;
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

// Kills the operations of a session, or of all sessions if `lsid` is NULL. The request itself continues.
static void session_operations_kill(const struct request *r, const uint8_t lsid[16]) {
  operations_kill(r->op->loop, ERR_Interrupted, is_of_session, &(struct choice){r->op, lsid});
}

static void forget(const struct request *r, const uint8_t lsid[16]) {
  hooks->release(r, lsid);
  logical_sessions_forget(hooks->sessions(r), lsid);
}

[[nodiscard]] static bool start_session(struct request *r, bson_t *reply, struct error *err) {
  session_append_new(reply);
  return true;
}

[[nodiscard]] static bool refresh_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_id *ids;
  size_t n;
  if (hooks->refresh) hooks->refresh(r, reply);
  if (!session_ids_of(r, &ids, &n, err)) return false;
  for (size_t i = 0; i < n; i++)
    if (!logical_sessions_use(hooks->sessions(r), r, ids[i], err) || !op_yield_if_due(r->op, err)) return false;
  return true;
}

[[nodiscard]] static bool end_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_id *ids;
  size_t n;
  if (!session_ids_of(r, &ids, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    forget(r, ids[i]);
    logical_sessions_remove_record(hooks->sessions(r), ids[i]);
    // Yield between sessions, because ending each one searches all cursors.
    if (!op_yield_if_due(r->op, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool kill_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_id *ids;
  size_t n;
  if (!session_ids_of(r, &ids, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    session_operations_kill(r, ids[i]);
    forget(r, ids[i]);
    if (!op_yield_if_due(r->op, err)) return false;
  }
  return n == 0 || !hooks->forward_kill || hooks->forward_kill(r, err);
}

[[nodiscard]] static bool kill_all_sessions(struct request *r, bson_t *reply, struct error *err) {
  session_operations_kill(r, NULL);
  forget(r, NULL);
  return !hooks->forward_kill || hooks->forward_kill(r, err);
}

const struct command session_commands[] = {
    {"startSession", NULL, CMD_ANY_STATE, start_session, "Returns a new session id."},
    {"refreshSessions", NULL, CMD_ANY_STATE, refresh_sessions, "Keeps sessions from expiring."},
    {"endSessions", NULL, CMD_ANY_STATE, end_sessions, "Ends sessions and closes their cursors."},
    {"killSessions", NULL, CMD_ANY_STATE, kill_sessions, "Kills sessions and their operations."},
    {"killAllSessions", NULL, CMD_ANY_STATE, kill_all_sessions, "Kills all sessions and their operations."},
    {0},
};
