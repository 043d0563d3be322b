#include "deploy/cli/cluster/diagnostics.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "deploy/cli/cluster/folder.h"

// Returns NULL if no diagnostics are wanted.
static const char *path_of(const struct fleet *f, const char *name) {
  const char *folder = getenv("SHARDLET_DIAGNOSTICS");
  return folder && *folder ? arena_printf(f->arena, "%s/%s", folder, name) : NULL;
}

static const char *marker_path(const struct fleet *f) {
  return path_of(f, arena_printf(f->arena, "%ld.launcher", (long)getpid()));
}

void diagnostics_begin(const struct fleet *f) {
  const char *path = marker_path(f);
  // Diagnostics must not keep a cluster from starting, so a missing marker is accepted.
  if (path) (void)file_replace(path, f->settings.data, strlen(f->settings.data), false);
}

void diagnostics_before_kill(const struct fleet *f, const struct member *m) {
  enum { POLLS = 1000, POLL_US = 1000 };
  if (!marker_path(f) || kill(m->pid, SIGSTOP) != 0) return;
  siginfo_t change = {0};
  for (int i = 0; i < POLLS; i++) {
    if (waitid(P_PID, (id_t)m->pid, &change, WEXITED | WSTOPPED | WNOHANG | WNOWAIT) != 0 || change.si_pid) return;
    (void)usleep(POLL_US);
  }
}

static bool exit_was_requested(const struct member *m) {
  if (WIFEXITED(m->how)) return (m->stop_signal == SIGTERM || m->stop_signal == SIGINT) && WEXITSTATUS(m->how) == 0;
  // These signals terminate a daemon that has not installed its handler yet.
  return WTERMSIG(m->how) == m->stop_signal || (m->kill_requested && WTERMSIG(m->how) == SIGKILL);
}

void diagnostics_note_exit(const struct fleet *f, const struct member *m) {
  const char *path = exit_was_requested(m) ? NULL : path_of(f, "unexpected-exits");
  int fd = path ? open(path, O_CREAT | O_APPEND | O_WRONLY | O_CLOEXEC, 0600) : -1;
  if (fd < 0) return;
  bool exited = WIFEXITED(m->how);
  (void)dprintf(fd, "%s/%s (pid %ld) %s %d\n", f->settings.data, m->name, (long)m->pid,
                exited ? "exited with code" : "was terminated by signal",
                exited ? WEXITSTATUS(m->how) : WTERMSIG(m->how));
  (void)close(fd);
}

void diagnostics_keep_logs(const struct fleet *f) {
  static const char *const suffixes[] = {"log", "log.1", "out"};
  const char *folder = path_of(f, strrchr(f->settings.data, '/') + 1);
  if (!folder || !folder_make(folder)) return;
  for (const struct member *m = f->members; m < f->members + f->n; m++) {
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
      const char *name = arena_printf(f->arena, "%s.%s", m->name, suffixes[i]);
      (void)rename(name, arena_printf(f->arena, "%s/%s", folder, name));
    }
  }
}

void diagnostics_end(const struct fleet *f) {
  const char *path = marker_path(f);
  if (path) (void)unlink(path);
}
