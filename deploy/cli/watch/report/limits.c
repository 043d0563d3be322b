#include "deploy/cli/watch/report/limits.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/tools/control/duration.h"
#include "deploy/cli/text.h"

static const char *const names[LIMIT_NAMES] = {"failed", "inDoubt", "wait", "silence"};

[[nodiscard]] static bool read_limit(struct arena *a, struct limit *l, struct error *err) {
  const char *equals = strchr(l->text, '='), *shown = text_plain(a, l->text);
  char *end;
  if (!equals)
    return error_set(err, ERR_BadValue,
                     "--limit: '%s' is not of the form NAME=VALUE. An example is 'checkout:failed=0,wait=12s'.", shown);
  const char *name = arena_strndup(a, l->text, (size_t)(equals - l->text)), *value = equals + 1;
  for (l->name = 0; l->name < LIMIT_NAMES && strcmp(name, names[l->name]) != 0;) l->name++;
  if (l->name == LIMIT_NAMES)
    return error_set(err, ERR_BadValue, "--limit: '%s' is no limit. The limits are failed, inDoubt, wait and silence.",
                     text_plain(a, name));
  if (l->name >= LIMIT_WAIT)
    return duration_parse(value, &l->value, err) ||
           error_set(err, ERR_BadValue, "--limit: '%s' needs a time from 0 to 60m with its unit, such as 500ms or 12s.",
                     shown);
  errno = 0;
  l->value = strtoll(value, &end, 10);
  return (*value >= '0' && *value <= '9' && !*end && !errno) ||
         error_set(err, ERR_BadValue, "--limit: '%s' needs a whole number of calls, such as 0.", shown);
}

// An appName may contain any character, but a limit has no colon.
[[nodiscard]] static bool read_option(struct arena *a, const char *text, struct limits *limits, struct error *err) {
  const char *colon = strrchr(text, ':'), *app = colon ? arena_strndup(a, text, (size_t)(colon - text)) : nullptr;
  if (app && !bson_utf8_validate(app, strlen(app), false))
    return error_set(err, ERR_BadValue, "--limit: the application's name is not valid UTF-8.");
  for (size_t i = 0; app && i < LIMIT_NAMES; i++)
    if (strstr(app, arena_printf(a, "%s=", names[i])))
      return error_set(err, ERR_BadValue, "--limit: '%s' names several applications. Repeat the option for each.",
                       text_plain(a, text));
  for (char *rest = arena_strdup(a, colon ? colon + 1 : text); rest;) {
    const char *item = strsep(&rest, ",");
    struct limit l = {app, item + strspn(item, " ")};
    if (!read_limit(a, &l, err)) return false;
    limits->all = arena_grow(a, limits->all, limits->n, &limits->capacity, sizeof l);
    limits->all[limits->n++] = l;
  }
  return true;
}

bool limits_read(const struct command_line *line, struct limits *limits, struct error *err) {
  *limits = (struct limits){};
  for (const struct setting *s = nullptr; (s = command_line_next(line, "limit", s));)
    if (!read_option(line->arena, s->text, limits, err)) return false;
  return true;
}

bool limit_applies(const struct limit *l, const char *app) {
  return !l->app || !strcmp(l->app, app);
}

enum call_kind longest_silence(const struct application_figures *f) {
  enum call_kind longest = CALL_READS;
  for (enum call_kind kind = CALL_WRITES; kind < CALL_ANY; kind++)
    if (f->silent_ms[kind] > f->silent_ms[longest]) longest = kind;
  return f->silent_ms[longest] < 0 ? CALL_ANY : longest;
}

bool limit_is_exceeded(const struct limit *l, const struct application_figures *f) {
  const int64_t measured[LIMIT_NAMES] = {f->failed, f->in_doubt, f->longest_ms, f->silent_ms[longest_silence(f)]};
  return limit_applies(l, f->app) && measured[l->name] > l->value;
}
