// Validates, stores and returns the values of options.
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/options_internal.h"

static void add_value(struct options *o, const char *name, const char *text) {
  struct value *v = arena_zalloc(o->arena, sizeof *v);
  v->name = name;
  v->text = text;
  *o->last = v;
  o->last = &v->next;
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
  add_value(o, name, text);
}

bool options_has(const struct options *o, const char *name) {
  for (const struct value *v = o->first; v; v = v->next) {
    if (!strcmp(v->name, name)) return true;
  }
  return false;
}

const char *options_string(const struct options *o, const char *name, const char *otherwise) {
  const char *found = otherwise;
  for (const struct value *v = o->first; v; v = v->next) {
    if (!strcmp(v->name, name)) found = v->text;
  }
  return found;
}

long options_int(const struct options *o, const char *name, long otherwise) {
  const char *text = options_string(o, name, NULL);
  return text ? strtol(text, NULL, 10) : otherwise;
}

const char *const *options_list(const struct options *o, const char *name, size_t *n) {
  *n = 0;
  for (const struct value *v = o->first; v; v = v->next) *n += !strcmp(v->name, name);
  const char **list = arena_alloc(o->arena, (*n + 1) * sizeof *list);
  size_t i = 0;
  for (const struct value *v = o->first; v; v = v->next) {
    if (!strcmp(v->name, name)) list[i++] = v->text;
  }
  list[i] = NULL;
  return list;
}

static bool check_value(const struct option *opt, const char *text, const char *where, struct error *err) {
  if (opt->type != OPTION_INT) return true;
  char *end;
  errno = 0;
  long n = strtol(text, &end, 10);
  if (end == text || *end || errno) return error_set(err, ERR_BadValue, "%s: '%s' is not a number", where, text);
  if (n < opt->min || n > opt->max) {
    return error_set(err, ERR_BadValue, "%s: %ld is out of range, it must be from %ld to %ld", where, n, opt->min,
                     opt->max);
  }
  return true;
}

// Converts "true", "false", "vvv" or a digit to a level.
static bool store_level(struct options *o, const struct option *opt, const char *text, const char *where,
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
  if (strcmp(text, "0") != 0) add_value(o, opt->name, text);
  return true;
}

bool option_store(struct options *o, const struct option *opt, const char *text, const char *where, struct error *err) {
  opt = option_resolve(o->table, opt);
  if (opt->support == OPTION_REJECTED) {
    if (opt->harmless && !strcmp(text, opt->harmless)) return true;
    return error_set(err, ERR_BadValue, "%s is not supported. %s", where, opt->help);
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
