#include "deploy/cli/watch/output.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"

enum { MIN_WRAPPED_COLUMNS = 40 };

static size_t terminal_columns(void) {
  struct winsize size;
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col >= MIN_WRAPPED_COLUMNS ? size.ws_col : SIZE_MAX;
}

static void print_text(struct arena *a, const char *prefix, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf line = {0};
  buf_printf(&line, "%s", prefix);
  text_add_wrapped(&line, text_plain(a, text), line.len, terminal_columns());
  (void)fputs(buf_str(&line), stdout);
  (void)fflush(stdout);
}

void output_row(const char *columns, const char *remarks) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *line = *remarks ? arena_printf(a, "%s  %s", columns, remarks) : columns;
  bool fits = !*remarks || strlen(line) <= terminal_columns();
  (void)puts(text_plain(a, fits ? line : columns));
  if (!fits) print_text(a, "      ", remarks);
}

void output_commands(const bson_t *doc) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *command;
  for (struct array_reader r = array_at(doc, "commands"); array_next_str(&r, &command);)
    (void)printf("  %s\n", text_plain(a, command));
  (void)fflush(stdout);
}

// The escapes of text_plain() are valid in JSON strings.
void output_json(const bson_t *doc) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  char *json = bson_as_relaxed_extended_json(doc, NULL);
  if (json) (void)puts(text_plain(a, json));
  (void)fflush(stdout);
  bson_free(json);
}

struct output output_dated(const struct output *out, int64_t at_ms) {
  struct output dated = *out;
  dated.at_ms = BSON_MIN(at_ms, clock_wall_ms());
  return dated;
}

const char *clock_text(struct arena *a, int64_t wall_ms) {
  char clock[16];
  time_t seconds = wall_ms / 1000;
  struct tm parts;
  (void)strftime(clock, sizeof clock, "%H:%M:%S", localtime_r(&seconds, &parts));
  return arena_strdup(a, clock);
}

static void print_line(struct arena *a, const struct output *out, const char *label, const char *text) {
  print_text(a, arena_printf(a, "%s  %-9s  ", clock_text(a, out->at_ms ? out->at_ms : clock_wall_ms()), label), text);
}

void output_paragraph(const char *clock, const char *text) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  print_text(a, arena_printf(a, "%-10s", clock), text);
}

static void print_json(struct arena *a, const struct output *out, const char *event, const bson_t *fields,
                       const char *text) {
  bson_t *doc = ARENA_BCON(a, "at", BCON_INT64(out->at_ms ? out->at_ms : clock_wall_ms()), "event", BCON_UTF8(event));
  if (out->at_ms) BSON_APPEND_INT64(doc, "reportedAt", clock_wall_ms());
  if (fields) (void)bson_concat(doc, fields);
  BSON_APPEND_UTF8(doc, "text", text);
  output_json(doc);
}

void output_event(const struct output *out, const char *event, const bson_t *fields, const char *format, ...) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  va_list arguments;
  va_start(arguments, format);
  const char *text = arena_vprintf(a, format, arguments);
  va_end(arguments);
  if (out->json)
    print_json(a, out, event, fields, text);
  else
    print_line(a, out, event, text);
}

void output_detail(const struct output *out, const char *text) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (!out->json) print_line(a, out, "", text);
}

void output_summary(const struct output *out, const bson_t *fields, const char *text) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (out->json)
    print_json(a, out, "summary", fields, text);
  else
    print_text(a, "", text);
}

bool output_is_closed(void) {
  return ferror(stdout) || poll(&(struct pollfd){.fd = STDOUT_FILENO}, 1, 0) > 0;
}
