#include "deploy/cli/help.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/service/faults/holds.h"
#include "deploy/cli/text.h"

enum { INDENT = 2, GAP = 2, DESCRIPTION_COLUMN = 32 };

void help_add_entry(struct buf *out, const char *entry, const char *description) {
  size_t used = INDENT + strlen(entry);
  buf_printf(out, "%*s%s", INDENT, "", entry);
  if (used + GAP > DESCRIPTION_COLUMN) {
    buf_add_byte(out, '\n');
    used = 0;
  }
  buf_printf(out, "%*s", (int)(DESCRIPTION_COLUMN - used), "");
  text_add_wrapped(out, description, DESCRIPTION_COLUMN, HELP_WIDTH);
}

static const char *with_variable(struct arena *a, const struct option *x) {
  for (const struct option_variable *v = option_variables; v->option; v++) {
    if (!strcmp(v->option, x->name)) return arena_printf(a, "%s [%s]", x->help, v->variable);
  }
  return x->help;
}

static void add_option(struct arena *a, struct buf *out, const struct option_group *group, const struct option *x) {
  const char *entry = arena_printf(a, "--%s%s%s", x->name, x->argument ? " " : "", x->argument ? x->argument : "");
  help_add_entry(out, entry, group->layered ? with_variable(a, x) : x->help);
}

static void add_named_option(struct arena *a, struct buf *out, const struct option_group *const *groups,
                             const char *name) {
  const struct option *x = NULL;
  while (*groups && !(x = option_find((const struct option_group *const[]){*groups, NULL}, name))) groups++;
  INVARIANT(x);
  add_option(a, out, *groups, x);
}

static bool has_name(struct arena *a, const char *names, const char *name) {
  return names && strstr(arena_printf(a, " %s ", names), arena_printf(a, " %s ", name));
}

static void add_name(struct buf *names, const struct option *x) {
  buf_printf(names, "%s--%s", names->len ? ", " : "", x->name);
}

static void add_section_of_names(struct buf *out, const char *title, struct buf *names) {
  if (!names->len) return;
  buf_printf(out, "\n%s:\n%*s", title, INDENT, "");
  text_add_wrapped(out, buf_str(names), INDENT, HELP_WIDTH);
}

void help_add_options(struct arena *a, struct buf *out, const struct option_group *const *groups,
                      struct option_listing listing) {
  __attribute__((cleanup(buf_cleanup))) struct buf tls = {0}, of_test = {0};
  if (listing.common) {
    buf_printf(out, "\nCommon options:\n");
    for (char *rest = arena_strdup(a, listing.common); rest;) add_named_option(a, out, groups, strsep(&rest, " "));
  }
  buf_printf(out, "\n%s:\n", listing.common ? "Other options" : "Options");
  for (; *groups; groups++) {
    const char *title = (*groups)->title;
    for (const struct option *x = (*groups)->options; x->name; x++) {
      if (!x->help || x->unlisted || has_name(a, listing.common, x->name) || has_name(a, listing.ignored, x->name))
        continue;
      if (!strncmp(x->name, "tls", 3)) {
        add_name(&tls, x);
      } else if (has_name(a, listing.of_test, x->name)) {
        add_name(&of_test, x);
      } else {
        if (title) buf_printf(out, "\n%s:\n", title);
        title = NULL;
        add_option(a, out, *groups, x);
      }
    }
  }
  add_section_of_names(out, "TLS (see the manual's reference/options.md)", &tls);
  add_section_of_names(out, "Shard keys, chaos and the report (see 'shardlet test --help')", &of_test);
}

void help_add_hold_steps(struct buf *out) {
  const char *operation = "";
  for (const struct hold_step *s = hold_steps; s->name; s++) {
    if (strcmp(operation, s->operation) != 0) buf_printf(out, "\nshardlet hold %s STEP\n", operation = s->operation);
    buf_printf(out, "  %-18s %s\n", s->name, s->description);
  }
}
