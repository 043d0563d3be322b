#include "deploy/cli/watch/page/page_server.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/observer/launcher_feed.h"
#include "deploy/cli/watch/page/page_actions.h"

enum {
  TICK_MS = 20,
  LAUNCHER_MS = 200,       // between two requests for its records
  BEAT_MS = 500,           // The page takes a long silence for a lost connection.
  REOPEN_MS = 1000,        // between two searches for a member
  LINGER_MS = 5000,        // The observation outlasts the last page, which may be loading again.
  KEYFRAME_MS = 60 * 1000, // All states are published again, because the journal drops old events.
};

struct page_server {
  struct page_settings settings;
  struct journal *journal;
  struct web *web;
  size_t pages;
  int64_t left_ms; // the time at which the last page closed, or its successor fetched a file
  uint64_t keyframe;
  bool closing;
  struct operation *observing, *beating; // NULL while they do not run
  struct page_actions *actions;          // NULL while no member has been found
  struct observer *observer;             // valid while `actions` is set
  const char *launcher;                  // the path of its socket during an observation, or NULL
  struct launcher_feed launcher_feed;
};

static bool has_page(const struct page_server *p) {
  return !p->closing && (p->pages || loop_now_ms(p->settings.loop) - p->left_ms < LINGER_MS);
}

// --- the observation ---

static void publish(void *server, const bson_t *event) {
  // The journal needs a type that outlives the event.
  static const char *const types[] = {"member",   "roster",   "problems", "claims", "process",
                                      "launcher", "observer", "history",  "log"};
  const struct page_server *p = server;
  bson_t *fields = bson_new();
  bson_copy_to_excluding_noinit(event, fields, "type", "at", NULL);
  for (size_t i = 0; i < sizeof types / sizeof *types; i++)
    if (!strcmp(doc_str(event, "type", ""), types[i])) web_publish(p->web, types[i], fields);
  bson_destroy(fields);
}

static bool is_always_live(void *ctx, const char *set) {
  return true;
}

[[nodiscard]] static bool tick_round(struct operation *op, void *server, bool *more, struct error *err) {
  struct page_server *p = server;
  page_actions_tick(p->actions);
  return op_sleep(op, TICK_MS, err) && has_page(p);
}

[[nodiscard]] static bool requests_round(struct operation *op, void *server, bool *more, struct error *err) {
  struct page_server *p = server;
  web_serve_requests(op, p->web, p->observer);
  return op_sleep(op, WEB_REQUESTS_POLL_MS, err);
}

[[nodiscard]] static bool launcher_round(struct operation *op, void *server, bool *more, struct error *err) {
  struct page_server *p = server;
  launcher_feed_poll(op, &p->launcher_feed, p->observer, p->launcher);
  return op_sleep(op, LAUNCHER_MS, err);
}

// A member that does not answer can hold up the second branch.
static void serve_page(struct operation *op, size_t branch, void *server) {
  struct error ignored;
  // The rounds fail only if the last page has closed or the operation is killed, which is how they end.
  (void)op_in_batches(op, branch == 0 ? tick_round : branch == 1 ? requests_round : launcher_round, server, &ignored);
  op_end_siblings(op);
}

static void follow_set(struct operation *op, struct page_server *p, struct plain_set *set) {
  struct page_actions *actions = page_actions_new(set, p->settings.uri, p->web, p->launcher);
  plain_set_forward_events(set, publish, p);
  plain_set_observer(set)->keyframe = &p->keyframe;
  plain_set_observer(set)->is_live = is_always_live;
  plain_set_observer(set)->log = claim_log_new(plain_set_observer(set)->evidence);
  plain_set_observer(set)->evidence->own_name = "the live view";
  p->actions = actions;
  p->observer = plain_set_observer(set);
  p->launcher_feed = (struct launcher_feed){0};
  if (p->launcher) plain_set_skip_launcher(set);
  p->observer->evidence->lacks_launcher = true;
  op_parallel(op, p->launcher ? 3 : 2, serve_page, p);
  p->actions = NULL;
  page_actions_close(op, actions);
  plain_set_close(op, set);
  journal_end_recording(p->journal);
}

// Returns the set with the members that the launcher lists, or NULL if there is no launcher.
static struct plain_set *open_launched(struct operation *op, const struct page_server *p, struct evidence *e) {
  const bson_t *reply = p->launcher ? launcher_feed_ask(op, p->launcher, arena_bson(op->arena)) : NULL;
  const char *hosts = "";
  size_t n;
  if (!reply) return NULL;
  for (const bson_t **row = array_docs(op->arena, reply, "daemons", &n); *row; row++)
    hosts = arena_printf(op->arena, "%s%s%s", hosts, *hosts ? "," : "", doc_str(*row, "0", ""));
  return *hosts ? plain_set_open_known(op, p->settings.uri, p->settings.set, hosts, e) : NULL;
}

// Without a member, there is no observer that could publish claims. `reason` may be NULL.
static void publish_outage(struct arena *a, const struct page_server *p, const char *reason) {
  const bson_t *outage = claim_json(a, claims_derive_no_member(a, p->settings.set, reason, clock_wall_ms()));
  web_publish(p->web, "claims", ARENA_BCON(a, "now", "[", BCON_DOCUMENT(outage), "]", "changes", "[", "]"));
}

static void observe(struct operation *op, void *server) {
  struct page_server *p = server;
  // The path of a socket is limited to about 100 bytes, so the directory is named by its descriptor.
  int folder = p->settings.launcher_folder ? open(p->settings.launcher_folder, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
  char socket_path[64];
  bson_snprintf(socket_path, sizeof socket_path, "/proc/self/fd/%d/control.sock", folder);
  p->launcher = folder >= 0 ? socket_path : NULL;
  for (bool reported = false; has_page(p) && !op->killed; arena_reset(op->arena)) {
    __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
    struct plain_set *set = NULL;
    struct error err = {0};
    bool searched = plain_set_open(op, p->settings.uri, false, evidence_new(a), &set, &err);
    if (searched && !set) set = open_launched(op, p, evidence_new(a));
    if (set) {
      follow_set(op, p, set);
      continue;
    }
    bson_t *fields = ARENA_BCON(a, "ok", BCON_BOOL(false), "text",
                                BCON_UTF8(searched ? "No member of a plain replica set responds." : err.message));
    if (!reported) web_publish(p->web, "acted", fields);
    reported = true;
    publish_outage(a, p, searched ? NULL : err.message);
    web_serve_requests(op, p->web, NULL);
    (void)op_sleep(op, REOPEN_MS, NULL);
  }
  p->launcher = NULL;
  if (folder >= 0) (void)close(folder);
  journal_end_recording(p->journal); // The next page must not begin with an old outage.
  p->observing = NULL;
  web_serve_requests(op, p->web, NULL);
}

static void beat(struct operation *op, void *server) {
  struct page_server *p = server;
  const bson_t *nothing = arena_bson(op->arena);
  for (int64_t beats = 1; op_sleep(op, BEAT_MS, NULL) && has_page(p); beats++) {
    web_publish(p->web, "beat", nothing);
    if (beats % (KEYFRAME_MS / BEAT_MS) == 0) p->keyframe++;
  }
  p->beating = NULL;
}

// --- the web server's hooks ---

static void page_opens(void *server, bson_t *hello) {
  struct page_server *p = server;
  p->pages++;
  if (!p->observing) p->observing = operation_start(p->settings.loop, "pageObserver", observe, p);
  if (!p->beating) p->beating = operation_start(p->settings.loop, "pageBeat", beat, p);
  BCON_APPEND(hello, "set", BCON_UTF8(p->settings.set), "launcher", BCON_BOOL(p->settings.has_launcher),
              "reachesLauncher", BCON_BOOL(p->settings.launcher_folder != NULL));
  page_actions_append(hello, p->settings.has_launcher);
}

static void page_closes(void *server) {
  struct page_server *p = server;
  p->pages--;
  p->left_ms = loop_now_ms(p->settings.loop);
}

static void page_loads(void *server) {
  struct page_server *p = server;
  if (has_page(p)) p->left_ms = loop_now_ms(p->settings.loop);
}

static void wants_requests(void *server) {
  struct page_server *p = server;
  p->left_ms = loop_now_ms(p->settings.loop);
  if (!p->observing) p->observing = operation_start(p->settings.loop, "pageObserver", observe, p);
}

const char *page_server_closure(const struct page_server *p) {
  const struct uri *uri = p->settings.uri;
  bool closed = uri->user || uri->security->tls;
  return closed ? "The live view is closed, because this replica set is used with authentication or TLS.\n" : NULL;
}

static const char *closure(void *server) {
  return page_server_closure(server);
}

[[nodiscard]] static bool act(void *server, const bson_t *order, struct error *err) {
  const struct page_server *p = server;
  if (!strcmp(doc_str(order, "do", ""), "choose_set")) return true; // The only set is always live.
  if (!p->actions) return error_set(err, ERR_HostUnreachable, "No member has responded yet.");
  return page_actions_start(p->actions, order, err);
}

// --- the server ---

struct page_server *page_server_new(const struct page_settings *settings) {
  struct page_server *p = object_new(sizeof *p);
  *p = (struct page_server){.settings = *settings, .journal = journal_new(), .keyframe = 1};
  p->web = web_new(&(struct web_owner){.loop = settings->loop,
                                       .journal = p->journal,
                                       .home = "/set.html",
                                       .forwarded = settings->forwarded,
                                       .remote = "The live view is available only on its own machine, unless it was "
                                                 "started with --liveViewForwarded.\n",
                                       .ctx = p,
                                       .closure = closure,
                                       .page_opens = page_opens,
                                       .page_closes = page_closes,
                                       .page_loads = page_loads,
                                       .wants_requests = wants_requests,
                                       .act = act});
  return p;
}

void page_server_accept(struct page_server *p, int socket) {
  web_accept(p->web, socket);
}

// A page can still open during the wait, so its operations are killed in each round.
void page_server_close(struct operation *op, struct page_server *p) {
  p->closing = true;
  while (p->observing || p->beating) {
    if (p->observing) operation_kill(p->observing, ERR_Interrupted);
    if (p->beating) operation_kill(p->beating, ERR_Interrupted);
    op->killed = 0;
    (void)op_sleep(op, TICK_MS, NULL);
  }
  web_free(p->web);
  journal_free(p->journal);
  free(p);
}
