// See forward.h.
#include "mongos/routing/forward.h"

#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/net/loop/concern_state.h"
#include "common/net/remote/provenance.h"
#include "common/service/requests/concern_error.h"
#include "mongos/rw_defaults.h"

// The wtimeout of a metadata change for which no client's write concern applies.
enum { MAJORITY_WTIMEOUT_MS = 60000 };

// Returns true for the fields that each hop sets for itself, and that are therefore not forwarded.
static bool belongs_to_hop(const char *name) {
  if (name[0] == '$') return strcmp(name, "$readPreference") != 0;
  if (name[0] == 'a') return STRING_IS_ONE_OF(name, "apiVersion", "apiStrict", "apiDeprecationErrors");
  return strcmp(name, "shardVersion") == 0 || strcmp(name, "databaseVersion") == 0;
}

static bool stays_behind(const char *name, const void *drop) {
  return belongs_to_hop(name) || string_in_list(name, drop);
}

void forward_fields(bson_t *to, const bson_t *body, const char *const *drop) {
  elements_append(to, body, stays_behind, drop);
}

bson_t *forward_body(const struct request *r, const char *const *drop) {
  bson_t *body = arena_bson(r->op->arena);
  forward_fields(body, r->body, drop);
  return body;
}

bson_t *forward_renamed(const struct request *r, const char *name, const bson_value_t *value, const char *const *drop) {
  bson_t *body = arena_bson(r->op->arena);
  bson_iter_t first = r->first;
  doc_append_value(body, name, value != NULL ? value : bson_iter_value(&first));
  bson_iter_t it;
  if (!doc_first(r->body, &it)) return body;
  while (bson_iter_next(&it)) {
    const char *field = bson_iter_key(&it);
    if (belongs_to_hop(field) || string_in_list(field, drop)) continue;
    doc_append_iter(body, NULL, &it);
  }
  return body;
}

void forward_reply(bson_t *to, const bson_t *reply) {
  bson_iter_t it;
  for (struct elements e = elements_of(reply); elements_next(&e);) {
    const char *name = elements_name(&e);
    if (name[0] == '$' ||
        STRING_IS_ONE_OF(name, "ok", "operationTime", "electionId", "opTime", "readOnly", "moved", "writtenMB")) {
      continue;
    }
    if (elements_iter(&e, &it)) doc_append_iter(to, name, &it);
  }
}

void note_operation_time(struct request *r, const bson_t *reply) {
  uint64_t ts;
  if (doc_timestamp(reply, "operationTime", &ts) && ts > r->operation_time) r->operation_time = ts;
}

void forward_concern_error(bson_t *to, const bson_t *reply) {
  bson_iter_t it;
  if (reply != NULL && doc_get(reply, "writeConcernError", &it)) doc_append_iter(to, NULL, &it);
}

void append_majority_concern(bson_t *to, const struct request *r) {
  const struct concern_state *state = operation_concern(r->op);
  const bson_t *wanted = state->for_client ? router_write_concern(r) : NULL;
  if (wanted != NULL) {
    if (concern_is_majority(wanted))
      BSON_APPEND_DOCUMENT(to, "writeConcern", wanted);
    else
      concern_append_limit(to, state->limit_ms);
    return;
  }
  bson_t *concern = DOC_BEGIN(to, "writeConcern");
  bson_append_utf8(concern, "w", -1, "majority", -1);
  bson_append_int64(concern, "wtimeout", -1, MAJORITY_WTIMEOUT_MS);
  BSON_APPEND_UTF8(concern, "provenance", INTERNAL_PROVENANCE);
  bson_append_document_end(to, concern);
}
