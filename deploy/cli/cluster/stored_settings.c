#include "deploy/cli/cluster/stored_settings.h"

#include <string.h>
#include <unistd.h>

#include "deploy/cli/cluster/access.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/shape.h"
#include "deploy/cli/text.h"

// The options that open a cluster to others, such as --bind, must be repeated at every start.
static const char *const kept_options[] = {"realistic",   "rollbacks", "failoverTime", "oplogSize", "maxConns",
                                           "noscripting", NULL};
// These parameters give up safety for one run.
static const char *const transient_parameters[] = {"syncFiles=", "skipShardingConfigurationChecks=", NULL};

// An explicit option also replaces the stored settings that would take precedence over it. Whoever repeats the TLS
// options without an exception expects that exception to end.
static const struct {
  const char *option, *prefix;
} replacements[] = {{"realistic", "rollbacks"},  {"realistic", "realisticFailures="},
                    {"rollbacks", "rollbacks="}, {"failoverTime", "failoverTimeMillis="},
                    {"tlsMode", "tlsAllow"},     {"tlsCAFile", "tlsUseSystemCA="}};

struct restoration {
  struct command_line *line;
  size_t n_given; // the number of settings that come from the user
  struct buf shown;
};

static bool starts_with(const char *text, const char *prefix) {
  return !strncmp(text, prefix, strlen(prefix));
}

static void restore(struct restoration *r, const char *name, const char *text) {
  const char *subject = !strcmp(name, "setParameter") ? text : name;
  for (size_t i = 0; i < sizeof replacements / sizeof *replacements; i++) {
    const struct setting *s = command_line_next(r->line, replacements[i].option, NULL);
    if (s && s < r->line->settings + r->n_given && starts_with(subject, replacements[i].prefix)) return;
  }
  if (!command_line_default(r->line, name, text)) return;
  buf_printf(&r->shown, " --%s", name);
  if (strstr(name, "Password"))
    buf_printf(&r->shown, " xxx");
  else if (strcmp(text, "true") != 0)
    buf_printf(&r->shown, " %s", text);
}

// A directory of a release before 0.12 has its settings only in the daemons' last command lines.
static void restore_from_command(struct restoration *r, const char *folder) {
  struct arena *a = r->line->arena;
  struct cluster_shape shape;
  if (!shape_read(a, folder, &shape)) return;
  const char *name = arena_printf(a, "%s%s", shape.plain_set ? shape.plain_set : "cfg", shape.members > 1 ? "-1" : "");
  const char *faults = command_text_after(a, folder, name, "'enableTestCommands=");
  const char *log_size = command_text_after(a, folder, name, "'--oplogSize' '");
  if (command_text_after(a, folder, name, "'realisticFailures=true'")) restore(r, "realistic", "true");
  if (command_text_after(a, folder, name, "'rollbacks=true'")) restore(r, "rollbacks", "true");
  if (log_size) restore(r, "oplogSize", log_size);
  if (faults) restore(r, "setParameter", arena_printf(a, "enableTestCommands=%s", faults));
}

[[nodiscard]] static bool restore_options(struct restoration *r, const char *folder, struct error *err) {
  static const struct option_group *const groups[] = {&config_group, &cluster_group, NULL};
  struct arena *a = r->line->arena;
  char *path = arena_printf(a, "%s/" STORED_SETTINGS_FILE, folder);
  char *words[] = {arena_strdup(a, "up"), arena_strdup(a, "--config"), path, NULL};
  struct command_line stored;
  if (access(path, F_OK) != 0) {
    restore_from_command(r, folder);
    return true;
  }
  if (!command_line_read(a, groups, 3, words, &stored, err))
    return error_prefix(err, "Cannot restore the settings, which --forgetSettings would replace");
  for (size_t i = 0; i < stored.n_settings; i++)
    if (stored.settings[i].source == FROM_FILE) restore(r, stored.settings[i].name, stored.settings[i].text);
  return true;
}

static bool trusts_system(const struct options *o) {
  size_t n;
  const char *const *parameters = options_list(o, "setParameter", &n);
  while (n--)
    if (!strcmp(parameters[n], "tlsUseSystemCA=true") || !strcmp(parameters[n], "tlsUseSystemCA=1")) return true;
  return false;
}

[[nodiscard]] static bool restore_tls(struct restoration *r, const char *folder, bool forgets, struct error *err) {
  struct arena *a = r->line->arena;
  const char *mode = options_string(r->line->options, "tlsMode", NULL);
  if ((mode && (forgets || !strcmp(mode, "disabled"))) ||
      access(arena_printf(a, "%s/" SECURITY_FILE, folder), F_OK) != 0)
    return true;
  const struct options *saved = access_saved_options(a, folder, err);
  if (!saved) return false;
  if (!strcmp(options_string(saved, "tlsMode", "disabled"), "disabled")) return true;
  if (forgets)
    return error_set(err, ERR_BadValue,
                     "The cluster in %s has used TLS. Give its TLS options again, or pass --tlsMode disabled once.",
                     folder);
  for (const struct option *x = security_options; x->name; x++)
    if (starts_with(x->name, "tls") && options_has(saved, x->name) &&
        !(trusts_system(r->line->options) && !strcmp(x->name, "tlsCAFile")))
      restore(r, x->name, options_string(saved, x->name, ""));
  return true;
}

bool stored_settings_restore(struct command_line *line, const char *folder, struct error *err) {
  if (!folder || folder_in_use(folder)) return true; // The launcher reports that it cannot take the directory.
  struct restoration r = {.line = line, .n_given = line->n_settings};
  bool forgets = options_has(line->options, "forgetSettings");
  bool ok = (forgets || restore_options(&r, folder, err)) && restore_tls(&r, folder, forgets, err);
  if (ok && r.shown.len) {
    bool owns_output = !strcmp(line->arguments[0], "up") && !options_has(line->options, "json");
    FILE *out = owns_output ? stdout : stderr;
    (void)fprintf(out, "Using the stored settings:%s\n", text_plain(line->arena, buf_str(&r.shown)));
    (void)fflush(out); // The caller may fork.
  }
  buf_free(&r.shown);
  return ok;
}

bool stored_settings_write(struct arena *a, const struct options *o, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t n;
  const char *const *parameters = options_list(o, "setParameter", &n), *heading = "setParameter:\n";
  for (const char *const *name = kept_options; *name; name++)
    if (options_has(o, *name)) yaml_line_append(&text, arena_printf(a, "%s:", *name), options_string(o, *name, ""));
  for (size_t i = 0; i < n; i++) {
    const char *const *transient = transient_parameters;
    while (*transient && !starts_with(parameters[i], *transient)) transient++;
    if (*transient) continue;
    yaml_line_append(&text, arena_printf(a, "%s-", heading), parameters[i]);
    heading = "";
  }
  return settings_file_update(a, STORED_SETTINGS_FILE, &text, err);
}
