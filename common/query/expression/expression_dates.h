// Dates and zones as arguments of expressions.
#ifndef SHARDLET_QUERY_EXPRESSION_DATES_H
#define SHARDLET_QUERY_EXPRESSION_DATES_H

#include "common/query/expression/expression_internal.h"
#include "common/query/zones.h"

bool expr_date_of(struct evaluation *v, const bson_value_t *from, int64_t *ms); // a date, timestamp or ObjectId
// Checks an operator's `timezone` argument during parsing, and rejects a constant that is not a valid zone.
bool expr_check_zone(struct expr_parser *p, struct expression *e);
// Reads a zone. A missing value means UTC.
bool expr_zone_of(struct evaluation *v, const bson_value_t *name, struct date_zone *out);
// Checks that a format is nullish, or a string in which each '%' is followed by one of `letters`. An invalid format is
// an error regardless of the date. `no_string` is the error code for a format of another type.
bool expr_check_format(const struct expression *e, struct evaluation *v, const bson_value_t *format,
                       const char *letters, int32_t no_string);

#endif
