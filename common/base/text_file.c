#include "common/base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unicode/ucnv.h>
#include <unicode/ucnv_cb.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"

enum { MAX_SETTINGS_BYTES = 1 << 20, MAX_FILE_BYTES = 256 << 20, BLOCK_BYTES = 8192, PIVOT_UNITS = 1024 };

struct text_decoder {
  UConverter *source, *utf8;
  UChar pivot[PIVOT_UNITS], *pivot_start, *pivot_end;
};

// ICU also knows signatures such as UTF-7's "+/v8", with which a key in base64 can begin.
const char *text_encoding(const void *start, size_t len, size_t *mark_len) {
  UErrorCode status = U_ZERO_ERROR;
  int32_t n;
  const char *name = ucnv_detectUnicodeSignature(start, (int32_t)BSON_MIN(len, 4), &n, &status);
  bool is_marked = name && !fnmatch("UTF-[813]*", name, 0);
  *mark_len = is_marked ? (size_t)n : 0;
  return is_marked ? name : "UTF-8";
}

// ICU's own substitute is U+FFFD, which valid files contain too.
static void mark_invalid(const void *ctx, UConverterToUnicodeArgs *args, const char *bytes, int32_t len,
                         UConverterCallbackReason reason, UErrorCode *status) {
  if (reason > UCNV_IRREGULAR) return;
  *status = U_ZERO_ERROR;
  ucnv_cbToUWriteUChars(args, u"\xfdd0", 1, 0, status);
}

struct text_decoder *text_decoder_new(const char *encoding) {
  struct text_decoder *d = object_new(sizeof *d);
  UErrorCode status = U_ZERO_ERROR;
  d->source = ucnv_open(encoding, &status);
  d->utf8 = ucnv_open("UTF-8", &status);
  d->pivot_start = d->pivot_end = d->pivot;
  ucnv_setToUCallBack(d->source, mark_invalid, NULL, NULL, NULL, &status);
  INVARIANT(U_SUCCESS(status));
  return d;
}

void text_decoder_free(struct text_decoder *d) {
  if (!d) return;
  ucnv_close(d->source);
  ucnv_close(d->utf8);
  free(d);
}

size_t text_decode(struct text_decoder *d, const char **from, size_t len, char *to, size_t room) {
  UErrorCode status = U_ZERO_ERROR;
  char *at = to;
  ucnv_convertEx(d->utf8, d->source, &at, to + room, from, *from + len, d->pivot, &d->pivot_start, &d->pivot_end,
                 d->pivot + PIVOT_UNITS, false, (UBool)!len, &status);
  return (size_t)(at - to);
}

// Rewrites the line ends in place, and checks each line.
[[nodiscard]] static bool finish_lines(const char *name, struct buf *text, enum text_kind kind, struct error *err) {
  size_t line = 1, len = 0;
  bool in_comment = false;
  for (const char *c = buf_str(text), *end = c + text->len; c < end; c++) {
    if (!*c)
      return error_set(err, ERR_BadValue,
                       "%s, line %zu has a zero byte, as UTF-16 without a byte order mark does. Save the file with the "
                       "encoding UTF-8",
                       name, line);
    if (!in_comment && kind != TEXT_PEM && *c == *TEXT_INVALID && !strncmp(c, TEXT_INVALID, strlen(TEXT_INVALID)))
      return error_set(err, ERR_BadValue, "%s, line %zu " TEXT_INVALID_REASON, name, line);
    if (c[0] == '\r' && c[1] == '\n') continue;
    bool ends_line = *c == '\r' || *c == '\n';
    in_comment = !ends_line && (in_comment || (*c == '#' && kind == TEXT_SETTINGS));
    line += ends_line;
    text->data[len++] = ends_line ? '\n' : (uint8_t)*c;
  }
  text->len = len;
  return true;
}

char *text_from_bytes(struct arena *a, const char *name, const char *bytes, size_t len, enum text_kind kind,
                      struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  char block[BLOCK_BYTES];
  size_t mark_len;
  struct text_decoder *d = text_decoder_new(text_encoding(bytes, len, &mark_len));
  for (const char *at = bytes + mark_len;;) {
    size_t left = (size_t)(bytes + len - at), n = text_decode(d, &at, left, block, sizeof block);
    if (!left && !n) break;
    buf_add(&text, block, n);
  }
  text_decoder_free(d);
  return finish_lines(name, &text, kind, err) ? arena_strndup(a, buf_str(&text), text.len) : NULL;
}

static const char *read_bytes(struct arena *a, const char *path, size_t limit, size_t *len) {
  __attribute__((cleanup(buf_cleanup))) struct buf bytes = {0};
  char block[BLOCK_BYTES];
  ssize_t n = 0;
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return NULL;
  while (bytes.len <= limit && (n = read(fd, block, sizeof block)) > 0) buf_add(&bytes, block, (size_t)n);
  int cause = n < 0 ? errno : EFBIG;
  (void)close(fd);
  errno = cause;
  *len = bytes.len;
  return n == 0 ? arena_memdup(a, buf_str(&bytes), bytes.len + 1) : NULL;
}

const char *file_contents(struct arena *a, const char *path, size_t *len) {
  return read_bytes(a, path, MAX_FILE_BYTES, len);
}

char *text_file_read(struct arena *a, const char *path, enum text_kind kind, struct error *err) {
  size_t len, limit = kind == TEXT_SETTINGS ? MAX_SETTINGS_BYTES : MAX_FILE_BYTES;
  const char *bytes = read_bytes(a, path, limit, &len);
  if (bytes) return text_from_bytes(a, path, bytes, len, kind, err);
  if (errno == EFBIG)
    (void)error_set(err, ERR_BadValue, "%s is larger than %zu MB", path, limit >> 20);
  else
    (void)error_set(err, ERR_BadValue, "cannot read %s: %s", path, strerror(errno));
  return NULL;
}
