// Fail points: named places at which a test can pause a daemon or make it fail. Clients control them with
// configureFailPoint, waitForFailPoint and listFailPoints, which exist only if enableTestCommands is set.
//
// The state belongs to the process, and only the event loop's thread may use it.
#ifndef SHARDLET_SERVICE_FAIL_POINTS_H
#define SHARDLET_SERVICE_FAIL_POINTS_H

#include "common/service/faults/fail_point_table.h"
#include "common/service/parameters/parameters.h"

enum fail_point_role { ON_ROUTER = 1, ON_CONFIG = 2, ON_SHARD = 4, ON_ALL = 7 };

#define FAIL_POINT_ID(name, ...) FAIL_##name,
enum fail_point { FAIL_POINT_TABLE(FAIL_POINT_ID) FAIL_POINTS };
#undef FAIL_POINT_ID

extern const struct command fail_point_commands[];

// Declares the parameter enableTestCommands, and records which role this process has.
void fail_points_init(struct parameters *p, enum fail_point_role role);
// Turns all fail points off and frees their data.
void fail_points_free(void);
bool test_commands_enabled(void);

// Returns the `data` of a fail point that is on, or NULL if it is off. The document is valid until the next yield.
const bson_t *fail_point_data(enum fail_point point);
// Returns the probability with which a pass takes effect. It is 1 unless the mode is {activationProbability: p}.
double fail_point_probability(enum fail_point point);
// Counts one pass against the fail point's mode, and returns whether the fail point takes effect this time.
bool fail_point_fires(enum fail_point point);
const char *fail_point_name(enum fail_point point);
// Waits while the fail point is on, or while a hold (holds.h) stops the operation here. Does not yield otherwise.
// Returns false if the operation is killed or reaches its deadline while it waits.
[[nodiscard]] bool fail_point_pause(struct operation *op, enum fail_point point, struct error *err);

#endif
