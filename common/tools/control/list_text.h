// Joins names and sentences for messages. The results are in the arena.
#ifndef SHARDLET_CONTROL_LIST_TEXT_H
#define SHARDLET_CONTROL_LIST_TEXT_H

#include "common/tools/control/roster.h"

const char *list_text(struct arena *a, const bson_t *strings);           // "a, b and c"
const char *alternatives_text(struct arena *a, const bson_t *strings);   // "a, b or c"
const char *names_text(struct arena *a, const struct daemon_list *list); // "a, b and c"
// Joins two strings with a space. Each may be NULL, and the result is NULL if both are.
const char *join_sentences(struct arena *a, const char *first, const char *second);

#endif
