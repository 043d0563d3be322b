#include "deploy/cli/test/plain_members.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/workload/test_run.h"
#include "deploy/cli/cluster/folder.h"

static const char *settings_path(struct arena *a, const char *run) {
  return arena_printf(a, "%s/members.bson", run);
}

bool plain_members_write_settings(struct arena *a, const char *run, const bson_t *configure, struct error *err) {
  folder_remove(run);
  return (folder_make(run) && file_replace(settings_path(a, run), bson_get_data(configure), configure->len, false)) ||
         error_set(err, ERR_OperationFailed, "Cannot write to %s: %s.", run, strerror(errno));
}

void plain_members_use_settings(struct arena *a, const char *run) {
  (void)setenv(RUN_VARIABLE, run, 1);
  (void)setenv(SETTINGS_VARIABLE, settings_path(a, run), 1);
}

bool plain_member_crashed(const char *run, pid_t pid, int status) {
  if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL) return false;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *text = file_text(a, arena_printf(a, "%s/" CRASH_FILE, run));
  return text && strtol(text, NULL, 10) == pid;
}
