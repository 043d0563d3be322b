// Reads a configuration file. It is YAML, or it consists of name=value lines as in old versions of MongoDB.
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <yaml.h>

#include "common/base/buf.h"
#include "common/base/options_internal.h"

enum { MAX_FILE_BYTES = 1 << 20, MAX_NODES = 10000 };

struct reader {
  struct options *o;
  yaml_document_t *doc;
  const char *file;
  size_t n_command_line; // the number of values that came from the command line
  size_t n_nodes;        // visited so far; aliases let a small file have very many
};

// The values of a list are assignments, and the command line overrides only an assignment to the same name.
static bool given_on_command_line(const struct reader *y, const struct option *opt, const char *text) {
  const struct value *v = y->o->first;
  for (size_t i = 0; v && i < y->n_command_line; v = v->next, i++) {
    if (v->is_inert || strcmp(v->name, opt->name) != 0) continue;
    if (opt->type != OPTION_LIST || !strncmp(v->text, text, strcspn(text, "=") + 1)) return true;
  }
  return false;
}

static bool store(struct reader *y, const struct option *opt, const char *key, const char *text, struct error *err) {
  struct arena *a = y->o->arena;
  if (given_on_command_line(y, option_resolve(y->o->table, opt), text)) return true;
  if (opt->type == OPTION_FLAG) {
    bool digit = text[0] >= '0' && text[0] <= '9' && !text[1];
    if (!digit && strcmp(text, "true") != 0 && strcmp(text, "false") != 0)
      return error_set(err, ERR_BadValue, "%s: %s must be true or false", y->file, key);
    if (text[0] == 'f' || text[0] == '0') {
      option_store_inert(y->o, opt, "false");
      return true;
    }
    text = opt->implied ? opt->implied : "true";
  }
  return option_store(y->o, opt, arena_strdup(a, text), arena_printf(a, "%s: %s", y->file, key), err);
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

static bool read_setting(struct reader *y, const char *path, const char *text, struct error *err) {
  if (!*path)
    return error_set(err, ERR_FailedToParse, "%s has no settings: they are YAML, such as 'net: {port: 27017}'",
                     y->file);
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
    return error_set(err, ERR_BadValue, "%s: '%s' is called '%s' in a file", y->file, path, flag->yaml);
  return error_set(err, ERR_BadValue, "%s: unknown setting '%.*s'", y->file, option_quotable_length(path), path);
}

static bool read_node(struct reader *y, yaml_node_t *node, const char *path, int depth, struct error *err) {
  struct arena *a = y->o->arena;
  if (depth > 8) return error_set(err, ERR_BadValue, "%s: nested too deeply", y->file);
  if (++y->n_nodes > MAX_NODES) return error_set(err, ERR_BadValue, "%s: too many settings", y->file);
  switch (node->type) {
  case YAML_SCALAR_NODE: return read_setting(y, path, (const char *)node->data.scalar.value, err);
  case YAML_SEQUENCE_NODE:
    for (yaml_node_item_t *i = node->data.sequence.items.start; i < node->data.sequence.items.top; i++) {
      if (!read_node(y, yaml_document_get_node(y->doc, *i), path, depth + 1, err)) return false;
    }
    return true;
  case YAML_MAPPING_NODE:
    for (yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top; p++) {
      yaml_node_t *key = yaml_document_get_node(y->doc, p->key);
      if (key->type != YAML_SCALAR_NODE) return error_set(err, ERR_BadValue, "%s: a key must be a name", y->file);
      const char *name = (const char *)key->data.scalar.value;
      // MongoDB reads `port: {value: 1}` as `port: 1`.
      const char *below = !*path ? name : !strcmp(name, "value") ? path : arena_printf(a, "%s.%s", path, name);
      if (!read_node(y, yaml_document_get_node(y->doc, p->value), below, depth + 1, err)) return false;
    }
    return true;
  default: return true;
  }
}

static bool read_yaml(struct reader *y, const struct buf *text, struct error *err) {
  yaml_parser_t parser;
  yaml_document_t doc;
  if (!yaml_parser_initialize(&parser)) return error_set(err, ERR_InternalError, "no memory for reading %s", y->file);
  yaml_parser_set_input_string(&parser, text->data, text->len);
  bool ok = yaml_parser_load(&parser, &doc);
  const char *problem = parser.problem ? parser.problem : "not YAML";
  if (ok) {
    y->doc = &doc;
    yaml_node_t *root = yaml_document_get_root_node(&doc);
    ok = !root || read_node(y, root, "", 0, err);
    yaml_document_delete(&doc);
  } else if (parser.error == YAML_READER_ERROR) {
    (void)error_set(err, ERR_FailedToParse, "the configuration file %s is not text: %s", y->file, problem);
  } else {
    (void)error_set(err, ERR_FailedToParse, "%s, line %zu: %s", y->file, parser.problem_mark.line + 1, problem);
  }
  yaml_parser_delete(&parser);
  return ok;
}

// --- name=value lines ---

static char *trim(char *text) {
  text += strspn(text, " \t\r");
  for (size_t n = strlen(text); n && strchr(" \t\r", text[n - 1]); n--) text[n - 1] = 0;
  return text;
}

// Returns true if the first line that is neither empty nor a comment has the form name=value.
static bool has_assignments(const char *text) {
  for (text += strspn(text, " \t\r\n"); *text == '#'; text += strspn(text, " \t\r\n")) text += strcspn(text, "\n");
  return text[strcspn(text, "=:\n")] == '=';
}

static bool read_assignment(struct reader *y, const struct option *opt, const char *name, const char *text,
                            struct error *err) {
  bool repeats_letter = opt->type == OPTION_LEVEL && strcmp(name, opt->name) != 0;
  if (opt->type == OPTION_FLAG || repeats_letter) text = option_boolean_text(text);
  if (repeats_letter && !strcmp(text, "true")) text = name;
  // In MongoDB, noauth=false turns access control on.
  const struct option *auth = option_lookup(y->o->table, "auth", strlen("auth"));
  if (auth && !strcmp(name, "noauth") && !strcmp(text, "false"))
    return given_on_command_line(y, opt, text) || store(y, auth, name, "true", err);
  return store(y, opt, name, text, err);
}

static bool read_assignments(struct reader *y, char *text, struct error *err) {
  for (size_t number = 1; text; number++) {
    char *line = strsep(&text, "\n");
    line[strcspn(line, "#")] = 0;
    const char *name = trim(strsep(&line, "="));
    if (!*name && !line) continue;
    if (!line) return error_set(err, ERR_FailedToParse, "%s, line %zu: expected name=value", y->file, number);
    const struct option *opt = option_lookup(y->o->table, name, strlen(name));
    if (!opt)
      return error_set(err, ERR_BadValue, "%s, line %zu: unknown option '%.*s'", y->file, number,
                       option_quotable_length(name), name);
    if (!read_assignment(y, opt, name, trim(line), err)) return false;
  }
  return true;
}

static bool load(const char *file, struct buf *text, struct error *err) {
  FILE *f = fopen(file, "re");
  char block[4096];
  for (size_t n; f && text->len <= MAX_FILE_BYTES && (n = fread(block, 1, sizeof block, f));) buf_add(text, block, n);
  int cause = errno;
  bool ok = f && !ferror(f);
  if (f) (void)fclose(f);
  if (!ok) return error_set(err, ERR_BadValue, "cannot read the configuration file %s: %s", file, strerror(cause));
  return text->len <= MAX_FILE_BYTES ||
         error_set(err, ERR_BadValue, "the configuration file %s is larger than 1 MB", file);
}

bool options_read_file(struct options *o, const char *file, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct reader y = {.o = o, .file = file};
  if (!load(file, &text, err)) return false;
  for (const struct value *v = o->first; v; v = v->next) y.n_command_line++;
  const char *string = buf_str(&text);
  bool plain = strlen(string) == text.len; // YAML can also be UTF-16
  if (!strncmp(string, "\xef\xbb\xbf", 3)) string += 3;
  if (plain && has_assignments(string)) return read_assignments(&y, arena_strdup(o->arena, string), err);
  return !text.len || read_yaml(&y, &text, err);
}
