// Defaults of read and write concern on a router. See rw_defaults.h.
#include "mongos/rw_defaults.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/concern_error.h"
#include "common/service/requests/default_concern.h"
#include "common/sharding/catalog_client.h"
#include "mongos/routing/forward.h"

void rw_defaults_free(struct router *rt) {
  bson_destroy(rt->defaults.write);
  bson_destroy(rt->defaults.read);
  rt->defaults.write = rt->defaults.read = NULL;
}

static void take(struct router *rt, const bson_t *doc) {
  bson_t part;
  rw_defaults_free(rt);
  if (doc_doc(doc, "defaultReadConcern", &part)) rt->defaults.read = bson_copy(&part);
  if (!doc_doc(doc, "defaultWriteConcern", &part)) return;
  rt->defaults.write = bson_copy(&part);
  bson_append_utf8(rt->defaults.write, "provenance", -1, "customDefault", -1);
}

void router_rw_defaults_load(struct operation *op, struct router *rt) {
  const bson_t **docs;
  size_t n;
  struct error err = {0};
  if (!catalog_find(op, rt->config, "settings", doc_of_str(op->arena, "_id", "ReadWriteConcernDefaults"), NULL, 1,
                    &docs, &n, &err)) {
    log_debug("SHARDING", "Failed to read the default read and write concerns", "error:e", &err);
    return;
  }
  take(rt, n ? docs[0] : arena_bson(op->arena));
}

const bson_t *router_write_concern(const struct request *r) {
  if (r->has_write_concern) return &r->write_concern;
  const bson_t *custom = router_of(r)->defaults.write;
  const struct concern_state *state = operation_concern(r->op);
  return custom || !state->for_client || state->wants_no_majority ? custom : concern_implicit_default();
}

// Shards do not know the cluster's default, so the body that is forwarded to them needs the complete write concern.
static void complete_concern(struct request *r) {
  const bson_t *custom = router_of(r)->defaults.write;
  request_complete_concern(r, custom ? custom : concern_implicit_default());
  bson_t *body = DOC_WITHOUT(r->op->arena, r->body, "writeConcern");
  BSON_APPEND_DOCUMENT(body, "writeConcern", &r->write_concern);
  r->body = body;
}

void router_concern_admit(struct request *r) {
  if (request_concern_is_partial(r)) complete_concern(r);
  int64_t limit_ms = concern_commit_limit_ms(router_write_concern(r));
  if (client_is_daemon(r)) return;
  struct concern_state *state = operation_concern(r->op);
  state->wants_no_majority = request_concern_is_weak(r);
  state->for_client = true;
  state->limit_ms = limit_ms;
}

void router_rw_defaults_append(const struct request *r, enum call_kind kind, bson_t *body) {
  const struct router *rt = router_of(r);
  const bson_t *write = kind == CALL_WRITE && !r->has_write_concern ? router_write_concern(r) : NULL;
  if (write && !doc_has(body, "writeConcern")) bson_append_document(body, "writeConcern", -1, write);
  bool read = kind == CALL_READ || kind == CALL_PARTIAL_READ;
  const struct concern_state *state = operation_concern(r->op);
  if (read && state->reads_for_write && doc_has(body, "shardVersion") && !doc_has(body, FOR_WRITE_FIELD))
    BSON_APPEND_INT64(body, FOR_WRITE_FIELD, state->limit_ms);
  if (read && rt->defaults.read && !r->has_read_concern && command_is(r->command, TRAIT_QUERIES) &&
      !doc_has(body, "readConcern"))
    bson_append_document(body, "readConcern", -1, rt->defaults.read);
}

void router_rw_defaults_append_status(const struct router *rt, bson_t *reply) {
  const bson_t *read = rt->defaults.read, *write = rt->defaults.write;
  bson_t *section = DOC_BEGIN(reply, "defaultRWConcern");
  BCON_APPEND(section, "defaultReadConcern", "{", "level", BCON_UTF8(read ? doc_str(read, "level", "") : "local"), "}");
  bson_t *concern = DOC_BEGIN(section, "defaultWriteConcern");
  if (write)
    bson_copy_to_excluding_noinit(write, concern, "provenance", NULL);
  else
    BCON_APPEND(concern, "w", "majority", "wtimeout", BCON_INT32(0));
  bson_append_document_end(section, concern);
  BSON_APPEND_UTF8(section, "defaultWriteConcernSource", write ? "global" : "implicit");
  BSON_APPEND_UTF8(section, "defaultReadConcernSource", read ? "global" : "implicit");
  bson_append_document_end(reply, section);
}

// --- Commands, which are forwarded to the config servers ---

[[nodiscard]] static bool forward(struct request *r, bson_t *reply, struct error *err) {
  static const char *const own[] = {"writeConcern", NULL};
  bson_t *body = forward_body(r, own);
  if (r->command->flags & CMD_WRITE) concern_append_limit(body, operation_concern(r->op)->limit_ms);
  return config_forward(r, "admin", body, reply, err);
}

bool run_set_rw_defaults(struct request *r, bson_t *reply, struct error *err) {
  if (!forward(r, reply, err)) return false;
  router_rw_defaults_load(r->op, router_of(r));
  return true;
}

bool run_get_rw_defaults(struct request *r, bson_t *reply, struct error *err) {
  return forward(r, reply, err);
}
