#include "deploy/cli/test/methods.h"

#include "deploy/cli/cluster/shape.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/outage/run.h"

bool methods_fail_operations(const struct options *o) {
  return options_has(o, "errors") || options_has(o, "outage");
}

// Fails if one of the options is in force. `reason` follows the option's place in the message.
[[nodiscard]] static bool reject_options(const struct command_line *line, const char *const *names, const char *reason,
                                         struct error *err) {
  for (; *names; names++) {
    const struct setting *s = command_line_next(line, *names, NULL);
    if (s && options_has(line->options, *names)) return error_set(err, ERR_BadValue, "%s %s", s->place, reason);
  }
  return true;
}

[[nodiscard]] static bool check_combination(const struct command_line *line, struct error *err) {
  static const char *const of_outage[] = {"check", "recoveryTime", NULL};
  static const char *const chaos[] = {"chaos", NULL};
  static const char *const other_methods[] = {"chaos", "errors", NULL};
  static const char *const of_report[] = {"json",     "report",       "failOn",    "baseline",
                                          "saveKeys", "saveBaseline", "testFiles", NULL};
  if (options_has(line->options, "outage"))
    return reject_options(line, other_methods, "cannot be combined with --outage. Use a separate run for each.", err) &&
           reject_options(line, of_report, "does not apply to --outage, which has a verdict instead of a report.",
                          err) &&
           outage_check_options(line, err);
  return reject_options(line, of_outage, "needs --outage.", err) &&
         (!options_has(line->options, "errors") ||
          reject_options(line, chaos, "cannot be combined with --errors. Use a separate run for each.", err));
}

static bool has_stored_cluster(const struct command_line *line) {
  const char *folder = options_string(line->options, "data", NULL);
  struct cluster_shape kept;
  return folder && (shape_read(line->arena, folder, &kept) || shape_infer(line->arena, folder, &kept));
}

bool methods_select(struct command_line *line, struct error *err) {
  const struct options *o = line->options;
  if (!check_combination(line, err)) return false;
  if (!methods_fail_operations(o) || has_stored_cluster(line)) return true;
  if (!line->rules.n && !options_has(o, "shardAll") && !options_has(o, "routers"))
    command_line_default(line, "shards", "0");
  if (topology_is_plain(o)) command_line_default(line, "members", "1");
  return true;
}
