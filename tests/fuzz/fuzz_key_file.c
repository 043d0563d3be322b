// Reads the input as the file of --keyFile. A file that is accepted must yield one or two keys.
#include "common/net/security/security.h"
#include "tests/fuzz/input_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct error err;
  char *words[] = {"daemon", "--keyFile", input_file(data, size)};
  const struct security *s = security_from_options(a, options_parse(a, security_options, 3, words, &err), &err);
  if (s && (s->n_keys < 1 || s->n_keys > CLUSTER_KEYS)) abort();
  return 0;
}
