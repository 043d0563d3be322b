#include "common/tools/control/daemon_status.h"

#include <string.h>

static const char *const names[] = {
    [DAEMON_UNKNOWN] = "unknown", [DAEMON_PRIMARY] = "primary",         [DAEMON_SECONDARY] = "secondary",
    [DAEMON_ARBITER] = "arbiter", [DAEMON_STARTING] = "starting",       [DAEMON_RECOVERING] = "recovering",
    [DAEMON_OTHER] = "other",     [DAEMON_ROUTER] = "router",           [DAEMON_STOPPING] = "stopping",
    [DAEMON_CUT_OFF] = "cut off", [DAEMON_UNREACHABLE] = "unreachable", [DAEMON_UNRESPONSIVE] = "unresponsive",
    [DAEMON_RUNNING] = "running", [DAEMON_PAUSED] = "paused",           [DAEMON_KILLED] = "killed",
    [DAEMON_ENDED] = "ended",     [DAEMON_NOT_STARTED] = "not started",
};

const char *daemon_status_name(enum daemon_status state) {
  return names[state];
}

enum daemon_status daemon_status_parse(const char *name) {
  for (enum daemon_status state = 0; name && state < sizeof names / sizeof *names; state++)
    if (!strcmp(name, names[state])) return state;
  return name ? DAEMON_OTHER : DAEMON_UNKNOWN;
}

bool is_probe_failure(enum daemon_status state) {
  return state == DAEMON_UNREACHABLE || state == DAEMON_UNRESPONSIVE;
}

bool is_halted(enum daemon_status state) {
  return state == DAEMON_KILLED || state == DAEMON_ENDED || state == DAEMON_PAUSED || state == DAEMON_NOT_STARTED;
}

bool is_failure(enum daemon_status state) {
  return is_probe_failure(state) || is_halted(state) || state == DAEMON_CUT_OFF;
}
