// Adds the requested versions of a document to a change event. It looks up the current version, and it fails if a
// required image was not kept. Both steps are skipped if the client's $match stages reject the event regardless of its
// images.
#ifndef SHARDLET_SERVICE_IMAGES_H
#define SHARDLET_SERVICE_IMAGES_H

#include "common/service/streams/spec.h"
#include "common/query/match/match.h"

// Fields of events that no client sees.
#define STREAM_LACKS "$_lacks" // the error message if a required image is missing
#define STREAM_UUID "$_uuid"   // the UUID that the collection must have for the lookup
// On an update that is to be looked up: the fields of the shard key that the document lacks, each with the value null.
#define STREAM_ABSENT "$_absent"

// Returns the conditions of the leading $match stages that need no image, in `a`.
const bson_t *event_filter(const struct stream_spec *spec, struct arena *a, const bson_t *stages);

struct event_images;

// Allocates the result from `a`, which must also hold `spec`. `stages` is the command's pipeline, and it must be valid.
[[nodiscard]] struct event_images *event_images_new(const struct request *r, struct arena *a, struct dispatcher *d,
                                                    const struct stream_spec *spec, const bson_t *stages,
                                                    const struct match_options *o, struct error *err);
// Replaces *event with the complete event, allocated from `a`, or with NULL if the client's stages reject it. May
// yield.
[[nodiscard]] bool event_images_add(struct operation *op, const struct event_images *x, struct arena *a,
                                    const bson_t **event, struct error *err);

#endif
