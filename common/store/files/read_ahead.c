// See read_ahead.h.
#include "common/store/files/read_ahead.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum {
  PAGE_BYTES = 4096,
  BLOCK_BYTES = 32 * PAGE_BYTES,
  STREAMS = 8,
  MAX_GAP = 64,       // pages between two reads of one stream
  BREAK_EVEN_GAP = 4, // a single read costs about as much as this many pages of a block
  // Each read adds BREAK_EVEN_GAP to the credit of its stream, and subtracts its distance from the previous read.
  DENSE_CREDIT = 32,
  MAX_CREDIT = 96,
  NO_BLOCK = -1,
};

struct stream {
  const sqlite3_file *file; // NULL if the stream is unused
  int64_t page;             // of the last read
  int64_t credit;
  uint64_t used; // the value of `reads` at the last read
  // The last two blocks that the stream has tried to read. A stream that alternates between them reads neither again.
  int64_t block, previous_block;
  int bytes; // of `block` in the buffer; 0 if it could not be read
  uint8_t *buffer;
};

static struct stream streams[STREAMS];
static uint64_t reads;

// Returns the stream that the read continues. Otherwise, replaces the least recently used stream.
static struct stream *stream_for(const sqlite3_file *file, int64_t page) {
  struct stream *nearest = NULL, *oldest = streams;
  int64_t gap = MAX_GAP + 1;
  for (struct stream *s = streams; s < streams + STREAMS; s++) {
    if (s->used < oldest->used) oldest = s;
    if (s->file != file || llabs(page - s->page) >= gap) continue;
    nearest = s;
    gap = llabs(page - s->page);
  }
  if (!nearest) {
    *oldest = (struct stream){.file = file, .block = NO_BLOCK, .previous_block = NO_BLOCK, .buffer = oldest->buffer};
    return oldest;
  }
  int64_t credit = nearest->credit + BREAK_EVEN_GAP - gap;
  nearest->credit = credit < 0 ? 0 : credit > MAX_CREDIT ? MAX_CREDIT : credit;
  return nearest;
}

// A failure is left to the reads of single pages. Its usual cause is the end of the file.
static void fill(struct stream *s, sqlite3_file *file, file_reader *read, int64_t at) {
  int bytes = BLOCK_BYTES + (at % PAGE_BYTES ? PAGE_BYTES : 0); // the pages of a WAL are not aligned
  if (!s->buffer) s->buffer = aligned_alloc(PAGE_BYTES, BLOCK_BYTES + PAGE_BYTES);
  if (!s->buffer) return;
  s->previous_block = s->block;
  s->block = at / BLOCK_BYTES;
  s->bytes = read(file, s->buffer, bytes, s->block * BLOCK_BYTES) == SQLITE_OK ? bytes : 0;
}

int read_ahead(sqlite3_file *file, file_reader *read, void *to, int n, sqlite3_int64 at, bool *scans) {
  *scans = false;
  if (n != PAGE_BYTES) return read(file, to, n, at);
  int64_t block = at / BLOCK_BYTES, offset = at % BLOCK_BYTES;
  struct stream *s = stream_for(file, at / PAGE_BYTES);
  s->page = at / PAGE_BYTES;
  s->used = ++reads;
  *scans = s->credit >= DENSE_CREDIT;
  if (*scans && block != s->block && block != s->previous_block) fill(s, file, read, at);
  if (block != s->block || offset + n > s->bytes) return read(file, to, n, at);
  memcpy(to, s->buffer + offset, PAGE_BYTES);
  return SQLITE_OK;
}

void read_ahead_forget(const sqlite3_file *file) {
  for (struct stream *s = streams; s < streams + STREAMS; s++) {
    if (file && s->file != file) continue;
    s->file = NULL;
    s->used = 0;
  }
}

void read_ahead_release(void) {
  for (struct stream *s = streams; s < streams + STREAMS; s++) {
    free(s->buffer);
    *s = (struct stream){0};
  }
}
