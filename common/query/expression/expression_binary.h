// Converts between binary data and text, in the formats that the `format` argument of $convert names.
#ifndef SHARDLET_QUERY_EXPRESSION_BINARY_H
#define SHARDLET_QUERY_EXPRESSION_BINARY_H

#include "common/query/expression/expression_internal.h"

enum binary_format { FORMAT_NONE, FORMAT_BASE64, FORMAT_BASE64URL, FORMAT_HEX, FORMAT_UTF8, FORMAT_UUID, FORMAT_AUTO };

// Parses the name of a format. A nullish value gives FORMAT_NONE. Fails if the value names no format.
bool binary_format_of(struct evaluation *v, const bson_value_t *format, enum binary_format *out);

// With FORMAT_AUTO, a UUID is written in its usual form, and all other data as base64.
bool binary_to_text(struct evaluation *v, const bson_value_t *from, enum binary_format format, bson_value_t *out);
bool binary_from_text(struct evaluation *v, const bson_value_t *from, enum binary_format format, bson_subtype_t subtype,
                      bson_value_t *out);

#endif
