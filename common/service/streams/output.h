// The last part of a change stream, the same on a member and on a router: events in their order become what the client
// asked for.
//
//   source -> images (images.h) -> the event that ends the stream -> the client's stages
#ifndef SHARDLET_SERVICE_STREAM_OUTPUT_H
#define SHARDLET_SERVICE_STREAM_OUTPUT_H

#include "common/service/streams/spec.h"

// On an event that the client has had: it counts only if it ends the stream.
#define STREAM_AGAIN "$_again"

struct event_source {
  // The next event, valid until the next call; NULL: there is none now. May yield.
  bool (*next)(struct operation *op, void *ctx, const bson_t **event, struct error *err);
  struct stream_place (*reached)(const void *ctx); // everything before this place has been given
  void *ctx;
};

struct stream_output;

// Lives in `a`, as spec and source do. stages: the whole pipeline of the command, whose `let` and collation it has.
struct stream_output *stream_output_new(struct request *r, struct arena *a, struct dispatcher *d,
                                        const struct stream_spec *spec, const bson_t *stages,
                                        const struct event_source *source, struct error *err);
// The next document, valid until the next call; NULL: there is none now, or no more.
bool stream_output_next(struct operation *op, struct stream_output *o, const bson_t **doc, struct error *err);
bool stream_output_ended(const struct stream_output *o); // what was watched is gone, and that was said
// postBatchResumeToken: from where on a stream gives what comes after this batch, the last that was made.
void stream_output_describe(struct stream_output *o, const bson_t *batch, bson_t *cursor);
// The label by which a driver knows whether to open the stream anew. Returns false.
bool stream_label_error(struct error *err, struct arena *a);

#endif
