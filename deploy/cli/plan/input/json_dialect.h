// Converts the text of one JSON document to BSON with libbson. The text is first adjusted where the output of servers
// and tools differs from the dialect that libbson accepts.
#ifndef SHARDLET_LAUNCHER_PLAN_JSON_DIALECT_H
#define SHARDLET_LAUNCHER_PLAN_JSON_DIALECT_H

#include <bson/bson.h>

// Returns a document that the caller must destroy, or NULL if the text is invalid. text[len] must be a zero byte. The
// parser's message is withheld, because it can quote a value.
bson_t *json_to_document(const char *text, size_t len);
// Returns the reason why json_to_document() has rejected a text if it is an invalid date, and otherwise NULL. The reason
// continues the name of a file or a document, and ends with a period.
const char *json_invalid_date(const char *text);

#endif
