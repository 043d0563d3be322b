// Runs $merge and $out for a client that is connected directly to a member (common/service/aggregation/writer.h). A
// secondary reads its own data and sends the writes to its primary.
#ifndef SHARDLET_NODE_MEMBER_WRITER_H
#define SHARDLET_NODE_MEMBER_WRITER_H

#include "common/service/aggregation/writer.h"

extern const struct pipeline_writer MEMBER_WRITER;

#endif
