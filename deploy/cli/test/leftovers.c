#include "deploy/cli/test/leftovers.h"

#include <dirent.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "deploy/cli/cluster/folder.h"

enum {
  START_MS = 1000, // lets a daemon that the command's last line has put in the background become recognizable
  GRACE_MS = 2000, // from SIGTERM until SIGKILL
  KILL_WAIT_MS = 10000,
  POLL_MS = 10,
  MAX_DEPTH = 64, // Parents are read one at a time, so reused pids could form a cycle.
};

// Returns 0 if the process has ended.
static pid_t parent_of(struct arena *a, pid_t pid) {
  const char *stat = file_text(a, arena_printf(a, "/proc/%d/stat", pid));
  const char *name_end = stat ? strrchr(stat, ')') : NULL; // ") S PARENT ..."
  return name_end && strlen(name_end) > 4 ? (pid_t)strtol(name_end + 4, NULL, 10) : 0;
}

// Returns the child of this process that `pid` is or descends from, or 0 if there is none.
static pid_t child_above(struct arena *a, pid_t pid) {
  for (int depth = 0; pid > 1 && depth < MAX_DEPTH; depth++) {
    pid_t parent = parent_of(a, pid);
    if (parent == getpid()) return pid;
    pid = parent;
  }
  return 0;
}

static bool is_daemon(struct arena *a, pid_t pid) {
  static const char *const programs[] = {"mongos", "configsvr", "shardd", "mongod"};
  const char *name = file_text(a, arena_printf(a, "/proc/%d/comm", pid));
  for (size_t i = 0; name && i < sizeof programs / sizeof *programs; i++)
    if (!strcmp(name, programs[i])) return true;
  pid_t session = getsid(pid);
  return (session > 0 && session != getsid(0)) || folder_of_launcher(a, pid);
}

struct pids {
  pid_t *all;
  size_t n, cap;
};

static bool contains(const struct pids *list, pid_t pid) {
  for (size_t i = 0; i < list->n; i++)
    if (list->all[i] == pid) return true;
  return false;
}

// Returns the number of children that are not spared. The signal 0 only counts them. A wrapper of a daemon is spared too,
// because a program such as make would pass the signal on.
static size_t signal_children(int number, bool spares_daemons) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct pids children = {0}, spared = {0};
  DIR *processes = opendir("/proc");
  if (!processes) return 0;
  for (struct dirent *e; (e = readdir(processes));) {
    pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
    if (pid <= 0) continue;
    if (parent_of(a, pid) == getpid()) ARENA_PUSH(a, children.all, children.n, children.cap, pid);
    pid_t child = spares_daemons ? child_above(a, pid) : 0;
    if (child && is_daemon(a, pid)) ARENA_PUSH(a, spared.all, spared.n, spared.cap, child);
  }
  (void)closedir(processes);
  size_t n = 0;
  for (size_t i = 0; i < children.n; i++) {
    if (contains(&spared, children.all[i])) continue;
    (void)kill(children.all[i], number);
    n++;
  }
  return n;
}

// The children of a terminated process become children of this one, so each exit is followed by another round of SIGTERM.
void leftovers_terminate(bool spares_daemons) {
  int64_t terminate_at = clock_mono_ms() + (spares_daemons ? START_MS : 0), kill_at = terminate_at + GRACE_MS;
  for (bool has_new = true; clock_mono_ms() < kill_at + KILL_WAIT_MS; (void)usleep(POLL_MS * 1000)) {
    pid_t pid;
    while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) has_new = true;
    if (pid < 0 || (spares_daemons && !signal_children(0, true))) return;
    if (clock_mono_ms() >= kill_at) {
      (void)signal_children(SIGKILL, spares_daemons);
    } else if (has_new && clock_mono_ms() >= terminate_at) {
      (void)signal_children(SIGTERM, spares_daemons);
      has_new = false;
    }
  }
}
