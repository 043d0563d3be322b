// Names of users and roles. An id is "db.name", as the _id of their documents; a database's name has no dot.
#ifndef SHARDLET_AUTH_NAMES_H
#define SHARDLET_AUTH_NAMES_H

#include "common/base/error.h"

#define EXTERNAL_DB "$external" // the database of the users that authenticate with a certificate

enum { LONGEST_NAME = 4096, MOST_NAMES = 10000 /* in one list */, AUTH_SCHEMA_VERSION = 5 };

const char *id_name(const char *id);
bool id_is_of(const char *id, const char *db);
// Appends the fields {user: name, db} or {role: name, db}. In this header, `kind` is always "user" or "role".
void id_append(const char *id, const char *kind, bson_t *doc);

// A set of ids in the order of insertion. Initialize it with zeros and an arena.
struct names {
  struct arena *arena;
  const char **ids;
  size_t n, cap;
  struct map *seen;
};

void names_add(struct names *s, const char *id); // Borrows `id`.
bool names_have(const struct names *s, const char *id);
// Adds the ids in the document's field, if it exists. The value is a "name" in `db`, a document {<kind>: "name", db:
// "other"}, or an array of these. Fails with BadValue.
[[nodiscard]] bool names_parse(struct names *s, const bson_t *doc, const char *field, const char *kind, const char *db,
                               struct error *err);
// Appends the ids as an array of {role, db}, except for those in `without`, which may be NULL.
void names_append_roles(const struct names *s, const struct names *without, bson_t *doc, const char *field);

#endif
