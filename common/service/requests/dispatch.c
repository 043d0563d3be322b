// Passes a message to its command's handler and builds the reply. Also keeps the metrics and the list of commands.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/map.h"
#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/net/loop/steps.h"
#include "common/net/server/client_cuts.h"
#include "common/service/profiling/request_log.h"
#include "common/service/quiesce_mode.h"
#include "common/service/requests/known_fields.h"
#include "common/service/requests/missing_commands.h"
#include "common/net/loop/operation_internal.h"
#include "common/service/profiling/profile.h"
#include "common/service/requests/request.h"
#include "common/service/requests/guard.h"
#include "common/service/requests/symbols.h"
#include "common/service/requests/transaction_protocol.h"
#include "common/service/requests/unacknowledged.h"
#include "common/service/faults/faults.h"
#include "proto/reply.h"

enum {
  REPLY_MAX_BYTES = DOC_MAX_BYTES + 16 * 1024, // what clients accept for a reply
  // A batch of a migration can end with a document of the maximum size, and can repeat that document's _id.
  INTERNAL_REPLY_MAX_BYTES = 2 * DOC_MAX_BYTES + 2 * 1024 * 1024,
};

struct entry {
  struct command command;
  struct command_metrics metrics;
};

struct dispatcher {
  struct dispatch_hooks hooks;
  struct map *by_name; // struct entry *, under the name and under the alias
  struct entry *entries;
  size_t n_entries;
  int64_t unknown; // the number of requests for unknown commands
  struct profile profile;
};

static void add_command(struct dispatcher *d, const struct command *c) {
  if (map_gets(d->by_name, c->name)) return; // a handler from an earlier table takes precedence
  struct entry *e = &d->entries[d->n_entries++];
  e->command = *c;
  e->command.definition = command_definition_of(c->name);
  (void)map_puts(d->by_name, c->name, e);
  if (c->alias && !map_gets(d->by_name, c->alias)) (void)map_puts(d->by_name, c->alias, e);
}

struct dispatcher *dispatcher_new(const struct command *const *tables, const struct dispatch_hooks *hooks) {
  struct dispatcher *d = object_new(sizeof *d);
  size_t cap = 0, n = 0;
  d->hooks = *hooks;
  profile_init(&d->profile, hooks->routes);
  request_log_start();
  d->by_name = map_new();
  for (const struct command *const *t = tables; *t; t++) {
    for (const struct command *c = *t; c->name; c++) n++;
  }
  d->entries = array_grow(NULL, &cap, n + 1, sizeof *d->entries);
  for (const struct command *const *t = tables; *t; t++) {
    for (const struct command *c = *t; c->name; c++) add_command(d, c);
  }
  return d;
}

void dispatcher_free(struct dispatcher *d) {
  if (!d) return;
  profile_free(&d->profile);
  map_free(d->by_name, NULL);
  free(d->entries);
  free(d);
}

struct query_counters *dispatcher_counters(struct dispatcher *d) {
  return &d->profile.counters;
}

struct profile *dispatcher_profile(struct dispatcher *d) {
  return &d->profile;
}

bool dispatcher_outlives_client(void *dispatcher, const bson_t *command) {
  const struct dispatcher *d = dispatcher;
  bson_iter_t first;
  if (!doc_first(command, &first)) return false;
  const struct entry *e = map_gets(d->by_name, bson_iter_key(&first));
  // The tools' own commands are excluded, because a late shardletReset would delete the next test's documents.
  if (!e || e->command.flags & CMD_INTERNAL || !strncmp(e->command.name, "shardlet", strlen("shardlet"))) return false;
  return e->command.flags & CMD_WRITE || doc_has(command, "autocommit") ||
         (command_is(&e->command, TRAIT_MAY_WRITE) && command_writes_output(command));
}

// --- running a command ---

// Makes the checks that the command's flags require.
[[nodiscard]] static bool check_flags(const struct request *r, struct error *err) {
  unsigned flags = r->command->flags;
  if (r->message->opcode == OP_QUERY && !(flags & CMD_OP_QUERY)) {
    return error_set(err, ERR_UnsupportedOpQueryCommand,
                     "Unsupported OP_QUERY command: %s. The client driver may require an upgrade", r->name);
  }
  if (!request_check_transaction(r, err) || !request_check_concerns(r, err)) return false;
  if (flags & CMD_ADMIN_ONLY && strcmp(r->db, "admin") != 0) {
    return error_set(err, ERR_Unauthorized, "%s may only be run against the admin database.", r->name);
  }
  return true;
}

// Replies to a request such as {drop: "c", help: true}, which asks for the command's help instead of running it.
[[nodiscard]] static bool answer_help(const struct request *r, const bson_iter_t *help, bson_t *reply,
                                      struct error *err) {
  const struct command *c = r->command;
  if (!BSON_ITER_HOLDS_BOOL(help) && !iter_is_number(help))
    return error_set(err, ERR_TypeMismatch, "BSON field 'request.help' is the wrong type, expected a bool or a number");
  return BSON_APPEND_UTF8(
      reply, "help", arena_printf(r->op->arena, "help for: %s %s", c->name, c->help ? c->help : "no help defined"));
}

// Checks that a small container has room for the copies that precede the command's first memory check. A router checks
// each statement of a batch of writes instead, unless it is in a transaction. A member checks each inserted document.
[[nodiscard]] static bool check_memory(const struct dispatcher *d, const struct request *r, struct error *err) {
  enum { PARSED_COPIES = 2 };
  size_t bytes = r->body->len;
  for (size_t i = 0; i < r->message->n_sequences; i++) bytes += r->message->sequences[i].len;
  if (!d->hooks.routes)
    return command_counter(r->command) == COUNTER_INSERT || memory_admits(bytes, PARSED_COPIES, err);
  bool batch = command_is(r->command, TRAIT_WRITES_DOCUMENTS) && strcmp(r->command->name, "findAndModify") != 0;
  return (batch && !r->autocommit_given) || memory_admits(bytes, FORWARDED_COPIES, err);
}

[[nodiscard]] static bool run(struct dispatcher *d, struct request *r, struct entry *e, bson_t *reply,
                              struct error *err) {
  r->command = &e->command;
  r->user = operation_user(r->op);
  r->guard = r->conn ? d->hooks.guard : NULL;
  request_hide_secrets(r);
  profile_begin(&d->profile, r->command);
  r->op->what = e->command.name;
  operation_runs(r->op, (struct running_command){r, &r->effort, &r->user});
  if (r->trace) request_log_begin(r);
  if (r->guard && !r->guard->admit(r, err)) return false;
  bson_iter_t help;
  if (doc_get(r->body, "help", &help) && bson_iter_as_bool(&help)) return answer_help(r, &help, reply, err);
  bool inside = request_is_parsed_in_transaction(r, d->hooks.routes);
  if (!check_flags(r, err) || !request_check_api(r, err) ||
      (!inside && !known_fields_check(e->command.definition, r, err)))
    return false;
  // The maxTimeMS of a getMore is not a deadline. It says how long the getMore waits for new data (cursor_time.h).
  if (r->max_time_ms && command_counter(r->command) != COUNTER_GETMORE)
    op_deadline_in(r->op, r->max_time_ms, ERR_MaxTimeMSExpired);
  if (!check_memory(d, r, err)) return false;
  if (d->hooks.admit && !d->hooks.admit(d->hooks.daemon, r, err)) return false;
  if ((inside && !known_fields_check(e->command.definition, r, err)) || !request_check_statement(r, err)) return false;
  if (!e->command.run(r, reply, err)) {
    if (transaction_plan_was_killed(r, err)) err->code = ERR_WriteConflict;
    return false;
  }
  if (r->guard && !r->guard->answered(r, reply, err)) return false;
  uint32_t limit = e->command.flags & CMD_INTERNAL ? INTERNAL_REPLY_MAX_BYTES : REPLY_MAX_BYTES;
  // A router takes the moved document out of the reply (transaction_protocol.h).
  if (reply->len <= limit || (r->has_shard_version && doc_has(reply, "moved"))) return true;
  return error_set(err, ERR_BSONObjectTooLarge, "The reply of %s has %u bytes, more than the limit of %u",
                   e->command.name, reply->len, limit);
}

[[nodiscard]] static bool parse_and_run(struct dispatcher *d, struct request *r, const struct message *m,
                                        const char *db, bson_t *reply, struct error *err) {
  if (!request_parse(r, symbols_convert_name(r->op->arena, m, d->hooks.routes), db, err)) return false;
  struct entry *e = map_gets(d->by_name, r->name);
  if (!e) {
    d->unknown++;
    return missing_command(r->name, d->hooks.routes, err);
  }
  bool ok = run(d, r, e, reply, err);
  if (!(e->command.flags & CMD_NO_METRICS)) {
    e->metrics.total++;
    e->metrics.failed += !ok;
  }
  return ok;
}

// A hello that waits for a change is not slow.
static bool waits_on_purpose(const struct request *r) {
  return r->waited || (r->command->flags & CMD_OP_QUERY && doc_has(r->body, "maxAwaitTimeMS"));
}

// Parses the message, runs its command and completes the reply. err->code is 0 afterwards if the command has succeeded.
static void serve(struct dispatcher *d, struct request *r, const struct message *m, const char *db, bson_t *reply,
                  struct error *err) {
  int64_t from = clock_mono_us();
  const char *what = r->op->what;
  struct running_command outer = operation_command(r->op);
  err->code = 0;
  if (parse_and_run(d, r, m, db, reply, err)) {
    err->code = 0;
    if (!doc_has(reply, "ok")) reply_ok(reply);
  } else {
    if (!err->code) (void)error_set(err, ERR_InternalError, "%s failed without a reason", r->name);
    reply_error(reply, err);
  }
  if (d->hooks.finish) d->hooks.finish(d->hooks.daemon, r, reply, err->code ? err : NULL);
  step_report_if_slow(r->op);
  r->op->what = what;
  operation_runs(r->op, outer);
  int64_t us = clock_mono_us() - from;
  if (!r->command) return;
  profile_end(&d->profile, r, waits_on_purpose(r) ? 0 : us, reply, !err->code);
  if (!waits_on_purpose(r)) profile_log(&d->profile, r, us, reply, err->code ? err : NULL);
}

// --- streamed replies to hello ---

static bool wants_stream(const struct request *r, const struct message *m, const struct connection *conn) {
  // Only a waiting hello is streamed. The stream never ends, so it does not suit an exhaust cursor.
  return conn && m->opcode == OP_MSG && m->flags & MSG_EXHAUST_ALLOWED && r->command &&
         r->command->flags & CMD_OP_QUERY && waits_on_purpose(r);
}

// Builds the next request of a stream, which is the same request with the topologyVersion of the last reply.
static void next_request(const bson_t *body, const bson_t *reply, bson_t *out) {
  bson_init(out);
  bson_copy_to_excluding_noinit(body, out, "topologyVersion", NULL);
  doc_append_field(out, NULL, reply, "topologyVersion");
}

// Streams replies until the client disconnects. A reply is sent whenever the topology changes or the request's wait
// ends. A failure closes the connection, which clients treat as the end of the stream. *reply holds the first reply,
// and it is empty afterwards.
static void stream(struct dispatcher *d, struct operation *op, struct connection *conn, const struct message *m,
                   bson_t *reply) {
  struct arena *outer = op->arena, *round __attribute__((cleanup(arena_cleanup))) = arena_new();
  int32_t last = connection_send(conn, m->request_id, MSG_MORE_TO_COME, reply);
  op->arena = round;
  for (bool ok = true; ok && connection_alive(conn);) {
    bson_t body;
    next_request(&m->body, reply, &body);
    bson_reinit(reply);
    struct request r = {.op = op, .daemon = d->hooks.daemon, .conn = conn};
    struct message again = {.opcode = OP_MSG, .flags = m->flags, .request_id = last};
    struct error err;
    (void)bson_init_static(&again.body, bson_get_data(&body), body.len);
    serve(d, &r, &again, NULL, reply, &err);
    ok = !err.code;
    if (ok) last = connection_send(conn, last, MSG_MORE_TO_COME, reply);
    if (!ok && quiesce_mode_is_on()) (void)connection_send(conn, last, 0, reply); // The monitor must get that error.
    bson_destroy(&body);
    arena_reset(round);
  }
  op->arena = outer;
  bson_reinit(reply);
  connection_close(conn);
}

void dispatch(struct dispatcher *d, struct operation *op, struct connection *conn, const struct message *m,
              bson_t *reply) {
  struct trace trace;
  struct request r = {.op = op, .daemon = d->hooks.daemon, .conn = conn, .trace = conn ? &trace : NULL};
  struct error err;
  bool replies = m->opcode != OP_MSG || !(m->flags & MSG_MORE_TO_COME);
  serve(d, &r, m, NULL, reply, &err);
  if (replies) faults_delay_reply(&r);
  if (!r.command) {
    const struct entry *e = r.name ? map_gets(d->by_name, r.name) : NULL;
    request_log_begin_rejected(&r, e ? &e->command : NULL);
  }
  // Nothing may yield between the end of the trace and the reply, because the record would miss a cut or a pause there.
  if (replies && conn && !bson_empty(reply)) connection_await_turn(conn);
  request_log_end(&r, reply);
  if (!replies) {
    bson_reinit(reply);
    return;
  }
  if (!err.code) unacknowledged_hide_results(&r, d->hooks.routes, reply);
  if (!err.code && wants_stream(&r, m, conn)) stream(d, op, conn, m, reply);
}

bool dispatch_local(struct dispatcher *d, struct operation *op, const char *db, const bson_t *body, bson_t *reply,
                    struct error *err) {
  struct request r = {.op = op, .daemon = d->hooks.daemon};
  struct message m = {.opcode = OP_MSG};
  struct error own;
  (void)bson_init_static(&m.body, bson_get_data(body), body->len);
  // A nested command belongs to the trace of its request. The others on a router come from its tools.
  if (d->hooks.routes && !operation_trace(op) && !*operation_scope(op))
    r.trace = arena_alloc(op->arena, sizeof *r.trace);
  serve(d, &r, &m, db, reply, &own);
  request_log_end(&r, reply);
  if (!own.code) return reply_check(reply, op->arena, err);
  if (err) error_copy(err, &own, op->arena);
  return false;
}

// --- the list of commands and their metrics ---

void dispatcher_metrics(const struct dispatcher *d, bson_t *out) {
  bson_append_int64(out, "<UNKNOWN>", -1, d->unknown);
  for (size_t i = 0; i < d->n_entries; i++) {
    const struct entry *e = &d->entries[i];
    bson_t *one = DOC_BEGIN(out, e->command.name);
    BSON_APPEND_INT64(one, "failed", e->metrics.failed);
    BSON_APPEND_INT64(one, "total", e->metrics.total);
    bson_append_document_end(out, one);
  }
}

void dispatcher_list(const struct dispatcher *d, bson_t *out) {
  bson_t *commands = DOC_BEGIN(out, "commands");
  for (size_t i = 0; i < d->n_entries; i++) {
    const struct command *c = &d->entries[i].command;
    if (c->flags & CMD_INTERNAL) continue;
    bson_t *one = DOC_BEGIN(commands, c->name);
    BSON_APPEND_UTF8(one, "help", c->help ? c->help : "");
    BSON_APPEND_BOOL(one, "requiresAuth", d->hooks.guard && !d->hooks.guard->is_open(d->hooks.guard, c));
    BSON_APPEND_BOOL(one, "secondaryOk", c->flags & CMD_READ);
    BSON_APPEND_BOOL(one, "adminOnly", c->flags & CMD_ADMIN_ONLY);
    bson_append_document_end(commands, one);
  }
  bson_append_document_end(out, commands);
}
