#include "deploy/cli/plan/input/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"

enum { MAX_COMPRESSION_LAYERS = 2, TAR_BLOCK = 512, TAR_SIGNATURE_OFFSET = 257, BZIP2_BLOCK_OFFSET = 4 };

struct unpacker {
  struct archive *archive;
  struct input *packed;
  bool reached_end; // of the packed stream
  int status;       // of opening a compressed stream
};

static la_ssize_t read_packed(struct archive *archive, void *unpacker, const void **block) {
  struct unpacker *u = unpacker;
  const uint8_t *data;
  size_t n = input_peek(u->packed, 1, &data);
  input_skip(u->packed, n);
  u->reached_end = n == 0;
  *block = data;
  return (la_ssize_t)n;
}

static la_int64_t seek_packed(struct archive *archive, void *unpacker, la_int64_t offset, int whence) {
  int64_t position = input_seek(((struct unpacker *)unpacker)->packed, offset, whence);
  return position < 0 ? ARCHIVE_FATAL : position;
}

static const char *reason_of(const struct unpacker *u) {
  const char *reason = archive_error_string(u->archive);
  return reason ? reason : "it ends too early";
}

// --- compression ---

static const char *decompression_failure(const struct unpacker *u) {
  if (strstr(reason_of(u), "too much memory")) return input_window_reason;
  return u->reached_end ? input_cut_reason : "the compressed data is invalid";
}

static size_t read_decompressed(void *unpacker, uint8_t *to, size_t room, const char **failure) {
  struct unpacker *u = unpacker;
  if (u->status == ARCHIVE_EOF) return 0;
  la_ssize_t n = u->status == ARCHIVE_OK ? archive_read_data(u->archive, to, room) : -1;
  if (n < 0) *failure = decompression_failure(u);
  return n < 0 ? 0 : (size_t)n;
}

static void free_unpacker(void *unpacker) {
  (void)archive_read_free(((struct unpacker *)unpacker)->archive);
  free(unpacker);
}

static void add_filter(struct input *s, int (*support)(struct archive *archive)) {
  struct unpacker *u = object_new(sizeof *u);
  struct archive_entry *entry;
  u->archive = archive_read_new();
  u->packed = input_add_decompressor(s, (struct input_source){read_decompressed, free_unpacker, u});
  (void)archive_read_support_format_raw(u->archive);
  (void)archive_read_support_format_empty(u->archive);
  u->status = support(u->archive); // a warning means that libarchive would start another program
  if (u->status == ARCHIVE_OK) u->status = archive_read_open(u->archive, u, NULL, read_packed, NULL);
  if (u->status == ARCHIVE_OK) u->status = archive_read_next_header(u->archive, &entry);
}

// The signature is followed by a block or by the end marker.
static bool is_bzip2(struct input *s) {
  return input_has_text(s, 0, "BZh") &&
         (input_has_text(s, BZIP2_BLOCK_OFFSET, "1AY&SY") || input_has_text(s, BZIP2_BLOCK_OFFSET, "\x17rE8P"));
}

void unpack_compression(struct input *s) {
  for (int layers = 0; layers < MAX_COMPRESSION_LAYERS; layers++) {
    if (input_has_text(s, 0, "\x28\xb5\x2f\xfd") ||
        input_has_text(s, 0, "\x50\x2a\x4d\x18")) // the second is from pzstd
      add_filter(s, archive_read_support_filter_zstd);
    else if (input_has_text(s, 0, "\xfd\x37zXZ"))
      add_filter(s, archive_read_support_filter_xz);
    else if (is_bzip2(s))
      add_filter(s, archive_read_support_filter_bzip2);
    else if (!input_decode_gzip(s))
      return;
  }
}

// --- bundles ---

// Text can have the signature's letters too, but a tar header has a zero byte before them and no letter after them.
static bool is_tar(struct input *s) {
  const uint8_t *data;
  if (!input_has_text(s, TAR_SIGNATURE_OFFSET, "ustar") || input_peek(s, TAR_BLOCK, &data) < TAR_BLOCK) return false;
  return !data[TAR_SIGNATURE_OFFSET - 1] && data[TAR_SIGNATURE_OFFSET + strlen("ustar")] <= ' ' &&
         !input_has_document(s);
}

bool is_bundle(struct input *s) {
  return input_has_text(s, 0, "PK\x03\x04") || input_has_text(s, 0, "PK\x05\x06") || is_tar(s);
}

static size_t read_member(void *unpacker, uint8_t *to, size_t room, const char **failure) {
  struct unpacker *u = unpacker;
  la_ssize_t n = archive_read_data(u->archive, to, room);
  if (n < 0) *failure = reason_of(u);
  if (n < 0 && strstr(*failure, "deflation-64-bit")) // Windows uses it for large files
    *failure = "the ZIP archive uses Deflate64. Unpack it first, or bring a tar archive";
  return n < 0 ? 0 : (size_t)n;
}

[[nodiscard]] static bool bundle_damaged(const struct unpacker *u, const char *why, struct error *err) {
  return input_ok(u->packed, err) &&
         error_set(err, ERR_OperationFailed, "%s is damaged or incomplete: %s.", input_name(u->packed), why);
}

[[nodiscard]] static bool visit_member(struct unpacker *u, struct archive_entry *entry, member_fn fn, void *ctx,
                                       struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf path = {0};
  const char *bundle = input_name(u->packed), *name = archive_entry_pathname(entry);
  if (archive_entry_filetype(entry) == AE_IFDIR) return true;
  if (archive_entry_is_encrypted(entry))
    return error_set(err, ERR_OperationFailed, "%s is an encrypted ZIP archive. Unpack it first.", bundle);
  if (!name)
    return error_set(err, ERR_OperationFailed, "%s has a file name that cannot be decoded. Unpack it first.", bundle);
  while (name[0] == '/' || (name[0] == '.' && name[1] == '/')) name++;
  buf_printf(&path, "%s/%s", bundle, name);
  if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry))
    return fn(ctx, buf_str(&path), NULL, err);
  __attribute__((cleanup(input_cleanup))) struct input *contents =
      input_from(buf_str(&path), (struct input_source){.read = read_member, .ctx = u});
  unpack_compression(contents);
  return fn(ctx, buf_str(&path), contents, err);
}

// libarchive accepts a tar file that is cut between two members, and it stops before the checksum of its compression.
[[nodiscard]] static bool check_tar_end(struct unpacker *u, struct error *err) {
  const uint8_t *data;
  if (archive_filter_bytes(u->archive, 0) == archive_read_header_position(u->archive))
    return bundle_damaged(u, "it ends too early", err);
  for (size_t n; (n = input_peek(u->packed, 1, &data));) input_skip(u->packed, n);
  return input_ok(u->packed, err);
}

[[nodiscard]] static bool visit_members(struct unpacker *u, member_fn fn, void *ctx, struct error *err) {
  struct archive_entry *entry;
  bool tar = is_tar(u->packed);
  (void)(tar ? archive_read_support_format_tar : archive_read_support_format_zip)(u->archive);
  if (tar) (void)archive_read_set_format_option(u->archive, "tar", "read_concatenated_archives", "1");
  if (input_can_seek(u->packed)) (void)archive_read_set_seek_callback(u->archive, seek_packed);
  int status = archive_read_open(u->archive, u, NULL, read_packed, NULL);
  if (status != ARCHIVE_OK) return bundle_damaged(u, reason_of(u), err);
  while ((status = archive_read_next_header(u->archive, &entry)) == ARCHIVE_OK || status == ARCHIVE_WARN) {
    if (!visit_member(u, entry, fn, ctx, err)) return false;
  }
  if (status != ARCHIVE_EOF) return bundle_damaged(u, reason_of(u), err);
  return !tar || check_tar_end(u, err);
}

// libarchive converts the members' names to the encoding of the locale, which would otherwise be ASCII.
bool bundle_each(struct input *s, member_fn fn, void *ctx, struct error *err) {
  locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL), before = uselocale(utf8);
  struct unpacker u = {.archive = archive_read_new(), .packed = s};
  bool ok = visit_members(&u, fn, ctx, err);
  (void)archive_read_free(u.archive);
  (void)uselocale(before);
  if (utf8) freelocale(utf8);
  return ok;
}
