// Unpacks tar and ZIP archives, and decompresses Zstandard, xz and bzip2, with libarchive. Nothing is written to disk.
// The code calls a tar or ZIP archive a bundle, because "archive" means the format of mongodump --archive.
#ifndef SHARDLET_CLI_PLAN_UNPACK_H
#define SHARDLET_CLI_PLAN_UNPACK_H

#include "deploy/cli/plan/input/input.h"

// Removes every layer of compression from a stream that has not been read yet.
void unpack_compression(struct input *s);

bool is_bundle(struct input *s); // Consumes nothing.
// Receives a member's path, which starts with the bundle's name, and its decompressed contents. Both are valid only
// during the call. `contents` is NULL for a link or a device.
typedef bool (*member_fn)(void *ctx, const char *path, struct input *contents, struct error *err);
// Calls fn for each member except the directories. Fails if fn fails or if the bundle is damaged or incomplete.
[[nodiscard]] bool bundle_each(struct input *s, member_fn fn, void *ctx, struct error *err);

#endif
