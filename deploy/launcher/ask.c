#include "deploy/launcher/ask.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "deploy/launcher/folder.h"
#include "deploy/launcher/settings.h"

enum { DOWN_MS = 120000, POLL_MS = 20, MAX_RUNNING = 256 };

const struct option ask_options[] = {
    {.name = "data", .type = OPTION_STRING, .argument = "DIR", .help = "the cluster that runs on this folder"},
    {.name = "port", .type = OPTION_INT, .argument = "N", .help = "the one with its router on this port", .max = 65535},
    {.name = "json", .type = OPTION_FLAG, .help = "the answer as a JSON object"},
    {.name = "follow", .letter = 'f', .type = OPTION_FLAG, .help = "logs: go on with what is added"},
    {.name = "help", .letter = 'h', .type = OPTION_FLAG},
    {.name = NULL},
};

// --- which cluster ---

static bool has_port(struct arena *a, const char *folder, long port) {
  int its_port, members, shards;
  return !port || (folder_shape(a, folder, &its_port, &members, &shards) && its_port == port);
}

// Launchers work in their data folders, so that the system knows where clusters run.
static size_t find_running(struct arena *a, long port, const char *found[MAX_RUNNING]) {
  DIR *processes = opendir("/proc");
  size_t n = 0;
  if (!processes) return 0;
  for (struct dirent *e; n < MAX_RUNNING && (e = readdir(processes));) {
    long pid = strtol(e->d_name, NULL, 10);
    const char *folder = pid > 0 ? folder_of_launcher(a, pid) : NULL;
    if (folder && has_port(a, folder, port)) found[n++] = folder;
  }
  (void)closedir(processes);
  return n;
}

const char *running_cluster(struct arena *a, const struct options *o, struct error *err) {
  const char *data = options_string(o, "data", NULL), *found[MAX_RUNNING];
  if (data) {
    if (folder_in_use(data)) return data;
    (void)error_set(err, ERR_NonExistentPath, "No cluster runs on %s.", data);
    return NULL;
  }
  if (!options_has(o, "port") && folder_in_use(DEFAULT_FOLDER)) return DEFAULT_FOLDER;
  size_t n = find_running(a, options_int(o, "port", 0), found);
  if (n == 1) return found[0];
  if (!n) {
    (void)error_set(err, ERR_NonExistentPath, "No cluster runs here: start one with 'shardlet up'.");
    return NULL;
  }
  const char *list = "";
  for (size_t i = 0; i < n; i++) list = arena_printf(a, "%s\n  --data %s", list, found[i]);
  (void)error_set(err, ERR_BadValue, "%zu clusters run here: say which one is meant%s", n, list);
  return NULL;
}

// --- a question and its answer ---

static int refuse(const struct error *err) {
  (void)fprintf(stderr, "%s\n", err->message);
  return 1;
}

static int open_control(const char *folder) {
  struct sockaddr_un at = {.sun_family = AF_UNIX, .sun_path = "control.sock"};
  char here[PATH_MAX];
  if (!getcwd(here, sizeof here) || chdir(folder) != 0) return -1; // a socket's whole path may be too long
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  bool ok = fd >= 0 && connect(fd, (struct sockaddr *)&at, sizeof at) == 0;
  (void)!chdir(here);
  if (ok || fd < 0) return fd;
  (void)close(fd);
  return -1;
}

static bool send_question(int fd, const bson_t *question) {
  char *json = bson_as_relaxed_extended_json(question, NULL);
  bool ok = dprintf(fd, "%s\n", json) > 0;
  bson_free(json);
  return ok;
}

static const char *receive_line(struct arena *a, int fd) {
  __attribute__((cleanup(buf_cleanup))) struct buf line = {0};
  char c;
  while (read(fd, &c, 1) == 1) {
    if (c == '\n') return arena_strdup(a, buf_str(&line));
    buf_add_byte(&line, (uint8_t)c);
  }
  return NULL;
}

// The answer's line; *answer is what it says. NULL: err.
static const char *ask(struct arena *a, const char *folder, const bson_t *question, bson_t *answer, struct error *err) {
  bson_error_t bad;
  int fd = open_control(folder);
  const char *line = fd >= 0 && send_question(fd, question) ? receive_line(a, fd) : NULL;
  if (fd >= 0) (void)close(fd);
  if (!line || !bson_init_from_json(answer, line, -1, &bad)) {
    (void)error_set(err, ERR_HostUnreachable, "The cluster on %s does not answer (%s).", folder, strerror(errno));
    return NULL;
  }
  if (doc_bool(answer, "ok", false)) return line;
  (void)error_set(err, ERR_OperationFailed, "%s", doc_str(answer, "text", "refused"));
  bson_destroy(answer);
  return NULL;
}

// --- the commands ---

static void print_status(const bson_t *answer) {
  bson_t members, one;
  bson_iter_t it;
  (void)printf("%s    %s\n\n", doc_str(answer, "uri", ""), doc_str(answer, "data", ""));
  if (!doc_doc(answer, "members", &members) || !bson_iter_init(&it, &members)) return;
  while (bson_iter_next(&it)) {
    iter_doc(&one, &it);
    (void)printf("  %-8s %-11s %-17s", doc_str(&one, "name", ""), doc_str(&one, "state", ""),
                 doc_str(&one, "host", ""));
    if (doc_i64(&one, "pid", 0)) (void)printf(" pid %lld", (long long)doc_i64(&one, "pid", 0));
    (void)printf("\n");
  }
}

int ask_status(struct arena *a, const struct options *o, const char *what) {
  struct error err;
  bson_t question = BSON_INITIALIZER, answer;
  bson_append_utf8(&question, "do", -1, "status", -1);
  const char *folder = running_cluster(a, o, &err);
  const char *line = folder ? ask(a, folder, &question, &answer, &err) : NULL;
  bson_destroy(&question);
  if (!line) return refuse(&err);
  if (options_has(o, "json"))
    (void)printf("%s\n", line);
  else
    print_status(&answer);
  bool up = doc_bool(&answer, "up", false);
  bson_destroy(&answer);
  return up ? 0 : 1; // while it starts it is none yet
}

int ask_action(struct arena *a, const struct options *o, const char *action, const char *what) {
  struct error err;
  bson_t question = BSON_INITIALIZER, answer;
  bson_append_utf8(&question, "do", -1, action, -1);
  if (what) bson_append_utf8(&question, "what", -1, what, -1);
  // Who revives wants to go on; whoever takes something away wants to know what became of it.
  bson_append_bool(&question, "wait", -1, strcmp(action, "revive") != 0);
  const char *folder = running_cluster(a, o, &err);
  const char *line = folder ? ask(a, folder, &question, &answer, &err) : NULL;
  bson_destroy(&question);
  if (!line) return refuse(&err);
  (void)printf("%s\n", options_has(o, "json") ? line : doc_str(&answer, "text", ""));
  bson_destroy(&answer);
  return 0;
}

// Signals reach a launcher in whatever state it is, also that of an earlier version, which was a script.
static bool end_launcher(struct arena *a, const char *folder) {
  long pid = folder_launcher(a, folder);
  const char *name = pid ? file_text(a, arena_printf(a, "/proc/%ld/comm", pid)) : NULL;
  if (!name) return false;
  // Without the lock the number is of a launcher that was killed, or the folder is a copy.
  if (!(!strcmp(name, "shardlet") && folder_in_use(folder)) && strncmp(name, "local-cluster", 13) != 0) return false;
  (void)kill((pid_t)pid, SIGCONT);
  if (kill((pid_t)pid, SIGTERM) != 0) return false;
  for (int waited = 0; waited < DOWN_MS; waited += POLL_MS) {
    const char *now = file_text(a, arena_printf(a, "/proc/%ld/stat", pid)), *state = now ? strrchr(now, ')') : NULL;
    if (!state || state[2] == 'Z') return true; // also when nobody has waited for it yet
    (void)usleep(POLL_MS * 1000);
  }
  return false;
}

static int say_down(const struct options *o, bool ended, const char *text) {
  bson_t *answer = BCON_NEW("ok", BCON_BOOL(true), "ended", BCON_BOOL(ended), "text", BCON_UTF8(text));
  char *json = bson_as_relaxed_extended_json(answer, NULL);
  (void)printf("%s\n", options_has(o, "json") ? json : text);
  bson_free(json);
  bson_destroy(answer);
  return 0;
}

int ask_down(struct arena *a, const struct options *o) {
  struct error err;
  const char *data = options_string(o, "data", NULL);
  // A second `down` must not go on to some other cluster of this machine.
  if (!data && !options_has(o, "port") && access(DEFAULT_FOLDER, F_OK) == 0) data = DEFAULT_FOLDER;
  const char *folder = data ? data : running_cluster(a, o, &err);
  if (!folder) return err.code == ERR_NonExistentPath ? say_down(o, false, "No cluster runs here.") : refuse(&err);
  bool ended = end_launcher(a, folder);
  if (folder_in_use(folder)) {
    (void)error_set(&err, ERR_OperationFailed, "the cluster on %s (pid %ld) does not end", folder,
                    folder_launcher(a, folder));
    return refuse(&err);
  }
  ended |= daemons_end(a, folder) > 0;
  return say_down(o, ended, arena_printf(a, ended ? "The cluster on %s has ended." : "No cluster runs on %s.", folder));
}
