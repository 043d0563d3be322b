#include "deploy/cli/cluster/advertising.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/server/advertised.h"
#include "common/service/faults/daemon_names.h"

static int first_client_port(const struct settings *s) {
  return s->port - settings_ports_below(s);
}

static int last_client_port(const struct settings *s) {
  return s->plain_set ? s->port + s->members - 1 : s->port;
}

void advertising_export(struct arena *a, const struct member *m) {
  const struct settings *s = &m->set->fleet->settings;
  const char *value =
      arena_printf(a, "%d-%d %s", first_client_port(s), last_client_port(s), s->advertise ? s->advertise : "");
  if (m->set == m->set->fleet->entry)
    (void)setenv(ADVERTISED_VARIABLE, value, 1);
  else
    (void)unsetenv(ADVERTISED_VARIABLE);
}

const char *advertising_address(struct arena *a, const struct member *m) {
  const struct fleet *f = m->set->fleet;
  if (m->removed || m->external) return NULL;
  if (m->configured_as && strcmp(m->configured_as, m->host) != 0) return m->configured_as;
  return f->settings.advertise && m->set == f->entry ? arena_printf(a, "%s:%d", f->settings.advertise, m->port) : NULL;
}

static bool listens_beyond_loopback(struct arena *a, const struct settings *s) {
  char *rest = arena_strdup(a, s->bind);
  for (const char *address; (address = strsep(&rest, ", \t"));)
    if (*address && !is_loopback_host(address) && strcmp(address, "::1") != 0) return true;
  return false;
}

static bool reports_addresses(const struct settings *s) {
  return s->plain_set || (s->configure && *doc_str(s->configure, "replSet", ""));
}

void advertising_describe(const struct fleet *f, int page_port) {
  const struct settings *s = &f->settings;
  int first = first_client_port(s), last = last_client_port(s);
  const char *ports =
      first == last ? arena_printf(f->arena, "%d", first) : arena_printf(f->arena, "%d-%d", first, last);
  if (s->advertise)
    (void)printf("\nThe members report the host %s, so every driver must be able to reach %s:%s.\n", s->advertise,
                 s->advertise, ports);
  // A connection from the gateway looks like a forwarded port. The host of a virtual machine is often its gateway.
  if (!s->advertise && !runs_in_container() && reports_addresses(s) && listens_beyond_loopback(f->arena, s))
    (void)printf(
        "\nThe members report 127.0.0.1 to a client that is on another network, that uses IPv6, or that is this\n"
        "machine's gateway, such as the host of a virtual machine. For such clients, add --advertise HOST.\n");
  if (!runs_in_container() || !strcmp(s->bind, "127.0.0.1")) return;
  (void)printf("\nOther containers connect to this container's name, on port %d.\n"
               "For clients on the host, publish %s:  -p 127.0.0.1:%s:%s\n",
               s->port, first == last ? "this port" : "these ports", ports, ports);
  if (reports_addresses(s))
    (void)printf("Keep the numbers the same, because drivers connect to the ports that the members report.\n"
                 "To use other numbers, start the container with the command 'cluster --port N'.\n");
  if (page_port) (void)printf("For the live view, also publish its port:  -p 127.0.0.1:%d:%d\n", page_port, page_port);
}
