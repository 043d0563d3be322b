// The versions of a document that an event is to have: the present one is looked up, and a required one that was not
// kept is an error. Neither happens for events that the client's $match stages leave out whatever those versions are.
#ifndef SHARDLET_SERVICE_IMAGES_H
#define SHARDLET_SERVICE_IMAGES_H

#include "common/service/streams/spec.h"
#include "common/query/match/match.h"

// Fields of events that no client sees.
#define STREAM_LACKS "$_lacks" // the message about a required image
#define STREAM_UUID "$_uuid"   // of the collection in which alone the document is to be looked up
// On an update that is to be looked up: the fields of the shard key that the document lacks, each with the value null.
#define STREAM_ABSENT "$_absent"

// Returns the conditions of the leading $match stages that need no image, in `a`.
const bson_t *event_filter(const struct stream_spec *spec, struct arena *a, const bson_t *stages);

struct event_images;

// Lives in `a`, as spec does. stages: the command's pipeline, which is known to be right.
struct event_images *event_images_new(const struct request *r, struct arena *a, struct dispatcher *d,
                                      const struct stream_spec *spec, const bson_t *stages,
                                      const struct match_options *o, struct error *err);
// Replaces the event by the complete one, in `a`; by NULL if the client does not want it. May yield.
bool event_images_add(struct operation *op, const struct event_images *x, struct arena *a, const bson_t **event,
                      struct error *err);

#endif
