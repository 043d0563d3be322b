#include "common/node/replication/provisional.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/node/internal.h"
#include "common/node/node_options.h"
#include "common/repl/members/config.h"
#include "common/repl/members/initiate.h"
#include "common/repl/members/script_data.h"
#include "common/service/daemon.h"

#define FILE_VARIABLE "SHARDLET_PROVISIONAL_SET"
#define DUE_VARIABLE "SHARDLET_PROVISIONAL_DUE"
#define WAIT_VARIABLE "SHARDLET_PROVISIONAL_WAIT"
#define HOLD_VARIABLE "SHARDLET_PROVISIONAL_HOLD"

enum { RETRY_MS = 1000, LONGEST_HOLD_MS = 120000 };

bool provisional_is_in_force(const struct repl *repl) {
  const char *file = getenv(FILE_VARIABLE);
  return file && repl_config(repl) && config_members(repl_config(repl)) == 1 && access(file, F_OK) == 0;
}

void provisional_end(void) {
  const char *file = getenv(FILE_VARIABLE);
  if (file) (void)unlink(file);
}

static bool shell_initiates(void) {
  const char *hold = getenv(HOLD_VARIABLE);
  return hold && access(hold, F_OK) == 0;
}

bool provisional_hides_status(const struct repl *repl) {
  static bool has_hidden;
  if (has_hidden || !provisional_is_in_force(repl) || !shell_initiates()) return false;
  has_hidden = true;
  return true;
}

bool provisional_may_leave(const struct repl *repl) {
  return script_data_is_unused(repl) && provisional_is_in_force(repl);
}

void provisional_leave(struct node *n) {
  script_data_leave(n->repl);
  daemon_restart("Restarting to join another member's replica set");
}

static bool is_due(void) {
  const char *file = getenv(DUE_VARIABLE);
  return file && access(file, F_OK) == 0;
}

void provisional_cancel(void) {
  const char *file = getenv(DUE_VARIABLE);
  if (file) (void)unlink(file);
}

// Creates the file first, because the configuration takes effect before the initiation returns.
static void initiate(struct operation *op, struct node *n) {
  const char *host = node_default_member(op->arena, n->program, n->own->command_line), *file = getenv(FILE_VARIABLE);
  int fd = file ? open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
  if (fd >= 0) (void)close(fd);
  struct error err = {0};
  script_data_begin_unused(n->repl);
  if (repl_initiate_alone(op, n->repl, host, &err)) {
    log_warn("REPL",
             "Initiated the replica set automatically, because nobody initiated it after the initialization scripts. "
             "If clients cannot resolve this host, pass a configuration to rs.initiate()",
             "host:s", host);
    return;
  }
  provisional_end();
  // AlreadyInitialized means that the user's own replSetInitiate is running.
  if (err.code != ERR_AlreadyInitialized)
    log_warn("REPL", "Failed to initiate the replica set automatically; retrying", "error:e", &err);
}

static void initiate_later(struct operation *op, void *arg) {
  struct node *n = arg;
  const char *text = getenv(WAIT_VARIABLE);
  int32_t seconds = text ? (int32_t)strtol(text, NULL, 10) : 0;
  log_info("REPL", "Waiting for rs.initiate() before initiating the replica set automatically", "seconds:d", seconds);
  int64_t ms = (int64_t)seconds * 1000, hold_until_ms = loop_now_ms(op->loop) + ms + LONGEST_HOLD_MS;
  for (; op_sleep(op, ms, NULL) && !repl_config(n->repl); ms = RETRY_MS) {
    if (!is_due()) {
      log_info("REPL", "Canceled the automatic initiation, because a configuration names this member", NULL);
      return;
    }
    if (shell_initiates() && loop_now_ms(op->loop) < hold_until_ms) continue;
    initiate(op, n);
    arena_reset(op->arena);
  }
}

void provisional_start(struct operation *op, struct node *n) {
  if (node_runs_init_scripts()) script_data_mark(op, n->repl);
  if (n->own->standalone || repl_config(n->repl)) return;
  provisional_end(); // An earlier process may have left the set, or ended before it had initiated it.
  if (getenv(WAIT_VARIABLE) && is_due()) node_background(n, "provisional initiation", initiate_later, n);
}
