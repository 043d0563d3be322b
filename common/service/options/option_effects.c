#include "common/service/options/option_effects.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/log_connections.h"
#include "common/base/log_levels.h"
#include "common/base/memory.h"
#include "common/service/parameters/log_parameters.h"
#include "proto/message.h"

enum { MAX_CACHE_GB = 16 }; // the maximum of storeCacheSizeKB

bool options_select_role(const struct options *o, const char *role) {
  return options_has(o, role) || !strcmp(options_string(o, "sharding.clusterRole", ""), role);
}

[[nodiscard]] static bool check_role(const struct options *o, struct error *err) {
  const char *role = options_string(o, "sharding.clusterRole", "shardsvr");
  return !strcmp(role, "shardsvr") || !strcmp(role, "configsvr") ||
         error_set(err, ERR_BadValue, "sharding.clusterRole must be shardsvr or configsvr, not '%s'", role);
}

static void add_mongod_defaults(struct options *o) {
  bool config = options_select_role(o, "configsvr");
  if (!options_has(o, "dbpath")) options_set(o, "dbpath", config ? "/data/configdb" : "/data/db");
  if (config) return;
  options_set(o, "standalone", "true");
  if (!options_has(o, "port") && !options_select_role(o, "shardsvr")) options_set(o, "port", "27017");
}

// Removes spaces from the list of addresses, and replaces "*".
static void normalize_addresses(struct arena *a, struct options *o) {
  __attribute__((cleanup(buf_cleanup))) struct buf list = {0};
  size_t n;
  for (const char *const *given = options_list(o, "bind_ip", &n); *given; given++) {
    char *rest = arena_strdup(a, *given);
    for (const char *address; (address = strsep(&rest, ", \t"));)
      if (*address) buf_printf(&list, "%s%s", list.len ? "," : "", strcmp(address, "*") != 0 ? address : "0.0.0.0");
  }
  if (options_has(o, "bind_ip")) options_set(o, "bind_ip", list.len ? arena_strdup(a, buf_str(&list)) : "127.0.0.1");
}

// allowSSL, preferSSL and requireSSL are the old names of the TLS modes.
static void normalize_tls_mode(struct arena *a, struct options *o) {
  const char *mode = options_string(o, "tlsMode", ""), *suffix = strstr(mode, "SSL");
  if (suffix && !suffix[3]) options_set(o, "tlsMode", arena_printf(a, "%.*sTLS", (int)(suffix - mode), mode));
}

// Leaves *value unchanged if the option is absent.
[[nodiscard]] static bool read_number(const struct options *o, const char *name, double min, double max, double *value,
                                      struct error *err) {
  const char *text = options_string(o, name, NULL);
  char *end;
  if (!text) return true;
  *value = strtod(text, &end);
  return (end != text && !*end && *value >= min && *value <= max) ||
         error_set(err, ERR_BadValue, "--%s must be a number from %g to %g, not '%s'", name, min, max, text);
}

[[nodiscard]] static bool add_parameters(struct arena *a, struct options *o, struct error *err) {
  double gigabytes = 0, fraction = 0;
  if (!read_number(o, "wiredTigerCacheSizeGB", 0.001, 10000, &gigabytes, err) ||
      !read_number(o, "wiredTigerCacheSizePct", 0.001, 0.8, &fraction, err))
    return false;
  if (gigabytes == 0 && fraction > 0) gigabytes = fraction * (double)memory_of_process() / (1 << 30);
  if (gigabytes > MAX_CACHE_GB) gigabytes = MAX_CACHE_GB;
  if (gigabytes > 0) options_set(o, "setParameter", arena_printf(a, "storeCacheSizeKB=%.0f", gigabytes * (1 << 20)));
  if (options_has(o, "notablescan")) options_set(o, "setParameter", "notablescan=true");
  const char *bypass = options_string(o, "enableLocalhostAuthBypass", "true");
  if (strcmp(bypass, "true") != 0)
    options_set(o, "setParameter", arena_printf(a, "enableLocalhostAuthBypass=%s", bypass));
  return true;
}

[[nodiscard]] static bool normalize_profiling(struct options *o, struct error *err) {
  static const char *const modes[][2] = {{"off", "0"}, {"slowOp", "1"}, {"all", "2"}};
  const char *mode = options_string(o, "operationProfiling.mode", NULL);
  double rate;
  if (!read_number(o, "slowOpSampleRate", 0, 1, &rate, err)) return false;
  if (!mode || options_has(o, "profile")) return true;
  for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
    if (strcmp(mode, modes[i][0]) != 0) continue;
    options_set(o, "profile", modes[i][1]);
    return true;
  }
  return error_set(err, ERR_BadValue, "operationProfiling.mode must be off, slowOp or all, not '%s'", mode);
}

[[nodiscard]] static bool select_compressors(struct arena *a, const struct options *o, struct error *err) {
  if (!options_has(o, "networkMessageCompressors")) return true;
  unsigned offered = 0;
  char *rest = arena_strdup(a, options_string(o, "networkMessageCompressors", ""));
  for (const char *name; (name = strsep(&rest, ", "));) {
    if (!*name || !strcmp(name, "disabled") || !strcmp(name, "noop")) continue;
    enum compressor c = compressor_by_name(name);
    if (c == COMPRESSOR_NONE)
      return error_set(err, ERR_BadValue, "--networkMessageCompressors: unknown compressor '%s'", name);
    offered |= 1U << c;
  }
  compressors_offer(offered);
  return true;
}

bool options_normalize(struct arena *a, struct options *o, struct error *err) {
  if (strcmp(options_string(o, "systemLog.destination", "file"), "file") != 0)
    return error_set(err, ERR_BadValue,
                     "systemLog.destination must be file: the log goes to systemLog.path, or to standard output");
  if (options_has(o, "mongod")) add_mongod_defaults(o);
  normalize_addresses(a, o);
  normalize_tls_mode(a, o);
  return check_role(o, err) && add_parameters(a, o, err) && normalize_profiling(o, err) &&
         select_compressors(a, o, err);
}

// Takes a setting such as "replication.election.verbosity=2".
[[nodiscard]] static bool set_component_level(struct arena *a, const char *setting, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf document = {0};
  char *level = arena_strdup(a, setting), *path = strsep(&level, "=");
  size_t depth = 0;
  for (const char *name; (name = strsep(&path, ".")); depth++) buf_printf(&document, "{%s:", name);
  buf_printf(&document, "%s", level ? level : "");
  while (depth--) buf_printf(&document, "}");
  return log_components_set_text(buf_str(&document), err);
}

bool options_apply_to_log(struct arena *a, const struct option *table, const struct options *o, struct error *err) {
  size_t n;
  const char *const *components = options_list(o, "systemLog.component", &n);
  log_is_quiet = options_has(o, "quiet");
  if (options_has(o, "verbose")) log_set_level(0, (int)options_int(o, "verbose", 1));
  for (size_t i = 0; i < n; i++)
    if (!set_component_level(a, components[i], err)) return false;
  for (const struct option *x = table; x->name; x++)
    if (x->support == OPTION_IGNORED && options_has(o, x->name))
      log_info("CONTROL", "Ignoring an option that has no effect in shardlet", "option:s reason:s", x->name, x->help);
  return true;
}

const char *options_lock_path(struct arena *a, const struct options *o) {
  return arena_printf(a, "%s/store.lock", options_string(o, "dbpath", "."));
}

bool options_shut_down_owner(struct arena *a, const struct options *o, struct error *err) {
  const char *directory = options_string(o, "dbpath", ".");
  char text[24] = "";
  // The owner holds this lock for as long as it lives, so the process id in a locked file is never stale.
  int fd = open(options_lock_path(a, o), O_RDONLY | O_CLOEXEC);
  bool owned = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && read(fd, text, sizeof text - 1) > 0;
  pid_t owner = owned ? (pid_t)strtol(text, NULL, 10) : 0;
  bool ok = owner > 0 || error_set(err, ERR_BadValue, "no daemon is running with the data directory %s", directory);
  if (ok && (kill(owner, SIGTERM) != 0 || flock(fd, LOCK_SH) != 0))
    ok = error_set(err, ERR_OperationFailed, "cannot stop process %ld: %s", (long)owner, strerror(errno));
  if (fd >= 0) (void)close(fd);
  return ok;
}
