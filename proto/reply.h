// Builds and reads the fields that the replies of all commands share.
#ifndef SHARDLET_PROTO_REPLY_H
#define SHARDLET_PROTO_REPLY_H

#include <bson/bson.h>

#include "common/base/error.h"

void reply_ok(bson_t *reply); // appends ok: 1.0
// Replaces the contents of *reply with ok: 0.0, errmsg, code, codeName and the error's extra fields.
void reply_error(bson_t *reply, const struct error *err);
// Reports ok: 0.0 with a message but no code, as MongoDB's older commands do. Returns true, so that a handler can
// return its result.
bool reply_errmsg_only(bson_t *reply, const char *text);
// Returns true if the reply has ok: 1. Otherwise fills `err` with its code, message and extra fields, which are
// allocated from `a`. The extra fields are all except ok, errmsg, code, codeName and the gossip fields.
[[nodiscard]] bool reply_check(const bson_t *reply, struct arena *a, struct error *err);
// Returns the code of a reply's first write error, or else of its write concern error, or else 0. The results of a bulkWrite
// are in a cursor, and a failed statement beyond its first batch gives OperationFailed.
int32_t reply_write_error(const bson_t *reply);
// Returns the code of a reply with ok: 0, which is UnknownError if it has none. Works like reply_write_error() otherwise.
int32_t reply_first_error(const bson_t *reply);
// One element of writeErrors: {index, code, errmsg, ...extra}.
void reply_append_write_error(bson_t *array, uint32_t at, int32_t index, const struct error *err);

#endif
