// Tests how a member opens the file of the database local.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/node/crud/local_database.h"

static void only_a_missing_file_counts_as_empty(void **state) {
  char folder[] = "/tmp/shardlet-local.XXXXXX", path[64];
  struct error err = {0};
  assert_non_null(mkdtemp(folder));
  struct own_documents *d = own_documents_open(folder, &err);
  assert_non_null(d);
  own_documents_free(d);

  // A link to itself cannot be opened, even by root.
  (void)snprintf(path, sizeof path, "%s/local.bson", folder);
  assert_int_equal(symlink(path, path), 0);
  d = own_documents_open(folder, &err);
  assert_int_equal(unlink(path), 0);
  assert_int_equal(rmdir(folder), 0);
  assert_null(d);
  assert_int_equal(err.code, ERR_InvalidPath);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_missing_file_counts_as_empty)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
