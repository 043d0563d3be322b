#include "deploy/cli/cluster/actions.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/control/process_advice.h"
#include "common/tools/control/requests.h"
#include "deploy/cli/cluster/fleet_controller.h"
#include "deploy/cli/cluster/fleet_status.h"
#include "deploy/cli/cluster/maintenance.h"
#include "deploy/cli/cluster/process_faults.h"
#include "deploy/cli/cluster/process_records.h"
#include "deploy/cli/cluster/shards.h"
#include "deploy/cli/cluster/targets.h"

[[nodiscard]] static bool find_target(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer,
                                      struct error *err) {
  struct targets found;
  if (!targets_find(op, f, doc_str(request, "what", NULL), &found, err)) return false;
  targets_append(&found, answer);
  return true;
}

static const struct {
  const char *name;
  bool (*run)(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer, struct error *err);
} requests[] = {
    {"add-shard", shard_add},
    {"remove-shard", shard_remove},
    {"check-restart", maintenance_check_restart},
    {"find-target", find_target},
};

// Returns the request with its options in their standard forms, or NULL after an error.
[[nodiscard]] static const bson_t *read_options(struct arena *a, const char *name, const bson_t *given,
                                                struct error *err) {
  bson_t *fields = DOC_WITHOUT(a, given, "do", FORWARDER_FIELD);
  bson_t *request = fault_options_read(a, name, fields, err);
  if (!request) return NULL;
  BSON_APPEND_UTF8(request, "do", name);
  doc_append_field(request, NULL, given, FORWARDER_FIELD);
  command_words_copy(given, request);
  return request;
}

bool action_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer, struct error *err) {
  const char *name = doc_str(request, "do", "");
  if (!strcmp(name, "processes")) {
    process_records_reply(f, request, answer);
    return true;
  }
  process_faults_await(op);
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
  if (!strcmp(name, "status")) {
    status_append(op, f, answer);
    return true;
  }
  request = read_options(op->arena, name, request, err);
  if (!request) return false;
  fault_request *fault = fault_request_find(name);
  if (fault == request_step_down && !f->up)
    return error_set(err, ERR_NotYetInitialized, "The cluster is still starting.");
  if (fault) {
    struct controller controller = fleet_controller(op, f);
    struct command_note note = command_note_begin(op->arena, name, request, controller.roster, nullptr);
    process_records_note(&note);
    return process_records_end_note(&note, fault(op, &controller, request, answer, err), answer);
  }
  if (is_process_command(name)) return process_fault_run(op, f, request, answer, err);
  for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
    if (!strcmp(name, requests[i].name)) return requests[i].run(op, f, request, answer, err);
  }
  return error_set(err, ERR_BadValue, "unknown action '%s'", name);
}
