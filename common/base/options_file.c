// Reads a configuration file. It is YAML, or it consists of name=value lines as in old versions of MongoDB.
#include <string.h>

#include "common/base/arena_map.h"
#include "common/base/options_internal.h"
#include "common/base/yaml_text.h"

enum { MAX_NODES = 10000 };

struct reader {
  struct options *o;
  struct yaml_text yaml;
  const char *place;     // the file and the current line
  struct map *settings;  // the names of the settings that the file has given so far
  size_t n_command_line; // the number of values that came from the command line
  size_t n_nodes;        // visited so far; aliases let a small file have very many
};

// The values of a list are assignments, and the command line overrides only an assignment to the same name.
static bool given_on_command_line(const struct reader *y, const struct option *opt, const char *text) {
  const struct value *v = y->o->first;
  for (size_t i = 0; v && i < y->n_command_line; v = v->next, i++) {
    if (!strcmp(v->name, "bind_ip") && !strcmp(opt->name, "bind_ip_all")) return true; // one setting in MongoDB
    if (v->is_inert || strcmp(v->name, opt->name) != 0) continue;
    if (opt->type != OPTION_LIST || !strncmp(v->text, text, strcspn(text, "=") + 1)) return true;
  }
  return false;
}

// The YAML reader does not notice a setting that is repeated in another section, in a list or with another spelling.
[[nodiscard]] static bool check_unique(struct reader *y, const struct option *opt, const char *key, const char *text,
                                       struct error *err) {
  const char *name = opt->type == OPTION_STRING ? option_resolve(y->o->table, opt)->name : key;
  if (opt->type == OPTION_LIST) name = arena_printf(y->o->arena, "%s.%.*s", opt->name, (int)strcspn(text, "="), text);
  return opt->support == OPTION_IGNORED || !map_puts(y->settings, name, y) ||
         error_set(err, ERR_BadValue, "%s: %s is set twice", y->place, name);
}

[[nodiscard]] static bool store(struct reader *y, const struct option *opt, const char *key, const char *text,
                                struct error *err) {
  struct arena *a = y->o->arena;
  if (!check_unique(y, opt, key, text, err)) return false;
  if (given_on_command_line(y, option_resolve(y->o->table, opt), text)) return true;
  if (opt->type == OPTION_FLAG) {
    bool digit = text[0] >= '0' && text[0] <= '9' && !text[1];
    if (!digit && strcmp(text, "true") != 0 && strcmp(text, "false") != 0)
      return error_set(err, ERR_BadValue, "%s: %s must be true or false", y->place, key);
    if (text[0] == 'f' || text[0] == '0') {
      option_store_inert(y->o, opt, "false");
      return true;
    }
    text = opt->implied ? opt->implied : "true";
  }
  return option_store(y->o, opt, arena_strdup(a, text), arena_printf(a, "%s: %s", y->place, key), err);
}

// --- YAML ---

// Returns the part of `path` below an option's key, "" if `path` is that key, and NULL if the option does not match.
static const char *match_key(const struct option *opt, const char *path) {
  if (!opt->yaml) return NULL;
  size_t n = strcspn(opt->yaml, "*");
  if (opt->yaml[n]) return !strncmp(path, opt->yaml, n) && path[n] ? path + n : NULL;
  if (strncmp(path, opt->yaml, n) != 0) return NULL;
  return !path[n] ? "" : opt->type == OPTION_LIST && path[n] == '.' ? path + n + 1 : NULL;
}

[[nodiscard]] static bool read_setting(struct reader *y, const char *path, const char *text, struct error *err) {
  if (!*path)
    return error_set(err, ERR_FailedToParse, "%s has no settings: they are YAML, such as 'net: {port: 27017}'",
                     y->yaml.name);
  for (const struct option *opt = y->o->table; opt->name; opt++) {
    const char *rest = match_key(opt, path);
    if (!rest) continue;
    struct value **added = y->o->last;
    if (!store(y, opt, path, *rest ? arena_printf(y->o->arena, "%s=%s", rest, text) : text, err)) return false;
    if (*added) (*added)->key = opt->yaml;
    return true;
  }
  const struct option *flag = option_lookup(y->o->table, path, strlen(path));
  if (flag && flag->yaml)
    return error_set(err, ERR_BadValue, "%s: '%s' is called '%s' in a file", y->place, path, flag->yaml);
  return error_set(err, ERR_BadValue, "%s: unknown setting '%.*s'", y->place, option_quotable_length(path), path);
}

[[nodiscard]] static bool read_node(struct reader *y, const yaml_node_t *node, const char *path, int depth,
                                    struct error *err) {
  struct arena *a = y->o->arena;
  y->place = yaml_text_place(&y->yaml, node);
  if (depth > 8) return error_set(err, ERR_BadValue, "%s: nested too deeply", y->place);
  if (++y->n_nodes > MAX_NODES) return error_set(err, ERR_BadValue, "%s: too many settings", y->place);
  switch (node->type) {
  case YAML_SCALAR_NODE: return read_setting(y, path, (const char *)node->data.scalar.value, err);
  case YAML_SEQUENCE_NODE:
    for (const yaml_node_item_t *i = node->data.sequence.items.start; i < node->data.sequence.items.top; i++) {
      if (!read_node(y, yaml_text_node(&y->yaml, *i), path, depth + 1, err)) return false;
    }
    return true;
  case YAML_MAPPING_NODE:
    for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top; p++) {
      const char *name = yaml_text_scalar(yaml_text_node(&y->yaml, p->key));
      if (!name) return error_set(err, ERR_BadValue, "%s: a key must be a name", y->place);
      // MongoDB reads `port: {value: 1}` as `port: 1`.
      const char *below = !*path ? name : !strcmp(name, "value") ? path : arena_printf(a, "%s.%s", path, name);
      if (!read_node(y, yaml_text_node(&y->yaml, p->value), below, depth + 1, err)) return false;
    }
    return true;
  default: return true;
  }
}

// --- name=value lines ---

static char *trim(char *text) {
  text += strspn(text, " \t");
  for (size_t n = strlen(text); n && strchr(" \t", text[n - 1]); n--) text[n - 1] = 0;
  return text;
}

// Returns true if the first line that is neither empty nor a comment has the form name=value.
static bool has_assignments(const char *text) {
  for (text += strspn(text, " \t\n"); *text == '#'; text += strspn(text, " \t\n")) text += strcspn(text, "\n");
  return text[strcspn(text, "=:\n")] == '=';
}

[[nodiscard]] static bool read_assignment(struct reader *y, const struct option *opt, const char *name,
                                          const char *text, struct error *err) {
  bool repeats_letter = opt->type == OPTION_LEVEL && strcmp(name, opt->name) != 0;
  if (opt->type == OPTION_FLAG || repeats_letter) text = option_boolean_text(text);
  if (repeats_letter && !strcmp(text, "true")) text = name;
  // In MongoDB, noauth=false turns access control on.
  const struct option *auth = option_lookup(y->o->table, "auth", strlen("auth"));
  if (auth && !strcmp(name, "noauth") && !strcmp(text, "false"))
    return given_on_command_line(y, opt, text) || store(y, auth, name, "true", err);
  return store(y, opt, name, text, err);
}

[[nodiscard]] static bool read_assignments(struct reader *y, char *text, struct error *err) {
  for (size_t number = 1; text; number++) {
    char *line = strsep(&text, "\n");
    line[strcspn(line, "#")] = 0;
    const char *name = trim(strsep(&line, "="));
    if (!*name && !line) continue;
    y->place = arena_printf(y->o->arena, "%s, line %zu", y->yaml.name, number);
    if (!line) return error_set(err, ERR_FailedToParse, "%s: expected name=value", y->place);
    const struct option *opt = option_lookup(y->o->table, name, strlen(name));
    if (!opt)
      return error_set(err, ERR_BadValue, "%s: unknown option '%.*s'", y->place, option_quotable_length(name), name);
    if (!read_assignment(y, opt, name, trim(line), err)) return false;
  }
  return true;
}

bool options_read_file(struct options *o, const char *file, struct error *err) {
  struct reader y = {.o = o,
                     .yaml = {.arena = o->arena, .name = file, .is_file = true, .has_sections = true},
                     .settings = map_in_arena(o->arena)};
  char *text = text_file_read(o->arena, file, TEXT_SETTINGS, err);
  if (!text) return false;
  for (const struct value *v = o->first; v; v = v->next) y.n_command_line++;
  if (has_assignments(text)) return read_assignments(&y, text, err);
  return yaml_text_parse(&y.yaml, text, strlen(text), err) && (!y.yaml.root || read_node(&y, y.yaml.root, "", 0, err));
}
