// The hash of a run and its merged log.
//
// The hash covers every switch between threads, every byte that is sent or logged, and the place of every disk write.
// The log stays in memory, so that saving it cannot change the run.
#include <limits.h>
#include <sys/stat.h>

#include "tests/simulator/kernel/kernel.h"

static uint64_t hash;
static struct {
  FILE *stream;
  char *text;
  size_t length;
} merged;

void trace_add(uint64_t value) {
  hash = (hash ^ value) * 0x9e3779b97f4a7c15U;
  hash ^= hash >> 32;
}

void trace_add_bytes(const void *data, size_t n) {
  const char *at = data;
  uint64_t word;
  for (; n >= sizeof word; n -= sizeof word, at += sizeof word) {
    memcpy(&word, at, sizeof word);
    trace_add(word);
  }
  word = n;
  memcpy(&word, at, n);
  trace_add(word);
}

uint64_t trace_hash(void) {
  return hash;
}

void trace_log(const char *source, const char *text, size_t n) {
  if (!merged.stream) merged.stream = open_memstream(&merged.text, &merged.length);
  if (!merged.stream) abort();
  (void)fprintf(merged.stream, "%4d.%06d %-9s %.*s", (int)(now / SECOND), (int)(now % SECOND / MICROSECOND), source,
                (int)n, text);
}

static ssize_t write_driver_line(void *cookie, const char *text, size_t n) {
  trace_log("driver", text, n);
  return (ssize_t)n;
}

FILE *trace_stream(void) {
  return fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_driver_line});
}

FILE *trace_reader(void) {
  return merged.stream && fflush(merged.stream) == 0 ? fmemopen(merged.text, merged.length, "r") : NULL;
}

void make_folders(const char *path) {
  char folder[PATH_MAX];
  for (const char *slash = path; (slash = strchr(slash + 1, '/'));) {
    (void)snprintf(folder, sizeof folder, "%.*s", (int)(slash - path), path);
    (void)mkdir(folder, 0755);
  }
}

bool trace_save(const char *folder) {
  char path[PATH_MAX];
  (void)snprintf(path, sizeof path, "%s/merged.log", folder);
  make_folders(path);
  FILE *file = merged.stream && fflush(merged.stream) == 0 ? fopen(path, "w") : NULL;
  if (!file) return false;
  bool written = fwrite(merged.text, 1, merged.length, file) == merged.length;
  return fclose(file) == 0 && written;
}
