// See member_writer.h.
#include "common/node/aggregation/member_writer.h"

#include "common/bson/doc.h"
#include "common/node/internal.h"

[[nodiscard]] static bool command(struct operation *op, void *daemon, const char *db, const bson_t *body,
                                  const bson_t **reply, struct error *err) {
  struct node *n = daemon;
  bson_t *answer = arena_bson(op->arena);
  *reply = answer;
  if (repl_in_office(n->repl)) return dispatch_local(n->dispatcher, op, db, body, answer, err);
  repl_hello(n->repl, answer);
  const char *primary = doc_str(answer, "primary", NULL);
  if (!primary) return error_set(err, ERR_NotWritablePrimary, "not primary, and none is known to write to");
  // Omit lsid, because the session belongs to the client, and this connection to the primary does not.
  bson_t *own = arena_bson(op->arena);
  bson_copy_to_excluding_noinit(body, own, "lsid", NULL);
  return remote_call(op, n->remotes, primary, &(struct remote_command){.db = db, .body = own}, reply, err);
}

[[nodiscard]] static bool shard_key(struct request *r, const char *ns, const bson_t **pattern, struct error *err) {
  const struct collection *c = store_collection(request_node(r)->store, ns);
  *pattern = c && !bson_empty(c->shard_key) ? doc_copy(r->op->arena, c->shard_key) : NULL;
  return true;
}

static void background(void *daemon, const char *what, void (*fn)(struct operation *op, void *arg), void *arg) {
  node_background(daemon, what, fn, arg);
}

const struct pipeline_writer MEMBER_WRITER = {command, shard_key, background, .not_unique = 51183};
