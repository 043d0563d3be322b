// Parses the input as a daemon's configuration file, and as a command line with one word on each line.
#include <string.h>

#include "common/base/options.h"
#include "tests/fuzz/input_file.h"

static const struct option table[] = {
    {"port", 'p', OPTION_INT, "net.port", "N", "", 0, 65535},       {"bind_ip", 0, OPTION_STRING, "net.bindIp", "LIST"},
    {"tlsPassword", 0, OPTION_STRING, "net.tls.password", "TEXT"},  {"verbose", 'v', OPTION_FLAG, "log.verbosity"},
    {"setParameter", 0, OPTION_LIST, "setParameter", "NAME=VALUE"}, {0},
};

static void parse(struct arena *a, const struct option *options, int argc, char **argv) {
  struct error err;
  const struct options *o = options_parse(a, options, argc, argv, &err);
  size_t n;
  if (!o) return;
  options_describe(o, arena_bson(a));
  (void)options_list(o, "setParameter", &n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  enum { MAX_WORDS = 16 };
  // Only the first command line has --config, so that the input cannot name another file.
  static const struct option config[] = {{"config", 'f', OPTION_STRING, NULL, "FILE"}, {0}};
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  parse(a, options_join(a, config, table), 3, (char *[]){"daemon", "--config", input_file(data, size)});
  char *lines = arena_strndup(a, (const char *)data, size), *words[MAX_WORDS] = {"daemon"};
  int n = 1;
  while (lines && n < MAX_WORDS) words[n++] = strsep(&lines, "\n");
  parse(a, table, n, words);
  return 0;
}
