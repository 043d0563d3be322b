// Presents a fuzzer's input as a file, for parsers that read from a path.
#ifndef SHARDLET_FUZZ_INPUT_FILE_H
#define SHARDLET_FUZZ_INPUT_FILE_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

// Returns the path of a file in memory that holds the input and has mode 600. The next call overwrites the file.
static char *input_file(const uint8_t *data, size_t size) {
  static int fd = -1;
  static char path[40];
  if (fd < 0) {
    fd = memfd_create("input", MFD_CLOEXEC);
    if (fd < 0 || fchmod(fd, 0600) != 0) abort();
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  }
  if (ftruncate(fd, 0) != 0 || pwrite(fd, data, size, 0) != (ssize_t)size) abort();
  return path;
}

#endif
