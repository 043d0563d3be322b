// Names of users and roles. An id is "db.name", as the _id of their documents; a database's name has no dot.
#ifndef SHARDLET_AUTH_NAMES_H
#define SHARDLET_AUTH_NAMES_H

#include "common/base/error.h"

#define EXTERNAL_DB "$external" // of users who are known by a certificate

enum { LONGEST_NAME = 4096, MOST_NAMES = 10000 /* in one list */, AUTH_SCHEMA_VERSION = 5 };

const char *id_name(const char *id);
bool id_is_of(const char *id, const char *db);
// The fields {user: name, db} or {role: name, db}: kind is "user" or "role", here and below.
void id_append(const char *id, const char *kind, bson_t *doc);

// A set of ids in the order of their coming. All zero at first, but for the arena.
struct names {
  struct arena *arena;
  const char **ids;
  size_t n, cap;
  struct map *seen;
};

void names_add(struct names *s, const char *id); // borrows it
bool names_have(const struct names *s, const char *id);
// Adds what doc's field names, if it is there: "name" in db, {kind: "name", db: "other"}, or an array of such.
// err: BadValue.
bool names_parse(struct names *s, const bson_t *doc, const char *field, const char *kind, const char *db,
                 struct error *err);
// An array of {role, db}, of those that are not in `without` (may be NULL).
void names_append_roles(const struct names *s, const struct names *without, bson_t *doc, const char *field);

#endif
