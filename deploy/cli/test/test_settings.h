// Validates the sharding and report options, before any daemon starts. All errors are BadValue and name the place.
#ifndef SHARDLET_LAUNCHER_TEST_SETTINGS_H
#define SHARDLET_LAUNCHER_TEST_SETTINGS_H

#include "common/base/map.h"
#include "common/workload/test_run.h"
#include "deploy/cli/test/baseline.h"

enum report_format { FORMAT_JSON, FORMAT_JUNIT, FORMAT_MARKDOWN, FORMAT_HTML, FORMAT_SARIF };

// Paths are absolute, because the launcher changes its working directory.
struct output_file {
  const char *path, *shown;
  enum report_format format;
};

struct report_settings {
  bool wanted; // whether any report option was given
  struct output_file *files;
  size_t n_files;
  struct output_file keys;         // for --saveKeys; path is NULL without that option
  struct output_file new_baseline; // the same for --saveBaseline
  const char *const *fail_on;      // kinds of findings; ends with NULL
  const struct baseline *baseline; // NULL without --baseline
  int exit_code;                   // of the command of `shardlet test`
  const char *repetition;          // lines that say how to repeat that run, for the terminal; may be NULL
};

// Reads an option that names a file, and checks that the file can be written.
[[nodiscard]] bool output_file_read(struct arena *a, const struct setting *s, struct output_file *file,
                                    struct error *err);
// Checks that each --report names a JSON, Markdown or HTML file, or JUnit XML if the command has that format.
[[nodiscard]] bool report_check_extensions(const struct command_line *line, bool has_junit, struct error *err);
[[nodiscard]] bool report_settings_read(const struct command_line *line, struct report_settings *s, struct error *err);
bool report_settings_fails_on(const struct report_settings *s, const char *kind);

// Returns true if an option needs recorded operations.
bool options_imply_recording(const struct command_line *line);
// Builds the shardletConfigure command. Sets *command to NULL if no option asks for one. Sets the default
// seed in `line`. Chaos spares the operations of the baseline, which may be NULL.
[[nodiscard]] bool configure_command_read(struct command_line *line, const struct baseline *baseline,
                                          const bson_t **command, struct error *err);
// Returns true if such a command turns on this kind of chaos. `command` may be NULL.
bool configure_command_injects(struct arena *a, const bson_t *command, const char *kind);
// Returns a copy of such a command with another baseline and survey.
const bson_t *configure_command_with(struct arena *a, const bson_t *command, const struct baseline *baseline,
                                     enum survey survey);

#endif
