#include "deploy/cli/cluster/ask.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/status_report.h"

enum { DOWN_MS = 120000, POLL_MS = 20 };

// --- a request and its reply ---

// The path of a socket is limited to about 100 bytes, so the directory is named by its descriptor.
static int open_control(const char *folder) {
  struct sockaddr_un at = {.sun_family = AF_UNIX};
  int directory = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return -1;
  (void)snprintf(at.sun_path, sizeof at.sun_path, "/proc/self/fd/%d/control.sock", directory);
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  bool ok = fd >= 0 && connect(fd, (struct sockaddr *)&at, sizeof at) == 0;
  (void)close(directory);
  if (ok || fd < 0) return fd;
  (void)close(fd);
  return -1;
}

static bool send_request(int fd, const bson_t *request) {
  char *json = bson_as_relaxed_extended_json(request, NULL);
  bool ok = json && dprintf(fd, "%s\n", json) > 0;
  bson_free(json);
  return ok;
}

// Returns the next line, and keeps what follows it in `received`.
static const char *receive_line(struct arena *a, int fd, struct buf *received) {
  char chunk[8192];
  const uint8_t *end;
  while (!(end = received->len ? memchr(received->data, '\n', received->len) : NULL)) {
    errno = ECONNRESET; // if the launcher closes the connection
    ssize_t n = read(fd, chunk, sizeof chunk);
    if (n <= 0) return NULL;
    buf_add(received, chunk, (size_t)n);
  }
  size_t n = (size_t)(end - received->data);
  const char *line = arena_strndup(a, (const char *)received->data, n);
  memmove(received->data, end + 1, received->len -= n + 1);
  return line;
}

// Returns false if the line is not an event. Prints the event if it shows the progress of a starting member.
static bool take_event(struct arena *a, const char *line) {
  bson_t *event = bson_new_from_json((const uint8_t *)line, -1, NULL);
  bool is_event = event && !doc_has(event, "ok");
  if (is_event && !strcmp(doc_str(event, "event", ""), PROGRESS_EVENT))
    (void)fprintf(stderr, PROGRESS_PREFIX "%s\n", text_plain(a, doc_str(event, "text", "")));
  bson_destroy(event);
  return is_event;
}

// Returns the reply's line. A request that starts members can take long, so the client watches the events meanwhile.
static const char *exchange_lines(struct arena *a, int fd, const bson_t *request) {
  __attribute__((cleanup(buf_cleanup))) struct buf received = {0};
  const char *name = doc_str(request, "do", ""), *line;
  bool watches = !strcmp(name, "revive") || !strcmp(name, "restart");
  if (watches && !(send_request(fd, doc_of_str(a, "do", "watch")) && receive_line(a, fd, &received))) return NULL;
  if (!send_request(fd, request)) return NULL;
  while ((line = receive_line(a, fd, &received)) && watches && take_event(a, line)) continue;
  return line;
}

const char *launcher_request(struct arena *a, const char *folder, const bson_t *request, const bson_t **reply,
                             struct error *err) {
  int fd = open_control(folder);
  const char *line = fd >= 0 ? exchange_lines(a, fd, request) : NULL;
  const char *cause = line ? "the reply is not JSON" : strerror(errno);
  if (fd >= 0) (void)close(fd);
  bson_t *parsed = line ? bson_new_from_json((const uint8_t *)line, -1, NULL) : NULL;
  if (!parsed) return error_null(err, ERR_HostUnreachable, "The cluster in %s does not respond (%s).", folder, cause);
  *reply = doc_copy(a, parsed);
  bson_destroy(parsed);
  if (doc_bool(*reply, "ok", false)) return line;
  return error_null(err, ERR_OperationFailed, "%s", doc_str(*reply, "text", "The request failed."));
}

// Exits with 1 even if the selection is ambiguous, which is not a mistake in the command line.
static int fail(const struct error *err) {
  (void)print_error(err);
  return 1;
}

[[nodiscard]] static const char *request_selected(const struct command_line *line, const bson_t *request,
                                                  const bson_t **reply, struct error *err) {
  const char *folder = running_cluster(err);
  return folder ? launcher_request(line->arena, folder, request, reply, err) : NULL;
}

void reply_print(const struct command_line *line, const bson_t *reply) {
  struct arena *a = line->arena;
  char *json = options_has(line->options, "json") ? bson_as_relaxed_extended_json(reply, NULL) : NULL;
  char *rest = arena_strdup(a, json ? json : doc_str(reply, "text", ""));
  bson_free(json);
  // A text with a namespace has one line, so a line break in it belongs to the namespace.
  while (rest) (void)puts(text_plain(a, strsep(&rest, doc_has(reply, "ns") ? "" : "\n")));
}

int launcher_request_print(const struct command_line *line, const bson_t *request) {
  struct error err;
  const bson_t *reply;
  if (!request_selected(line, request, &reply, &err)) return fail(&err);
  reply_print(line, reply);
  return 0;
}

// --- the commands ---

int ask_status(const char *name, struct command_line *line) {
  struct error err;
  const bson_t *reply;
  bson_t *request = doc_of_str(line->arena, "do", name);
  if (!request_selected(line, request, &reply, &err)) return fail(&err);
  return status_print(line->arena, reply, NULL, options_has(line->options, "json"));
}

// Signals reach a launcher in whatever state it is.
static bool end_launcher(struct arena *a, const char *folder) {
  long pid = folder_launcher(a, folder);
  const char *name = pid ? file_text(a, arena_printf(a, "/proc/%ld/comm", pid)) : NULL;
  if (!name) return false;
  // Without the lock the number is of a launcher that was killed, or the folder is a copy.
  if (strcmp(name, "shardlet") != 0 || !folder_in_use(folder)) return false;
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

int ask_down(const char *name, struct command_line *line) {
  struct arena *a = line->arena;
  const struct options *o = line->options;
  struct error err;
  if (line->n_words) {
    (void)error_set(&err, ERR_BadValue, "shardlet down stops a whole cluster. To stop a part of it, use: %s",
                    user_command(a, arena_printf(a, "kill %s", user_shell_word(a, line->words[0]))));
    return print_error(&err);
  }
  const char *folder = selected_folder(&err);
  if (locate_bypasses_launcher(line)) return fail(&err); // The daemons would keep running.
  const char *absent = runs_in_container() ? err.message : "No cluster runs here.";
  if (!folder) return err.code == ERR_NonExistentPath ? say_down(o, false, absent) : fail(&err);
  bool ended = end_launcher(a, folder);
  if (folder_in_use(folder)) {
    (void)error_set(&err, ERR_OperationFailed, "The cluster in %s (pid %ld) did not stop.", folder,
                    folder_launcher(a, folder));
    return fail(&err);
  }
  ended |= daemons_end(a, folder) > 0;
  if (!ended) (void)running_cluster(&err); // Its message says how to select another cluster.
  return say_down(o, ended, ended ? arena_printf(a, "The cluster in %s has stopped.", folder) : err.message);
}
