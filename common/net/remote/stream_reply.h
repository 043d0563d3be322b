// The reply to the command that opens a stream (remote_stream() in remote.h).
#ifndef SHARDLET_NET_STREAM_REPLY_H
#define SHARDLET_NET_STREAM_REPLY_H

#include <bson/bson.h>

struct stream;

// Returns the reply of an open stream. It lives as long as the stream.
const bson_t *stream_reply(const struct stream *s);

#endif
