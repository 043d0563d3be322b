#include "common/tools/observer/incident_text.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/control/list_text.h"

static const char *version_text(struct arena *a, const char *error, const char *version) {
  if (!version || !strcmp(version, "IGNORED")) return "";
  if (!strcmp(version, "UNSHARDED")) return " as for an unsharded collection";
  return arena_printf(a, " with %sversion %s", !strcmp(error, "StaleDbVersion") ? "database " : "", version);
}

const char *rejection_outcome_text(struct arena *a, const bson_t *details) {
  const char *failure = doc_str(details, "failure", NULL), *text = "";
  bson_t shards;
  if (doc_bool(details, "waiting", false)) return " The router has not been able to retry yet.";
  if (doc_doc(details, "retriedOn", &shards) && !bson_empty(&shards))
    text = arena_printf(a, " The router refreshed and retried on %s.", list_text(a, &shards));
  if (failure) return arena_printf(a, "%s The command failed with %s.", text, failure);
  return doc_has(details, "outcomeOf") ? arena_printf(a, "%s The router has replied to the client.", text) : text;
}

static const char *reply_text(struct arena *a, const bson_t *details) {
  const char *error = doc_str(details, "error", ""), *wanted = doc_str(details, "wanted", NULL);
  if (!wanted) return arena_printf(a, "replied %s (%s)", error, doc_str(details, "reason", ""));
  if (!strcmp(wanted, "0|0")) wanted = "no chunk (0|0)";
  if (!strcmp(wanted, "UNSHARDED")) wanted = "no such sharded collection";
  return arena_printf(a, "has %s and replied %s", wanted, error);
}

const char *rejection_headline(struct arena *a, const char *router, const bson_t *details) {
  return arena_printf(a, "%s replied %s to %s", doc_str(details, "shard", ""), doc_str(details, "error", ""), router);
}

const char *rejection_text(struct arena *a, const char *router, const bson_t *details) {
  const char *command = doc_str(details, "command", "command"), *shard = doc_str(details, "shard", "");
  long long omitted = doc_i64(details, "omitted", 0);
  if (omitted)
    return arena_printf(a, "Shards rejected %lld more request%s of %s.", omitted, omitted > 1 ? "s" : "", router);
  return arena_printf(a, "%s sent %s %s on %s to %s%s. %s %s.%s", router, strchr("aeiou", command[0]) ? "an" : "a",
                      command, doc_str(details, "ns", ""), shard,
                      version_text(a, doc_str(details, "error", ""), doc_str(details, "sent", NULL)), shard,
                      reply_text(a, details), rejection_outcome_text(a, details));
}

const char *migration_failure_text(struct arena *a, const char *what, const char *ns, const char *range,
                                   const bson_t *details) {
  const char *from = doc_str(details, "from", ""), *to = doc_str(details, "to", "");
  const char *error = doc_str(details, "errmsg", "it was aborted.");
  bool ok = !strcmp(doc_str(details, "note", ""), "success"), stepped_down = doc_bool(details, "steppedDown", false);
  if (!strcmp(what, "moveChunk.recovered"))
    return arena_printf(a, "%s has recovered its interrupted migration of %s %s to %s. %s", from, ns, range, to,
                        ok ? "The range has moved." : "It was aborted.");
  if (strcmp(what, "moveChunk.from") != 0 || (ok && !stepped_down)) return NULL;
  if (ok)
    return arena_printf(
        a, "%s %s moved from %s to %s. Its donor lost its primary, so it is unknown how long writes were blocked.", ns,
        range, from, to);
  // The donor has not accepted a range. After its failover, it rejects the repeated request for a range that has moved.
  if (!doc_has(details, "min"))
    return arena_printf(a, "%s did not begin a migration of %s to %s.%s %s", from, ns, to,
                        strstr(error, "StaleConfig") ? " An earlier attempt may already have moved the range." : "",
                        error);
  if (stepped_down)
    return arena_printf(
        a, "A former primary of %s has left its attempt to migrate %s %s to %s. Its successor decides the outcome.",
        from, ns, range, to);
  if (strstr(error, "ChunkTooBig") || strstr(error, "Cannot move chunk: the maximum"))
    return arena_printf(a, "The chunk %s of %s is too large to migrate (ChunkTooBig).", range, ns);
  return arena_printf(a, "The migration of %s %s from %s to %s failed: %s", ns, range, from, to, error);
}
