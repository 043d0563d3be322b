// See access.h.
#include "deploy/cli/cluster/access.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/replica_set.h"
#include "common/net/security/root_variables.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/folder.h"

// The folder's own key is made beside a given one as well: that it is there keeps access control on.
[[nodiscard]] static bool make_key(struct arena *a, const char *path, struct error *err) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  for (int i = 0; i < 8; i++) buf_printf(&text, "%016llx", (unsigned long long)random_u64());
  if (access(path, F_OK) != 0) return settings_file_update(a, path, &text, err);
  // Kubernetes gives the group access to every file of a volume with fsGroup. If the mode stays too open, reading the
  // key reports that.
  (void)chmod(path, S_IRUSR | S_IWUSR);
  return true;
}

// Links are not resolved, because tools that renew a certificate point them at the new file.
static const char *absolute_path(struct arena *a, const char *path) {
  char here[PATH_MAX];
  return *path != '/' && getcwd(here, sizeof here) ? arena_printf(a, "%s/%s", here, path) : path;
}

// A file, so that no password stands in a command line. Paths are made absolute, because the daemons run in the data
// folder.
[[nodiscard]] static bool write_settings(struct arena *a, const char *path, const struct options *o, bool needed,
                                         struct error *err) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  for (const struct option *x = security_options; needed && x->name; x++) {
    const char *value = x->yaml ? options_string(o, x->name, NULL) : NULL;
    if (!value) continue;
    if (x->argument && !strcmp(x->argument, "FILE")) value = absolute_path(a, value);
    yaml_line_append(&text, arena_printf(a, "%s:", x->yaml), value);
  }
  return settings_file_update(a, path, &text, err);
}

// `make run` has no option for access control, so a root user turns it on, as in the image.
[[nodiscard]] static bool protect_for_make(struct command_line *line, struct error *err) {
  const char *name, *password;
  if (!root_variables_read(line->arena, &name, &password, err)) return false;
  if (name) (void)command_line_default(line, "auth", "true");
  return true;
}

bool access_check_root(struct command_line *line, const char *folder, struct error *err) {
  const struct options *o = line->options;
  enum entry_point entry = options_has(o, "as-make")      ? ENTRY_MAKE
                           : options_has(o, "as-fixture") ? ENTRY_PACKAGE
                           : options_has(o, "demo")       ? ENTRY_DEMO
                                                          : ENTRY_LAUNCHER;
  if (entry == ENTRY_MAKE && !protect_for_make(line, err)) return false;
  bool is_declined = access_is_declined(line);
  if (!folder || !access_is_controlled(line->arena, folder))
    return root_variables_check(line->arena, o, entry, is_declined, err);
  if (is_declined) (void)fprintf(stderr, "Warning: Access control stays on, because %s/cluster.key exists.\n", folder);
  return true;
}

bool access_is_declined(const struct command_line *line) {
  return command_line_next(line, "auth", NULL) && !options_has(line->options, "auth");
}

bool access_is_controlled(struct arena *a, const char *folder) {
  return access(arena_printf(a, "%s/cluster.key", folder), F_OK) == 0;
}

static char *settings_path(struct arena *a, const char *folder) {
  return arena_printf(a, "%s/" SECURITY_FILE, folder);
}

const struct options *access_saved_options(struct arena *a, const char *folder, struct error *err) {
  static const struct option config[] = {{.name = "config", .type = OPTION_STRING, .argument = "FILE"}, {0}};
  char *words[] = {arena_strdup(a, "shardlet"), arena_strdup(a, "--config"), settings_path(a, folder)};
  return options_parse(a, options_join(a, config, security_options), sizeof words / sizeof *words, words, err);
}

// A handshake in memory, as between two daemons: else they would start, and wait for each other in vain.
[[nodiscard]] static bool check_certificate(const struct tls *tls, struct error *err) {
  if (tls_mode(tls) < TLS_PREFERRED) return true;
  struct tls_session *sides[] = {tls_connect(tls, "127.0.0.1"), tls_accept(tls)};
  struct buf sent = {0}, plain = {0};
  const char *why = NULL;
  for (size_t turn = 0; !why && (!turn || sent.len); turn++) {
    struct buf answer = {0};
    why = tls_receive(sides[turn % 2], sent.data, sent.len, &plain, &answer);
    buf_free(&sent);
    sent = answer;
  }
  buf_free(&sent);
  buf_free(&plain);
  for (size_t i = 0; i < 2; i++) tls_session_free(sides[i]);
  return !why ||
         error_set(err, ERR_BadValue,
                   "The daemons would reject each other's certificate (%s). It must name IP:127.0.0.1, be valid "
                   "for both servers and clients, and be signed by --tlsCAFile.",
                   why);
}

static const char *shell_options(struct arena *a, const struct options *o, const struct access_settings *s) {
  const char *login = s->security->access_control ? " -u NAME" : "", *authority = options_string(o, "tlsCAFile", NULL);
  if (!*s->uri_options || !authority) return login;
  const char *own = options_has(o, "tlsAllowConnectionsWithoutCertificates") ? "" : " --tlsCertificateKeyFile FILE";
  return arena_printf(a, " --tlsCAFile %s%s%s", user_shell_word(a, absolute_path(a, authority)), own, login);
}

bool access_read(struct arena *a, struct options *o, const char *folder, struct access_settings *s, struct error *err) {
  const char *key = arena_printf(a, "%s/cluster.key", folder), *settings = settings_path(a, folder);
  *s = (struct access_settings){.security = security_from_options(a, o, err)};
  if (!s->security || !check_certificate(s->security->tls, err)) return false;
  if (s->security->access_control || access_is_controlled(a, folder)) {
    const char *warning = access_is_controlled(a, folder) ? NULL : root_variables_warning(a);
    if (warning) (void)fprintf(stderr, "Warning: %s\n", warning);
    if (!options_has(o, "keyFile")) options_set(o, "keyFile", key);
    if (!root_variables_read(a, &s->root_name, &s->root_password, err) || !make_key(a, key, err) ||
        !(s->security = security_from_options(a, o, err)))
      return false;
  } else if (getenv("SHARDLET_INITIALIZING")) {
    // The image's initialization scripts run without access control, but they may log in as the root user.
    if (!root_variables_read(a, &s->root_name, &s->root_password, err)) return false;
  }
  root_variables_forget();
  s->uri_options = tls_mode(s->security->tls) == TLS_REQUIRED ? "?tls=true" : "";
  s->shell_options = shell_options(a, o, s);
  if (s->security->access_control || s->security->tls) s->config_file = settings;
  return write_settings(a, settings, o, s->config_file != NULL, err);
}

bool access_create_root(struct operation *op, struct remotes *r, const char *config, const struct access_settings *s,
                        struct error *err) {
  struct replica_set *set = replica_set_watch(op->loop, r, config, err);
  bson_t *count = arena_bson(op->arena), *create = arena_bson(op->arena);
  const bson_t *reply;
  if (!set) return false;
  BSON_APPEND_UTF8(count, "count", "system.users");
  BCON_APPEND(create, "createUser", BCON_UTF8(s->root_name), "pwd", BCON_UTF8(s->root_password), "roles", "[", "root",
              "]");
  bool ok = replica_set_call_primary(op, set, "admin", count, 0, true, &reply, err) &&
            (doc_i64(reply, "n", 0) || replica_set_call_primary(op, set, "admin", create, 0, false, NULL, err));
  replica_set_unwatch(set);
  return ok || error_prefix(err, "Cannot create the user %s", s->root_name);
}
