// Parses the command line, and describes the options for --help.
#include "common/base/options.h"

#include <stdio.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/options_internal.h"

// Sets the error for a word that is not an option. `previous` is the option before it, or NULL.
[[nodiscard]] static bool refuse_word(const char *word, const struct option *previous, struct error *err) {
  if (previous && strcasestr(previous->name, "password"))
    return error_set(err, ERR_BadValue,
                     "the word after the value of --%s is not an option; a value with spaces needs quotes",
                     previous->name);
  if (*word == '-')
    return error_set(err, ERR_BadValue, "unknown option '%.*s'; --help lists the options", option_quotable_length(word),
                     word);
  return error_set(err, ERR_BadValue, "unexpected word '%.*s'; options begin with --, --help lists them",
                   option_quotable_length(word), word);
}

// Returns true for an option that may contain a password. It must not be taken as the value of the preceding option,
// because it would then be displayed as that value.
static bool is_password_option(const char *word) {
  return !strncmp(word, "--", 2) && strcasestr(word, "password");
}

[[nodiscard]] static bool parse_words(struct options *o, int argc, char **argv, struct error *err) {
  const struct option *previous = NULL;
  for (int i = 1; i < argc; i++) {
    const char *word = argv[i];
    size_t dashes = strspn(word, "-");
    const char *name = word + dashes;
    size_t n = strcspn(name, "=");
    const struct option *opt = dashes == 1 || dashes == 2 ? option_lookup(o->table, name, n) : NULL;
    if (!opt) return refuse_word(word, previous, err);
    previous = opt;
    const char *given = name[n] == '=' ? name + n + 1 : NULL;
    if (opt->type == OPTION_FLAG && given && strcmp(given, "true") != 0) {
      if (!strcmp(given, "false")) continue;
      return error_set(err, ERR_BadValue, "--%s takes no value", opt->name);
    }
    if (opt->type == OPTION_FLAG) given = opt->implied ? opt->implied : "true";
    if (opt->type == OPTION_LEVEL && !given) given = strcmp(name, opt->name) != 0 ? name : "1";
    if (!given && (i + 1 >= argc || argv[i + 1][0] == '-')) given = opt->implied;
    if (!given) {
      if (i + 1 >= argc || is_password_option(argv[i + 1]))
        return error_set(err, ERR_BadValue, "--%s needs a value (%s)", opt->name, opt->argument);
      given = argv[++i];
    }
    if (!option_store(o, opt, given, arena_printf(o->arena, "--%s", opt->name), err)) return false;
  }
  return true;
}

const struct option *options_join(struct arena *a, const struct option *first, const struct option *second) {
  size_t n = 0, m = 0;
  while (first && first[n].name) n++;
  while (second[m].name) m++;
  struct option *all = arena_zalloc(a, (n + m + 1) * sizeof *all);
  if (n) memcpy(all, first, n * sizeof *all);
  memcpy(all + n, second, m * sizeof *all);
  return all;
}

struct options *options_parse(struct arena *a, const struct option *table, int argc, char **argv, struct error *err) {
  struct options *o = arena_zalloc(a, sizeof *o);
  o->arena = a;
  o->table = table;
  o->last = &o->first;
  if (!parse_words(o, argc, argv, err)) return NULL;
  size_t n;
  const char *file = *options_list(o, "config", &n);
  bool ok = n <= 1 || error_set(err, ERR_BadValue, "--config is given twice");
  return ok && (!file || options_read_file(o, file, err)) ? o : NULL;
}

const char *options_help(struct arena *a, const char *program, const char *summary, const struct option *table) {
  enum { NAME_WIDTH = 26 };
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  buf_printf(&text, "%s: %s\n\nUsage: %s [options]\n\n", program, summary, program);
  for (const struct option *opt = table; opt->name; opt++) {
    if (!opt->help || opt->unlisted || opt->support != OPTION_IMPLEMENTED) continue;
    char left[64];
    (void)snprintf(left, sizeof left, "--%s%s%s", opt->name, opt->argument ? " " : "",
                   opt->argument ? opt->argument : "");
    bool fits = strlen(left) < NAME_WIDTH;
    if (!fits) buf_printf(&text, "  %s\n", left);
    buf_printf(&text, "  %-*s %s\n", NAME_WIDTH, fits ? left : "", opt->help);
  }
  return arena_strdup(a, buf_str(&text));
}
