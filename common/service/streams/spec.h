// The parsed request for a change stream: the options of $changeStream, the watched namespace and the later stages.
#ifndef SHARDLET_SERVICE_SPEC_H
#define SHARDLET_SERVICE_SPEC_H

#include "common/service/requests/command.h"
#include "common/service/streams/resume_token.h"

enum stream_images {
  IMAGES_OFF,       // update events have no image
  IMAGES_AVAILABLE, // the image is null if the collection does not keep images
  IMAGES_REQUIRED,  // the stream fails if the collection does not keep images
  IMAGES_LOOKUP,    // the document is looked up when the event is delivered
};

struct stream_spec {
  const char *db, *collection; // the watched namespace; NULL means all databases or all collections
  enum stream_images after, before;
  bool expanded;             // showExpandedEvents
  bool system;               // showSystemEvents
  bool migrations;           // showMigrationEvents
  bool raw_updates;          // showRawUpdateDescription
  bool same_collection;      // matchCollectionUUIDForUpdateLookup
  bool splits;               // the last stage is $changeStreamSplitLargeEvent
  bool starts;               // the request specifies where the stream starts
  bool time_given;           // it does so with startAtOperationTime
  struct stream_place start; // the stream returns the events after this place
  // If a router reads from a removed shard, this is a time at which that shard belonged to the cluster. Otherwise it is
  // 0.
  uint64_t member_at;
  // If a router has opened the stream, this is the name of the shard, which then returns the events as its log has
  // them.
  const char *shard;
};

// Returns true if an aggregate command's pipeline begins with $changeStream, and sets *argument to that stage's
// argument.
bool stream_stage_of(const bson_t *stages, bson_value_t *argument);
[[nodiscard]] bool stream_spec_parse(struct request *r, struct arena *a, const bson_t *stages, struct stream_spec *out,
                                     struct error *err);
// Returns a request for an explained aggregate command, as if the client had sent that command by itself.
struct request *stream_explained(const struct request *r, const bson_t *command);
// Builds the argument of $changeStream for one shard. It has the options of `s`, but it starts at `start`.
void stream_spec_for_shard(const struct stream_spec *s, struct arena *a, const char *shard,
                           const struct stream_place *start, bson_t *out);

bool stream_spec_watches(const struct stream_spec *s, const char *ns);
// Returns true if the event invalidates the stream, because the watched collection or database no longer exists.
bool stream_spec_ends(const struct stream_spec *s, const bson_t *event);

#endif
