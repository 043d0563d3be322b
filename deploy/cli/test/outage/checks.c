#include "deploy/cli/test/outage/checks.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "deploy/cli/test/child.h"
#include "deploy/cli/text.h"

enum { SLOTS = 8, MAX_OVERLAP = 2, TAIL_BYTES = 400, TAIL_LINES = 3 };

struct slot {
  struct child child;
  const char *output;
  size_t run; // an index into the history's checks
  bool is_used, is_overdue;
};

struct checks {
  struct arena *arena;
  const char *argv[4];
  struct slot slots[SLOTS];
  const char *last_failure;
};

struct checks *checks_new(struct arena *a, const char *command, const char *run) {
  struct checks *c = arena_alloc(a, sizeof *c);
  *c = (struct checks){.arena = a, .argv = {"/bin/sh", "-c", command}};
  for (size_t i = 0; i < SLOTS; i++) c->slots[i].output = arena_printf(a, "%s/check-%zu.txt", run, i);
  return c;
}

// Returns the last lines of a file, indented and safe for a terminal.
static const char *tail_of(struct arena *a, const char *path) {
  char text[TAIL_BYTES + 1] = "", *rest;
  const char *lines[TAIL_LINES] = {0}, *tail = "";
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return tail;
  off_t size = lseek(fd, 0, SEEK_END);
  ssize_t n = pread(fd, text, TAIL_BYTES, size > TAIL_BYTES ? size - TAIL_BYTES : 0);
  (void)close(fd);
  for (const char *line = n > 0 ? strtok_r(text, "\r\n", &rest) : NULL; line; line = strtok_r(NULL, "\r\n", &rest)) {
    for (size_t i = 1; i < TAIL_LINES; i++) lines[i - 1] = lines[i];
    lines[TAIL_LINES - 1] = line;
  }
  for (size_t i = 0; i < TAIL_LINES; i++)
    if (lines[i]) tail = arena_printf(a, "%s      %s\n", tail, text_plain(a, lines[i]));
  return tail;
}

static void record_end(struct checks *c, struct slot *s, struct outage_history *h) {
  struct check_run *run = &h->checks[s->run];
  s->is_used = false;
  run->ended_ms = h->now_ms;
  run->passed = !s->is_overdue && s->child.exit_code == 0;
  if (run->passed) return;
  const char *tail = tail_of(c->arena, s->output);
  const char *end = s->is_overdue
                        ? arena_printf(c->arena, "was killed after %g s", (double)h->times.check_limit_ms / 1000)
                        : arena_printf(c->arena, "exited with code %d", s->child.exit_code);
  c->last_failure = arena_printf(c->arena, "    Its last failed run %s%s\n%s", end, *tail ? ":" : ".", tail);
}

static void start(struct checks *c, struct slot *s, struct outage_history *h) {
  h->checks = arena_grow(c->arena, h->checks, h->n_checks, &h->checks_cap, sizeof *h->checks);
  h->checks[h->n_checks] = (struct check_run){.started_ms = h->now_ms};
  s->run = h->n_checks++;
  s->is_used = true;
  s->is_overdue = false;
  s->child = child_start(c->argv, (struct child_options){.output = s->output, .is_secondary = true});
}

// A slow check would starve its own copies. Only the checks that an outage may have blocked do not count.
static bool is_crowded(const struct checks *c, const struct outage_history *h) {
  const struct outage_round *round = h->n_rounds ? &h->rounds[h->n_rounds - 1] : NULL;
  int64_t since_ms = round && round->began_ms ? round->began_ms + h->times.outage_ms : 0;
  if (h->stop.began_ms) since_ms = h->stop.began_ms + h->times.stop_ms;
  size_t running = 0;
  for (const struct slot *s = c->slots; s < c->slots + SLOTS; s++)
    running += s->is_used && h->checks[s->run].started_ms > since_ms;
  return running >= MAX_OVERLAP;
}

void checks_advance(struct checks *c, struct outage_history *h) {
  struct slot *unused = NULL;
  for (struct slot *s = c->slots; s < c->slots + SLOTS; s++) {
    if (s->is_used && child_poll(&s->child)) record_end(c, s, h);
    if (!s->is_used) {
      unused = s;
    } else if (!s->is_overdue && h->now_ms >= h->checks[s->run].started_ms + h->times.check_limit_ms) {
      s->is_overdue = true;
      child_kill(&s->child);
    }
  }
  bool is_due = !h->n_checks || h->now_ms >= h->checks[h->n_checks - 1].started_ms + h->times.check_period_ms;
  if (is_due && unused && !is_crowded(c, h)) start(c, unused, h);
}

void checks_stop(struct checks *c) {
  for (size_t i = 0; i < SLOTS; i++) child_kill(&c->slots[i].child);
  for (size_t i = 0; i < SLOTS; i++) child_stop(&c->slots[i].child);
}

const char *checks_last_failure(const struct checks *c) {
  return c->last_failure;
}
