// Captures the standard output and the standard error of the code under test.
#ifndef SHARDLET_TESTS_UNIT_PRINTED_H
#define SHARDLET_TESTS_UNIT_PRINTED_H

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/unit/tables.h"

// Evaluates an expression, and returns its output. The message of a failed assertion would be captured too.
#define PRINTED(...) (begin_capture(), (void)(__VA_ARGS__), end_capture())

static int capture_fd, original_fds[STDERR_FILENO + 1];

static inline void begin_capture(void) {
  (void)fflush(NULL);
  capture_fd = memfd_create("output", MFD_CLOEXEC);
  for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
    original_fds[fd] = dup(fd);
    (void)dup2(capture_fd, fd);
  }
}

static inline const char *end_capture(void) {
  (void)fflush(NULL);
  for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
    (void)dup2(original_fds[fd], fd);
    (void)close(original_fds[fd]);
  }
  size_t size = (size_t)lseek(capture_fd, 0, SEEK_END);
  char *text = arena_zalloc(memory, size + 1);
  assert_int_equal(pread(capture_fd, text, size, 0), size);
  (void)close(capture_fd);
  return text;
}

#endif
