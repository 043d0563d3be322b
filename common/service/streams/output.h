// The last part of a change stream, which members and routers share. It turns the ordered events into the documents
// that the client has asked for.
//
//   source -> images (images.h) -> the event that ends the stream -> the client's stages
#ifndef SHARDLET_SERVICE_STREAM_OUTPUT_H
#define SHARDLET_SERVICE_STREAM_OUTPUT_H

#include "common/service/streams/spec.h"

// Marks an event that the client has already received. It is not delivered again, but it can still end the stream.
#define STREAM_AGAIN "$_again"

struct event_source {
  // Sets *event to the next event, which is valid until the next call, or to NULL if none is available yet. May yield.
  bool (*next)(struct operation *op, void *ctx, const bson_t **event, struct error *err);
  // Returns a place such that all events before it have been returned.
  struct stream_place (*reached)(const void *ctx);
  void *ctx;
};

struct stream_output;

// Allocates the result from `a`, which must also hold `spec` and `source`. `stages` is the command's whole pipeline. It
// runs with the command's `let` and collation.
[[nodiscard]] struct stream_output *stream_output_new(struct request *r, struct arena *a, struct dispatcher *d,
                                                      const struct stream_spec *spec, const bson_t *stages,
                                                      const struct event_source *source, struct error *err);
// Sets *doc to the next document, which is valid until the next call. Sets it to NULL if none is available yet, or if
// the stream has ended.
[[nodiscard]] bool stream_output_next(struct operation *op, struct stream_output *o, const bson_t **doc,
                                      struct error *err);
// Returns true once the stream has produced its invalidate event, because the watched namespace is gone.
bool stream_output_ended(const struct stream_output *o);
// Appends postBatchResumeToken, from which a client can resume after `batch`. `batch` must be the latest batch.
void stream_output_describe(struct stream_output *o, const bson_t *batch, bson_t *cursor);
// Adds the error label that tells a driver whether it may resume the stream. Returns false.
[[nodiscard]] bool stream_label_error(struct error *err, struct arena *a);

#endif
