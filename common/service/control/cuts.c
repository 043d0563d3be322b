// The commands `cut` and `join`.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/control/late_repair.h"
#include "common/service/control/requests.h"
#include "common/service/control/target.h"

// The work of one request.
struct change {
  const struct controller *controller;
  struct daemon_list changed;   // the targets that the request has changed
  struct daemon_list disturbed; // one member of each set that may now have another primary
  int64_t begun_us;
};

static void note_disturbed(struct arena *a, struct change *x, struct roster_daemon *d) {
  for (size_t i = 0; i < x->disturbed.n; i++)
    if (!strcmp(x->disturbed.items[i]->set, d->set)) return;
  daemon_list_add(a, &x->disturbed, d);
}

// Waits for the disturbed sets if the request asks for that, and appends the reply with the outcome of the last one.
static bool finish(struct operation *op, const struct change *x, const bson_t *request, const char *text,
                   bson_t *reply) {
  const struct controller *c = x->controller;
  struct election outcome = {0};
  for (size_t i = 0; i < x->disturbed.n; i++)
    c->settle(op, c, x->disturbed.items[i], x->begun_us, doc_bool(request, "wait", false) ? &outcome : NULL);
  daemon_list_append(op->arena, &x->changed, "names", reply);
  election_append(op->arena, &outcome, text, reply);
  return true;
}

static const char *subject(struct arena *a, const struct daemon_list *list) {
  return arena_printf(a, "%s %s", daemon_list_text(a, list), list->n == 1 ? "is" : "are");
}

// --- single links ---

// Changes the links between a daemon and its peers. Sets *line to a description, or to NULL if no link has changed.
static bool change_links(struct operation *op, struct change *x, struct roster_daemon *d,
                         const struct daemon_list *peers, bool cut, const char **line, struct error *err) {
  const struct controller *c = x->controller;
  struct arena *a = op->arena;
  struct daemon_list changed = {0};
  *line = NULL;
  for (size_t i = 0; i < peers->n; i++) {
    struct roster_daemon *peer = peers->items[i];
    if (peer == d || c->roster->is_cut(d, peer) == cut) continue;
    if (!c->set_link(op, d, peer, cut, err)) {
      if (err->code == ERR_HostUnreachable && !d->responds && !peer->responds) continue;
      return false;
    }
    daemon_list_add(a, &changed, peer);
    // Only the links within a replica set can cause an election.
    if (!d->is_router && !strcmp(d->set, peer->set)) note_disturbed(a, x, d);
  }
  if (!changed.n) return true;
  *line = arena_printf(a, cut ? "%s is cut from %s" : "%s can reach %s again", d->name, daemon_list_text(a, &changed));
  controller_announce(c, cut ? "partitioned" : "reconnected", d, *line);
  return true;
}

static const char *with_remaining_cuts(const struct roster *r, const char *text) {
  size_t ends = 0;
  for (size_t i = 0; i < r->all.n; i++) ends += roster_cut_from(r, r->all.items[i]).n;
  if (!ends) return text;
  return arena_printf(r->arena, "%s, but %zu other %s still cut", text, ends / 2, ends == 2 ? "link is" : "links are");
}

static bool change_partition(struct operation *op, struct change *x, const bson_t *request, bool cut, bson_t *reply,
                             struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const struct roster *r = x->controller->roster;
  const char *what = doc_str(request, "what", NULL), *from = doc_str(request, "from", NULL), *line;
  struct daemon_list near, far;
  if (!what || !from)
    return error_set(err, ERR_BadValue, "Two targets are required, as in 'shardlet %s mongos --from cfg'.",
                     cut ? "cut" : "join");
  if (!target_select(r, what, &near, err) || !target_select(r, from, &far, err)) return false;
  if (near.n == 1 && far.n == 1 && near.items[0] == far.items[0])
    return error_set(err, ERR_BadValue, "Both targets are %s. Specify two different daemons.", near.items[0]->name);
  // This is the result if nothing changes, unless a link is skipped with another error.
  (void)error_set(err, ERR_BadValue, "%s is %s cut from %s.", what, cut ? "already" : "not", from);
  for (size_t i = 0; i < near.n; i++) {
    if (!change_links(op, x, near.items[i], &far, cut, &line, err)) return false;
    if (!line) continue;
    buf_printf(&text, "%s%s", text.len ? "\n" : "", line);
    daemon_list_add(op->arena, &x->changed, near.items[i]);
  }
  return x->changed.n && finish(op, x, request, cut ? buf_str(&text) : with_remaining_cuts(r, buf_str(&text)), reply);
}

// --- whole daemons ---

static bool isolate(struct operation *op, struct change *x, struct roster_daemon *d, bool isolated, struct error *err) {
  if (!x->controller->isolate(op, d, isolated, err)) return false;
  const char *effect =
      isolated ? "is cut off the network. It keeps running, but cannot communicate" : "is on the network again";
  controller_announce(x->controller, isolated ? "cut" : "joined", d, arena_printf(op->arena, "%s %s", d->name, effect));
  if (!d->retired) note_disturbed(op->arena, x, d);
  return true;
}

bool request_cut(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                 struct error *err) {
  struct arena *a = op->arena;
  struct change x = {.controller = c, .begun_us = clock_mono_us()};
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  if (doc_has(request, "from")) return change_partition(op, &x, request, true, reply, err);
  if (!what) return error_set(err, ERR_BadValue, "The target to cut is missing. An example is sh1-primary.");
  if (!target_select(c->roster, what, &asked, err)) return false;
  // This is the result if nothing changes, unless a daemon is skipped with another error.
  (void)error_set(err, ERR_BadValue, "%s already cut off", subject(a, &asked));
  for (size_t i = 0; i < asked.n; i++) {
    struct roster_daemon *d = asked.items[i];
    if (d->isolated) continue;
    if (isolate(op, &x, d, true, err))
      daemon_list_add(a, &x.changed, d);
    else if (err->code != ERR_HostUnreachable)
      return false;
  }
  return x.changed.n &&
         finish(op, &x, request, arena_printf(a, "%s cut off the network", subject(a, &x.changed)), reply);
}

struct ranked {
  struct roster_daemon *daemon;
  size_t cuts;
};

static int compare_ranked(const void *left, const void *right) {
  const struct ranked *a = left, *b = right;
  if (a->cuts != b->cuts) return a->cuts < b->cuts ? 1 : -1;
  int order = a->daemon->is_router - b->daemon->is_router;
  if (order) return a->cuts ? -order : order;
  return strverscmp(a->daemon->name, b->daemon->name);
}

// Puts the daemons with the most cut links first, so that a repair names an isolated daemon and not its peers.
static void sort_by_cuts(const struct roster *r, struct daemon_list *list) {
  struct ranked *all = arena_alloc(r->arena, (list->n + 1) * sizeof *all);
  for (size_t i = 0; i < list->n; i++) all[i] = (struct ranked){list->items[i], roster_cut_from(r, list->items[i]).n};
  qsort(all, list->n, sizeof *all, compare_ranked);
  for (size_t i = 0; i < list->n; i++) list->items[i] = all[i].daemon;
}

static bool fail_not_cut(struct arena *a, const struct daemon_list *asked, struct error *err) {
  for (size_t i = 0; i < asked->n; i++) {
    const struct roster_daemon *d = asked->items[i];
    if (!d->responds && !d->retired)
      return error_set(err, ERR_HostUnreachable,
                       "%s is %s. 'shardlet join' repairs only the cuts of 'shardlet cut', and found none.", d->name,
                       d->state);
  }
  return error_set(err, ERR_BadValue, "%s not cut off", subject(a, asked));
}

bool request_join(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                  struct error *err) {
  struct arena *a = op->arena;
  struct change x = {.controller = c, .begun_us = clock_mono_us()};
  const char *what = doc_str(request, "what", NULL), *text = "There was nothing to do.", *line;
  struct daemon_list asked;
  bool any_link = false;
  if (doc_has(request, "from")) return change_partition(op, &x, request, false, reply, err);
  if (!target_select(c->roster, what, &asked, err)) return false;
  sort_by_cuts(c->roster, &asked);
  for (size_t i = 0; i < asked.n; i++) {
    struct roster_daemon *d = asked.items[i];
    struct daemon_list peers = roster_cut_from(c->roster, d);
    if (!change_links(op, &x, d, &peers, false, &line, err) || (d->isolated && !isolate(op, &x, d, false, err)))
      return false;
    if (line || d->isolated) daemon_list_add(a, &x.changed, d);
    if (line && daemon_votes(d)) note_disturbed(a, &x, d); // the reply names the set's primary in any case
    any_link |= line != NULL;
  }
  bson_t *join = arena_bson(a);
  BSON_APPEND_UTF8(join, "_shardletNetwork", "join");
  const char *later = c->keeps_cuts ? NULL : repair_later(op, &asked, join);
  if (!x.changed.n && what && !later) return fail_not_cut(a, &asked, err);
  if (any_link)
    text = with_remaining_cuts(c->roster,
                               arena_printf(a, "The links of %s are repaired", daemon_list_text(a, &x.changed)));
  else if (x.changed.n)
    text = arena_printf(a, "%s on the network again", subject(a, &x.changed));
  if (later) text = x.changed.n ? arena_printf(a, "%s\n%s", later, text) : later;
  return finish(op, &x, request, text, reply);
}
