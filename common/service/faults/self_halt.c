#include "common/service/faults/self_halt.h"

#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/net/scripts/workers.h"
#include "common/net/server/last_reply.h"
#include "common/service/daemon.h"
#include "common/service/faults/closing_notice.h"
#include "common/service/faults/self_restart.h"

static struct loop *loop; // is set from the request until the daemon runs again
static struct last_halt pending;

// The first process of a container cannot send SIGKILL to itself, so this only imitates the exit status of that signal.
void self_halt_crash(struct loop *l) {
  enum { KILLED_STATUS = 137 };
  if (self_restart_is_needed()) {
    workers_close(l); // No operation runs again, and a busy worker would survive the restart.
    self_restart_execute();
  }
  _exit(KILLED_STATUS);
}

static void halt(int) {
  pending.at_ms = clock_wall_ms();
  last_halt = pending;
  log_info("CONTROL", "Injecting a fault into this process", "fault:s durationMillis:l", pending.fault, pending.for_ms);
  if (!strcmp(pending.fault, "pause")) {
    uv_sleep((unsigned)pending.for_ms);
    loop = NULL;
    return;
  }
  self_restart_request();
  if (!strcmp(pending.fault, "kill")) self_halt_crash(loop);
  daemon_shutdown(loop);
}

bool self_halt_after_reply(struct operation *op, struct request *r, const char *fault, int64_t for_ms,
                           struct error *err) {
  if (!r->conn || (strcmp(fault, "kill") != 0 && strcmp(fault, "stop") != 0 && strcmp(fault, "pause") != 0))
    return error_set(err, ERR_BadValue, "%s takes 'kill', 'stop' or 'pause' from a client", r->name);
  if (loop) return error_set(err, ERR_ConflictingOperationInProgress, "It is already stopping.");
  loop = r->op->loop;
  pending = (struct last_halt){.for_ms = for_ms};
  bson_strncpy(pending.fault, fault, sizeof pending.fault);
  connection_postpone_cuts(r->conn);
  connection_call_after_reply(r->conn, halt, 0);
  if (!strcmp(fault, "kill")) closing_notice_give(op, (struct closing_notice){"", .is_crash = true});
  return true;
}

void self_halt_append_state(bson_t *reply) {
  const struct last_halt *h = loop ? &pending : &last_halt;
  if (*h->fault)
    BCON_APPEND(reply, "halt", "{", "fault", BCON_UTF8(h->fault), "atMs", BCON_INT64(h->at_ms), "forMs",
                BCON_INT64(h->for_ms), "ended", BCON_BOOL(!loop), "}");
}
