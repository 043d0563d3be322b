// Validates, stores and returns the values of options.
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/options_internal.h"

static struct value *add_value(struct options *o, const char *name, const char *text) {
  struct value *v = arena_zalloc(o->arena, sizeof *v);
  v->name = name;
  v->text = text;
  *o->last = v;
  o->last = &v->next;
  return v;
}

static bool sets(const struct value *v, const char *name) {
  return !v->is_inert && !strcmp(v->name, name);
}

void options_set(struct options *o, const char *name, const char *text) {
  const struct option *opt = option_lookup(o->table, name, strlen(name));
  bool replaces = !opt || opt->type != OPTION_LIST;
  for (o->last = &o->first; *o->last;) {
    if (replaces && !strcmp((*o->last)->name, name))
      *o->last = (*o->last)->next;
    else
      o->last = &(*o->last)->next;
  }
  add_value(o, name, text)->is_derived = true;
}

bool options_has(const struct options *o, const char *name) {
  for (const struct value *v = o->first; v; v = v->next) {
    if (sets(v, name)) return true;
  }
  return false;
}

const char *options_string(const struct options *o, const char *name, const char *otherwise) {
  const char *found = otherwise;
  for (const struct value *v = o->first; v; v = v->next) {
    if (sets(v, name)) found = v->text;
  }
  return found;
}

// A leading zero does not make a number octal.
static long parse_int(const char *text, char **end) {
  return strtol(text, end, strncasecmp(text, "0x", 2) != 0 ? 10 : 16);
}

long options_int(const struct options *o, const char *name, long otherwise) {
  const char *text = options_string(o, name, NULL);
  return text ? parse_int(text, NULL) : otherwise;
}

const char *const *options_list(const struct options *o, const char *name, size_t *n) {
  *n = 0;
  for (const struct value *v = o->first; v; v = v->next) *n += sets(v, name);
  const char **list = arena_alloc(o->arena, (*n + 1) * sizeof *list);
  size_t i = 0;
  for (const struct value *v = o->first; v; v = v->next) {
    if (sets(v, name)) list[i++] = v->text;
  }
  list[i] = NULL;
  return list;
}

[[nodiscard]] static bool check_value(const struct option *opt, const char *text, const char *where,
                                      struct error *err) {
  if (opt->type != OPTION_INT) return true;
  char *end;
  errno = 0;
  long n = parse_int(text, &end);
  if (end == text || *end || errno) return error_set(err, ERR_BadValue, "%s: '%s' is not a number", where, text);
  if (n < opt->min || n > opt->max) {
    return error_set(err, ERR_BadValue, "%s: %ld is out of range, it must be from %ld to %ld", where, n, opt->min,
                     opt->max);
  }
  return true;
}

// Converts "true", "false", "vvv" or a digit to a level.
[[nodiscard]] static bool store_level(struct options *o, const struct option *opt, const char *text, const char *where,
                                      struct error *err) {
  size_t letters = strspn(text, (char[]){opt->letter, 0});
  if (!strcmp(text, "true"))
    text = "1";
  else if (!strcmp(text, "false"))
    text = "0";
  else if (!text[letters])
    text = arena_printf(o->arena, "%zu", letters);
  else if (!isdigit((unsigned char)text[0]) || text[1])
    return error_set(err, ERR_BadValue, "%s must be a digit or a sequence of '%c'", where, opt->letter);
  add_value(o, opt->name, text)->is_inert = !strcmp(text, "0");
  return true;
}

const char *option_boolean_text(const char *text) {
  static const char *const spellings[][2] = {{"true", "false"}, {"yes", "no"}, {"on", "off"}, {"1", "0"}};
  for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
    if (!*text || !strcasecmp(text, spellings[i][0])) return "true";
    if (!strcasecmp(text, spellings[i][1])) return "false";
  }
  return text;
}

void option_store_inert(struct options *o, const struct option *opt, const char *text) {
  add_value(o, opt->name, text)->is_inert = true;
}

bool option_store(struct options *o, const struct option *opt, const char *text, const char *where, struct error *err) {
  opt = option_resolve(o->table, opt);
  if (*text && opt->argument && !strcmp(opt->argument, "BOOL")) text = option_boolean_text(text);
  if (opt->support == OPTION_REJECTED) {
    if (!opt->harmless || strcmp(text, opt->harmless) != 0)
      return error_set(err, ERR_BadValue, "%s is not supported. %s", where, opt->help);
    option_store_inert(o, opt, text);
    return true;
  }
  if (opt->type == OPTION_LEVEL) return store_level(o, opt, text, where, err);
  if (!check_value(opt, text, where, err)) return false;
  add_value(o, opt->name, text);
  return true;
}

const struct option *option_resolve(const struct option *table, const struct option *opt) {
  const struct option *target = opt->same_as ? option_lookup(table, opt->same_as, strlen(opt->same_as)) : NULL;
  return target ? target : opt;
}

const struct option *option_lookup(const struct option *table, const char *word, size_t n) {
  for (const struct option *opt = table; opt->name; opt++) {
    if (strlen(opt->name) == n && !memcmp(opt->name, word, n)) return opt;
    if (n == 1 && opt->letter == word[0]) return opt;
    if (n && opt->type == OPTION_LEVEL && strspn(word, (char[]){opt->letter, 0}) == n) return opt;
  }
  return NULL;
}

int option_quotable_length(const char *word) {
  const char *password = strcasestr(word, "password");
  size_t len = strcspn(word, "=:"), named = password ? (size_t)(password - word) + strlen("password") : len;
  return (int)(named < len ? named : len);
}
