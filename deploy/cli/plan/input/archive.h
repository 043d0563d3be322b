// Reads the format of mongodump --archive:
//
//   signature, header, the metadata of each collection, terminator      the prelude
//   {db, collection, EOF: false}, documents, terminator                 repeated, with the collections interleaved
//   {db, collection, EOF: true, CRC}, terminator                        once for each collection
#ifndef SHARDLET_LAUNCHER_PLAN_ARCHIVE_H
#define SHARDLET_LAUNCHER_PLAN_ARCHIVE_H

#include "deploy/cli/plan/input/dump.h"

bool archive_has_signature(struct input *s);
// Adds the collections of the prelude to `d`. Skips the prelude if `d` is NULL.
[[nodiscard]] bool archive_read_prelude(struct dump *d, struct input *s, struct error *err);
// Reads the rest of the archive. Fails if a checksum is wrong or if a collection has no end.
[[nodiscard]] bool archive_read_documents(struct dump *d, const struct dump_file *file, struct input *s,
                                          const struct dump_reader *reader, struct error *err);

#endif
