// Kills and pauses members without a launcher, for example under Docker Compose. The member injects the fault itself, so
// the router needs no access to the container runtime.
#include <stdlib.h>

#include "common/bson/doc.h"
#include "common/service/control/target.h"
#include "common/service/faults/fail_points.h"
#include "mongos/chaos/fault_commands.h"
#include "mongos/live_view/internal.h"
#include "mongos/live_view/json.h"

enum { PAUSE_MS = 5000 }; // longer than the election timeout

struct direct_fault {
  struct view *view;
  bool kills;
  char *host;
};

bool direct_faults_enabled(void) {
  return test_commands_enabled();
}

// target_select() accepts only members of this cluster, so a page cannot make the router contact another host.
static bool inject(struct operation *op, const struct direct_fault *f, struct error *err) {
  struct discovery_seeds seeds = router_discovery_seeds(op, f->view->rt, false);
  const struct roster *roster = discover_cluster(op, &seeds, err);
  struct daemon_list members;
  bson_t *command = arena_bson(op->arena);
  if (!roster || !target_select(roster, f->host, &members, err)) return false;
  if (members.n != 1) return error_set(err, ERR_BadValue, "The action must name one member.");
  if (f->kills)
    BSON_APPEND_UTF8(command, "_shardletCrash", "now");
  else
    BSON_APPEND_INT32(command, "_shardletStall", PAUSE_MS);
  const bson_t *reply;
  bool sent = false;
  struct remote_command cmd = {.db = "admin", .body = command, .timeout_ms = 2L * PAUSE_MS, .may_have_run = &sent};
  // Both faults can end the call without a reply.
  return remote_call(op, f->view->rt->remotes, members.items[0]->id, &cmd, &reply, err) ||
         (sent && error_is_network(err->code));
}

static void run(struct operation *op, void *arg) {
  struct direct_fault *f = arg;
  struct error err = {0};
  if (!inject(op, f, &err)) {
    struct buf *to = journal_event(f->view->journal, "acted");
    buf_printf(to, ",\"ok\":false,\"text\":");
    json_text(to, err.message);
    journal_end(f->view->journal);
    web_news(f->view->web);
  }
  free(f->host);
  free(f);
}

void direct_fault_start(struct view *v, bool kills, const char *host) {
  struct direct_fault *f = object_new(sizeof *f);
  *f = (struct direct_fault){.view = v, .kills = kills, .host = bson_strdup(host)};
  (void)operation_start(v->rt->loop, "viewFault", run, f);
}
