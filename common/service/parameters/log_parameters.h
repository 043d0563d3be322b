// The parameters logLevel and logComponentVerbosity (db.setLogLevel(), db.getLogComponents()).
#ifndef SHARDLET_SERVICE_LOG_PARAMETERS_H
#define SHARDLET_SERVICE_LOG_PARAMETERS_H

#include <bson/bson.h>

#include "common/base/error.h"

bool log_parameter_is(const char *name);
// Appends the value of the parameter `name` as `field`.
void log_parameter_append(bson_t *to, const char *field, const char *name);
// Sets the parameter. Fails with TypeMismatch or BadValue, for example if a component is unknown.
[[nodiscard]] bool log_parameter_set(const char *name, const bson_value_t *v, struct error *err);

// Sets logComponentVerbosity from a document in JSON, whose field names need no quotes.
[[nodiscard]] bool log_components_set_text(const char *text, struct error *err);

#endif
