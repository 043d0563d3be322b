// Collations, which compare strings by the rules of a language. They come from ICU. NULL stands for the simple
// collation, which compares bytes.
//
// A collation applies to strings at any depth of a value, but not to field names or to other types.
#ifndef SHARDLET_BSON_COLLATION_H
#define SHARDLET_BSON_COLLATION_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/error.h"

struct collation; // lives as long as its arena

// Parses the `collation` field of `holder`. Sets *out to NULL if the field is absent or names the simple collation.
// ICU's data is first loaded here. Errors are MongoDB's, such as BadValue, FailedToParse and TypeMismatch.
[[nodiscard]] bool collation_of(struct arena *a, const bson_t *holder, const struct collation **out, struct error *err);

// Works like collation_of() for the specification itself, which has the form {locale: ...}.
[[nodiscard]] bool collation_parse(struct arena *a, const bson_t *spec, const struct collation **out,
                                   struct error *err);

// Reads the collation of a stored index. If this version of ICU lacks its locale, the call fails, and *out is a substitute
// with the nearest rules that ICU has. A substitute keeps the index complete. It equals no collation that a query can name.
[[nodiscard]] bool collation_of_index(struct arena *a, const bson_t *spec, const struct collation **out,
                                      struct error *err);
// Fails with IncompatibleCollationVersion if `c` is a substitute. `c` may be NULL.
[[nodiscard]] bool collation_check_available(const struct collation *c, struct error *err);

// Returns the complete specification, {locale, caseLevel, ... version}, as MongoDB stores it for collections and
// indexes. `c` must not be NULL.
const bson_t *collation_spec(struct arena *a, const struct collation *c);
bool collation_same(const struct collation *x, const struct collation *y); // either may be NULL
// Returns the version of ICU's rules for this language. Keys that were made under another version are not comparable
// with current ones. The result is valid as long as `c`.
const char *collation_version(const struct collation *c);

// Returns the value with each string replaced by its ICU sort key, so that comparing the results bytewise gives the
// collation's order. These strings are not UTF-8. If `c` is NULL, returns the value unchanged.
bson_value_t collation_value(struct arena *a, const struct collation *c, const bson_value_t *v);

// --- for compare.c and key.c; c is not NULL ---
int collation_compare(const struct collation *c, const char *a, size_t na, const char *b, size_t nb);
// Appends a sort key, whose memcmp() order is that of collation_compare(). It contains no zero bytes.
void collation_append_key(const struct collation *c, const char *s, size_t n, struct buf *to);

#endif
