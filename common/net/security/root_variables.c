#include "common/net/security/root_variables.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/text_file.h"

#define NAME_VARIABLE "MONGO_INITDB_ROOT_USERNAME"
#define PASSWORD_VARIABLE "MONGO_INITDB_ROOT_PASSWORD"

enum origin {
  OF_MONGODB,
  OF_BITNAMI,
  OF_BITNAMI_OR_CLIENT, // Applications use this name too, so it is meant for the server only in the server's container.
};

// Each of these variables also has a _FILE form. deploy/compose.yaml passes on all but the last.
static const struct variable {
  const char *name;
  enum origin origin;
} variables[] = {
    {NAME_VARIABLE, OF_MONGODB},
    {PASSWORD_VARIABLE, OF_MONGODB},
    {"MONGODB_INITDB_ROOT_USERNAME", OF_MONGODB},
    {"MONGODB_INITDB_ROOT_PASSWORD", OF_MONGODB},
    {"MONGODB_ROOT_PASSWORD", OF_BITNAMI},
    {"MONGODB_PASSWORD", OF_BITNAMI_OR_CLIENT},
    {0},
};

static bool is_set(const char *name) {
  const char *value = getenv(name);
  return value && *value;
}

static const char *file_form(struct arena *a, const char *name) {
  return arena_printf(a, "%s_FILE", name);
}

// --- reading ---

[[nodiscard]] static bool read_spelling(struct arena *a, const char *name, const char **value, struct error *err) {
  const char *path = getenv(file_form(a, name));
  *value = is_set(name) ? arena_strdup(a, getenv(name) ?: "") : NULL;
  if (!path || !*path) return true;
  if (*value) return error_set(err, ERR_BadValue, "Both %s and %s_FILE are set. Use only one of them.", name, name);
  struct error why;
  char *text = text_file_read(a, path, TEXT_PLAIN, &why);
  if (!text) return error_set(err, ERR_BadValue, "%s_FILE: %s.", name, why.message);
  size_t len = strlen(text);
  while (len && text[len - 1] == '\n') text[--len] = 0;
  if (!len && strstr(name, "_DATABASE")) return true; // Only the credentials are required.
  *value = text;
  if (!text[strspn(text, " \t\n")]) return error_set(err, ERR_BadValue, "%s_FILE: %s is empty.", name, path);
  return !strchr(" \t", text[len - 1]) ||
         error_set(err, ERR_BadValue,
                   "%s_FILE: %s ends with a space or a tab. Remove it, or use %s if it belongs to the value.", name,
                   path, name);
}

bool root_variables_read_one(struct arena *a, const char *name, const char **value, struct error *err) {
  if (!read_spelling(a, name, value, err)) return false;
  return *value || read_spelling(a, arena_printf(a, "MONGODB%s", name + strcspn(name, "_")), value, err);
}

bool root_variables_read(struct arena *a, const char **name, const char **password, struct error *err) {
  if (!root_variables_read_one(a, NAME_VARIABLE, name, err) ||
      !root_variables_read_one(a, PASSWORD_VARIABLE, password, err))
    return false;
  return !*name == !*password || error_set(err, ERR_BadValue,
                                           "Set both " NAME_VARIABLE " and " PASSWORD_VARIABLE
                                           ", or neither. They may also begin with MONGODB_.");
}

void root_variables_forget(void) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  for (const struct variable *v = variables; v->name; v++) {
    (void)unsetenv(v->name);
    (void)unsetenv(file_form(a, v->name));
  }
}

// --- the check ---

struct demand {
  const char *first;    // the first variable that is set, or NULL
  const char *emptied;  // "A= B=" for all that are set
  bool is_only_bitnami; // shardlet creates no user from any of them
};

static struct demand find_demand(struct arena *a, bool in_container) {
  struct demand d = {.emptied = ""};
  for (const struct variable *v = variables; v->name; v++) {
    const char *const forms[] = {v->name, file_form(a, v->name)};
    for (size_t i = 0; i < 2; i++) {
      if (!is_set(forms[i]) || (v->origin == OF_BITNAMI_OR_CLIENT && !in_container)) continue;
      d.emptied = arena_printf(a, "%s%s%s=", d.emptied, d.first ? " " : "", forms[i]);
      if (d.first) continue;
      d.first = forms[i];
      d.is_only_bitnami = v->origin != OF_MONGODB;
    }
  }
  return d;
}

const char *root_variables_warning(struct arena *a) {
  struct demand d = find_demand(a, getenv(ENTRY_POINT_VARIABLE) != NULL);
  if (!d.is_only_bitnami) return NULL;
  return arena_printf(a, "%s creates no user. To create one, set " NAME_VARIABLE " and " PASSWORD_VARIABLE ".",
                      d.first);
}

// Returns the step that turns on access control, or NULL if the supported variables do that by themselves.
static const char *way_to_protect(enum entry_point entry, const char *container) {
  if (container || entry == ENTRY_MAKE) return NULL;
  return entry == ENTRY_PACKAGE ? "pass { auth: true }" : "add --auth";
}

static const char *way_to_decline(struct arena *a, enum entry_point entry, const char *container, const char *emptied) {
  if (container && !strcmp(container, "compose")) return arena_printf(a, "run '%s docker compose up -d'", emptied);
  switch (entry) {
  case ENTRY_DEMO: return arena_printf(a, "run '%s shardlet demo'", emptied);
  case ENTRY_REHEARSAL: return arena_printf(a, "put '%s' before the command", emptied);
  case ENTRY_MAKE: return arena_printf(a, "run '%s make run'", emptied);
  case ENTRY_PACKAGE: return "pass { auth: false }";
  case ENTRY_DAEMON: return "add --noauth";
  default: return container ? "start the container with the command 'cluster --auth=false'" : "add --auth=false";
  }
}

static const char *advice_to_protect(struct arena *a, enum entry_point entry, const char *container,
                                     const struct demand *d) {
  const char *step = way_to_protect(entry, container);
  if (entry == ENTRY_DEMO) return "The demo cannot require a login.";
  if (entry == ENTRY_REHEARSAL) return "The rehearsal's cluster cannot require a login.";
  if (entry == ENTRY_DAEMON && !container)
    return "To require a login, add --auth or --keyFile, and create the user yourself.";
  if (step && !d->is_only_bitnami) return arena_printf(a, "To create that user and require a login, %s.", step);
  return arena_printf(a, "To require a login, set " NAME_VARIABLE " and " PASSWORD_VARIABLE "%s%s.",
                      step ? ", and " : "", step ?: "");
}

// The variables are often set for another database in the same environment, so they do not turn on access control.
bool root_variables_check(struct arena *a, const struct options *o, enum entry_point entry, bool is_declined,
                          struct error *err) {
  const char *container = getenv(ENTRY_POINT_VARIABLE);
  struct demand d = find_demand(a, container != NULL);
  bool is_protected = options_has(o, "auth") || options_has(o, "keyFile") ||
                      !strcmp(options_string(o, "security.authorization", ""), "enabled");
  is_declined |= options_has(o, "noauth") || !strcmp(options_string(o, "security.authorization", ""), "disabled");
  // The image's initialization scripts run on a temporary server without access control, as in MongoDB's image.
  if (!d.first || is_protected || is_declined || getenv("SHARDLET_INITIALIZING")) return true;
  return error_set(err, ERR_BadValue, "%s %s. %s If the variable belongs to another database, %s.", d.first,
                   d.is_only_bitnami ? "is a variable of Bitnami's images, which shardlet does not support"
                                     : "is set, but access control is off",
                   advice_to_protect(a, entry, container, &d), way_to_decline(a, entry, container, d.emptied));
}
