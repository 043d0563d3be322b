// The dispatcher's hooks. They check the member's state before a command runs, and add $clusterTime, operationTime and
// errorLabels to its reply.
#include "common/net/loop/event_time.h"
#include "common/net/loop/trace.h"
#include "common/node/catalog/ddl_fence.h"
#include "common/node/concern_limit.h"
#include "common/node/tools/between_tests.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/diagnostics/system_profile.h"
#include "common/node/final_reply.h"
#include "common/node/internal.h"
#include "common/node/operation_time.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/status.h"
#include "common/service/profiling/client.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/node/tools/member_testing.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/writes/majority_point.h"
#include "common/service/faults/fail_command.h"
#include "common/service/logical_sessions.h"
#include "common/service/quiesce_mode.h"
#include "common/service/requests/rejection.h"
#include "common/service/requests/system_variables.h"
#include "common/service/requests/transaction_protocol.h"
#include "common/workload/request_checks.h"
#include "common/tools/tracker/tracker.h"

// Checks that the member's state permits the command. A member that is neither primary nor secondary (starting,
// recovering or removed) serves no data. A primary that has stalled may have been replaced, so it first confirms its
// role with a barrier.
[[nodiscard]] static bool state_allows(struct node *n, const struct request *r, struct error *err) {
  unsigned flags = r->command->flags;
  if (!(flags & (CMD_READ | CMD_WRITE)) || (flags & CMD_ANY_STATE)) return true;
  // Each member has its own "local" database and serves it in any state. An arbiter's oplog is the exception, because
  // it would reveal the data.
  if (r->db && !strcmp(r->db, "local") && !(repl_is_arbiter(n->repl) && r->ns && !strcmp(r->ns, "local.oplog.rs")))
    return true;
  if (!repl_config(n->repl) && repl_in_office(n->repl) && r->conn) // a former standalone server before replSetInitiate
    return flags & CMD_WRITE ? error_set(err, ERR_NotWritablePrimary, "not primary")
                             : error_set(err, ERR_NotPrimaryOrSecondary, "node is not in primary or recovering state");
  if (repl_is_primary(n->repl)) return true;
  if (n->own->standalone && !repl_in_office(n->repl))
    return !(flags & CMD_WRITE) ||
           error_set(
               err, ERR_CommandNotSupported, // drivers would replace the message of IllegalOperation
               "This server is read-only, because its data belongs to the replica set %s, which has other members. "
               "To write or to build an index, start it with --replSet and use the primary. To separate it from the "
               "set, start it with --replSet, remove it from the set, and force a configuration that has only this "
               "member. To rename a set, use mongodump and mongorestore",
               repl_set_name(n->repl));
  if (system_profile_is(r->ns)) return true; // like "local", the profile belongs to this member
  if (repl_in_office(n->repl) && ((flags & CMD_WRITE) || r->read_mode == READ_PRIMARY))
    return repl_barrier(r->op, n->repl, err);
  if (flags & CMD_WRITE) return error_set(err, ERR_NotWritablePrimary, "not primary");
  if (r->read_mode == READ_PRIMARY) {
    return error_set(err, ERR_NotPrimaryNoSecondaryOk, "not primary and secondaryOk=false");
  }
  enum member_state state = repl_state(n->repl);
  if (state == MEMBER_SECONDARY && !repl_is_arbiter(n->repl)) return true;
  return error_set(err, ERR_NotPrimaryOrSecondary, "%s",
                   state == MEMBER_RECOVERING ? "node is recovering" : "node is not in primary or recovering state");
}

static bool needs_replica_set(const char *command) {
  return !strncmp(command, "replSet", 7) || !strncmp(command, "_raft", 5) || !strcmp(command, "shardletFault");
}

[[nodiscard]] static bool member_admits(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  if (!between_tests_admit(r, err) || !maintenance_admit(r, err) || !state_allows(n, r, err)) return false;
  r->needs_confirmed_primary =
      r->read_mode == READ_PRIMARY && repl_in_office(n->repl) && command_counter(r->command) != COUNTER_GETMORE;
  return final_reply_admit(r, err) && ddl_fence_admit(r, err);
}

bool node_admit(void *daemon, struct request *r, struct error *err) {
  struct node *n = daemon;
  unsigned flags = r->command->flags;
  cluster_clock_read(&n->clock, r->body);
  if (!system_variables_bind(r, &n->clock, err)) return false;
  client_note(r, NULL);
  // A getMore is interrupted in its handler instead, which knows whether the error needs the label of a change stream.
  if (n->own->stopping && !(flags & CMD_ANY_STATE) && command_counter(r->command) != COUNTER_GETMORE) {
    return error_set(err, ERR_InterruptedAtShutdown, "interrupted at shutdown");
  }
  if (command_counter(r->command) == COUNTER_COMMAND) n->own->ops.command++;
  rw_defaults_apply(n, r);
  concern_limit_admit(r);
  overlay_admit(n->repl, r);
  if (r->has_lsid && !logical_sessions_use(n->sessions, r, r->lsid, err)) return false;
  if (n->own->standalone && needs_replica_set(r->command->name))
    return error_set(err, ERR_NoReplicationEnabled, "not running with --replSet");
  if (n->own->testing) tracker_arrive(r);
  if (!fail_command_before(r, err)) {
    // The request may repeat a commit that has already succeeded, so the injected error leaves the outcome in doubt.
    if (!transaction_is_open_for(r)) trace_doubt_commit(r->op);
    return false;
  }
  return transaction_enter(r, member_admits, err) &&
         request_check(n->dispatcher, r, r->transaction ? transaction_read_concern(r->transaction) : NULL, err) &&
         (!n->own->testing || member_testing_admit(r, err));
}

// Returns the code that determines the error label: that of the command's error, or else that of its writeConcernError.
static int32_t code_of_reply(const bson_t *reply, const struct error *err) {
  if (err) return err->code;
  bson_iter_t it;
  if (!doc_get(reply, "writeConcernError", &it) || !BSON_ITER_HOLDS_DOCUMENT(&it)) return 0;
  bson_iter_t code = iter_children(&it);
  return bson_iter_find(&code, "code") && BSON_ITER_HOLDS_INT32(&code) ? bson_iter_int32(&code) : 0;
}

// Returns the error label for `code`, or NULL. Drivers retry a write or a whole transaction only if a label permits it.
static const char *label_of(const struct node *n, const struct request *r, int32_t code) {
  if (r->autocommit_given) return r->command ? transaction_error_label(r->command, code) : NULL;
  bool retry = error_is_retriable(code) || (code == ERR_CallbackCanceled && n->own->stopping) ||
               (code == ERR_StaleConfig && !r->has_shard_version);
  return retry ? "RetryableWriteError" : NULL;
}

static void append_labels(struct node *n, const struct request *r, bson_t *reply, const struct error *err) {
  if (!r->has_txn_number || doc_has(reply, "errorLabels")) return;
  // A transaction has a write concern only when it ends, so its other successful commands never need a label.
  if (!err && r->autocommit_given && !(r->command->flags & CMD_ENDS_TRANSACTION)) return;
  const char *label = label_of(n, r, code_of_reply(reply, err));
  if (!label) return;
  BCON_APPEND(reply, "errorLabels", "[", BCON_UTF8(label), "]");
}

static bool is_from_daemon(const struct request *r) {
  const bson_t *client = connection_client(r->conn);
  bson_t driver;
  return client && doc_doc(client, "driver", &driver) && !strcmp(doc_str(&driver, "name", ""), "shardlet");
}

static void append_for_daemon(const struct request *r, uint64_t operation_time, bson_t *reply) {
  const struct concern_state *state = operation_concern(r->op);
  if (operation_event_time(r->op))
    doc_append_ts(reply, EVENT_TIME_FIELD, operation_time);
  else if (state->read_time)
    doc_append_ts(reply, READ_TIME_FIELD, state->read_time);
  // The tools print the replies to their own commands, so only routed requests and transactions get the next field.
  if (!r->has_shard_version && !r->autocommit_given) return;
  BSON_APPEND_BOOL(reply, MAJORITY_WAITS_FIELD,
                   state->majority_waits || majority_write_waits(request_node(r)->repl, ""));
}

// A driver ignores an error whose topology version it already knows. As in MongoDB, ShutdownInProgress has a version only
// during a real shutdown, so an injected one makes the driver clear its pool.
static bool needs_topology_version(const struct node *n, const struct request *r, const bson_t *reply,
                                   const struct error *err) {
  if (!r->conn || (err && err->extra && doc_has(err->extra, "topologyVersion") && quiesce_mode_is_on())) return false;
  if (err) return error_is_not_primary(err->code) || (err->code == ERR_ShutdownInProgress && n->own->stopping);
  return r->command->flags & CMD_WRITE && error_is_not_primary(code_of_reply(reply, NULL)) && !is_from_daemon(r);
}

// Returns true for an application's insert, update, delete or bulkWrite. Routers have no use for the position.
static bool reports_write_position(const struct request *r) {
  return command_is(r->command, TRAIT_WRITES_DOCUMENTS) && !r->has_shard_version &&
         strcmp(r->command->name, "findAndModify") != 0 && !client_is_daemon(r);
}

void node_finish(void *daemon, struct request *r, bson_t *reply, const struct error *err) {
  struct node *n = daemon;
  if (err && err->code == ERR_StaleConfig && n->hooks.stale_config_seen) n->hooks.stale_config_seen(n->hooks.ctx);
  transaction_leave(r, reply, err);
  overlay_conclude(n->repl, r, reply, err);
  bool may_close = test_commands_enabled() || n->own->stopping; // failCommand or the command shutdown
  bool gone = err ? may_close && err->code == ERR_ClientDisconnect : !fail_command_after(r, reply);
  if (!gone) concern_limit_finish(r, reply, err);
  if (n->own->testing && !member_testing_finish(r, reply, &err)) gone = true;
  if (gone) {
    bson_reinit(reply); // the connection is being closed, so no reply is sent
    return;
  }
  append_labels(n, r, reply, err);
  if (r->changed_shard_key && !err) BSON_APPEND_BOOL(reply, SHARD_KEY_CHANGED_FIELD, true);
  unsigned rejections = rejections_take(r->op);
  if (rejections && r->has_shard_version) BSON_APPEND_INT32(reply, REJECTIONS_FIELD, (int32_t)rejections);
  if (needs_topology_version(n, r, reply, err)) {
    node_topology_check(n);
    topology_append(&n->own->topology, reply);
    // If this error precedes the reply to a waiting hello, the driver briefly marks the member as unknown. The yield
    // gives MongoDB's order, unless the operation was killed.
    if (!n->own->stopping && !client_is_daemon(r)) (void)op_yield(r->op, NULL);
  }
  // A standalone server reports no cluster time, and neither does a set that is not initiated yet.
  if (!repl_config(n->repl) || n->own->standalone) return;
  if (!err && reports_write_position(r)) repl_append_write_position(n->repl, reply);
  cluster_clock_append(&n->clock, reply);
  uint64_t ts = request_operation_time(r, !err);
  if (r->conn && !err && is_from_daemon(r)) append_for_daemon(r, ts, reply);
  if (ts) doc_append_ts(reply, "operationTime", ts);
}
