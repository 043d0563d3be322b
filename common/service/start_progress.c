#include "common/service/start_progress.h"

#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/progress.h"
#include "common/service/start_note.h"

enum { LOG_MS = 10000, LONG_SILENCE_MS = 10000 };

// Outside the container image, the file lies in the launcher's directory, in which its members work too.
static const char *path_of(struct arena *a, int port, bool has_launcher) {
  const char *name = arena_printf(a, "%sprogress-%d", has_launcher ? "member-" : "", port);
  const char *in_container = start_note_path(a, name);
  return in_container || !has_launcher ? in_container : name;
}

// --- the member ---

static struct {
  const char *path; // NULL if nobody would read the file
  int64_t logged_ms;
} writer;

static void report(void *ctx, const char *work) {
  if (clock_mono_ms() - writer.logged_ms >= LOG_MS) {
    log_info("CONTROL", "Still starting", "work:s", work);
    writer.logged_ms = clock_mono_ms();
  }
  if (writer.path) start_note_store(writer.path, work);
}

void start_progress_begin(struct arena *a, int port) {
  writer.path = path_of(a, port, getenv("SHARDLET_CONTROL") != NULL);
  writer.logged_ms = clock_mono_ms();
  if (writer.path) (void)unlink(writer.path);
  progress_observe(report, NULL);
}

void start_progress_end(void) {
  progress_observe(NULL, NULL);
  if (writer.path) (void)unlink(writer.path);
  writer.path = NULL;
}

// --- those who wait for it ---

static struct start_progress load(struct arena *a, const char *path, long pid) {
  struct stat about;
  if (stat(path, &about) != 0) return (struct start_progress){0};
  return (struct start_progress){start_note_load(a, path, pid),
                                 about.st_mtim.tv_sec * 1000 + about.st_mtim.tv_nsec / 1000000};
}

struct start_progress start_progress_of_child(struct arena *a, int port, long pid) {
  return pid ? load(a, path_of(a, port, true), pid) : (struct start_progress){0};
}

void start_progress_forget_child(int port) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  (void)unlink(path_of(a, port, true));
}

const char *start_progress_of_container(struct arena *a) {
  const char *pattern = start_note_path(a, "progress-*[0-9]");
  struct start_progress p = {0};
  glob_t found;
  if (!pattern || glob(pattern, 0, NULL, &found) != 0) return NULL;
  for (size_t i = 0; !p.work && i < found.gl_pathc; i++) p = load(a, found.gl_pathv[i], 0);
  globfree(&found);
  return p.work ? start_progress_text(a, "The member in this container", p) : NULL;
}

const char *start_progress_text(struct arena *a, const char *subject, struct start_progress p) {
  int64_t silent_ms = clock_wall_ms() - p.at_ms;
  if (silent_ms < LONG_SILENCE_MS) return arena_printf(a, "%s is %s.", subject, p.work);
  return arena_printf(a, "%s has made no progress for %lld seconds. It was %s.", subject, (long long)silent_ms / 1000,
                      p.work);
}
