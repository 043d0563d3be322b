// A decoder is a stream that reads from an inner stream.
#include "deploy/cli/plan/input/input.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "common/base/buf.h"
#include "common/base/text_file.h"
#include "common/bson/structure.h"

enum {
  BLOCK_BYTES = 128 << 10, // small enough to stay in the processor's cache
  GZIP_WINDOW = 15 + 16,   // zlib's code for the largest window with a gzip header
};

const char input_cut_reason[] = "the compressed data ends too early";
const char input_window_reason[] = "its Zstandard window exceeds 128 MB. Decompress it with zstd -d --long=31";

struct input {
  const char *name;
  size_t (*fill)(struct input *s, uint8_t *to, size_t room); // returns 0 at the end
  struct buf bytes;
  size_t at;
  int64_t offset;
  bool ended, compressed, can_seek;
  const char *failure;

  int fd;
  struct progress *progress;
  struct input *inner;
  struct input_source source;
  z_stream *zlib;
  bool between_members;
  struct text_decoder *text;
};

size_t input_peek(struct input *s, size_t n, const uint8_t **data) {
  if (s->bytes.len - s->at < n && !s->ended) {
    if (s->at) memmove(s->bytes.data, s->bytes.data + s->at, s->bytes.len - s->at);
    s->bytes.len -= s->at;
    s->at = 0;
    while (s->bytes.len < n && !s->ended) {
      size_t added = s->fill(s, buf_reserve(&s->bytes, BLOCK_BYTES), BLOCK_BYTES);
      s->bytes.len += added;
      s->ended = !added;
    }
  }
  *data = s->bytes.data + s->at;
  return s->bytes.len - s->at;
}

void input_skip(struct input *s, size_t n) {
  s->at += n;
  s->offset += (int64_t)n;
}

int64_t input_offset(const struct input *s) {
  return s->offset;
}

const char *input_name(const struct input *s) {
  return s->name;
}

bool input_has_text(struct input *s, size_t offset, const char *text) {
  const uint8_t *data;
  size_t len = strlen(text);
  return input_peek(s, offset + len, &data) >= offset + len && !memcmp(data + offset, text, len);
}

bool input_can_seek(const struct input *s) {
  return s->can_seek;
}

int64_t input_seek(struct input *s, int64_t offset, int whence) {
  int64_t position = whence == SEEK_CUR ? lseek(s->fd, s->offset + offset, SEEK_SET) : lseek(s->fd, offset, whence);
  if (position < 0) return position;
  s->at = s->bytes.len;
  s->offset = position;
  s->ended = false;
  return position;
}

// --- sources ---

static size_t fill_from_source(struct input *s, uint8_t *to, size_t room) {
  return s->source.read(s->source.ctx, to, room, &s->failure);
}

static size_t fill_from_file(struct input *s, uint8_t *to, size_t room) {
  ssize_t n;
  while ((n = read(s->fd, to, room)) < 0 && errno == EINTR) continue;
  if (n < 0) s->failure = strerror(errno);
  if (n <= 0) return 0;
  progress_add(s->progress, n);
  return (size_t)n;
}

// Concatenated gzip files are one gzip file, so another member may follow the end of the first.
static size_t fill_from_gzip(struct input *s, uint8_t *to, size_t room) {
  z_stream *z = s->zlib;
  z->next_out = to;
  z->avail_out = (uInt)room;
  while (z->avail_out == room && !s->failure) {
    const uint8_t *data;
    size_t n = input_peek(s->inner, 1, &data);
    if (s->between_members && !n) break;
    if (s->between_members && !*data) { // bsdtar pads its output with zeros
      input_skip(s->inner, 1);
      continue;
    }
    if (s->between_members) (void)inflateReset(z);
    z->next_in = (Bytef *)data;
    z->avail_in = (uInt)n;
    int result = inflate(z, Z_NO_FLUSH);
    input_skip(s->inner, n - z->avail_in);
    s->between_members = result == Z_STREAM_END;
    if (result != Z_OK && result != Z_STREAM_END)
      s->failure = result == Z_BUF_ERROR ? input_cut_reason : "the compressed data is invalid";
  }
  return room - z->avail_out;
}

static size_t fill_from_text(struct input *s, uint8_t *to, size_t room) {
  for (;;) {
    const uint8_t *data;
    size_t n = input_peek(s->inner, 1, &data);
    const char *at = (const char *)data;
    size_t len = text_decode(s->text, &at, n, (char *)to, room);
    input_skip(s->inner, (size_t)(at - (const char *)data));
    if (len || !n) return len;
  }
}

static void add_decoder(struct input *s, size_t (*fill)(struct input *s, uint8_t *to, size_t room)) {
  struct input *inner = object_new(sizeof *inner);
  *inner = *s;
  *s = (struct input){.name = inner->name, .fill = fill, .inner = inner, .fd = -1, .compressed = inner->compressed};
}

// The length of a BSON document can have the same bytes as the gzip signature.
static bool is_gzip(struct input *s) {
  return input_has_text(s, 0, "\x1f\x8b\x08") && !input_has_document(s);
}

// Even empty data has a header in each compression, so such a file has been truncated. The gzip decoder reports that.
static bool is_empty_compressed_file(struct input *s) {
  const uint8_t *data;
  return !s->compressed && !fnmatch("*.@(gz|zst|xz|bz2)", s->name, FNM_EXTMATCH | FNM_CASEFOLD) &&
         !input_peek(s, 1, &data);
}

struct input *input_open(const char *path, struct progress *progress, struct error *err) {
  bool is_stdin = !strcmp(path, "-");
  int fd = is_stdin ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return error_null(err, ERR_BadValue, "Cannot read %s: %s.", path, strerror(errno));
  (void)posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
  struct input *s = object_new(sizeof *s);
  *s = (struct input){
      .name = is_stdin ? "standard input" : path, .fill = fill_from_file, .fd = fd, .progress = progress};
  s->can_seek = lseek(fd, 0, SEEK_CUR) == 0;
  return s;
}

struct input *input_from(const char *name, struct input_source source) {
  struct input *s = object_new(sizeof *s);
  *s = (struct input){.name = name, .fill = fill_from_source, .fd = -1, .source = source};
  return s;
}

struct input *input_add_decompressor(struct input *s, struct input_source source) {
  add_decoder(s, fill_from_source);
  s->source = source;
  s->compressed = true;
  return s->inner;
}

bool input_decode_gzip(struct input *s) {
  if (!is_gzip(s) && !is_empty_compressed_file(s)) return false;
  add_decoder(s, fill_from_gzip);
  s->compressed = true;
  s->zlib = object_new(sizeof *s->zlib);
  if (inflateInit2(s->zlib, GZIP_WINDOW) != Z_OK) s->failure = "zlib could not be initialized";
  return true;
}

// The JSON parsers validate UTF-8 themselves, so it needs no decoder.
void input_decode_text(struct input *s) {
  const uint8_t *data;
  size_t n = input_peek(s, 4, &data), mark_len;
  const char *encoding = text_encoding(data, n, &mark_len);
  input_skip(s, mark_len);
  if (!strcmp(encoding, "UTF-8")) return;
  add_decoder(s, fill_from_text);
  s->text = text_decoder_new(encoding);
}

void input_close(struct input *s) {
  if (!s) return;
  if (s->source.close) s->source.close(s->source.ctx);
  input_close(s->inner);
  if (s->zlib) (void)inflateEnd(s->zlib);
  if (s->fd >= 0) (void)close(s->fd);
  free(s->zlib);
  text_decoder_free(s->text);
  buf_free(&s->bytes);
  free(s);
}

void input_cleanup(struct input **s) {
  input_close(*s);
}

// --- errors ---

static const struct input *innermost_failure(const struct input *s) {
  const struct input *below = s->inner ? innermost_failure(s->inner) : NULL;
  return below ? below : s->failure ? s : NULL;
}

bool input_ok(const struct input *s, struct error *err) {
  const struct input *failed = innermost_failure(s);
  if (!failed) return true;
  if (!failed->inner || failed->failure == input_window_reason)
    return error_set(err, ERR_OperationFailed, "Cannot read %s: %s.", s->name, failed->failure);
  return error_set(err, ERR_OperationFailed, "%s is damaged at offset %lld: %s.", s->name,
                   (long long)failed->inner->offset, failed->failure);
}

bool input_is_cut(const struct input *s) {
  const struct input *failed = innermost_failure(s);
  return failed && failed->failure == input_cut_reason;
}

bool input_damaged(const struct input *s, int64_t offset, const char *why, struct error *err) {
  return input_ok(s, err) && error_set(err, ERR_OperationFailed, "%s is damaged at offset %lld%s: %s.", s->name,
                                       (long long)offset, s->compressed ? " of the decompressed data" : "", why);
}

// --- BSON ---

// Returns NULL if a well-formed document follows, and otherwise the reason, which may point into *detail.
[[nodiscard]] static const char *peek_document(struct input *s, const uint8_t **data, size_t *len,
                                               struct error *detail) {
  uint32_t declared;
  if (input_peek(s, sizeof declared, data) < sizeof declared) return "it ends inside a document";
  memcpy(&declared, *data, sizeof declared);
  *len = le32toh(declared);
  if (*len < 5 || *len > INPUT_MAX_DOCUMENT) return "the length of a document is not between 5 bytes and 16 MB";
  if (input_peek(s, *len, data) < *len) return "it ends inside a document";
  if (doc_validate_structure(*data, *len, detail)) return NULL;
  return detail->code == ERR_Overflow ? "a document is nested more than 200 levels deep" : detail->message;
}

bool input_has_document(struct input *s) {
  const uint8_t *data;
  size_t len;
  struct error detail;
  return !peek_document(s, &data, &len, &detail);
}

bool input_read_document(struct input *s, const uint8_t **data, size_t *len, struct error *err) {
  struct error detail;
  const char *why = peek_document(s, data, len, &detail);
  if (why) return input_damaged(s, s->offset, why, err);
  input_skip(s, *len);
  return true;
}
