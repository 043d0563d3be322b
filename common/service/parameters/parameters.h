// The named settings of a process: getParameter, setParameter and --setParameter.
#ifndef SHARDLET_SERVICE_PARAMETERS_H
#define SHARDLET_SERVICE_PARAMETERS_H

#include "common/base/options.h"
#include "common/service/requests/command.h"

struct parameters { // a zeroed struct has no parameters
  struct map *by_name;
};

// Declares a parameter. Call it before the process listens. The current *value is the default. The variable must stay
// at its address, because the functions below change it. If `settable` is false, it can be set only at startup.
void parameters_add_int(struct parameters *p, const char *name, int64_t *value, int64_t min, int64_t max,
                        bool settable);
void parameters_add_bool(struct parameters *p, const char *name, bool *value, bool settable);

// A selection from a fixed list of names. It is given as a comma-separated list, and only at start.
struct name_set {
  const char *const *names; // ends with NULL
  unsigned selected;        // bit i stands for names[i]
};
void parameters_add_names(struct parameters *p, const char *name, struct name_set *value);
bool name_set_has(const struct name_set *set, const char *name);

// Declares cursorTimeoutMillis, which every daemon has. Its default is ten minutes, as in MongoDB.
void parameters_add_cursor_timeout(struct parameters *p, int64_t *value);
void parameters_add_slow_step(struct parameters *p); // slowStepThresholdMS (common/net/loop/steps.h)
void parameters_free(struct parameters *p);

// Applies each --setParameter name=value of the command line. Fails with BadValue, naming the parameter and its
// problem.
// With --checkParameters, prints the assignments whose parameters this process has and exits with 0.
[[nodiscard]] bool parameters_from_options(struct parameters *p, const struct options *o, struct error *err);

// These functions implement getParameter and setParameter.
[[nodiscard]] bool parameters_get(const struct parameters *p, const struct request *r, bson_t *reply,
                                  struct error *err);
[[nodiscard]] bool parameters_set(struct parameters *p, const struct request *r, bson_t *reply, struct error *err);

#endif
