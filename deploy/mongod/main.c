// mongod: MongoDB's name for every server that stores data. It replaces itself with configsvr or shardd, depending on
// the role that its options select.
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/service/options/option_effects.h"
#include "common/service/options/option_table.h"

enum { EXIT_BAD_OPTIONS = 2 }; // as in MongoDB

int main(int argc, char **argv) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct error err = {0};
  const struct options *o = options_parse(a, option_table(a, false), argc, argv, &err);
  if (!o) {
    (void)fprintf(stderr, "mongod: %s\n", err.message);
    return EXIT_BAD_OPTIONS;
  }
  const char *daemon = options_select_role(o, "configsvr") ? "configsvr" : "shardd";
  char self[PATH_MAX] = "";
  if (options_has(o, "mongod") || readlink("/proc/self/exe", self, sizeof self - 1) <= 0) {
    (void)fprintf(stderr, "mongod: cannot find %s, which must be in the same directory as mongod\n", daemon);
    return 1;
  }
  char **arguments = arena_zalloc(a, ((size_t)argc + 2) * sizeof *arguments);
  arguments[0] = arena_printf(a, "%.*s/%s", (int)(strrchr(self, '/') - self), self, daemon);
  arguments[1] = "--mongod";
  memcpy(arguments + 2, argv + 1, ((size_t)argc - 1) * sizeof *arguments);
  (void)execv(arguments[0], arguments);
  // The release is one executable that selects its role by argv[0], and it may be installed without links.
  if (errno == ENOENT) (void)execv(self, arguments);
  (void)fprintf(stderr, "mongod: cannot start %s: %s\n", arguments[0], strerror(errno));
  return 1;
}
