#include "common/service/options/daemon_help.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// The lists contain names of options, each with a space on both sides.
static const char common_options[] = " dbpath replSet initiate configdb addShards port bind_ip ";
static const struct usage {
  const char *program, *example;
  const char *omitted; // the program rejects these options, or its name implies them
} usages[] = {
    {"mongos", "mongos --configdb cfg/127.0.0.1:27019 --addShards sh1/127.0.0.1:27018 --port 27017", ""},
    {"configsvr", "mkdir cfg && configsvr --replSet cfg --dbpath cfg --port 27019 --initiate 127.0.0.1:27019",
     " shardsvr configsvr "},
    {"shardd", "mkdir sh1 && shardd --replSet sh1 --dbpath sh1 --port 27018 --initiate 127.0.0.1:27018", " configsvr "},
    {"mongod", "mkdir db && mongod --dbpath db --port 27017", " standalone "},
    {.omitted = ""},
};

static bool is_in(struct arena *a, const char *list, const struct option *x) {
  return strstr(list, arena_printf(a, " %s ", x->name)) != NULL;
}

// Returns a table of either the common options or the other ones.
static const struct option *select_options(struct arena *a, const struct option *table, const struct usage *usage,
                                           bool common) {
  size_t n = 0;
  while (table[n].name) n++;
  struct option *selected = arena_zalloc(a, (n + 1) * sizeof *selected), *next = selected;
  for (const struct option *x = table; x->name; x++)
    if (is_in(a, common_options, x) == common && !is_in(a, usage->omitted, x)) *next++ = *x;
  return selected;
}

const char *manual_location(struct arena *a, const char *page) {
  static const char *const prefixes[] = {"..", "../../.."}; // from bin, and from lib/shardlet/bin
  char self[PATH_MAX], folder[PATH_MAX];
  const char *bin = realpath("/proc/self/exe", self) ? dirname(self) : NULL;
  for (size_t i = 0; bin && i < sizeof prefixes / sizeof *prefixes; i++)
    if (realpath(arena_printf(a, "%s/%s/share/doc/shardlet/docs", bin, prefixes[i]), folder))
      return arena_printf(a, "%s/%s", folder, page);
  return arena_printf(a, "deploy/docs/%s in shardlet's repository", page);
}

void daemon_help_print(struct arena *a, const char *program, const char *summary, const struct option *table) {
  const struct usage *usage = usages;
  while (usage->program && strcmp(usage->program, program) != 0) usage++;
  table = options_join(a, select_options(a, table, usage, true), select_options(a, table, usage, false));
  (void)fputs(options_help(a, program, summary, table), stdout);
  if (usage->example) (void)printf("\nExample:\n  %s\n", usage->example);
  (void)printf("\nManual: %s\n", manual_location(a, "operations.md#starting-daemons-manually"));
  (void)puts("MongoDB's other options are accepted or rejected by name; see the manual's reference/options.md.");
}
