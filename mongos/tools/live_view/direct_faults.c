// Injects faults without a launcher, for example under Docker Compose. The daemon injects the fault itself, so the router
// needs no access to the container runtime.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/control/command_note.h"
#include "common/tools/control/target.h"
#include "common/service/faults/daemon_names.h"
#include "mongos/tools/chaos/fault_commands.h"
#include "mongos/tools/live_view/internal.h"

struct direct_fault {
  struct view *view;
  char *action, *id;
};

// target_select() accepts only daemons of this cluster, so a page cannot make the router contact another host.
[[nodiscard]] static bool stop_daemon(struct operation *op, const struct direct_fault *f, struct error *err) {
  struct discovery_seeds seeds = router_discovery_seeds(op, f->view->rt, true);
  const struct roster *roster = discover_cluster(op, &seeds, err);
  struct daemon_list targets;
  if (!roster || !target_select(roster, f->id, &targets, err)) return false;
  if (targets.n != 1) return error_set(err, ERR_BadValue, "The action must name one member.");
  const struct roster_daemon *d = targets.items[0];
  if (!d->responds) return error_set(err, ERR_HostUnreachable, "%s is %s.", d->name, daemon_status_name(d->state));
  bool kills = !strcmp(f->action, "kill");
  if (!kills) { // The fault command gives the pause a timer, so that nobody advises a repair.
    const bson_t *pause =
        ARENA_BCON(op->arena, "shardletFault", "pause", "what", BCON_UTF8(d->id), "for", BCON_INT64(STAGE_OUTAGE_MS));
    return f->view->stage.run_fault(op, f->view, NULL, pause, err);
  }
  struct command_note note = command_note_of_halt(op->arena, kills, d->id, d->name, STAGE_OUTAGE_MS);
  command_note_send(op, &note, roster);
  const bson_t *command = stage_halt_command(op->arena, kills, STAGE_OUTAGE_MS), *reply;
  bool sent = false;
  struct remote_command cmd = {
      .db = "admin", .body = command, .timeout_ms = 2L * STAGE_OUTAGE_MS, .may_have_run = &sent};
  // The kill can end the call without a reply.
  return control_call(op, d->id, d->is_router, &cmd, &reply, err) || (sent && error_is_network(err->code)) ||
         (d->is_router && err->code == ERR_HostUnreachable);
}

[[nodiscard]] static bool request_fault(struct operation *op, const struct direct_fault *f, struct error *err) {
  bson_t *body = ARENA_BCON(op->arena, "shardletFault", BCON_UTF8(f->action), "what", BCON_UTF8(f->id));
  return dispatch_local(f->view->rt->dispatcher, op, "admin", body, arena_bson(op->arena), err);
}

static void run(struct operation *op, void *arg) {
  struct direct_fault *f = arg;
  struct error err = {0};
  bool stops = !strcmp(f->action, "kill") || !strcmp(f->action, "pause");
  if (!(stops ? stop_daemon : request_fault)(op, f, &err)) view_report_failure(f->view, &err);
  bson_free(f->action);
  bson_free(f->id);
  free(f);
}

void direct_fault_start(struct view *v, const char *action, const char *id) {
  struct direct_fault *f = object_new(sizeof *f);
  *f = (struct direct_fault){.view = v, .action = bson_strdup(action), .id = bson_strdup(id)};
  (void)operation_start(v->rt->loop, "viewFault", run, f);
}
