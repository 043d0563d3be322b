// Error handling. A function `bool f(..., struct error *err)` fails by returning false and filling *err with a MongoDB
// error. No function here yields.
//
// Never read *err after a success. It can hold the error of an earlier attempt, whose `extra` may have been freed.
//
// The codes and their names are MongoDB's (error_codes.def). A code without a name is reported as "Location<code>".
#ifndef SHARDLET_BASE_ERROR_H
#define SHARDLET_BASE_ERROR_H

#include <bson/bson.h>
#include <stdint.h>

#include "common/base/arena.h"

enum error_code {
#define ERROR_CODE(name, code) ERR_##name = (code),
#include "common/base/error_codes.def"
#undef ERROR_CODE
};

struct error {
  int32_t code;        // 0 = no error
  bool unresolved;     // the lookup of a host name has failed or timed out; replies do not contain this flag
  const bson_t *extra; // more top-level fields of the reply, such as vReceived or keyPattern; NULL = none
  char message[1024];  // never truncated inside a UTF-8 sequence
};

// Returns the name of a code, such as "BadValue". If it has none, writes "Location<code>" to `buf` and returns that.
const char *error_code_name(int32_t code, char buf[24]);

// Fills *err, resets its other fields, and returns false, so callers can write `return error_set(...)`. err may be
// NULL. The attribute `cold` makes the compiler move error paths away from the code that successful requests run.
bool error_set(struct error *err, int32_t code, const char *fmt, ...) __attribute__((cold, format(printf, 3, 4)));
// Works like error_set(), but returns NULL, for functions that return a pointer.
void *error_null(struct error *err, int32_t code, const char *fmt, ...) __attribute__((cold, format(printf, 3, 4)));

// Prepends "context :: caused by :: " to the message, as MongoDB does. Returns false.
bool error_prefix(struct error *err, const char *fmt, ...) __attribute__((cold, format(printf, 2, 3)));

// Attaches a copy of `extra`. The copy is in `a`, which must outlive every use of the error. Returns false.
bool error_extra(struct error *err, struct arena *a, const bson_t *extra);

// Copies an error, and copies its `extra` into `a`.
void error_copy(struct error *to, const struct error *from, struct arena *a);

// Returns "CodeName: message", for logs and nested messages.
const char *error_text(const struct error *err, struct arena *a);

// The categories of errors on which drivers and routers act.
bool error_is_retriable(int32_t code);   // a driver may retry
bool error_is_not_primary(int32_t code); // the member is not primary, or no longer is
bool error_is_stale(int32_t code);       // StaleConfig, StaleEpoch, StaleDbVersion
bool error_is_network(int32_t code);     // HostUnreachable, HostNotFound, NetworkTimeout, SocketException
bool error_is_interruption(int32_t code);

#endif
