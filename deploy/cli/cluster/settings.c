// The command line of `up`, the data folder, and what both have to say about the cluster's shape.
#include "deploy/cli/cluster/settings.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/net/server/advertised.h"
#include "common/tools/control/duration.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/port_change.h"
#include "deploy/cli/cluster/ports.h"
#include "deploy/cli/cluster/programs.h"
#include "deploy/cli/cluster/region_layout.h"
#include "deploy/cli/cluster/shape.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/locate.h"

int settings_ports(const struct settings *s) {
  return (s->shards + 1) * s->members + s->routers;
}

int settings_ports_below(const struct settings *s) {
  return s->routers ? s->routers - 1 : 0;
}

int settings_shard_port(const struct settings *s, int number) {
  int port = s->port + 1 + number * s->members;
  for (int i = 1; i <= number && i <= MAX_SHARDS; i++) port += s->skipped[i];
  return port;
}

bool settings_skip_ports(struct settings *s, int n, struct error *err) {
  char path[32], text[16];
  (void)snprintf(path, sizeof path, "sh%d.skip", s->shards + 1);
  s->skipped[s->shards + 1] = n;
  if (!n) (void)unlink(path);
  return !n || file_replace(path, text, (size_t)snprintf(text, sizeof text, "%d\n", n), true) ||
         error_set(err, ERR_OperationFailed, "Cannot write to %s: %s.", s->shown, strerror(errno));
}

// --- the folder ---

[[nodiscard]] static bool make_folder(struct arena *a, struct settings *s, struct error *err) {
  char path[PATH_MAX];
  if (s->temporary) {
    s->data = s->shown = folder_temporary(a, err);
    return s->data != NULL;
  }
  if (!folder_make(s->shown) || !realpath(s->shown, path))
    return error_set(err, ERR_InvalidPath, "Cannot create the directory %s: %s. Choose another one with --data DIR.",
                     s->shown, strerror(errno));
  if (access(path, W_OK) != 0)
    return error_set(
        err, ERR_InvalidPath,
        "Cannot write to %s as user %ld: %s. Change its owner, or choose another directory with --data DIR.", s->shown,
        (long)geteuid(), strerror(errno));
  s->data = arena_strdup(a, path);
  return true;
}

[[nodiscard]] static bool take_folder(struct arena *a, struct settings *s, struct error *err) {
  s->lock = folder_lock(s->data);
  if (s->lock >= 0) return true;
  return error_set(err, ERR_LockBusy,
                   "A cluster is already running in %s (pid %ld). Choose another directory with --data DIR and other "
                   "ports with --port N, or stop it:\n  %s",
                   s->shown, folder_launcher(a, s->data), s->down_hint);
}

// Compares --members with the `kept` members of each replica set, and sets s->growth.
[[nodiscard]] static bool check_members(struct arena *a, const struct options *o, struct settings *s, int kept,
                                        struct error *err) {
  bool growing = growth_read(a, s->data, &s->growth);
  s->resumes = growing || port_change_is_pending(a, s);
  if (growing) kept = s->growth.to;
  if (!options_has(o, "members")) s->members = kept;
  if (s->members == kept) return true;
  // Release 0.4.0 began a growth without a check, so its user may be trying to get the former cluster back.
  if (s->resumes && !s->growth.checked && s->members < kept) {
    (void)fprintf(stderr,
                  "Warning: --members %d is ignored, because the cluster in %s has begun to grow to %d members.\n",
                  s->members, s->shown, kept);
    s->members = kept;
    return true;
  }
  if (growing)
    return error_set(err, ERR_BadValue,
                     "The cluster in %s was interrupted while it grew. Start it with --members %d to complete that.",
                     s->shown, kept);
  if (s->members < kept)
    return error_set(err, ERR_BadValue,
                     "The cluster in %s has %d members in each replica set, and --members cannot reduce them. Omit the "
                     "option, or choose another directory with --data DIR.",
                     s->shown, kept);
  s->growth = (struct growth){.from = kept, .to = s->members, .checked = true};
  s->needs_check = !s->inferred;
  return growth_check(a, s->data, settings_shape(s), &s->growth, err);
}

// Checks that the folder's cluster is of the requested kind, and adopts the name of a plain set.
[[nodiscard]] static bool check_kind(const struct options *o, struct settings *s, const char *kept_set,
                                     struct error *err) {
  if (!kept_set != !s->plain_set)
    return error_set(err, ERR_BadValue,
                     "%s contains %s, which cannot start with --shards %d. Omit the option, or choose another "
                     "directory with --data DIR.",
                     s->shown, kept_set ? "a plain replica set" : "a sharded cluster", s->shards);
  if (kept_set && options_has(o, "replSet") && strcmp(kept_set, s->plain_set) != 0)
    return error_set(err, ERR_BadValue,
                     "%s contains the replica set %s, and --replSet cannot rename it. Omit the option, or choose "
                     "another directory with --data DIR.",
                     s->shown, kept_set);
  s->plain_set = kept_set;
  return true;
}

// Completes the settings from the folder's cluster, and sets s->former.
[[nodiscard]] static bool check_shape(struct arena *a, const struct options *o, struct settings *s, struct error *err) {
  struct cluster_shape kept;
  if (!shape_read(a, s->data, &kept)) {
    s->inferred = shape_infer(a, s->data, &kept);
    s->first = !s->inferred;
    if (s->first) return true;
    // The directory of a set's last member may be lost too.
    if (!kept.plain_set && kept.members > 1 && options_has(o, "members") && s->members > kept.members)
      kept.members = s->members;
  }
  if (!check_kind(o, s, kept.plain_set, err)) return false;
  s->former = kept;
  for (int i = 1; i <= MAX_SHARDS; i++) {
    const char *skipped = file_text(a, arena_printf(a, "%s/sh%d.skip", s->data, i));
    s->skipped[i] = skipped ? (uint16_t)strtol(skipped, NULL, 10) : 0;
  }
  // What was not asked for is as it was.
  if (!options_has(o, "port") && kept.port) s->port = kept.port;
  if (!options_has(o, "routers") && kept.routers) s->routers = kept.routers;
  if (options_has(o, "shards") && s->shards < kept.shards)
    (void)fprintf(stderr,
                  "Warning: --shards %d is ignored, because %s has the shards sh1 to sh%d. The command remove-shard "
                  "removes one.\n",
                  s->shards, s->shown, kept.shards);
  if (s->shards < kept.shards || (!options_has(o, "shards") && !s->inferred && kept.shards)) s->shards = kept.shards;
  return check_members(a, o, s, kept.members, err);
}

bool settings_keep_shape(const struct settings *s, struct error *err) {
  struct cluster_shape shape = settings_shape(s);
  return shape_write(&shape, !s->temporary) ||
         error_set(err, ERR_OperationFailed, "Cannot write to %s: %s.", s->shown, strerror(errno));
}

// Takes one range for each run of shards without skipped ports.
[[nodiscard]] static bool take_ports_at(const struct settings *s, int port, struct error *err) {
  int first = port - settings_ports_below(s), n = settings_ports(s) - s->shards * s->members;
  for (int i = 1; i <= s->shards; i++, n += s->members) {
    if (!s->skipped[i]) continue;
    if (!ports_take(first, n, err)) return false;
    first += n + s->skipped[i];
    n = 0;
  }
  return ports_take(first, n, err);
}

[[nodiscard]] static bool take_ports(struct settings *s, struct error *err) {
  int below = settings_ports_below(s), former_port = s->former.port;
  struct error taken;
  if (!s->port && former_port > below && take_ports_at(s, former_port, &taken)) {
    s->port = former_port;
    return true;
  }
  if (s->port && s->port <= below)
    return error_set(err, ERR_BadValue, "--port %d is too low: further routers use the ports below it.", s->port);
  if (s->port) return take_ports_at(s, s->port, err);
  int n = settings_ports(s);
  for (int i = 1; i <= s->shards; i++) n += s->skipped[i];
  int lowest = ports_find(n);
  s->port = lowest + below;
  return lowest || error_set(err, ERR_SocketException, "There is no range of %d free ports.", n);
}

// The hints must work in any directory, except that make runs in the checkout.
static void set_hints(struct arena *a, const struct options *o, struct settings *s) {
  bool make = options_has(o, "as-make");
  const char *which = arena_printf(a, make ? " DATA=%s" : " --data %s", user_shell_word(a, make ? s->shown : s->data));
  if (make && !strcmp(s->shown, "data")) which = "";
  s->down_hint = arena_printf(a, make ? "make stop%s" : "shardlet down%s", which);
  s->revive_hint = arena_printf(a, make ? "make revive%s" : "shardlet revive%s", which);
}

// Lets commands from this directory find the cluster, and names it in the commands that the launcher and its daemons print.
static void name_cluster(struct arena *a, const struct options *o, struct settings *s) {
  char here[PATH_MAX];
  const char *file = arena_printf(a, "%s/" ORIGIN_FILE, s->data);
  const char *place = arena_printf(a, "--data %s", user_shell_word(a, s->data));
  if (!getcwd(here, sizeof here) || !file_replace(file, here, strlen(here), false)) (void)unlink(file);
  user_commands_name_launcher(a, s->data, s->port);
  if (!user_is_plain_word(s->data) && !options_has(o, "as-make")) // This hint also stands between quotes.
    s->revive_hint = arena_printf(a, "shardlet revive --port %d", s->port);
  if (s->temporary)
    place = arena_printf(a, "--temporary --shards %d --members %d%s%s", s->shards, s->members,
                         s->routers > 1 ? arena_printf(a, " --routers %d", s->routers) : "",
                         s->regions ? arena_printf(a, " --regions %s", s->regions) : "");
  (void)setenv(UP_COMMAND_VARIABLE, arena_printf(a, "shardlet up %s --port %d", place, s->port), 1);
}

bool settings_failover_time(const struct options *o, int64_t *ms, struct error *err) {
  enum { MIN_MS = 1000, MAX_MS = 600000 };
  const char *text = options_string(o, "failoverTime", "0");
  return (duration_parse(text, ms, err) && (!*ms || (*ms >= MIN_MS && *ms <= MAX_MS))) ||
         error_set(err, ERR_BadValue, "--failoverTime must be a time from 1s to 10m, such as 10s, and not '%s'.", text);
}

[[nodiscard]] static bool read_advertised_host(struct arena *a, const struct options *o, struct settings *s,
                                               struct error *err) {
  const char *given = options_string(o, "advertise", NULL);
  if (!given) return true;
  if (!s->plain_set && !options_has(o, "replSet"))
    return error_set(err, ERR_BadValue,
                     "--advertise (SHARDLET_ADVERTISE) needs a replica set (--shards 0). A router reports no address, "
                     "so clients can use any name that reaches it.");
  char *host = arena_printf(a, strchr(given, ':') && *given != '[' ? "[%s]" : "%s", given);
  if (!advertised_host_is_valid(host) || !strcmp(host, "0.0.0.0") || !strcmp(host, "[::]"))
    return error_set(err, ERR_BadValue,
                     "--advertise (SHARDLET_ADVERTISE) takes the host name or IP address to which clients connect, "
                     "without a port, and not '%s'.",
                     given);
  for (char *c = host; *c; c++) *c = (char)tolower((unsigned char)*c); // Drivers compare addresses in lower case.
  if (!options_has(o, "bind") && strcmp(host, "127.0.0.1") != 0 && strcmp(host, "localhost") != 0)
    (void)fprintf(
        stderr, "Warning: Drivers will connect to %s, but the cluster listens only on 127.0.0.1. Add --bind.\n", host);
  s->advertise = host;
  return true;
}

bool settings_read(struct arena *a, struct options *o, struct settings *s, struct error *err) {
  bool plain = topology_is_plain(o);
  *s = (struct settings){.shown = options_string(o, "data", DEFAULT_FOLDER),
                         .bind = options_string(o, "bind", "127.0.0.1"),
                         .port = (int)options_int(o, "port", DEFAULT_PORT),
                         .router_port = (int)options_int(o, "routerPort", 0),
                         .shards = (int)options_int(o, "shards", 2),
                         .members = (int)options_int(o, "members", plain || options_has(o, "chaos") ? 3 : 1),
                         .routers = (int)options_int(o, "routers", plain ? 0 : 1),
                         .plain_set = plain ? options_string(o, "replSet", DEFAULT_SET_NAME) : NULL,
                         .chunk_mb = (int)options_int(o, "chunkSize", 0),
                         .oplog_mb = (int)options_int(o, "oplogSize", 0),
                         .max_connections = (int)options_int(o, "maxConns", 0),
                         .realistic = options_has(o, "realistic") || options_has(o, "rollbacks"),
                         .rollbacks = options_has(o, "rollbacks"),
                         .noscripting = options_has(o, "noscripting"),
                         .with = options_int(o, "with", 0),
                         .temporary = options_has(o, "temporary"),
                         .detach = options_has(o, "detach"),
                         .restart = options_has(o, "restart"),
                         .json = options_has(o, "json"),
                         .demo = options_has(o, "demo"),
                         .view_forwarded = options_has(o, "liveViewForwarded"),
                         .lock = -1};
  if (s->temporary && options_has(o, "data"))
    return error_set(err, ERR_BadValue, "--temporary cannot be combined with --data.");
  if (!settings_failover_time(o, &s->failover_ms, err) || !read_advertised_host(a, o, s, err)) return false;
  if (strcmp(options_string(o, "storageEngine", "wiredTiger"), "wiredTiger") != 0)
    return error_set(err, ERR_BadValue, "--storageEngine accepts only wiredTiger. Data is always stored in SQLite.");
  (void)unsetenv("SHARDLET_NOSCRIPTING"); // The daemons would obey it even after --noscripting=false.
  s->programs = programs_find(a, options_string(o, "programs", NULL));
  if (!s->programs)
    return error_set(err, ERR_NonExistentPath, "Cannot find mongos, configsvr and shardd in %s. Build them with make.",
                     options_string(o, "programs", "the directory of this program"));
  if (!server_parameters_read(a, o, s->programs, &s->parameters, err)) return false;
  if (!make_folder(a, s, err)) return false;
  set_hints(a, o, s);
  if (!take_folder(a, s, err) || !check_shape(a, o, s, err) || !region_layout_read(a, o, s, err) || !take_ports(s, err))
    return false;
  name_cluster(a, o, s);
  // The daemons have an option of the same name, which would make the security options demand a key file.
  if (options_has(o, "replSet")) options_set(o, "replSet", "");
  if (!programs_link(a, &s->programs, s->data, err) || !access_read(a, o, s->data, &s->access, err)) return false;
  s->moves = !s->first && (s->port != s->former.port || s->growth.to || s->resumes);
  bool changes = s->moves || s->shards > s->former.shards || s->routers > s->former.routers;
  // An unfinished change is not checked, because any port must be able to complete or undo it.
  s->needs_check |= changes && !s->first && !s->inferred && !s->resumes;
  return true;
}
