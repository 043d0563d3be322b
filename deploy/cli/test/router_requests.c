#include "deploy/cli/test/router_requests.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/workload/test_run.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/primary_call.h"

// This file in the data directory spares a cluster that was never configured a command at every start.
static const char configured_mark[] = "cluster.testing";

const bson_t *router_command_for(struct arena *a, const bson_t *request) {
  const char *name = doc_str(request, "do", "");
  bson_t *command = arena_bson(a);
  if (!strcmp(name, "report")) {
    BSON_APPEND_INT32(command, "shardletReport", 1);
    if (doc_bool(request, "clear", false)) BSON_APPEND_BOOL(command, "clear", true);
  } else if (!strcmp(name, "label")) {
    BSON_APPEND_UTF8(command, "shardletLabel", doc_str(request, "name", ""));
  } else if (!strcmp(name, "reset")) {
    BSON_APPEND_INT32(command, "shardletReset", 1);
  } else if (!strcmp(name, "expire")) {
    BSON_APPEND_INT32(command, "shardletExpire", 1);
  }
  return bson_empty(command) ? NULL : command;
}

const bson_t *router_result(struct arena *a, const bson_t *reply) {
  return DOC_WITHOUT(a, reply, "ok", "operationTime", "$clusterTime", "$configTime", "$topologyTime");
}

[[nodiscard]] static bool call_plain_set(struct operation *op, struct set *set, const bson_t *body,
                                         const bson_t **result, struct error *err) {
  struct primary_call call = {.body = body, .timeout_ms = ROUTER_REQUEST_MS};
  if (!primary_call_run(op, set, &call, err)) return false;
  *result = router_result(op->arena, call.reply);
  return true;
}

// Runs a command on the first router that responds, or on the first such member of a plain set. The report needs no
// primary, so it is available even if a suite has left the set without a majority.
[[nodiscard]] static bool call_any(struct operation *op, struct fleet *f, const bson_t *body, const bson_t **result,
                                   struct error *err) {
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = ROUTER_REQUEST_MS};
  const char *daemon = f->routers ? "router" : "member";
  (void)error_set(err, ERR_HostUnreachable, "No %s is running. '%s' restarts a %s that has exited.", daemon,
                  f->settings.revive_hint, daemon);
  for (size_t i = 0; i < f->n; i++) {
    const struct member *m = &f->members[i];
    const bson_t *reply;
    if (m->set != f->entry || !m->pid || m->cut || member_paused(m)) continue;
    if (remote_call(op, f->remotes, m->host, &command, &reply, err)) {
      *result = router_result(op->arena, reply);
      return true;
    }
    if (!error_is_network(err->code)) break;
  }
  return false;
}

bool router_call(struct operation *op, struct fleet *f, const bson_t *body, const bson_t **result, struct error *err) {
  return f->routers ? call_any(op, f, body, result, err) : call_plain_set(op, f->entry, body, result, err);
}

[[nodiscard]] static bool stop_chaos(struct operation *op, struct fleet *f, const bson_t **in_force,
                                     struct error *err) {
  bson_t *command = ARENA_BCON(op->arena, "shardletConfigure", BCON_INT32(1), "chaos", "[", "]");
  return call_any(op, f, command, in_force, err);
}

// New settings begin a new report, so the records that the last launch has lost do not make it incomplete.
static void begin_report(struct operation *op, struct fleet *f) {
  struct error ignored; // the next report then mentions the loss
  const bson_t *report;
  bson_t *command = ARENA_BCON(op->arena, "shardletReport", BCON_INT32(1), "clear", BCON_BOOL(true));
  if (!f->settings.first && !getenv(RUN_VARIABLE)) (void)call_any(op, f, command, &report, &ignored);
}

bool router_configure(struct operation *op, struct fleet *f, const bson_t **in_force, struct error *err) {
  *in_force = NULL;
  if (!f->settings.configure) return access(configured_mark, F_OK) != 0 || stop_chaos(op, f, in_force, err);
  begin_report(op, f);
  int mark = open(configured_mark, O_CREAT | O_WRONLY | O_CLOEXEC, 0666);
  if (mark >= 0) (void)close(mark);
  return router_call(op, f, f->settings.configure, in_force, err) || error_prefix(err, "Cannot configure the cluster");
}

bool router_final_report(struct operation *op, struct fleet *f, const bson_t **report, struct error *err) {
  bson_t *command = arena_bson(op->arena), faults;
  const bson_t *ignored;
  BSON_APPEND_INT32(command, "shardletReport", 1);
  // The report is worth having even if the config servers cannot store the change.
  if (f->settings.configure && doc_doc(f->settings.configure, "chaos", &faults) && !bson_empty(&faults))
    (void)stop_chaos(op, f, &ignored, err);
  return call_any(op, f, command, report, err);
}

bool router_request_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *fields,
                        struct error *err) {
  const bson_t *result;
  if (!f->up || f->stopping)
    return error_set(err, ERR_ShutdownInProgress, "The cluster is %s.", f->stopping ? "stopping" : "still starting");
  const char *name = doc_str(request, "do", "");
  // These commands write to every shard, so they would otherwise fail late and leave their work half done.
  bool resets = !strcmp(name, "reset"), writes = resets || !strcmp(name, "expire");
  if (writes && !check_cluster_now(op, f, resets, err)) return false;
  bool is_report = !strcmp(name, "report");
  const bson_t *command = router_command_for(op->arena, request);
  bool ok = is_report && doc_bool(request, "final", false) ? router_final_report(op, f, &result, err)
            : writes                                       ? router_call(op, f, command, &result, err)
                                                           : call_any(op, f, command, &result, err);
  if (!ok) return false;
  if (doc_bool(request, "bson", false))
    return BSON_APPEND_BINARY(fields, "bson", BSON_SUBTYPE_BINARY, bson_get_data(result), result->len);
  return is_report ? BSON_APPEND_DOCUMENT(fields, "report", result) : bson_concat(fields, result);
}
