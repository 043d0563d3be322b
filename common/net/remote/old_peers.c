#include "common/net/remote/old_peers.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/version.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace_notices.h"

#define OLDEST_PEER "0.12.0"
#define RELEASE_FIELD "shardletRelease"

enum { WARNING_MS = 60000 };

[[nodiscard]] static bool refuse(const char *peer, struct error *err) {
  static _Atomic int64_t next_warning_ms; // the refused daemon keeps trying, and the balancer has its own thread
  (void)error_set(err, ERR_UnsupportedFormat,
                  "%s does not run shardlet " OLDEST_PEER
                  " or later, which shardlet %s requires of other daemons. To upgrade "
                  "from an earlier release, stop all daemons, and start them with the new one",
                  peer, shardlet_own_version);
  int64_t now_ms = clock_mono_ms();
  if (now_ms < next_warning_ms) return false;
  next_warning_ms = now_ms + WARNING_MS;
  log_warn("NETWORK", "Refusing a daemon of an older release", "error:e", err);
  return false;
}

static bool is_accepted(const char *release) {
  return strverscmp(release, OLDEST_PEER) >= 0;
}

bool old_peers_check_caller(const bson_t *hello, const char *address, struct error *err) {
  bson_t client, driver;
  if (!doc_doc(hello, "client", &client) || !doc_doc(&client, "driver", &driver) || !doc_has(hello, "internalClient") ||
      strcmp(doc_str(&driver, "name", ""), "shardlet") != 0)
    return true;
  return is_accepted(doc_str(&driver, "version", OLDEST_PEER)) || refuse(address, err);
}

void old_peers_append_release(bson_t *reply) {
  BSON_APPEND_UTF8(reply, RELEASE_FIELD, shardlet_own_version);
}

bool old_peers_is_recent(const bson_t *reply) {
  return is_accepted(doc_str(reply, RELEASE_FIELD, "0"));
}

bool old_peers_needs_build_info(const bson_t *reply) {
  return doc_has(reply, NOTICES_FIELD) && !doc_has(reply, RELEASE_FIELD);
}

bool old_peers_check_member(const bson_t *reply, const bson_t *build_info, struct error *err) {
  if (!doc_has(reply, "setName") && !doc_has(reply, "isreplicaset")) return true;
  bool accepted = build_info ? is_accepted(doc_str(build_info, "gitVersion", "0")) : old_peers_is_recent(reply);
  return accepted || refuse(doc_str(reply, "me", "The member"), err);
}
