#include "mongos/tools/chunks/forecasts.h"

#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"

enum { SEARCH_MS = 2000, REPLY_MS = 20000 };

[[nodiscard]] static bool ask_primary(struct operation *op, struct replica_set *config, const bson_t *body,
                                      const bson_t **reply, struct error *err) {
  int64_t deadline_ms = op->deadline_ms;
  int32_t code = op->deadline_code;
  const char *host;
  op_deadline_in(op, SEARCH_MS, ERR_NetworkTimeout);
  bool found = replica_set_select(op, config, READ_PRIMARY, NULL, &host, err);
  op->deadline_ms = deadline_ms;
  op->deadline_code = code;
  if (!found) return error_set(err, ERR_FailedToSatisfyReadPreference, "No primary");
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  if (control_call(op, host, false, &command, reply, err)) return true;
  replica_set_report(config, host, err);
  return false;
}

static const bson_t *unknown(struct arena *a, const char *cause) {
  const char *text = arena_printf(a, "The balancer's next step is unknown, because %s.", cause);
  return ARENA_BCON(a, "state", "unknown", "text", BCON_UTF8(text), "next", "[", "]", "running", "[", "]");
}

static const char *cause_of(struct arena *a, const struct error *err) {
  if (err->code == ERR_CommandNotFound) return "the config servers run an older release. Upgrade them to see it";
  if (err->code == ERR_FailedToSatisfyReadPreference) return "the config servers have no reachable primary";
  return arena_printf(a, "the request to the config servers failed with the error \"%s\"", err->message);
}

struct forecasts forecasts_ask(struct operation *op, struct router *rt, const char *first, const char *last) {
  struct arena *a = op->arena;
  bson_t *body = ARENA_BCON(a, "_shardletForecast", BCON_UTF8(first), "last", BCON_UTF8(last));
  const bson_t *reply;
  struct error err = {0};
  // The second attempt reaches the new primary after a failover. A primary that has timed out would only do so again.
  if (ask_primary(op, rt->config, body, &reply, &err) ||
      (error_is_retriable(err.code) && err.code != ERR_NetworkTimeout &&
       ask_primary(op, rt->config, body, &reply, &err)))
    return (struct forecasts){reply, unknown(a, "the collection has just changed")};
  return (struct forecasts){arena_bson(a), unknown(a, cause_of(a, &err))};
}

const bson_t *forecasts_row(struct arena *a, const struct forecasts *f, const char *ns) {
  bson_t row;
  if (array_find_doc(f->reply, "collections", "ns", ns, &row)) return doc_copy(a, &row);
  return ARENA_BCON(a, "ns", BCON_UTF8(ns), "balancer", BCON_DOCUMENT(f->unknown));
}
