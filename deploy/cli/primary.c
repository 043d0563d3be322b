#include "deploy/cli/primary.h"

#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/server/advertised.h"
#include "common/service/faults/daemon_names.h"
#include "deploy/cli/direct.h"
#include "deploy/cli/option_tables.h"

enum { SEARCH_MS = 15000, RETRY_US = 100000 };

static const char *port_text(struct arena *a, const char *host) {
  const char *colon = strrchr(host, ':');
  return colon ? colon + 1 : arena_printf(a, "%d", DEFAULT_PORT);
}

// Returns true if the set's own addresses are valid for this client. Behind a remapped port, or on another machine, they
// could belong to an unrelated set, whose documents `reset` would then delete.
static bool shares_addresses(struct arena *a, const struct uri *uri, const char *member) {
  for (size_t i = 0; i < uri->n_hosts; i++) {
    if (strcmp(port_text(a, uri->hosts[i]), port_text(a, member)) != 0) continue;
    if (is_loopback_host(uri->hosts[i]) || !is_loopback_host(member)) return true;
  }
  return false;
}

// Returns the hosts for the next attempt: the primary that `hello` names, and then the given hosts from `first` on.
static struct uri reordered(struct arena *a, const struct uri *uri, const bson_t *hello, size_t first) {
  const char *primary = doc_str(hello, "primary", NULL);
  struct uri next = *uri;
  next.hosts = arena_alloc(a, (uri->n_hosts + 1) * sizeof *next.hosts);
  next.n_hosts = 0;
  if (primary && shares_addresses(a, uri, advertised_address(a, hello, doc_str(hello, "me", primary))))
    next.hosts[next.n_hosts++] = advertised_address(a, hello, primary);
  for (size_t i = 0; i < uri->n_hosts; i++) next.hosts[next.n_hosts++] = uri->hosts[(first + i) % uri->n_hosts];
  return next;
}

const bson_t *primary_command(struct arena *a, const struct uri *uri, const bson_t *command, struct error *err) {
  int64_t until_ms = clock_mono_ms() + SEARCH_MS;
  struct uri next = *uri;
  bson_t *question = doc_of_int32(a, "hello", 1);
  for (size_t attempt = 1;; attempt++) {
    struct error ignored;
    const bson_t *reply = direct_command(a, &next, false, command, err);
    if (reply || !(error_is_not_primary(err->code) || err->code == ERR_CommandNotFound)) return reply;
    const bson_t *hello = direct_command(a, &next, false, question, &ignored);
    if (!hello || !doc_has(hello, "setName")) return NULL;
    if (err->code == ERR_CommandNotFound)
      return error_null(
          err, ERR_CommandNotFound,
          "This command needs the router of a sharded cluster, but the address belongs to the replica set %s.",
          doc_str(hello, "setName", ""));
    if (attempt > 1 && clock_mono_ms() > until_ms)
      return error_null(err, ERR_NotWritablePrimary, "%s has no primary that can be reached through this address.",
                        doc_str(hello, "setName", ""));
    if (attempt > 1) (void)usleep(RETRY_US);
    next = reordered(a, uri, hello, attempt);
  }
}
