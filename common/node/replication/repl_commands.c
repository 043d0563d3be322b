// replSet*: the administration of this member's replica set.
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/remote/realistic.h"
#include "common/net/server/advertised.h"
#include "common/node/internal.h"
#include "common/node/node_options.h"
#include "common/node/replication/apply_ops.h"
#include "common/node/replication/implicit_concern.h"
#include "common/node/replication/initiation.h"
#include "common/query/type_names.h"
#include "common/repl/history.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/members/config.h"
#include "common/repl/members/initiate.h"
#include "common/repl/overlay/overlay.h"
#include "common/service/profiling/client.h"

enum { STEP_DOWN_S = 60, CATCH_UP_S = 10 }; // the defaults of replSetStepDown
enum { LEAST_LOG_MB = 990, MOST_LOG_MB = 1 << 30 };

[[nodiscard]] static bool initiate_alone(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  const char *host = node_default_member(r->op->arena, n->program, n->own->command_line);
  if (!repl_initiate_alone(r->op, n->repl, host, err)) return false;
  bson_t *hello = arena_bson(r->op->arena);
  repl_hello(n->repl, hello);
  BSON_APPEND_UTF8(reply, "info2", "no configuration specified. Using a default configuration for the set");
  BSON_APPEND_UTF8(reply, "me", doc_str(hello, "me", host));
  return true;
}

[[nodiscard]] static bool initiate_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  const bson_t *config = iter_child(r->op->arena, &it);
  if (!config || bson_empty(config)) return initiate_alone(r, reply, err);
  return repl_initiate(r->op, request_node(r)->repl, config, err);
}

[[nodiscard]] static bool needs_config(struct request *r, struct error *err) {
  if (repl_config(request_node(r)->repl)) return true;
  return error_set(err, ERR_NotYetInitialized, "no replset config has been received");
}

[[nodiscard]] static bool status_run(struct request *r, bson_t *reply, struct error *err) {
  if (!needs_config(r, err)) return false;
  if (repl_state(request_node(r)->repl) == MEMBER_REMOVED) // a removed member's knowledge of the others is outdated
    return error_set(err, ERR_InvalidReplicaSetConfig,
                     "Our replica set config is invalid or we are not a member of it");
  repl_status(request_node(r)->repl, reply);
  return true;
}

[[nodiscard]] static bool get_config_run(struct request *r, bson_t *reply, struct error *err) {
  if (!needs_config(r, err)) return false;
  const struct repl *repl = request_node(r)->repl;
  bool commitment = doc_bool(r->body, "commitmentStatus", false);
  bson_t *config = DOC_BEGIN(reply, "config");
  bson_copy_to_excluding_noinit(config_as_shown(r->op->arena, repl_config(repl)), config, MOVED_FIELD, NULL);
  bson_append_document_end(reply, config);
  if (commitment) BSON_APPEND_BOOL(reply, "commitmentStatus", config_is_committed(repl));
  return true;
}

// Daemons are exempt from this check, because the launcher adds its members in one step.
[[nodiscard]] static bool check_beside_arbiter(const struct request *r, const bson_t *config, struct error *err) {
  return client_is_daemon(r) || arbiter_check_step(repl_config(request_node(r)->repl), config, err);
}

[[nodiscard]] static bool reconfig_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_TypeMismatch, "replSetReconfig takes the new configuration, an object");
  }
  bool force = doc_bool(r->body, "force", false);
  struct node *n = request_node(r);
  const bson_t *config = iter_child(r->op->arena, &it);
  if (!needs_config(r, err) || !implicit_concern_check(r->op, n, config, err) ||
      !check_beside_arbiter(r, config, err) || !repl_reconfig(r->op, n->repl, config, force, err))
    return false;
  return true;
}

// Reads a number of seconds. It is capped at INT32_MAX, which is as good as forever.
static int64_t seconds_of(const bson_iter_t *it, int64_t otherwise) {
  int64_t seconds = iter_is_number(it) ? iter_i64(it) : otherwise;
  return seconds < INT32_MAX ? seconds : INT32_MAX;
}

[[nodiscard]] static bool step_down_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  int64_t seconds = seconds_of(&it, 0);
  if (seconds == 0) seconds = STEP_DOWN_S;
  if (seconds < 0) return error_set(err, ERR_BadValue, "stepdown period must be a positive integer");
  bool force = doc_bool(r->body, "force", false);
  int64_t catch_up = force ? 0 : CATCH_UP_S;
  if (doc_get(r->body, "secondaryCatchUpPeriodSecs", &it)) catch_up = seconds_of(&it, catch_up);
  if (catch_up < 0)
    return error_set(err, ERR_BadValue, "secondaryCatchUpPeriodSecs period must be a positive or absent");
  if (catch_up > seconds)
    return error_set(err, ERR_BadValue, "stepdown period must be longer than secondaryCatchUpPeriodSecs");
  return repl_step_down(r->op, request_node(r)->repl, seconds, catch_up, force, err);
}

[[nodiscard]] static bool freeze_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  int64_t seconds = seconds_of(&it, 0);
  if (seconds < 0) return error_set(err, ERR_BadValue, "seconds must not be negative");
  if (!needs_config(r, err) || !repl_freeze(request_node(r)->repl, seconds, err)) return false;
  return seconds > 0 || BSON_APPEND_UTF8(reply, "info", "unfreezing");
}

[[nodiscard]] static bool maintenance_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  bool begin = !iter_is_number(&it) && !BSON_ITER_HOLDS_BOOL(&it) ? true : value_truthy(bson_iter_value(&it));
  return needs_config(r, err) && repl_maintenance(request_node(r)->repl, begin, err);
}

[[nodiscard]] static bool step_up_run(struct request *r, bson_t *reply, struct error *err) {
  return needs_config(r, err) && repl_step_up(r->op, request_node(r)->repl, err);
}

[[nodiscard]] static bool rbid_run(struct request *r, bson_t *reply, struct error *err) {
  return needs_config(r, err) && BSON_APPEND_INT32(reply, "rbid", rollback_id(request_node(r)->repl));
}

[[nodiscard]] static bool abort_catch_up_run(struct request *r, bson_t *reply, struct error *err) {
  // There is no catch-up phase, because Raft elects only a member that has all committed entries.
  return needs_config(r, err) && error_set(err, ERR_IllegalOperation, "The node is not in catch-up mode.");
}

static bool has_member(const struct repl *r, const char *host) {
  struct config_member m;
  return config_find_member(repl_config(r), host, &m);
}

// Members always replicate from the primary, so a request for the primary succeeds without any effect.
[[nodiscard]] static bool sync_from_run(struct request *r, bson_t *reply, struct error *err) {
  const struct repl *repl = request_node(r)->repl;
  bson_iter_t it = r->first;
  if (!needs_config(r, err)) return false;
  const char *host = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : "";
  if (!has_member(repl, host)) host = advertised_to_configured(r->op->arena, r->conn, host);
  if (!*host) return error_set(err, ERR_FailedToParse, "Empty host component parsing HostAndPort from \"\"");
  if (repl_state(repl) == MEMBER_PRIMARY) return error_set(err, ERR_NotSecondary, "primaries don't sync");
  bson_t *hello = arena_bson(r->op->arena);
  repl_hello(repl, hello);
  if (!strcmp(host, doc_str(hello, "me", ""))) return error_set(err, ERR_InvalidOptions, "I cannot sync from myself");
  if (!has_member(repl, host))
    return error_set(err, ERR_NodeNotFound, "Could not find member \"%s\" in replica set", host);
  const char *primary = doc_str(hello, "primary", "");
  if (strcmp(host, primary) != 0)
    return error_set(err, ERR_CommandNotSupported,
                     "replSetSyncFrom is not supported with a secondary: members follow the primary");
  BSON_APPEND_UTF8(reply, "syncFromRequested", host);
  BSON_APPEND_UTF8(reply, "prevSyncTarget", primary);
  return true;
}

[[nodiscard]] static bool check_least(const struct request *r, const char *name, double least, struct error *err) {
  bson_iter_t it;
  if (!doc_get(r->body, name, &it)) return true;
  if (!iter_is_number(&it))
    return error_set(err, ERR_TypeMismatch,
                     "BSON field 'replSetResizeOplog.%s' is the wrong type '%s', expected types '[double, long, "
                     "decimal, int']",
                     name, type_name(bson_iter_type(&it)));
  double n = doc_double(r->body, name, 0);
  return n >= least ||
         error_set(err, ERR_BadValue, "BSON field '%s' value must be >= %g, actual value '%g'", name, least, n);
}

[[nodiscard]] static bool resize_run(struct request *r, bson_t *reply, struct error *err) {
  if (!repl_config(request_node(r)->repl)) return error_set(err, ERR_NamespaceNotFound, "oplog does not exist");
  if (!check_least(r, "size", LEAST_LOG_MB, err) || !check_least(r, "minRetentionHours", 0, err)) return false;
  if (doc_double(r->body, "minRetentionHours", 0) > 0)
    return error_set(err, ERR_CommandNotSupported, "minRetentionHours is not supported: the log is kept by its size");
  double size = doc_double(r->body, "size", 0);
  if (size > MOST_LOG_MB) size = MOST_LOG_MB;
  return size <= 0 || repl_resize_log(r->op, request_node(r)->repl, (uint64_t)(size * (1 << 20)), err);
}

// --- between the members of a set ---

// Ensures that the log reaches maxClusterTime, which another replica set may have issued. Without that field, it always
// adds an entry.
[[nodiscard]] static bool oplog_note_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  bson_t data;
  uint64_t ts = 0;
  if (!request_required_doc(r, "data", &data, err)) return false;
  if (!doc_timestamp(r->body, "maxClusterTime", &ts)) ts = cluster_clock_tick(&n->clock);
  cluster_clock_advance(&n->clock, ts);
  if (ts > n->clock.time) return error_set(err, ERR_InvalidOptions, "maxClusterTime is too far in the future");
  if (!repl_reach_time(r->op, n->repl, ts, err)) return false;
  if (realistic_failures) node_write_concern(r, repl_last_applied(n->repl).index, reply);
  return true;
}

[[nodiscard]] static bool is_self_run(struct request *r, bson_t *reply, struct error *err) {
  if (doc_bool(r->body, "suspend", false)) repl_suspend(request_node(r)->repl);
  repl_identity(request_node(r)->repl, reply);
  initiation_describe(request_node(r)->own->initiation, reply);
  return true;
}

[[nodiscard]] static bool bootstrap_run(struct request *r, bson_t *reply, struct error *err) {
  return repl_bootstrap(r->op, request_node(r)->repl, r->body, err);
}

[[nodiscard]] static bool hand_over_run(struct request *r, bson_t *reply, struct error *err) {
  return repl_hand_over_to(request_node(r)->repl, (uint64_t)doc_i64(r->body, "id", 0), err);
}

[[nodiscard]] static bool history_run(struct request *r, bson_t *reply, struct error *err) {
  repl_history_reply(request_node(r)->repl, r->body, reply);
  return true;
}

[[nodiscard]] static bool stream_run(struct request *r, bson_t *reply, struct error *err) {
  if (!r->conn)
    return error_set(err, ERR_IllegalOperation,
                     "_raftStream takes a connection over: it cannot be run in another command");
  repl_identity(request_node(r)->repl, reply);
  return repl_accept(request_node(r)->repl, r->conn, r->body, err);
}

const struct command node_repl_commands[] = {
    {"replSetInitiate", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, initiate_run, "Initiates this member's replica set."},
    {"replSetGetStatus", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, status_run,
     "Returns the state of the replica set as this member sees it."},
    {"replSetGetConfig", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, get_config_run,
     "Returns the configuration of the replica set."},
    {"replSetReconfig", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, reconfig_run,
     "Changes the configuration of the replica set."},
    {"replSetStepDown", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, step_down_run,
     "Makes the primary step down for a given time."},
    {"replSetFreeze", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, freeze_run,
     "Prevents the election of this member for a given time."},
    {"replSetSyncFrom", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, sync_from_run,
     "Sets the sync source of a secondary. Only the primary is accepted."},
    {"replSetMaintenance", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, maintenance_run,
     "Turns the maintenance mode of a secondary on or off."},
    {"replSetStepUp", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, step_up_run, "Makes this member primary."},
    {"replSetAbortPrimaryCatchUp", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, abort_catch_up_run,
     "This command is not supported, because a new primary never has to catch up."},
    {"replSetResizeOplog", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, resize_run,
     "Sets how much of the Raft log is kept for lagging members."},
    {"replSetGetRBID", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, rbid_run, "Returns the rollback id."},
    {"appendOplogNote", NULL, CMD_ADMIN_ONLY | CMD_WRITE, oplog_note_run,
     "Advances the Raft log to a cluster time with an entry that changes no data."},
    {"applyOps", NULL, CMD_WRITE, apply_ops_run, "Applies oplog entries."},
    {"_isSelf", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, is_self_run,
     "Returns the identity of this member."},
    {"_shardletHistory", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, history_run,
     "Returns this member's records of failovers, and the state of its Raft log."},
    {"_raftBootstrap", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, bootstrap_run,
     "Joins this member to a replica set."},
    {"_raftHandOver", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, hand_over_run,
     "Transfers leadership to another member."},
    {"_raftStream", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, stream_run,
     "Opens a stream of Raft messages."},
    {0},
};
