#include "deploy/cli/locate.h"

#include <dirent.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/net/security/root_variables.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/access.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/shape.h"

// Has the form of ROUTERS_VARIABLE.
#define CONFIG_SERVERS_VARIABLE "SHARDLET_COMPOSE_CONFIG_SERVERS"
// The value of CLUSTER_VARIABLE for the cluster of a container without a launcher. A directory has an absolute path there.
#define CONTAINER_CLUSTER "container"

static struct {
  const char *folder; // NULL if no data directory is selected
  struct error err;   // the reason for that, which is NonExistentPath unless the user must choose
  bool is_direct;     // the command bypasses the launchers
} selected;

// --- clusters with a launcher ---

static bool has_port(struct arena *a, const char *folder, long port) {
  struct cluster_shape shape;
  return shape_read(a, folder, &shape) && port >= shape.port &&
         port < shape.port + (shape.plain_set ? shape.members : 1);
}

static bool is_from_here(struct arena *a, const char *folder) {
  char here[PATH_MAX];
  const char *origin = file_text(a, arena_printf(a, "%s/" ORIGIN_FILE, folder));
  return getcwd(here, sizeof here) && (!strcmp(here, folder) || (origin && !strcmp(here, origin)));
}

struct candidates {
  size_t n;
  const char *last, *options; // `options` has a line for each
};

static void add_candidate(struct arena *a, struct candidates *c, const char *folder) {
  c->options = arena_printf(a, "%s\n  --data %s", c->n++ ? c->options : "", user_shell_word(a, folder));
  c->last = folder;
}

// A launcher works in its data directory, so /proc shows where the clusters run.
static void find_running(struct arena *a, const struct options *o, struct candidates *all, struct candidates *own) {
  DIR *processes = opendir("/proc");
  if (!processes) return;
  for (struct dirent *e; (e = readdir(processes));) {
    long pid = strtol(e->d_name, NULL, 10);
    const char *folder = pid > 0 ? folder_of_launcher(a, pid) : NULL;
    if (!folder || (options_has(o, "port") && !has_port(a, folder, options_int(o, "port", 0)))) continue;
    add_candidate(a, all, folder);
    if (options_has(o, "port") || is_from_here(a, folder)) add_candidate(a, own, folder);
  }
  (void)closedir(processes);
}

[[nodiscard]] static bool explain_no_launcher(struct arena *a, struct error *err) {
  if (runs_in_pod())
    return error_set(err, ERR_NonExistentPath,
                     "This command needs the launcher of 'shardlet up', which this pod does not run. To stop the "
                     "cluster under Helm, run:\n  helm%s uninstall RELEASE",
                     kubectl_command(a) + strlen("kubectl"));
  return error_set(err, ERR_NonExistentPath,
                   "This command needs the launcher of 'shardlet up', which this container does not run. To stop the "
                   "cluster under Compose, run:\n  %s --profile sh3 down",
                   user_compose_command(a));
}

[[nodiscard]] static const char *find_folder(struct arena *a, const struct options *o, bool changes,
                                             struct error *err) {
  const char *of_test = getenv(CLUSTER_VARIABLE);
  bool by_port = options_has(o, "port");
  if (options_has(o, "data")) return options_string(o, "data", NULL);
  if (!by_port && of_test && *of_test) return of_test;
  if (!by_port && access(DEFAULT_FOLDER, F_OK) == 0) return DEFAULT_FOLDER;
  struct candidates all = {0}, own = {0};
  find_running(a, o, &all, &own);
  if (own.n == 1) return own.last;
  if (all.n == 1 && (!changes || runs_in_container())) return all.last;
  if (all.n == 1)
    (void)error_set(err, ERR_BadValue,
                    "No cluster was started from this directory. To select the one that runs, add:%s", all.options);
  else if (all.n)
    (void)error_set(err, ERR_BadValue, "%zu clusters are running. Select one with:%s", all.n, all.options);
  else if (by_port)
    (void)error_set(err, ERR_NonExistentPath, "No cluster runs on port %d.", (int)options_int(o, "port", 0));
  else if (runs_in_container())
    (void)explain_no_launcher(a, err);
  else
    (void)error_set(err, ERR_NonExistentPath, "No cluster runs here. Start one with 'shardlet up'.");
  return NULL;
}

const char *selected_folder(struct error *err) {
  if (!selected.folder) *err = selected.err;
  return selected.folder;
}

const char *running_cluster(struct error *err) {
  if (!selected_folder(err) || folder_in_use(selected.folder)) return selected.folder;
  return error_null(err, ERR_NonExistentPath, "No cluster runs in %s.%s", selected.folder,
                    strcmp(selected.folder, DEFAULT_FOLDER) ? "" : " Select another one with --data DIR or --port N.");
}

// --- clusters without a launcher ---

// A container's own router comes first. Its loopback address works even if the container is disconnected.
static const char *compose_uri(struct arena *a, bool with_config_servers) {
  const char *routers = getenv(ROUTERS_VARIABLE),
             *config = with_config_servers ? getenv(CONFIG_SERVERS_VARIABLE) : NULL, *hosts = "";
  char *rest;
  if (!routers || !*routers) return NULL;
  for (const char *id = strtok_r(arena_strdup(a, routers), ",", &rest); id; id = strtok_r(NULL, ",", &rest)) {
    const char *address = router_address(a, id);
    hosts = address == id ? arena_printf(a, "%s,%s", hosts, id) : arena_printf(a, "%s,%s", address, hosts);
  }
  return arena_printf(a, "mongodb://%s,%s/", hosts, config ? config : "");
}

// In the image, each daemon creates a file whose name ends with its port, or with its program if it has no --port.
static const char *container_uri(struct arena *a) {
  const char *prefix = getenv("SHARDLET_RUN_PREFIX"), *hosts = "";
  glob_t files;
  if (!prefix || glob(arena_printf(a, "%s*", prefix), 0, NULL, &files) != 0) return NULL;
  for (size_t i = 0; i < files.gl_pathc; i++) {
    const char *suffix = files.gl_pathv[i] + strnlen(files.gl_pathv[i], strlen(prefix));
    long port = !strcmp(suffix, "mongos") ? DEFAULT_PORT : strtol(suffix, NULL, 10);
    if (port > 0) hosts = arena_printf(a, "%s%s127.0.0.1:%ld", hosts, *hosts ? "," : "", port);
  }
  globfree(&files);
  return *hosts ? arena_printf(a, "mongodb://%s/", hosts) : NULL;
}

static bool selects_launcher(const struct options *o) {
  return options_has(o, "data") || options_has(o, "port");
}

static const char *direct_uri(const struct command_line *line, bool with_config_servers) {
  if (options_has(line->options, "uri")) return options_string(line->options, "uri", NULL);
  const char *uri = compose_uri(line->arena, with_config_servers);
  return uri ? uri : container_uri(line->arena);
}

// --- the selection ---

static bool is_uri(const char *cluster) {
  return strstr(cluster, "mongodb://") == cluster;
}

[[nodiscard]] static bool explain_unknown_folder(struct error *err) {
  return error_set(err, ERR_BadValue,
                   "This command needs the cluster's data directory, which the enclosing 'shardlet watch' does not "
                   "know. Add --data DIR.");
}

void locate_select(const struct command_line *line, bool changes) {
  struct arena *a = line->arena;
  const char *inherited = locate_is_implicit(line) ? getenv(CLUSTER_VARIABLE) : NULL;
  bool inherits_uri = inherited && is_uri(inherited),
       inherits_container = inherited && !strcmp(inherited, CONTAINER_CLUSTER) && direct_uri(line, false);
  if (inherits_uri) options_set(line->options, "uri", inherited);
  const char *uri = options_string(line->options, "uri", NULL);
  const char *folder = uri || inherits_container ? NULL : find_folder(a, line->options, changes, &selected.err);
  struct cluster_shape shape = {0};
  char absolute[PATH_MAX];
  // In the image, a launcher's killed daemon leaves a file that suggests a container without a launcher.
  bool has_launcher =
      folder ? shape_read(a, folder, &shape) || folder_in_use(folder) : selected.err.code == ERR_BadValue;
  selected.is_direct = uri || (!has_launcher && locate_is_implicit(line) && direct_uri(line, false));
  selected.folder = selected.is_direct ? NULL : folder;
  if (inherits_uri)
    (void)explain_unknown_folder(&selected.err);
  else if (selected.is_direct)
    (void)explain_no_launcher(a, &selected.err);
  if (selected.folder)
    user_commands_name_launcher(a, realpath(folder, absolute) ? absolute : folder, shape.port);
  else
    user_commands_name_uri(a, uri);
}

void locate_pass_to_game_day(const struct command_line *line) {
  char absolute[PATH_MAX];
  const char *cluster = options_string(line->options, "uri", CONTAINER_CLUSTER);
  if (selected.folder) cluster = realpath(selected.folder, absolute) ? absolute : selected.folder;
  (void)setenv(CLUSTER_VARIABLE, cluster, 1);
  (void)setenv(GAME_DAY_VARIABLE, "1", 1);
}

bool locate_default_for_up(const struct command_line *line, struct error *err) {
  const char *watched = getenv(GAME_DAY_VARIABLE) ? getenv(CLUSTER_VARIABLE) : NULL;
  if (!watched || options_has(line->options, "data") || options_has(line->options, "temporary")) return true;
  if (*watched != '/') return explain_unknown_folder(err);
  options_set(line->options, "data", watched);
  return true;
}

const char *locate_describe(const struct command_line *line) {
  struct uri uri;
  struct error ignored;
  if (selected.folder) return arena_printf(line->arena, "in %s", selected.folder);
  bool known = selected.is_direct && uri_parse(line->arena, direct_uri(line, false), &uri, &ignored);
  return arena_printf(line->arena, "at %s", known ? uri.hosts[0] : "an unknown address");
}

bool locate_bypasses_launcher(const struct command_line *line) {
  return selected.is_direct || options_has(line->options, "uri");
}

[[nodiscard]] static bool ask_launcher(const struct command_line *line, struct uri *uri, struct error *err) {
  struct arena *a = line->arena;
  const char *folder = running_cluster(err);
  const bson_t *reply;
  bson_t *request = doc_of_str(a, "do", "status");
  if (!folder || !launcher_request(a, folder, request, &reply, err)) return false;
  const char *text = doc_str(reply, "uri", "");
  if (!uri_parse(a, text, uri, err)) return false;
  if (uri->security->tls) {
    const struct options *saved = access_saved_options(a, folder, err);
    if (!saved || !uri_use_tls(a, saved, uri, err)) return false;
  }
  return !access_is_controlled(a, folder) || root_variables_read(a, &uri->user, &uri->password, err);
}

[[nodiscard]] static bool locate(const struct command_line *line, bool with_config_servers, struct uri *uri,
                                 struct error *err) {
  if (options_has(line->options, "uri") && selects_launcher(line->options))
    return error_set(err, ERR_BadValue, "--uri cannot be combined with --data or --port.");
  if (!locate_bypasses_launcher(line)) return ask_launcher(line, uri, err);
  if (!uri_parse(line->arena, direct_uri(line, with_config_servers), uri, err)) return false;
  // The Compose file and the Helm chart give each container the root user's credentials, which are only for its own cluster.
  bool is_own = getenv(ROUTERS_VARIABLE) && locate_is_implicit(line);
  return !is_own || root_variables_read(line->arena, &uri->user, &uri->password, err);
}

bool locate_routers(const struct command_line *line, struct uri *uri, struct error *err) {
  return locate(line, false, uri, err);
}

bool locate_controllers(const struct command_line *line, struct uri *uri, struct error *err) {
  return locate(line, true, uri, err);
}

bool locate_is_implicit(const struct command_line *line) {
  return !options_has(line->options, "uri") && !selects_launcher(line->options);
}

bool locate_config_servers(const struct command_line *line, struct uri *uri) {
  const char *hosts = getenv(CONFIG_SERVERS_VARIABLE);
  struct error ignored;
  return hosts && locate_is_implicit(line) &&
         uri_parse(line->arena, arena_printf(line->arena, "mongodb://%s/", hosts), uri, &ignored);
}
