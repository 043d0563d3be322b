#include "deploy/cli/cluster/start_wait.h"

#include <stdio.h>

#include "common/service/start_progress.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/text.h"

enum { POLL_MS = 5, PROGRESS_POLL_MS = 200, FIRST_SHOW_MS = 2000, SHOW_MS = 5000 };

const char *member_progress_text(struct arena *a, const struct member *m) {
  struct start_progress p = start_progress_of_child(a, m->port, m->pid);
  return p.work ? start_progress_text(a, m->name, p) : NULL;
}

// Before the cluster is up, the text goes to standard error, because programs expect the cluster's description as the
// first line of standard output.
static void show_progress(struct arena *a, struct fleet *f) {
  for (const struct member *m = f->members; m < f->members + f->n; m++) {
    const char *text = member_progress_text(a, m);
    if (text && f->up) event_say(f, PROGRESS_EVENT, m, "%s", text);
    if (text && !f->up) (void)fprintf(stderr, PROGRESS_PREFIX "%s\n", text_plain(a, text));
  }
}

enum start_outcome member_wait_for_start(struct operation *op, const struct member *m, int64_t limit_ms,
                                         struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct fleet *f = m->set->fleet;
  const pid_t pid = m->pid;
  int64_t until_ms = loop_now_ms(op->loop) + limit_ms, show_ms = loop_now_ms(op->loop) + FIRST_SHOW_MS, reported_ms = 0;
  while (pid && m->pid == pid) {
    if (member_answers(op, f, m)) return START_RESPONDS;
    arena_reset(a);
    int64_t now_ms = loop_now_ms(op->loop);
    struct start_progress p = start_progress_of_child(a, m->port, pid);
    if (p.work && p.at_ms != reported_ms) {
      reported_ms = p.at_ms;
      until_ms = now_ms + START_STALL_MS;
    }
    if (now_ms > until_ms && !p.work) return START_SILENT;
    if (now_ms > until_ms) {
      (void)error_set(err, ERR_OperationFailed, "%s See %s/%s.log.", text_plain(a, start_progress_text(a, m->name, p)),
                      f->settings.shown, m->name);
      return START_FAILED;
    }
    if (now_ms >= show_ms) {
      show_progress(a, f);
      show_ms = now_ms + SHOW_MS;
    }
    if (!op_sleep(op, p.work ? PROGRESS_POLL_MS : POLL_MS, err)) return START_FAILED;
  }
  return START_EXITED;
}

bool member_await(struct operation *op, const struct member *m, struct error *err) {
  const char *shown = m->set->fleet->settings.shown;
  enum start_outcome outcome = member_wait_for_start(op, m, START_STALL_MS, err);
  if (outcome == START_EXITED) {
    const char *said = file_text(op->arena, arena_printf(op->arena, "%s.out", m->name));
    return error_set(err, ERR_OperationFailed, "%s\n%s did not start. See %s/%s.log.", said ? said : "", m->name, shown,
                     m->name);
  }
  if (outcome == START_SILENT)
    return error_set(err, ERR_OperationFailed, "%s did not respond within %d seconds. See %s/%s.log.", m->name,
                     START_STALL_MS / 1000, shown, m->name);
  return outcome == START_RESPONDS;
}
