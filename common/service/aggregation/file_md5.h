// The command filemd5, which computes the checksum of a GridFS file. Routers and members read the file's chunks with an
// aggregation, so the collection of chunks can have any shard key.
#ifndef SHARDLET_SERVICE_FILE_MD5_H
#define SHARDLET_SERVICE_FILE_MD5_H

#include "common/service/requests/command.h"
#include "common/query/pipeline/pipeline.h"

// Appends numChunks and md5 to the reply. `reads` comes from foreign_reads_new(). Yields.
[[nodiscard]] bool file_md5_run(struct request *r, const struct pipeline_host *reads, bson_t *reply, struct error *err);

#endif
