#include "deploy/cli/plan/command.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "deploy/cli/plan/analysis.h"
#include "deploy/cli/plan/formats.h"
#include "deploy/cli/plan/input/files.h"
#include "deploy/cli/plan/rehearsal/rehearsal.h"
#include "deploy/cli/plan/rehearsal/spool.h"
#include "deploy/cli/plan/saved_keys.h"
#include "deploy/cli/plan/script.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/text.h"

enum { DEFAULT_CHUNK_MB = 128, DEFAULT_TRY_MB = 128, MAX_GROWTH = 1000000 };

struct outputs {
  struct report_settings report;
  struct output_file script; // its path is NULL without --script
  bool as_json;
};

// --- options ---

[[nodiscard]] static bool read_shards(const char *text, struct plan_settings *s, struct error *err) {
  for (const char *at = text;; at++) {
    char *end;
    long n = strtol(at, &end, 10);
    at = end + strspn(end, " ");
    if (n < 2 || n > MAX_PLANNED_SHARDS || s->n_layouts == MAX_LAYOUTS || (*at && *at != ','))
      return error_set(err, ERR_BadValue, "--shards: '%s' must be up to %d numbers from 2 to %d, such as 2,4,8.", text,
                       MAX_LAYOUTS, MAX_PLANNED_SHARDS);
    s->shards[s->n_layouts++] = (size_t)n;
    if (!*at) return true;
  }
}

[[nodiscard]] static bool read_growth(const char *text, double *growth, struct error *err) {
  char *end;
  *growth = strtod(text, &end);
  return (!*end && *growth >= 1 && *growth <= MAX_GROWTH) ||
         error_set(err, ERR_BadValue, "--growth: '%s' must be a factor from 1 to 1000000, such as 2.5.", text);
}

[[nodiscard]] static bool read_settings(const struct command_line *line, struct plan_settings *s, struct error *err) {
  *s = (struct plan_settings){.chunk_bytes = (int64_t)options_int(line->options, "chunkSize", DEFAULT_CHUNK_MB) << 20,
                              .shows_values = options_has(line->options, "showValues"),
                              .has_given_shards = options_has(line->options, "shards"),
                              .requested = &line->rules};
  return read_shards(options_string(line->options, "shards", "4"), s, err) &&
         read_growth(options_string(line->options, "growth", "1"), &s->growth, err);
}

// Returns the values of an option as a list that ends with NULL.
static const char **read_paths(const struct command_line *line, const char *name, int *from_stdin) {
  const char **paths = arena_zalloc(line->arena, (line->n_settings + 1) * sizeof *paths);
  size_t n = 0;
  for (const struct setting *s = NULL; (s = command_line_next(line, name, s));) {
    paths[n++] = s->text;
    *from_stdin += !strcmp(s->text, "-");
  }
  return paths_expand(line->arena, paths);
}

[[nodiscard]] static bool read_outputs(const struct command_line *line, struct outputs *outputs, struct error *err) {
  *outputs = (struct outputs){.as_json = options_has(line->options, "json")};
  if (!report_check_extensions(line, false, err)) return false;
  for (const struct setting *s = NULL; (s = command_line_next(line, "script", s));) {
    if (!output_file_read(line->arena, s, &outputs->script, err)) return false;
  }
  return report_settings_read(line, &outputs->report, err) && publish_check(line->arena, &outputs->report, err);
}

// An output that does not exist yet can be compared only by its absolute path. A device can take several outputs.
static bool is_same_file(const char *path, const struct output_file *output) {
  struct stat a, b;
  if (!path || !output->path) return false;
  if (stat(path, &a) != 0) return !strcmp(path, output->path);
  return stat(output->path, &b) == 0 && S_ISREG(a.st_mode) && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static bool is_report(const char *path, const struct report_settings *report) {
  for (size_t i = 0; i < report->n_files; i++) {
    if (is_same_file(path, &report->files[i])) return true;
  }
  return false;
}

[[nodiscard]] static bool check_outputs_differ(const struct outputs *outputs, struct error *err) {
  const struct output_file *script = &outputs->script, *keys = &outputs->report.keys;
  if (is_report(script->path, &outputs->report) || is_same_file(script->path, keys))
    return error_set(err, ERR_BadValue, "--script: %s is also another output. Choose another file.", script->shown);
  return !is_report(keys->path, &outputs->report) ||
         error_set(err, ERR_BadValue, "--saveKeys: %s is also another output. Choose another file.", keys->shown);
}

// An export and a report can both end with .json.
[[nodiscard]] static bool check_inputs_survive(const char *const *paths, const struct outputs *outputs,
                                               struct error *err) {
  for (; *paths; paths++) {
    if (is_same_file(*paths, &outputs->script))
      return error_set(err, ERR_BadValue, "--script: %s is also an input. Choose another file.", *paths);
    if (is_report(*paths, &outputs->report))
      return error_set(err, ERR_BadValue, "--report: %s is also an input. Choose another file.", *paths);
  }
  return true;
}

// --- output ---

struct full_report {
  const struct plan *plan;
  enum report_format format;
};

static void print_report(const void *report, FILE *file) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const struct full_report *r = report;
  switch (r->format) {
  case FORMAT_JSON: plan_format_json(r->plan, &text, file); break;
  case FORMAT_HTML: plan_format_html(r->plan, &text, file); break;
  default: plan_format_markdown(r->plan, &text, file);
  }
  move_to_file(&text, file);
}

[[nodiscard]] static bool write_report(const struct plan *p, const struct output_file *file, struct error *err) {
  return publish_stream(p->arena, file, print_report, &(struct full_report){p, file->format}, err);
}

[[nodiscard]] static bool write_script(const struct plan *p, const struct output_file *file, struct buf *said,
                                       struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t changed = plan_format_script(p, &text);
  const char *name = text_plain(p->arena, file->shown);
  if (!publish_file(p->arena, file, &text, err)) return false;
  if (changed)
    buf_printf(said, "The commands for %s were written to %s. Review them, and run them with mongosh.\n",
               text_count(p->arena, (int64_t)changed, "collection"), name);
  else
    buf_printf(said, "%s has no commands, because no collection gets a new key.\n", name);
  return true;
}

// Writes every file that can be written, and appends a sentence about each to `said`. Returns the exit code.
static int write_files(const struct plan *p, const struct outputs *outputs, struct buf *said) {
  const struct report_settings *report = &outputs->report;
  struct error err;
  int code = 0;
  for (size_t i = 0; i < report->n_files; i++) {
    if (write_report(p, &report->files[i], &err))
      buf_printf(said, "The report was written to %s.\n", text_plain(p->arena, report->files[i].shown));
    else
      code = print_error(&err);
  }
  if (outputs->script.path && !write_script(p, &outputs->script, said, &err)) code = print_error(&err);
  if (report->keys.path && !saved_keys_write(p, &report->keys, &err)) return print_error(&err);
  saved_keys_announce(p, &report->keys, said);
  return code;
}

static int flush_output(void) {
  struct error err;
  if (fflush(stdout) == 0 && !ferror(stdout)) return 0;
  (void)error_set(&err, ERR_OperationFailed, "Cannot write the report to standard output: %s.", strerror(errno));
  return print_error(&err);
}

static int first_failure(int code, int next) {
  return code ? code : next;
}

// The user can read the plan during the rehearsal. The files are written even if the rehearsal fails.
static int conclude(struct plan *p, const struct outputs *outputs) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct rehearsal rehearsal = {0};
  int code = 0;
  if (!outputs->as_json) plan_format_terminal(p, &text);
  if (p->spool) {
    move_to_file(&text, stdout);
    code = flush_output();
    if (!code) code = rehearsal_run(p, &rehearsal);
    rehearsal_format_terminal(p, &text);
  }
  if (!outputs->as_json) plan_format_summary(p, &text);
  code = first_failure(code, write_files(p, outputs, &text));
  if (outputs->as_json)
    print_report(&(struct full_report){p, FORMAT_JSON}, stdout);
  else
    move_to_file(&text, stdout);
  code = first_failure(code, flush_output());
  rehearsal_end(&rehearsal, p->rehearsal && !outputs->as_json && isatty(STDOUT_FILENO));
  return code;
}

[[nodiscard]] static bool check_inputs(const char *const *dumps, const char *const *queries, int from_stdin,
                                       struct error *err) {
  if (!*dumps && !*queries)
    return error_set(err, ERR_BadValue, "shardlet plan needs --dump, --queries or both. See 'shardlet plan --help'.");
  if (from_stdin > 1) return error_set(err, ERR_BadValue, "Only one input can come from standard input.");
  return !from_stdin || !isatty(STDIN_FILENO) ||
         error_set(err, ERR_BadValue,
                   "Standard input is a terminal. Pipe the input, as in: mongodump --archive | shardlet plan --dump -");
}

[[nodiscard]] static bool prepare_rehearsal(const struct command_line *line, struct plan *p, struct error *err) {
  if (!options_has(line->options, "try"))
    return !options_has(line->options, "trySize") || error_set(err, ERR_BadValue, "--trySize needs --try.");
  if (!options_has(line->options, "dump"))
    return error_set(err, ERR_BadValue, "--try needs --dump, because it loads the documents into a cluster.");
  p->spool = spool_new(p->arena, (int64_t)options_int(line->options, "trySize", DEFAULT_TRY_MB) << 20, err);
  return p->spool != NULL;
}

int command_plan(const char *name, struct command_line *line) {
  struct plan p = {.arena = line->arena};
  struct outputs outputs;
  struct error err;
  int from_stdin = 0;
  const char **dumps = read_paths(line, "dump", &from_stdin), **queries = read_paths(line, "queries", &from_stdin);
  const char *configs[] = {options_string(line->options, "config", NULL), NULL};
  if (!check_inputs(dumps, queries, from_stdin, &err) || !read_settings(line, &p.settings, &err) ||
      !read_outputs(line, &outputs, &err) || !check_outputs_differ(&outputs, &err) ||
      !check_inputs_survive(configs, &outputs, &err) || !check_inputs_survive(dumps, &outputs, &err) ||
      !check_inputs_survive(queries, &outputs, &err) || !prepare_rehearsal(line, &p, &err) ||
      !plan_analyze(&p, dumps, queries, &err))
    return print_error(&err);
  return conclude(&p, &outputs);
}
