// The functions that explain the failure of each keyword. They append the fields that follow operatorName, and the
// table in schema_parse.c refers to them.
#ifndef SHARDLET_QUERY_SCHEMA_EXPLAIN_H
#define SHARDLET_QUERY_SCHEMA_EXPLAIN_H

#include "common/query/schema/schema_internal.h"

typedef void schema_explain_fn(const struct rule *r, size_t *room, const bson_value_t *v, bson_t *out);
schema_explain_fn explain_value, explain_type, explain_bound, explain_item_count, explain_unique, explain_items,
    explain_additional_items, explain_required, explain_properties, explain_pattern_properties,
    explain_additional_properties, explain_property_count, explain_dependencies, explain_schemas, explain_one_of,
    explain_not, explain_encrypt;

#endif
