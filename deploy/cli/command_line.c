#include "deploy/cli/command_line.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

// A file is shared by several commands, so it may have options that the current command does not use.
static const struct option_group *const file_groups[] = {&cluster_group, &up_group,       &test_group, &rules_group,
                                                         &report_group,  &security_group, NULL};

struct reader {
  struct command_line *line;
  const struct option_group *const *groups;
  enum setting_source source;
};

const struct setting *command_line_next(const struct command_line *line, const char *name,
                                        const struct setting *after) {
  for (size_t i = after ? (size_t)(after - line->settings) + 1 : 0; i < line->n_settings; i++) {
    if (!strcmp(line->settings[i].name, name)) return &line->settings[i];
  }
  return NULL;
}

static void append_setting(struct command_line *line, struct setting s) {
  line->settings = arena_grow(line->arena, line->settings, line->n_settings, &line->settings_cap, sizeof s);
  line->settings[line->n_settings++] = s;
}

// Returns whether `s` supplies the same value as `text` would. The parameters of --setParameter are separate values.
static bool competes(const struct setting *s, const char *text) {
  return strcmp(s->name, "setParameter") != 0 || !strncmp(s->text, text, strcspn(text, "=") + 1);
}

bool command_line_default(struct command_line *line, const char *name, const char *text) {
  for (const struct setting *s = NULL; (s = command_line_next(line, name, s));)
    if (competes(s, text)) return false;
  append_setting(line, (struct setting){name, text, name, FROM_FILE});
  options_set(line->options, name, text);
  return true;
}

// --- values ---

static const char *boolean_of(const char *text) {
  static const char *const spellings[] = {"true", "false", "yes", "no", "on", "off", "1", "0"};
  for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
    if (!strcasecmp(text, spellings[i])) return spellings[i % 2];
  }
  return NULL;
}

[[nodiscard]] static bool check_number(const struct option *x, const char *text, const char *place, struct error *err) {
  char *end;
  errno = 0;
  long n = strtol(text, &end, 10);
  if (end == text || *end) return error_set(err, ERR_BadValue, "%s: '%s' is not a whole number.", place, text);
  return (!errno && n >= x->min && n <= x->max) ||
         error_set(err, ERR_BadValue, "%s: %s is out of range. It must be from %ld to %ld.", place, text, x->min,
                   x->max);
}

static bool value_is_optional(const struct option *x) {
  return x->argument && x->argument[0] == '[';
}

static bool is_off(const struct option *x, const char *text) {
  return (x->type == OPTION_FLAG || value_is_optional(x)) && !strcmp(text, "false");
}

static void forget_settings(struct command_line *line, const char *name) {
  size_t kept = 0;
  for (size_t i = 0; i < line->n_settings; i++) {
    if (strcmp(line->settings[i].name, name) != 0) line->settings[kept++] = line->settings[i];
  }
  line->n_settings = kept;
}

// Returns whether a source of higher precedence has already supplied this value.
static bool is_overridden(const struct reader *r, const struct option *x, const char *text) {
  for (const struct setting *s = NULL; (s = command_line_next(r->line, x->name, s));) {
    if (s->source != r->source && competes(s, text)) return true;
  }
  return false;
}

[[nodiscard]] static bool add_value(struct reader *r, const struct option *x, const char *text, const char *place,
                                    struct error *err) {
  struct command_line *line = r->line;
  if (!strcmp(x->name, "shardKey")) return rules_add_text(line->arena, &line->rules, text, place, err);
  if (x->type == OPTION_INT && !check_number(x, text, place, err)) return false;
  if (x->type == OPTION_FLAG && !boolean_of(text))
    return error_set(err, ERR_BadValue, "%s: the value must be true or false, not '%s'.", place, text);
  if ((x->type == OPTION_FLAG || value_is_optional(x)) && boolean_of(text)) text = boolean_of(text);
  if (is_overridden(r, x, text)) return true;
  if (is_off(x, text)) forget_settings(line, x->name);
  append_setting(line, (struct setting){x->name, text, place, r->source});
  return true;
}

// Puts the settings of a source into force once it has been read, because a later word can undo an earlier one.
static void apply_settings(const struct reader *r) {
  const struct command_line *line = r->line;
  for (const struct setting *s = line->settings; s && s < line->settings + line->n_settings; s++) {
    if (s->source == r->source && !is_off(option_find(r->groups, s->name), s->text))
      options_set(line->options, s->name, s->text);
  }
}

// Returns whether two names differ only in case, hyphens, underscores and a final "s".
static bool is_similar(const char *a, const char *b) {
  for (;; a++, b++) {
    a += strspn(a, "-_");
    b += strspn(b, "-_");
    if (!*a || !*b) return !strcmp(*a ? a : b, "") || !strcmp(*a ? a : b, "s");
    if (strncasecmp(a, b, 1) != 0) return false;
  }
}

[[nodiscard]] static bool unknown_option(struct arena *a, const struct option_group *const *groups, const char *place,
                                         const char *dashes, const char *name, struct error *err) {
  const char *hint = "Use --help to list the options.", *password = strcasestr(name, "password");
  for (; *groups; groups++) {
    for (const struct option *x = (*groups)->options; x->name; x++) {
      if (x->help && is_similar(x->name, name))
        hint = arena_printf(a, "Did you mean %s%s?", *dashes ? "--" : "", x->name);
    }
  }
  // A password may be joined to the misspelled name of its option.
  size_t shown = password ? (size_t)(password - name) + strlen("password") : strlen(name);
  return error_set(err, ERR_BadValue, "%s: unknown option '%s%.*s'. %s", place, dashes, (int)shown, name, hint);
}

// --- the command line ---

// Reads the plain words after the value of an option such as "--dump PATH...", which a shell's wildcard produces.
[[nodiscard]] static bool read_further_values(struct reader *r, const struct option *x, char **argv, int *i,
                                              struct error *err) {
  if (!x->argument || x->type != OPTION_LIST || !strstr(x->argument, "...")) return true;
  const char *place = arena_printf(r->line->arena, "--%s", x->name);
  while (argv[*i + 1] && (argv[*i + 1][0] != '-' || !argv[*i + 1][1]))
    if (!add_value(r, x, argv[++*i], place, err)) return false;
  return true;
}

// Reads the option at argv[*i], and advances *i past its value.
[[nodiscard]] static bool read_option(struct reader *r, char **argv, int *i, struct error *err) {
  struct arena *a = r->line->arena;
  const char *word = argv[*i] + (argv[*i][1] == '-' ? 2 : 1), *next = argv[*i + 1];
  const char *name = arena_strndup(a, word, strcspn(word, "=")), *value = strchr(word, '=');
  const struct option *x = option_find(r->groups, name);
  if (!x)
    return unknown_option(a, r->groups, arena_printf(a, "shardlet %s", argv[0]), argv[*i][1] == '-' ? "--" : "-", name,
                          err);
  const char *place = arena_printf(a, "--%s", x->name);
  if (value) return add_value(r, x, value + 1, place, err) && read_further_values(r, x, argv, i, err);
  if (x->type == OPTION_FLAG || (value_is_optional(x) && (!next || next[0] == '-')))
    return add_value(r, x, "true", place, err);
  if (!next || !strncmp(next, "--", 2))
    return error_set(err, ERR_BadValue, "%s needs a value (%s).", place, x->argument);
  ++*i;
  const char *after = argv[*i + 1];
  if (strcasestr(x->name, "password") && after && (after[0] != '-' || (after[1] != '-' && after[1] != 'h')))
    return error_set(err, ERR_BadValue,
                     "The word after the value of %s is no option. A value with spaces needs quotes.", place);
  return add_value(r, x, next, place, err) && read_further_values(r, x, argv, i, err);
}

[[nodiscard]] static bool read_arguments(struct reader *r, int argc, char **argv, struct error *err) {
  struct command_line *line = r->line;
  int i = 1;
  for (; i < argc && strcmp(argv[i], "--") != 0; i++) {
    if (argv[i][0] != '-' || !argv[i][1])
      line->words[line->n_words++] = argv[i];
    else if (!read_option(r, argv, &i, err))
      return false;
  }
  line->n_before_dashes = line->n_words;
  while (++i < argc) line->words[line->n_words++] = argv[i];
  return true;
}

// --- the environment ---

// Returns the option if the command has it and accepts it from the environment and from the file.
static const struct option *find_layered(const struct reader *r, const char *name) {
  for (const struct option_group *const *g = r->groups; *g; g++) {
    const struct option *x = (*g)->layered ? option_find((const struct option_group *const[]){*g, NULL}, name) : NULL;
    if (x) return x;
  }
  return NULL;
}

[[nodiscard]] static bool read_environment(struct reader *r, struct error *err) {
  for (const struct option_variable *v = option_variables; v->option; v++) {
    const struct option *x = find_layered(r, v->option);
    const char *given = getenv(v->variable);
    if (!x || !given) continue;
    const char *separators = x->type == OPTION_LIST ? ";\r\n" : "\r\n";
    char *rest, *copy = arena_strdup(r->line->arena, given);
    for (char *item = strtok_r(copy, separators, &rest); item; item = strtok_r(NULL, separators, &rest)) {
      item += strspn(item, " ");
      if (*item && !add_value(r, x, item, v->variable, err)) return false;
    }
  }
  return true;
}

// --- the file ---

[[nodiscard]] static bool read_scalar(struct reader *r, const struct yaml_text *y, const struct option *x,
                                      const char *prefix, const yaml_node_t *node, struct error *err) {
  const char *text = yaml_text_scalar(node);
  const char *place = arena_printf(y->arena, "%s: %s", yaml_text_place(y, node), x->name);
  if (!text) return error_set(err, ERR_BadValue, "%s: expected a single value.", place);
  if (yaml_text_is_null(node)) return error_set(err, ERR_BadValue, "%s: the value is missing.", place);
  return add_value(r, x, arena_printf(y->arena, "%s%s", prefix, text), place, err);
}

// Reads a scalar, a list of scalars, or a mapping for an option whose values have the form NAME=VALUE.
[[nodiscard]] static bool read_value(struct reader *r, const struct yaml_text *y, const struct option *x,
                                     const yaml_node_t *node, struct error *err) {
  if (x->type == OPTION_LIST && node->type == YAML_SEQUENCE_NODE) {
    for (const yaml_node_item_t *i = node->data.sequence.items.start; i < node->data.sequence.items.top; i++) {
      if (!read_scalar(r, y, x, "", yaml_text_node(y, *i), err)) return false;
    }
    return true;
  }
  if (x->type != OPTION_LIST || node->type != YAML_MAPPING_NODE || !strchr(x->argument, '='))
    return read_scalar(r, y, x, "", node, err);
  for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top; p++) {
    const char *name = yaml_text_scalar(yaml_text_node(y, p->key));
    if (!name) return error_set(err, ERR_BadValue, "%s: a name must be a string.", yaml_text_place(y, node));
    if (!read_scalar(r, y, x, arena_printf(y->arena, "%s=", name), yaml_text_node(y, p->value), err)) return false;
  }
  return true;
}

[[nodiscard]] static bool read_pair(struct reader *r, const struct yaml_text *y, const yaml_node_pair_t *pair,
                                    struct error *err) {
  const yaml_node_t *key = yaml_text_node(y, pair->key), *value = yaml_text_node(y, pair->value);
  const char *name = yaml_text_scalar(key), *place = yaml_text_place(y, key);
  if (!name) return error_set(err, ERR_BadValue, "%s: the name of an option must be a string.", place);
  if (rules_option_is(name)) return rules_add_yaml(&r->line->rules, y, value, err);
  const struct option *known = option_find(file_groups, name), *x = find_layered(r, name);
  if (!known && strchr(name, '.'))
    return error_set(err, ERR_BadValue,
                     "%s: unknown option '%s'. A shard key rule must be indented below 'shardKeys:'.", place, name);
  if (!known && is_similar("shardKeys", name))
    return error_set(err, ERR_BadValue, "%s: unknown option '%s'. Did you mean shardKeys?", place, name);
  if (!known && option_find(r->groups, name))
    return error_set(err, ERR_BadValue, "%s: %s. Give --%s on the command line.", place,
                     r->line->rules.allows_alternatives ? "plan reads only the shard keys from this file"
                                                        : "a configuration file cannot set this option",
                     name);
  if (!known || !known->help) return unknown_option(y->arena, file_groups, place, "", name, err);
  return !x || read_value(r, y, x, value, err);
}

[[nodiscard]] static bool read_file(struct reader *r, const char *path, struct error *err) {
  struct yaml_text y = {.arena = r->line->arena, .name = path, .is_file = true};
  size_t len;
  const char *text = file_contents(y.arena, path, &len);
  if (!text) return error_set(err, ERR_BadValue, "Cannot read the configuration file %s: %s.", path, strerror(errno));
  if (!yaml_text_parse(&y, text, len, err)) return false;
  if (!y.root) return true;
  if (y.root->type != YAML_MAPPING_NODE)
    return error_set(err, ERR_BadValue, "%s: expected options of the form 'name: value', such as 'shards: 3'.",
                     yaml_text_place(&y, y.root));
  for (const yaml_node_pair_t *p = y.root->data.mapping.pairs.start; p < y.root->data.mapping.pairs.top; p++) {
    if (!read_pair(r, &y, p, err)) return false;
  }
  return true;
}

static void start_source(struct reader *r, enum setting_source source) {
  r->source = source;
  r->line->rules.source_start = r->line->rules.n;
}

bool command_line_read(struct arena *a, const struct option_group *const *groups, int argc, char **argv,
                       struct command_line *line, struct error *err) {
  struct reader r = {line, groups, FROM_COMMAND_LINE};
  *line = (struct command_line){
      .arena = a, .arguments = argv, .words = arena_zalloc(a, (size_t)argc * sizeof *line->words)};
  const struct option *table = NULL;
  for (const struct option_group *const *g = groups; *g; g++) {
    table = options_join(a, table, (*g)->options);
    line->rules.allows_alternatives |= *g == &candidates_group;
  }
  line->options = options_parse(a, table, 1, argv, err); // an empty set of values
  if (!read_arguments(&r, argc, argv, err)) return false;
  apply_settings(&r);
  if (options_has(line->options, "help")) return true;
  start_source(&r, FROM_ENVIRONMENT);
  if (!read_environment(&r, err)) return false;
  apply_settings(&r);
  start_source(&r, FROM_FILE);
  const char *path = options_string(line->options, "config", NULL);
  if (path && !read_file(&r, path, err)) return false;
  apply_settings(&r);
  return true;
}
