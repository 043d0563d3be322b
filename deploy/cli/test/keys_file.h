// Produces the YAML file of --saveKeys. If the file exists, its other options, its rules for other patterns, the
// rules that leave a collection unsharded, the user's comments and the line ends are kept, so --saveKeys and --config
// can name the same file.
#ifndef SHARDLET_LAUNCHER_KEYS_FILE_H
#define SHARDLET_LAUNCHER_KEYS_FILE_H

#include "common/base/buf.h"
#include "deploy/cli/test/report.h"

// Appends the file's new contents to `out`. Fails with BadValue if the existing file cannot be updated.
[[nodiscard]] bool keys_file_format(struct arena *a, const struct output_file *file,
                                    const struct collection_summary *collections, size_t n, struct buf *out,
                                    struct error *err);
// Sets the option `shards` in the result of keys_file_format(). Keeps an existing value unless `replaces` is true.
[[nodiscard]] bool keys_file_set_shards(struct arena *a, const struct output_file *file, size_t shards, bool replaces,
                                        struct buf *contents, struct error *err);

#endif
