#include "deploy/cli/cluster/set_page.h"

#include <stdio.h>
#include <string.h>

#include "deploy/cli/cluster/ports.h"
#include "deploy/cli/watch/page/listener.h"
#include "deploy/cli/watch/page/page_server.h"

struct set_page {
  struct uri uri;
  struct page_server *server;
  struct listener *listener; // NULL if no port could be opened
};

static void on_accept(void *fleet, int socket) {
  const struct fleet *f = fleet;
  page_server_accept(f->page->server, socket);
}

// The page listens beyond loopback only if the user has asked for both.
static bool listens_everywhere(struct arena *a, const struct settings *s) {
  char *rest = arena_strdup(a, s->bind);
  for (const char *address; s->view_forwarded && (address = strsep(&rest, ", \t"));)
    if (!strcmp(address, "0.0.0.0") || !strcmp(address, "*")) return true;
  return false;
}

static void on_reclaim(void *fleet);

[[nodiscard]] static bool listen_on(struct fleet *f, int port, struct error *err) {
  f->page->listener =
      listener_open(&(struct listener_settings){.loop = f->loop,
                                                .port = port,
                                                .everywhere = listens_everywhere(f->arena, &f->settings),
                                                .ctx = f,
                                                .on_accept = on_accept,
                                                .on_reclaim = on_reclaim},
                    err);
  return f->page->listener != NULL;
}

// Scripts read the output of --json, so it gets no warning.
static void leave_port(struct fleet *f, int port) {
  struct error err;
  bool moved = listen_on(f, 0, &err);
  if (f->settings.json) return;
  if (moved)
    (void)fprintf(stderr, "Warning: Another process uses port %d, so the live view is at http://127.0.0.1:%d/\n", port,
                  set_page_port(f));
  else
    (void)fprintf(stderr, "Warning: %s\n", err.message);
}

static void on_reclaim(void *fleet) {
  struct fleet *f = fleet;
  int port = set_page_port(f);
  listener_close(f->page->listener);
  leave_port(f, port);
}

// The port of another launcher's daemon, or of a member that the user has added, is free while that daemon is down.
static bool belongs_to_daemon(const struct fleet *f, int port) {
  for (size_t i = 0; i < f->entry->n_external; i++)
    if (port_of_host(f->entry->external[i].host) == port) return true;
  return ports_is_taken(port);
}

void set_page_open(struct fleet *f) {
  const struct settings *s = &f->settings;
  struct set_page *page = arena_zalloc(f->arena, sizeof *page);
  struct error ignored;
  if (s->access.security->access_control || *s->access.uri_options) return;
  if (!uri_parse(f->arena, f->uri, &page->uri, &ignored)) return;
  page->server = page_server_new(&(struct page_settings){.loop = f->loop,
                                                         .uri = &page->uri,
                                                         .set = s->plain_set,
                                                         .has_launcher = true,
                                                         .launcher_folder = ".",
                                                         .forwarded = s->view_forwarded});
  f->page = page;
  int port = s->port + s->members;
  if (belongs_to_daemon(f, port) || !listen_on(f, port, &ignored)) leave_port(f, port);
}

int set_page_port(const struct fleet *f) {
  return f->page && f->page->listener ? listener_port(f->page->listener) : 0;
}

void set_page_close(struct operation *op, struct fleet *f) {
  struct set_page *page = f->page;
  if (!page) return;
  f->page = NULL;
  listener_close(page->listener);
  page_server_close(op, page->server);
}
