#include "deploy/cli/cluster/shape.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/option_tables.h"

enum { MAX_SET_NAME = 48 };

static const char SHARDED_FILE[] = "cluster.shape", PLAIN_FILE[] = "cluster.shape/replica-set";

static bool is_valid_port(long port) {
  return port > 0 && port <= UINT16_MAX;
}

static bool is_valid_plain(const struct cluster_shape *s) {
  struct error ignored;
  return is_valid_port(s->port) && s->members > 0 && s->members <= MAX_MEMBERS && s->plain_set &&
         shape_check_set_name(s->plain_set, &ignored);
}

static bool read_plain(struct arena *a, const char *folder, struct cluster_shape *s) {
  const char *text = file_text(a, arena_printf(a, "%s/%s", folder, PLAIN_FILE));
  int name_at = 0;
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the widths exclude an overflow
  if (!text || sscanf(text, "PORT=%5d MEMBERS=%3d NAME=%n", &s->port, &s->members, &name_at) != 2) return false;
  s->plain_set = text + name_at;
  return is_valid_plain(s);
}

bool shape_read(struct arena *a, const char *folder, struct cluster_shape *s) {
  const char *text = file_text(a, arena_printf(a, "%s/%s", folder, SHARDED_FILE));
  *s = (struct cluster_shape){0};
  if (!text) return read_plain(a, folder, s);
  s->routers = 1; // the file omits a single router
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the widths exclude an overflow
  int n = sscanf(text, "PORT=%5d MEMBERS=%3d SHARDS=%4d ROUTERS=%3d", &s->port, &s->members, &s->shards, &s->routers);
  return n >= 3 && s->routers > 0 && s->routers <= MAX_ROUTERS && is_valid_port(s->port) && s->members > 0 &&
         s->members <= MAX_MEMBERS && s->shards >= 0 && s->shards <= MAX_SHARDS;
}

// Reads a number from 1 to `max` and advances *text. Returns 0 if there is none.
static int take_number(const char **text, int max) {
  char *end;
  long n = **text >= '1' && **text <= '9' ? strtol(*text, &end, 10) : 0;
  if (!n || n > max) return 0;
  *text = end;
  return (int)n;
}

// Parses the name of a member's directory: cfg, cfg-2, sh1 or sh1-2. The config servers are shard 0.
static bool parse_member(const char *name, int *shard, int *member) {
  bool config = !strncmp(name, "cfg", 3);
  if (!config && strncmp(name, "sh", 2) != 0) return false;
  name += config ? 3 : 2;
  *shard = config ? 0 : take_number(&name, MAX_SHARDS);
  *member = 1;
  if (*name == '-') {
    name++;
    *member = take_number(&name, MAX_MEMBERS);
  }
  return (config || *shard) && *member && !*name;
}

bool shape_check_set_name(const char *name, struct error *err) {
  static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-";
  static const char *const reserved[] = {"clients", "cluster", "config", "mongos", "shardlet-test-run", "temporary"};
  size_t len = strlen(name);
  int shard, member;
  if (!len || len > MAX_SET_NAME || strspn(name, allowed) != len || *name == '-')
    return error_set(err, ERR_BadValue,
                     "the name must have 1 to %d letters, digits, '_' or '-', and not start with '-'.", MAX_SET_NAME);
  bool taken = parse_member(name, &shard, &member);
  for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++) taken |= !strcmp(name, reserved[i]);
  return !taken || error_set(err, ERR_BadValue, "the launcher reserves the name '%s'. Choose another one.", name);
}

// Returns the port in the member's command file, or 0.
static int port_of_member(struct arena *a, const char *folder, const char *name) {
  const char *port = command_text_after(a, folder, name, "'--port' '");
  return port ? take_number(&port, UINT16_MAX) : 0;
}

// Sets *s and returns true if `name` is the directory of a plain set's member. Its command line lists all members.
static bool infer_plain(struct arena *a, const char *folder, const char *name, struct cluster_shape *s) {
  if (!command_text_after(a, folder, name, "'--mongod' '")) return false;
  struct cluster_shape found = {.plain_set = command_text_after(a, folder, name, "'--replSet' '")};
  for (const char *at = command_text_after(a, folder, name, "'--initiate' '"); at && (at = strchr(at, ':'));
       found.members++) {
    at++;
    if (!found.port) found.port = take_number(&at, UINT16_MAX);
  }
  if (!is_valid_plain(&found)) return false;
  *s = found;
  return true;
}

bool shape_infer(struct arena *a, const char *folder, struct cluster_shape *s) {
  DIR *entries = opendir(folder);
  *s = (struct cluster_shape){0};
  if (!entries) return false;
  for (struct dirent *e; (e = readdir(entries));) {
    int shard, member;
    if (infer_plain(a, folder, e->d_name, s)) break;
    if (!parse_member(e->d_name, &shard, &member)) continue;
    if (shard > s->shards) s->shards = shard;
    if (member > s->members) s->members = member;
    int port = shard ? 0 : port_of_member(a, folder, e->d_name) - member;
    if (is_valid_port(port)) s->port = port;
  }
  (void)closedir(entries);
  return s->members > 0;
}

static const char *shape_text(struct arena *a, const struct cluster_shape *s) {
  if (s->plain_set) return arena_printf(a, "PORT=%d MEMBERS=%d NAME=%s\n", s->port, s->members, s->plain_set);
  return arena_printf(a, "PORT=%d MEMBERS=%d SHARDS=%d%s\n", s->port, s->members, s->shards,
                      s->routers > 1 ? arena_printf(a, " ROUTERS=%d", s->routers) : "");
}

bool shape_write(const struct cluster_shape *s, bool durable) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *text = shape_text(a, s);
  struct cluster_shape kept;
  if (shape_read(a, ".", &kept) && !strcmp(text, shape_text(a, &kept))) return true;
  if (!s->plain_set) return file_replace(SHARDED_FILE, text, strlen(text), durable);
  (void)unlink(SHARDED_FILE); // A damaged file may be in the way.
  return folder_make(SHARDED_FILE) && file_replace(PLAIN_FILE, text, strlen(text), durable);
}
