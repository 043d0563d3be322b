// Sends one command on a channel and reads its reply. Also has the two SASL commands with which a daemon authenticates
// on a new channel.
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/remote/remote_internal.h"
#include "common/net/security/user.h"
#include "common/net/security/security.h"
#include "proto/reply.h"

enum { KEEP_BUFFER_BYTES = 1024 * 1024 };

static bool send_command(struct remotes *r, struct channel *c, const struct remote_command *cmd,
                         const struct user_name *user, bool *sent) {
  bson_t more = BSON_INITIALIZER;
  BSON_APPEND_UTF8(&more, "$db", cmd->db);
  if (user) user_pass_on(user, &more);
  if (r->outgoing) r->outgoing(r->gossip_ctx, &more);
  buf_clear(&r->out);
  uint32_t flags = c->call ? MSG_EXHAUST_ALLOWED : 0;
  message_write_joined(&r->out, ++c->last_id, 0, flags, cmd->body, &more, cmd->sequences, cmd->n_sequences);
  bson_destroy(&more);
  bool ok = channel_send(c, &r->out, sent);
  if (r->out.cap > KEEP_BUFFER_BYTES) buf_free(&r->out);
  return ok;
}

// Parses a reply, which then belongs to the arena.
[[nodiscard]] static bool read_reply(struct arena *a, struct buf bytes, int32_t request_id, const bson_t **reply,
                                     struct error *err) {
  struct buf *held = arena_memdup(a, &bytes, sizeof bytes);
  arena_on_free(a, buf_release, held);
  struct message *m = arena_alloc(a, sizeof *m);
  if (!message_parse(a, held->data, held->len, m, err)) return false;
  if (m->response_to != request_id || m->opcode != OP_MSG) {
    return error_set(err, ERR_ProtocolError, "the message is not a reply to the command");
  }
  *reply = &m->body;
  return true;
}

// Returns true if the command is a part of a write that outlives its client. A transaction's first statement on a shard
// does not count, because MongoDB's router aborts that transaction at its deadline.
static bool may_outlive_client(struct operation *op, const struct remote_command *cmd) {
  return cmd->for_client && operation_concern(op)->outlives_client && !doc_has(cmd->body, "startTransaction");
}

// Works like channel_receive(), but suspends the timeout of coordinated work while the host is frozen (frozen.h).
[[nodiscard]] static bool outwait_freeze(struct operation *op, struct remotes *r, struct channel *c, int64_t until_ms,
                                         struct buf *bytes, struct error *err) {
  enum { EXTENSION_MS = 5000 };
  bool is_frozen = false;
  while (!channel_receive(op, c, until_ms, bytes, err)) {
    const struct coordinated_work *work = c->patient ? operation_work(op) : NULL;
    if (!work || err->code != ERR_NetworkTimeout || c->fail_code) return false;
    int64_t limit_ms = work->until_ms ? work->until_ms : INT64_MAX;
    if (loop_now_ms(op->loop) >= limit_ms) return false;
    bool was_frozen = is_frozen; // A host that has just resumed gets one more extension for its reply.
    is_frozen = !r->answers_probe(op, r, c->host);
    if (!is_frozen && !was_frozen) return false;
    until_ms = BSON_MIN(loop_now_ms(op->loop) + EXTENSION_MS, limit_ms);
  }
  return true;
}

// The other side has the same maxTimeMS, which it began to count a little later. Only its error can say what the command
// was waiting for, so the reply is awaited briefly beyond the deadline. The caller of an optional command needs that time
// for the other shards' replies.
[[nodiscard]] static bool receive(struct operation *op, struct remotes *r, struct channel *c,
                                  const struct remote_command *cmd, int64_t until_ms, struct buf *bytes,
                                  struct error *err) {
  enum { GRACE_MS = 100 };
  int64_t deadline = op->deadline_ms;
  bool limited =
      deadline < OPERATION_NO_DEADLINE - GRACE_MS && op->deadline_code == ERR_MaxTimeMSExpired && !cmd->optional;
  bool outlives = limited && may_outlive_client(op, cmd);
  if (outlives || (limited && doc_has(cmd->body, "maxTimeMS"))) op->deadline_ms += GRACE_MS;
  // An abandoned commit holds its session, so it must follow an election. The driver's retry would otherwise hang too.
  if (cmd->for_client && doc_has(cmd->body, "statements"))
    c->patience_has_ended = &operation_concern(op)->client_has_left;
  bool ok = outwait_freeze(op, r, c, until_ms, bytes, err);
  c->patience_has_ended = NULL;
  // A driver with timeoutMS disconnects at the deadline. Closing the channel would then cancel a write that a frozen
  // member has yet to read, and rule F1 requires that only before a reply.
  if (!ok && outlives && err->code == ERR_MaxTimeMSExpired && operation_concern(op)->client_has_left) {
    op->deadline_ms = OPERATION_NO_DEADLINE;
    c->patient = false; // a member that has been replaced can no longer apply the write
    ok = channel_receive(op, c, until_ms, bytes, err);
  }
  op->deadline_ms = deadline;
  return ok;
}

bool exchange(struct operation *op, struct remotes *r, struct channel *c, const struct remote_command *cmd,
              int64_t until_ms, bool *sent, const bson_t **reply, struct error *err) {
  struct buf bytes = {0};
  const struct user_name *user = c->logged_in ? operation_user(op) : NULL;
  c->movable = cmd->movable;
  fiber_join_writers(op->loop);
  // receive() may have waited beyond the deadline, after which no further part of the write may start.
  if (cmd->for_client && operation_concern(op)->client_has_left && !op_check(op, err)) return false;
  if (!send_command(r, c, cmd, user, sent)) return error_set(err, c->fail_code, "%s", c->fail_text);
  if (!receive(op, r, c, cmd, until_ms, &bytes, err)) return false;
  return read_reply(op->arena, bytes, c->last_id, reply, err);
}

// --- logging in as a member of the cluster ---

// Sends *message in the command, and replaces it by the answer.
[[nodiscard]] static bool sasl_step(struct operation *op, struct remotes *r, struct channel *c, bson_t *body,
                                    const char **message, int64_t until_ms, struct error *err) {
  struct remote_command cmd = {.db = MEMBER_DB, .body = body};
  const bson_t *reply;
  bool sent;
  scram_append_payload(body, *message);
  if (!exchange(op, r, c, &cmd, until_ms, &sent, &reply, err) || !reply_check(reply, op->arena, err)) return false;
  *message = scram_payload(op->arena, reply);
  return *message || error_set(err, ERR_AuthenticationFailed, "the other side does not speak SCRAM");
}

[[nodiscard]] static bool log_in_with(struct operation *op, struct remotes *r, struct channel *c,
                                      const struct scram_keys *key, int64_t until_ms, struct error *err) {
  struct scram s = {.arena = op->arena};
  bson_t *first = arena_bson(op->arena), *second = arena_bson(op->arena);
  BCON_APPEND(first, "saslStart", BCON_INT32(1), "mechanism", BCON_UTF8(scram_name(key->hash)), "options", "{",
              "skipEmptyExchange", BCON_BOOL(true), "}");
  BCON_APPEND(second, "saslContinue", BCON_INT32(1), "conversationId", BCON_INT32(1));
  const char *message = scram_client_begin(&s, MEMBER_USER);
  if (!sasl_step(op, r, c, first, &message, until_ms, err)) return false;
  message = scram_client_prove(&s, key, message);
  if (message && !sasl_step(op, r, c, second, &message, until_ms, err)) return false;
  return (message && scram_client_verify(&s, key, message)) ||
         error_set(err, ERR_AuthenticationFailed, "the other side does not prove that it has the key");
}

bool log_in(struct operation *op, struct remotes *r, struct channel *c, const char *host, int64_t until_ms,
            struct error *err) {
  const struct security *s = loop_security(r->loop);
  if (!s->n_keys) return true;
  for (size_t i = 0; i < s->n_keys; i++) {
    c->logged_in = log_in_with(op, r, c, &s->keys[i], until_ms, err);
    if (c->logged_in || err->code != ERR_AuthenticationFailed) return c->logged_in;
  }
  log_warn("ACCESS", "Failed to authenticate to another daemon because its key file differs", "host:s", host);
  // Report the host as unreachable, so that callers try other members, and so that no client mistakes the error for a
  // wrong password of its own.
  return error_set(err, ERR_HostUnreachable, "it does not have the same --keyFile");
}
