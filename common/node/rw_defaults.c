// Cluster-wide defaults of read and write concern: setDefaultRWConcern and getDefaultRWConcern.
//
// The defaults are a document in config.settings. A config server stores them for its cluster, whose routers read them
// and add them to their requests. A plain replica set stores them for its own clients. A shard has none.
#include "common/node/rw_defaults.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/repl/members/arbiter.h"
#include "common/service/requests/default_concern.h"

#define SETTINGS_NS "config.settings"
#define DEFAULTS_ID "ReadWriteConcernDefaults"

static bool is_shard(struct node *n, struct arena *a) {
  const bson_t *doc;
  bson_value_t id = value_str("shardIdentity");
  return local_find_id(n, a, "admin.system.version", &id, &doc);
}

[[nodiscard]] static bool refuse_on_shard(struct request *r, struct error *err) {
  return !is_shard(request_node(r), r->op->arena) || error_set(err, 51301, "'%s' is not supported on shards", r->name);
}

// --- setting ---

[[nodiscard]] static bool check_read_default(const bson_t *concern, struct error *err) {
  for (bson_iter_t it = doc_iter(concern); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "level") != 0)
      return error_set(err, ERR_BadValue, "The default read concern must have only the field 'level', not '%s'",
                       bson_iter_key(&it));
    const char *level = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : "";
    if (strcmp(level, "local") != 0 && strcmp(level, "available") != 0 && strcmp(level, "majority") != 0)
      return error_set(err, ERR_BadValue, "level: '%s' is not suitable for the default read concern", level);
  }
  return true;
}

[[nodiscard]] static bool check_write_default(const bson_t *concern, const bson_t *before, struct error *err) {
  bson_iter_t w;
  if (!request_check_write_concern(concern, err)) return false;
  if (bson_empty(concern))
    return !doc_has(before, "defaultWriteConcern") ||
           error_set(err, ERR_IllegalOperation, "The global default write concern cannot be unset once it is set.");
  if (!doc_get(concern, "w", &w)) return true;
  return !iter_is_number(&w) || iter_i64(&w) > 0 ||
         error_set(err, ERR_BadValue, "Unacknowledged write concern is not suitable for the default write concern");
}

// Appends the `given` concern, or keeps the one in `before` if none is given. An empty document removes the default.
static void append_part(bson_t *to, const char *name, const bson_t *given, const bson_t *before) {
  bson_t old;
  if (given && !bson_empty(given))
    BSON_APPEND_DOCUMENT(to, name, given);
  else if (!given && doc_doc(before, name, &old))
    BSON_APPEND_DOCUMENT(to, name, &old);
}

// {w: 1} becomes {w: 1, wtimeout: 0}.
static const bson_t *complete(struct arena *a, const bson_t *concern) {
  bson_t *all = doc_clone(a, concern);
  if (bson_empty(concern)) return all;
  if (!doc_has(concern, "w")) BSON_APPEND_INT32(all, "w", 1);
  if (!doc_has(concern, "wtimeout")) BSON_APPEND_INT32(all, "wtimeout", 0);
  return all;
}

static const bson_t *stored(struct node *n, struct arena *a) {
  const bson_t *doc;
  bson_value_t id = value_str(DEFAULTS_ID);
  return local_find_id(n, a, SETTINGS_NS, &id, &doc) ? doc : arena_bson(a);
}

bool set_rw_defaults_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  struct arena *a = r->op->arena;
  const bson_t *read, *write, *before = stored(n, a);
  if (!refuse_on_shard(r, err) || !optional_doc(a, r->body, "defaultReadConcern", false, &read, err) ||
      !optional_doc(a, r->body, "defaultWriteConcern", false, &write, err))
    return false;
  if (!read && !write)
    return error_set(err, ERR_BadValue,
                     "At least one of the \"defaultReadConcern\" or \"defaultWriteConcern\" fields must be present");
  if ((read && !check_read_default(read, err)) || (write && !check_write_default(write, before, err))) return false;
  bson_t *doc = ARENA_BCON(a, "_id", BCON_UTF8(DEFAULTS_ID));
  append_part(doc, "defaultReadConcern", read, before);
  append_part(doc, "defaultWriteConcern", write ? complete(a, write) : NULL, before);
  doc_append_ts(doc, "updateOpTime", n->clock.time);
  BSON_APPEND_DATE_TIME(doc, "updateWallClockTime", clock_wall_ms());
  if (!local_put_now(r->op, n, SETTINGS_NS, doc, err)) return false;
  rw_defaults_load(n);
  rw_defaults_append(n, doc, reply);
  return true;
}

// --- reporting ---

void rw_defaults_append(const struct node *n, const bson_t *doc, bson_t *reply) {
  bson_t part;
  bool read = doc_doc(doc, "defaultReadConcern", &part);
  if (read)
    BSON_APPEND_DOCUMENT(reply, "defaultReadConcern", &part);
  else
    BCON_APPEND(reply, "defaultReadConcern", "{", "level", "local", "}");
  bool write = doc_doc(doc, "defaultWriteConcern", &part);
  if (write)
    BSON_APPEND_DOCUMENT(reply, "defaultWriteConcern", &part);
  else {
    BSON_APPEND_DOCUMENT_BEGIN(reply, "defaultWriteConcern", &part);
    if (arbiter_lowers_default(repl_config(n->repl)))
      BSON_APPEND_INT32(&part, "w", 1);
    else
      BSON_APPEND_UTF8(&part, "w", "majority");
    BSON_APPEND_INT32(&part, "wtimeout", 0);
    bson_append_document_end(reply, &part);
  }
  doc_append_field(reply, NULL, doc, "updateOpTime");
  doc_append_field(reply, NULL, doc, "updateWallClockTime");
  BSON_APPEND_UTF8(reply, "defaultWriteConcernSource", write ? "global" : "implicit");
  BSON_APPEND_UTF8(reply, "defaultReadConcernSource", read ? "global" : "implicit");
  BSON_APPEND_DATE_TIME(reply, "localUpdateWallClockTime", clock_wall_ms());
}

bool get_rw_defaults_run(struct request *r, bson_t *reply, struct error *err) {
  if (!refuse_on_shard(r, err)) return false;
  rw_defaults_append(request_node(r), stored(request_node(r), r->op->arena), reply);
  return true;
}

void rw_defaults_append_status(struct node *n, struct arena *a, bson_t *reply) {
  if (is_shard(n, a)) return;
  bson_t *section = DOC_BEGIN(reply, "defaultRWConcern");
  rw_defaults_append(n, stored(n, a), section);
  bson_append_document_end(reply, section);
}

bool rw_defaults_has_write_concern(struct node *n, struct arena *a) {
  return doc_has(stored(n, a), "defaultWriteConcern");
}

// --- applying the defaults on a plain replica set ---

void rw_defaults_load(struct node *n) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (strcmp(n->program, "shardd") != 0 || !n->repl) return; // a config server's defaults are applied by the routers
  const bson_t *doc = stored(n, a);
  struct rw_defaults *d = &n->own->defaults;
  bson_t part;
  bson_destroy(d->write);
  *d = (struct rw_defaults){0};
  if (is_shard(n, a)) return; // the router has already added the defaults
  if (doc_doc(doc, "defaultWriteConcern", &part)) {
    d->write = bson_copy(&part);
    BSON_APPEND_UTF8(d->write, "provenance", "customDefault");
  }
  const char *level = doc_doc(doc, "defaultReadConcern", &part) ? doc_str(&part, "level", "") : "";
  d->has_read = *level != 0;
  d->read = !strcmp(level, "majority") ? LEVEL_MAJORITY : !strcmp(level, "available") ? LEVEL_AVAILABLE : LEVEL_LOCAL;
}

void rw_defaults_apply(const struct node *n, struct request *r) {
  const struct rw_defaults *d = &n->own->defaults;
  unsigned flags = r->command->flags;
  if (d->write && (flags & CMD_WRITE || r->has_write_concern) && !(flags & CMD_INTERNAL))
    request_complete_concern(r, d->write);
  if (d->has_read && !r->has_read_level && r->command->flags & CMD_READ) r->read_level = d->read;
}
