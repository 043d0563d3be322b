#include "deploy/cli/test/publish.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/keys_file.h"
#include "deploy/cli/text.h"

static void (*const formatters[])(const struct report *r, struct buf *out) = {[FORMAT_JSON] = format_json,
                                                                              [FORMAT_JUNIT] = format_junit,
                                                                              [FORMAT_MARKDOWN] = format_markdown,
                                                                              [FORMAT_HTML] = format_html,
                                                                              [FORMAT_SARIF] = format_sarif};

static bool write_whole(const char *path, const char *mode, print_fn print, const void *ctx) {
  FILE *out = fopen(path, mode);
  if (!out) return false;
  print(ctx, out);
  bool written = !ferror(out);
  return fclose(out) == 0 && written;
}

// Replaces an existing file by renaming, so that a full disk cannot destroy a baseline or a configuration. A link, a
// device or a file that is mounted into a container is written in place.
bool publish_stream(struct arena *a, const struct output_file *file, print_fn print, const void *ctx,
                    struct error *err) {
  struct stat about;
  bool done = false, in_place = true;
  if (lstat(file->path, &about) == 0 && S_ISREG(about.st_mode)) {
    const char *temporary = arena_printf(a, "%s.%ld.tmp", file->path, (long)getpid());
    done = write_whole(temporary, "wxe", print, ctx) && chmod(temporary, about.st_mode & ACCESSPERMS) == 0 &&
           rename(temporary, file->path) == 0;
    int cause = errno;
    in_place = !done && cause != ENOSPC && cause != EDQUOT && cause != EFBIG;
    if (!done) (void)unlink(temporary);
    errno = cause;
  }
  if (in_place) done = write_whole(file->path, "we", print, ctx);
  return done || error_set(err, ERR_OperationFailed, "Cannot write %s: %s.", file->shown, strerror(errno));
}

static void print_buffer(const void *buffer, FILE *out) {
  const struct buf *text = buffer;
  (void)fwrite(buf_str(text), 1, text->len, out);
}

bool publish_file(struct arena *a, const struct output_file *file, const struct buf *text, struct error *err) {
  return publish_stream(a, file, print_buffer, text, err);
}

bool publish_check(struct arena *a, const struct report_settings *s, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf unused = {0};
  return !s->keys.path || keys_file_format(a, &s->keys, NULL, 0, &unused, err);
}

// Writes every file that can be written, and prints the errors.
static bool write_files(const struct report *r, bool announce) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const struct report_settings *s = r->settings;
  struct arena *a = r->arena;
  struct error err;
  bool all = true;
  const char *names = "";
  for (size_t i = 0; i < s->n_files; i++, buf_clear(&text)) {
    formatters[s->files[i].format](r, &text);
    bool written = publish_file(a, &s->files[i], &text, &err);
    if (!written) (void)print_error(&err);
    if (written) names = arena_printf(a, "%s%s%s", names, *names ? ", " : "", s->files[i].shown);
    all &= written;
  }
  if (*names && announce) (void)printf("The report was written to %s.\n", text_plain(a, names));
  if (!s->keys.path) return all;
  if (!keys_file_format(a, &s->keys, r->collections, r->n_collections, &text, &err) ||
      !publish_file(a, &s->keys, &text, &err)) {
    (void)print_error(&err);
    return false;
  }
  if (announce) (void)printf("The shard keys were written to %s.\n", text_plain(a, s->keys.shown));
  return all;
}

int publish_report(struct arena *a, const bson_t *reply, const struct report_settings *s,
                   enum report_printing printing) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct report r;
  report_read(a, reply, s, &r);
  bool as_error = printing == PRINT_FAILURE && report_fails(&r);
  if (printing == PRINT_TEXT || as_error) format_terminal(&r, &text);
  if (printing == PRINT_JSON) format_json(&r, &text);
  (void)fputs(buf_str(&text), as_error ? stderr : stdout);
  (void)fflush(stdout);
  bool written = write_files(&r, printing == PRINT_TEXT);
  const char *in_actions = getenv("GITHUB_ACTIONS");
  buf_clear(&text);
  if (in_actions && !strcmp(in_actions, "true") && printing != PRINT_FAILURE) format_annotations(&r, &text);
  // A script that looks only at the findings in the JSON would not learn why the check has failed.
  if (printing == PRINT_JSON && report_fails_for_records(&r)) buf_printf(&text, "%s\n", text_plain(a, r.missing));
  if (printing == PRINT_JSON) format_failure(&r, &text);
  if (printing != PRINT_FAILURE) buf_printf(&text, "%s", report_repetition(&r));
  (void)fputs(buf_str(&text), printing == PRINT_TEXT ? stdout : stderr);
  (void)fflush(stdout);
  return !written || report_fails(&r);
}

void publish_causes(struct arena *a, const bson_t *reply, const struct report_settings *s) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct report r;
  report_read(a, reply, s, &r);
  if (r.n_causes) format_failure(&r, &text);
  (void)fputs(buf_str(&text), stderr);
}
