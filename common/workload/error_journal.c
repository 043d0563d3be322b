#include "common/workload/error_journal.h"

#include <fcntl.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

enum { READ_BYTES = 16384 };

bool error_journal_open(struct error_journal *j, const char *run, bool create) {
  __attribute__((cleanup(buf_cleanup))) struct buf path = {0};
  buf_printf(&path, "%s/" ERROR_JOURNAL_FILE, run);
  *j = (struct error_journal){
      .fd = open(buf_str(&path), O_RDWR | O_APPEND | O_CLOEXEC | (create ? O_CREAT | O_TRUNC : 0), 0600)};
  return j->fd >= 0;
}

void error_journal_close(struct error_journal *j) {
  if (j->fd >= 0) (void)close(j->fd);
  j->fd = -1;
  buf_free(&j->unread);
}

// One system call writes the line, so that it cannot mix with that of another process. It also moves the descriptor's
// offset to the end, so the reader keeps its own offset.
bool error_journal_append(const struct error_journal *j, const bson_t *entry) {
  size_t len = 0;
  char *text = bson_as_relaxed_extended_json(entry, &len);
  const struct iovec line[] = {{text, len}, {"\n", 1}};
  bool written = text && writev(j->fd, line, 2) == (ssize_t)len + 1;
  bson_free(text);
  return written;
}

void error_journal_read(struct error_journal *j, void (*take)(void *ctx, const bson_t *entry), void *ctx) {
  for (ssize_t n; (n = pread(j->fd, buf_reserve(&j->unread, READ_BYTES), READ_BYTES, j->offset)) > 0;) {
    const uint8_t *line = j->unread.data, *end = line + j->unread.len + n;
    j->offset += n;
    for (const uint8_t *newline; (newline = memchr(line, '\n', (size_t)(end - line))); line = newline + 1) {
      bson_t *entry = newline > line ? bson_new_from_json(line, newline - line, NULL) : NULL;
      if (entry) take(ctx, entry);
      bson_destroy(entry);
    }
    j->unread.len = (size_t)(end - line);
    memmove(j->unread.data, line, j->unread.len);
  }
}
