#include "deploy/cli/test/outage/stop.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/folder.h"

// Kills either the routers or the other daemons of a reply to "status".
[[nodiscard]] static bool kill_listed(const struct test_cluster *c, const bson_t *status, bool routers,
                                      struct error *err) {
  for (const bson_t **daemon = array_docs(c->arena, status, "members", NULL); *daemon; daemon++) {
    bool is_router = !strcmp(doc_str(*daemon, "set", ""), "mongos");
    if (is_router != routers || !doc_i64(*daemon, "pid", 0)) continue;
    const bson_t *reply;
    bson_t *request =
        ARENA_BCON(c->arena, "do", "kill", "what", BCON_UTF8(doc_str(*daemon, "host", "")), "wait", BCON_BOOL(false));
    if (!launcher_request(c->arena, c->data, request, &reply, err)) return false;
  }
  return true;
}

// The routers go first, so that the service always meets the same errors. The shards must stop too, because they would
// keep the locks of the interrupted transactions beyond the stop.
bool stop_kill_daemons(const struct test_cluster *c, struct error *err) {
  const bson_t *status;
  bson_t *request = doc_of_str(c->arena, "do", "status");
  return launcher_request(c->arena, c->data, request, &status, err) && kill_listed(c, status, true, err) &&
         kill_listed(c, status, false, err);
}

bool stop_revive_daemons(const struct test_cluster *c, struct error *err) {
  const bson_t *reply;
  bson_t *request = ARENA_BCON(c->arena, "do", "revive", "wait", BCON_BOOL(true));
  return launcher_request(c->arena, c->data, request, &reply, err) != NULL;
}

static const char *marker_path(struct arena *a, const char *run) {
  return arena_printf(a, "%s/outage.stop", run);
}

bool stop_announce(const char *run, bool is_in_force, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *path = marker_path(a, run);
  if (is_in_force ? file_replace(path, "", 0, false) : unlink(path) == 0) return true;
  return error_set(err, ERR_OperationFailed, "shardlet test: cannot change %s: %s.", path, strerror(errno));
}

bool stop_is_in_force(const char *run) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  return access(marker_path(a, run), F_OK) == 0;
}
