#include "common/service/faults/client_cut_state.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc_array.h"
#include "common/net/server/client_cuts.h"
#include "common/service/faults/closing_notice.h"
#include "common/service/faults/fault_records.h"
#include "common/service/faults/fault_timers.h"

#define APP_PREFIX "app:"

const char *client_cut_application(const char *from) {
  if (!from) return NULL;
  if (!strcmp(from, ALL_CLIENTS)) return "";
  return !strncmp(from, APP_PREFIX, strlen(APP_PREFIX)) ? from + strlen(APP_PREFIX) : NULL;
}

bool client_cut_check(const char *from, struct error *err) {
  const char *name = client_cut_application(from);
  return (name && strcmp(from, APP_PREFIX) != 0 && strlen(name) <= MAX_APPLICATION_BYTES && !strchr(name, '\n') &&
          bson_utf8_validate(name, strlen(name), false)) ||
         error_set(err, ERR_BadValue, "'app:' must be followed by an appName, which is one line of 1 to %d bytes.",
                   MAX_APPLICATION_BYTES);
}

static void repair(struct operation *op, struct fault_key key) {
  fault_timer_cancel(key);
  // Only a new cut can fail, and a repair cannot.
  (void)client_cuts_set(client_cut_application(key.from), CLIENTS_CONNECTED, NULL);
  fault_record_field("clientCuts", client_cut_append_state);
  log_warn("NETWORK", "Reconnected clients", "from:s", key.from);
}

// Returns false if there was no such cut.
static bool repair_matching(struct operation *op, const char *application) {
  size_t n;
  const struct client_cut *cuts = client_cuts_list(&n);
  bool changed = false;
  while (n--) { // backwards, because a repair moves the last cut
    const char *name = cuts[n].application;
    if (*application && strcmp(name, application) != 0) continue;
    repair(op, (struct fault_key){"cut", *name ? arena_printf(op->arena, APP_PREFIX "%s", name) : ALL_CLIENTS});
    changed = true;
  }
  return changed;
}

bool client_cut_run(struct request *r, int64_t for_ms, bson_t *reply, struct error *err) {
  if (!client_cut_check(r->coll, err)) return false;
  const char *application = client_cut_application(r->coll);
  if (!doc_bool(r->body, "cut", false)) return BSON_APPEND_BOOL(reply, "changed", repair_matching(r->op, application));
  bool closes = doc_bool(r->body, "close", false);
  if (closes) closing_notice_give(r->op, (struct closing_notice){application});
  if (!client_cuts_set(application, closes ? CLIENTS_CLOSED : CLIENTS_SILENCED, err)) return false;
  fault_timer_set(r->op->loop, (struct fault_key){"cut", r->coll}, for_ms, repair);
  fault_record_field("clientCuts", client_cut_append_state);
  log_warn("NETWORK", "Cut off clients on request", "from:s", r->coll);
  return BSON_APPEND_BOOL(reply, "changed", true);
}

void client_cut_append_state(bson_t *reply) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct bson_array rows = {.bson = arena_bson(a)};
  size_t n;
  const struct client_cut *cuts = client_cuts_list(&n);
  for (size_t i = 0; i < n; i++) {
    bson_t *row = arena_bson(a);
    if (*cuts[i].application) BSON_APPEND_UTF8(row, "app", cuts[i].application);
    BSON_APPEND_BOOL(row, "close", cuts[i].mode == CLIENTS_CLOSED);
    bson_array_add(&rows, row);
  }
  if (n) BSON_APPEND_ARRAY(reply, "clientCuts", rows.bson);
}
