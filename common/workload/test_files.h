// Tells the files of a test suite from those of the application.
#ifndef SHARDLET_WORKLOAD_TEST_FILES_H
#define SHARDLET_WORKLOAD_TEST_FILES_H

#include "common/base/error.h"

enum { MAX_PATH_BYTES = 512 }; // longer paths and patterns are cut

// Returns whether a relative path matches one of the patterns of --testFiles, or a default pattern if the array is empty.
bool is_test_file(const char *path, const bson_t *patterns);

#endif
