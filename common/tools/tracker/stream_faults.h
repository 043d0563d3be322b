// The fault kind `streams`. It fails the first getMore of a change stream, and the first getMore after the stream has
// delivered an event. The cursor with which the driver resumes continues the same stream. No function here yields.
//
// Up to 100 streams of each shape get the faults. The shape consists of the namespace, the pipeline's shape and the
// source line. The aggregate that resumes a stream never fails, because a driver tries to resume only once.
#ifndef SHARDLET_WORKLOAD_TESTING_STREAM_FAULTS_H
#define SHARDLET_WORKLOAD_TESTING_STREAM_FAULTS_H

#include "common/tools/tracker/injector.h"

// Returns true and sets *err if it has closed the cursor of the request.
[[nodiscard]] bool stream_faults_interrupt(struct injector *in, const struct request *r, struct error *err);
// Follows the change streams through the reply to any request.
void stream_faults_finish(struct injector *in, const struct request *r, const bson_t *reply);

#endif
