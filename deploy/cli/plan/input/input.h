// A buffered stream over a file, a pipe or another source, with optional decoders.
#ifndef SHARDLET_LAUNCHER_PLAN_INPUT_H
#define SHARDLET_LAUNCHER_PLAN_INPUT_H

#include "common/base/error.h"
#include "deploy/cli/plan/input/progress.h"

// The server stores documents that are up to 16 KB larger than the limit for clients.
enum { INPUT_MAX_DOCUMENT = (16 << 20) + (16 << 10) };

struct input;

// Opens a path, or standard input for "-". Returns NULL on failure. `path` and `progress` must outlive the stream.
[[nodiscard]] struct input *input_open(const char *path, struct progress *progress, struct error *err);

struct input_source {
  // Returns the number of bytes, or 0 at the end. After an error, also sets *failure to a reason that lasts.
  size_t (*read)(void *ctx, uint8_t *to, size_t room, const char **failure);
  void (*close)(void *ctx); // may be NULL
  void *ctx;
};
extern const char input_cut_reason[];    // the failure of a source whose compressed data ends too early
extern const char input_window_reason[]; // the failure for intact data that would need too much memory

struct input *input_from(const char *name, struct input_source source); // `name` must outlive the stream.
// Makes `s` read from the source. Returns the stream of the compressed bytes, which `s` owns.
struct input *input_add_decompressor(struct input *s, struct input_source source);
bool input_decode_gzip(struct input *s); // Adds a decompressor and returns true if the stream is in the gzip format.
void input_close(struct input *s);       // Accepts NULL.
void input_cleanup(struct input **s);
const char *input_name(const struct input *s);

// Makes at least n bytes available at *data, unless the stream ends or fails first. Returns the number of available
// bytes, which may exceed n. The bytes stay valid until the next call.
size_t input_peek(struct input *s, size_t n, const uint8_t **data);
void input_skip(struct input *s, size_t n); // n must not exceed the available bytes.
int64_t input_offset(const struct input *s);
bool input_has_text(struct input *s, size_t offset, const char *text); // Looks ahead, and consumes nothing.
bool input_can_seek(const struct input *s);
int64_t input_seek(struct input *s, int64_t offset, int whence); // Works like lseek().

// Returns whether the stream continues with a well-formed BSON document. Consumes nothing.
bool input_has_document(struct input *s);
// Consumes a BSON document and checks its structure. Returns false if the document is incomplete or damaged.
[[nodiscard]] bool input_read_document(struct input *s, const uint8_t **data, size_t *len, struct error *err);
// Skips a byte order mark, and converts the rest of the stream from the encoding that it names to UTF-8.
void input_decode_text(struct input *s);

// Returns false and sets err if the stream has ended because of a read error or because of damaged compressed data.
[[nodiscard]] bool input_ok(const struct input *s, struct error *err);
bool input_is_cut(const struct input *s); // Returns whether the compressed data ended too early.
// Sets an error that names the file and the offset, and returns false. A failure of the stream replaces `why`.
[[nodiscard]] bool input_damaged(const struct input *s, int64_t offset, const char *why, struct error *err);

#endif
