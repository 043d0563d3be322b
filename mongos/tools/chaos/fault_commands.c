#include "mongos/tools/chaos/fault_commands.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/service/faults/fault_records.h"
#include "common/tools/control/broadcast.h"
#include "common/tools/control/command_note.h"
#include "common/tools/control/daemon_controller.h"
#include "common/tools/control/fault_command.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/link_delay_spread.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"
#include "common/service/faults/faults.h"

struct discovery_seeds router_discovery_seeds(struct operation *op, struct router *rt, bool with_routers) {
  enum { REGISTRY_MS = 100 }; // the registry waits for the config servers only if it was never loaded
  bson_t *known = arena_bson(op->arena);
  struct shard_type *shards;
  size_t n;
  struct error ignored;
  int64_t deadline_ms = op->deadline_ms;
  op_deadline_in(op, REGISTRY_MS, op->deadline_code ? op->deadline_code : ERR_ExceededTimeLimit);
  if (!shard_registry_all(op, rt->shards, false, &shards, &n, &ignored)) n = 0;
  op->deadline_ms = deadline_ms;
  for (size_t i = 0; i < n; i++) BSON_APPEND_UTF8(known, shards[i].name, shards[i].host);
  return (struct discovery_seeds){.config = arena_strdup(op->arena, replica_set_string(rt->config)),
                                  .shards = known,
                                  .with_routers = with_routers,
                                  .own_router = rt->host_port,
                                  .dispatcher = rt->dispatcher};
}

// --- shardletFault ---

[[nodiscard]] static bool find_seeds(struct request *r, struct discovery_seeds *seeds, struct error *err) {
  *seeds = router_discovery_seeds(r->op, router_of(r), true);
  return true;
}

[[nodiscard]] static bool run_fault(struct request *r, bson_t *reply, struct error *err) {
  return fault_command_run(r, find_seeds, reply, err);
}

[[nodiscard]] static bool run_delay_links(struct request *r, bson_t *reply, struct error *err) {
  return link_delays_command_run(r, find_seeds, reply, err);
}

// --- delay and lag ---

[[nodiscard]] static bool read_target(const struct request *r, int64_t *ms, struct error *err) {
  if (!faults_check_allowed(r, err)) return false;
  if (!r->coll) return error_set(err, ERR_TypeMismatch, "%s takes a string that names a member or a set", r->name);
  return faults_read_millis(r, "millis", ms, err);
}

static struct command_note begin_note(const struct request *r, const char *name, int64_t ms,
                                      const struct daemon_list *targets) {
  bson_t *request = ARENA_BCON(r->op->arena, "what", BCON_UTF8(r->coll), "duration", BCON_INT64(ms));
  return command_note_begin(r->op->arena, name, request, nullptr, targets);
}

[[nodiscard]] static bool send_millis(struct request *r, const char *name, const char *command, int64_t ms,
                                      bson_t *reply, struct error *err) {
  struct discovery_seeds seeds = router_discovery_seeds(r->op, router_of(r), false);
  const struct roster *roster = discover_for_target(r->op, &seeds, r->coll, err);
  struct bson_array hosts = {.bson = arena_bson(r->op->arena)};
  struct daemon_list asked;
  struct broadcast_result result;
  bson_t *body = arena_bson(r->op->arena);
  BSON_APPEND_INT64(body, command, ms);
  if (!roster || !target_select(roster, r->coll, &asked, err)) return false;
  struct command_note note = begin_note(r, name, ms, &asked);
  bool ok = broadcast_fault(r->op, &asked, body, !ms, &result, err);
  command_note_end(&note, ok ? reply : nullptr);
  command_note_send(r->op, &note, roster);
  if (!ok) return false;
  for (size_t i = 0; i < result.done.n; i++) bson_array_add_str(&hosts, result.done.items[i]->id);
  return BSON_APPEND_ARRAY(reply, "hosts", hosts.bson);
}

[[nodiscard]] static bool run_delay(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  if (!read_target(r, &ms, err)) return false;
  if (target_region(r->coll))
    return error_set(err, ERR_BadValue,
                     "%s cannot delay a region's links. Use {shardletFault: 'delay', what, duration}.", r->name);
  if (strcmp(r->coll, "mongos") != 0) return send_millis(r, "delay", "_shardletDelay", ms, reply, err);
  struct roster_daemon self = {.name = router_of(r)->host_port, .id = router_of(r)->host_port};
  struct command_note note = begin_note(r, "delay", ms, &(struct daemon_list){&(struct roster_daemon *){&self}, 1});
  faults_set_delay(ms);
  command_note_end(&note, reply);
  if (note.fields) fault_record_note(note.fields);
  BCON_APPEND(reply, "hosts", "[", BCON_UTF8(router_of(r)->host_port), "]");
  return true;
}

[[nodiscard]] static bool run_lag(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  return read_target(r, &ms, err) && send_millis(r, "lag", "_shardletLag", ms, reply, err);
}

// --- holds ---

[[nodiscard]] static bool run_on_members(struct request *r, const char *name, const bson_t *request, bson_t *reply,
                                         struct error *err) {
  if (!faults_check_allowed(r, err)) return false;
  struct discovery_seeds seeds = router_discovery_seeds(r->op, router_of(r), false);
  r->waited = true;
  return daemon_controller_run(r->op, &seeds, name, fault_request_find(name), request, reply, err);
}

[[nodiscard]] static bool run_hold(struct request *r, bson_t *reply, struct error *err) {
  bson_t *fields = DOC_WITHOUT(r->op->arena, r->body, r->name);
  if (r->coll) BSON_APPEND_UTF8(fields, "what", r->coll);
  const bson_t *request = fault_options_read(r->op->arena, "hold", fields, err);
  return request && run_on_members(r, "hold", request, reply, err);
}

[[nodiscard]] static bool run_release(struct request *r, bson_t *reply, struct error *err) {
  return run_on_members(r, "release", r->body, reply, err);
}

const struct command router_fault_commands[] = {
    {"shardletFault", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_fault,
     "Runs a fault command of the program shardlet (tests only)."},
    LINK_DELAYS_COMMAND(run_delay_links),
    {"shardletDelay", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_delay,
     "Delays the replies of a member, a replica set or this router (tests only)."},
    {"shardletLag", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_lag,
     "Makes secondaries apply their log late (tests only)."},
    {"shardletHold", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_hold,
     "Stops the next migration, commit or resharding at a step, or reports the hold (tests only)."},
    {"shardletRelease", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_release,
     "Ends the hold, or advances the held operation to its next step (tests only)."},
    {0},
};
