// The release of the daemon at the other end of a stream (remote_stream() in remote.h).
#ifndef SHARDLET_NET_STREAM_PEER_H
#define SHARDLET_NET_STREAM_PEER_H

struct stream;

// Returns true if the peer of an open stream is too old (old_peers.h). The owner must then close the stream in on_open().
bool stream_peer_is_outdated(const struct stream *s);

#endif
