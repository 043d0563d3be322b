// Turns a user's file into UTF-8 text. A byte order mark selects UTF-8, UTF-16 or UTF-32, and a file without one is
// UTF-8. Nothing is guessed. All errors are BadValue, and no function yields.
#ifndef SHARDLET_BASE_TEXT_FILE_H
#define SHARDLET_BASE_TEXT_FILE_H

#include "common/base/error.h"

// Takes the place of an invalid byte in a comment. U+FDD0 is one of the code points that Unicode reserves for such use.
#define TEXT_INVALID "\xef\xb7\x90"
#define TEXT_INVALID_REASON "has a byte that is not valid UTF-8. Save the file with the encoding UTF-8"

enum text_kind {
  TEXT_PLAIN,
  TEXT_SETTINGS, // an invalid byte is allowed after a #, and text_file_read() accepts at most 1 MB
  TEXT_PEM,      // an invalid byte is allowed anywhere, because OpenSSL skips the text around a file's blocks
};

// Returns the text in the arena, without the byte order mark, and with "\n" for every kind of line end. Returns NULL if
// the file is unreadable, or has an invalid byte or a zero byte. The error names the file, the line and the cause.
[[nodiscard]] char *text_file_read(struct arena *a, const char *path, enum text_kind kind, struct error *err);
// Does the same for bytes that have been read already. `name` begins the error message.
[[nodiscard]] char *text_from_bytes(struct arena *a, const char *name, const char *bytes, size_t len,
                                    enum text_kind kind, struct error *err);
// Reads the bytes of a file into the arena and adds a zero byte. Returns NULL and sets errno if that fails.
[[nodiscard]] const char *file_contents(struct arena *a, const char *path, size_t *len);

// --- for files that are read in pieces ---

struct text_decoder;

// Returns the encoding of a file from its first four or more bytes, and sets the length of its byte order mark.
const char *text_encoding(const void *start, size_t len, size_t *mark_len);
struct text_decoder *text_decoder_new(const char *encoding);
void text_decoder_free(struct text_decoder *d); // Accepts NULL.
// Converts as many of the `len` bytes as fit into `room`, advances *from, and returns the number of bytes written. Invalid
// bytes become TEXT_INVALID. At the end of the file, call it with `len` 0 until it returns 0.
size_t text_decode(struct text_decoder *d, const char **from, size_t len, char *to, size_t room);

#endif
