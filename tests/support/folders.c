// See folders.h.
#include "tests/support/folders.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/support/assertions.h"
#include "tests/support/children.h"
#include "tests/support/environment.h"

enum { MAX_RECENT = 64 };

static char recent[MAX_RECENT][FOLDER_BYTES];
static size_t count;
static bool keeping;

void folder_make(char folder[FOLDER_BYTES]) {
  (void)snprintf(folder, FOLDER_BYTES, "%s/shardlet-test-XXXXXX", test_tmpdir());
  assert_non_null(mkdtemp(folder));
  (void)snprintf(recent[count++ % MAX_RECENT], FOLDER_BYTES, "%s", folder);
}

void folder_remove(const char *folder) {
  children_check();
  if (keeping || getenv("SHARDLET_KEEP")) return;
  char command[FOLDER_BYTES + 16];
  (void)snprintf(command, sizeof command, "rm -rf '%s'", folder);
  assert_int_equal(system(command), 0);
}

void folders_keep(void) {
  keeping = true;
  for (size_t i = 0; i < MAX_RECENT; i++)
    if (access(recent[i], F_OK) == 0) print_error("--- the logs and data are kept in %s\n", recent[i]);
}
