// The passwords in a program's arguments.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/base/arguments.h"

enum { MAX_WORDS = 8 };

// In both strings, | separates the words.
static void check(const char *given, const char *shown) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  char *line = arena_strdup(a, given), *rest = line, *argv[MAX_WORDS];
  int argc = 0;
  while (rest) argv[argc++] = strsep(&rest, "|");
  char **copy = arguments_hide_passwords(a, argc, argv);
  const char *copied = copy[0];
  for (int i = 1; i < argc; i++) {
    argv[i][-1] = '|';
    copied = arena_printf(a, "%s|%s", copied, copy[i]);
  }
  assert_string_equal(line, shown);
  assert_string_equal(copied, given);
  assert_null(copy[argc]);
}

static void options_lose_their_values(void **state) {
  check("--tlsClusterPassword|abc|--port|1", "--tlsClusterPassword|xxx|--port|1");
  check("-sslPEMKeyPassword=a b|--password|-c|--password", "-sslPEMKeyPassword=xxx|--password|xx|--password");
  check("--password|--password|abc", "--password|xxxxxxxxxx|xxx");
  check("--|env|ROOT_PASSWORD=abc|mongosh|-p|abc", "--|env|ROOT_PASSWORD=xxx|mongosh|-p|xxx");
  check("sh|-c|mongosh --password abc", "sh|-c|mongosh --password xxx");
}

static void uris_lose_their_passwords(void **state) {
  check("--uri|mongodb://me:abc@host:1/", "--uri|mongodb://me:xxx@host:1/");
  check("--uri=mongodb://me:a/@:@host/", "--uri=mongodb://me:xxxx@host/");
  check("mongodb://me:abc@host/?tlsCertificateKeyFilePassword=abc",
        "mongodb://me:xxx@host/?tlsCertificateKeyFilePassword=xxx");
}

static void other_words_stay(void **state) {
  static const char *const lines[] = {
      "--uri|mongodb://host:1/|mongodb://me@host:1/",
      "--pidfilepath|/tmp/password=1/reset-password|-p|1",
      "label|password|new password flow|--passwordFile|name|",
  };
  for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) check(lines[i], lines[i]);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(options_lose_their_values),
      cmocka_unit_test(uris_lose_their_passwords),
      cmocka_unit_test(other_words_stay),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
