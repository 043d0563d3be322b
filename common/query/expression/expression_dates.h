// Dates and zones as arguments of expressions.
#ifndef SHARDLET_QUERY_EXPRESSION_DATES_H
#define SHARDLET_QUERY_EXPRESSION_DATES_H

#include "common/query/expression/expression_internal.h"
#include "common/query/zones.h"

bool expr_date_of(struct evaluation *v, const bson_value_t *from, int64_t *ms); // a date, timestamp or ObjectId
// An operator with an argument `timezone`: one that is constant and no zone is refused when it is parsed.
bool expr_check_zone(struct expr_parser *p, struct expression *e);
bool expr_zone_of(struct evaluation *v, const bson_value_t *name, struct date_zone *out); // missing: UTC
// A format is nullish, or a string with one of `letters` behind each '%'. It is refused whatever the date is.
bool expr_check_format(const struct expression *e, struct evaluation *v, const bson_value_t *format,
                       const char *letters, int32_t no_string);

#endif
