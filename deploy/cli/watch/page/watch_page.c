#include "deploy/cli/watch/page/watch_page.h"

#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/watch/page/listener.h"
#include "deploy/cli/watch/page/page_server.h"

struct watch_page {
  struct listener *listener;
  struct page_server *server;
};

static void on_accept(void *watch_page, int socket) {
  const struct watch_page *page = watch_page;
  page_server_accept(page->server, socket);
}

static void announce(struct arena *a, const struct watch_page *page, const struct output *out) {
  const char *url = arena_printf(a, "http://127.0.0.1:%d/", listener_port(page->listener));
  const char *closure = page_server_closure(page->server);
  bson_t *fields = doc_of_str(a, "url", url);
  if (closure)
    output_event(out, "page", fields, "%.*s", (int)strcspn(closure, "\n"), closure);
  else
    output_event(out, "page", fields, "The live view is at %s", url);
}

bool watch_page_open(struct loop *l, const struct command_line *line, const struct feed *f, const struct output *out,
                     struct watch_page **page, struct error *err) {
  bool forwarded = options_has(line->options, "liveViewForwarded");
  int port = (int)options_int(line->options, "page", -1);
  *page = NULL;
  if (port < 0) return true;
  if (!f->plain)
    return error_set(err, ERR_BadValue,
                     "--page is for a plain replica set. A router serves the live view itself, at http://%s/", f->host);
  struct watch_page *own = arena_zalloc(f->arena, sizeof *own);
  own->listener = listener_open(
      &(struct listener_settings){.loop = l, .port = port, .everywhere = forwarded, .ctx = own, .on_accept = on_accept},
      err);
  if (!own->listener) return false;
  struct error ignored;
  const char *folder = f->reads_launcher ? running_cluster(&ignored) : NULL;
  own->server =
      page_server_new(&(struct page_settings){.loop = l,
                                              .uri = &f->uri,
                                              .set = plain_set_name(f->plain),
                                              .has_launcher = map_count(f->evidence->launcher_rows) > 0,
                                              .launcher_folder = folder ? arena_strdup(f->arena, folder) : NULL,
                                              .forwarded = forwarded});
  announce(f->arena, own, out);
  *page = own;
  return true;
}

void watch_page_close(struct operation *op, struct watch_page *page) {
  if (!page) return;
  listener_close(page->listener);
  page_server_close(op, page->server);
}
