// The commands `cut` and `join`.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/broadcast.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/late_repair.h"
#include "common/tools/control/list_text.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"
#include "common/service/faults/client_cut_state.h"

// The work of one request.
struct change {
  const struct controller *controller;
  struct daemon_list changed;   // the targets that the request has changed
  struct daemon_list disturbed; // one member of each set that may now have another primary
  int64_t begun_us;
  int64_t for_ms;     // the time after which the cuts end, or 0
  const char *region; // if it is set, one statement about this region replaces those about each daemon
  const char *event;  // the last event that was withheld for that statement
};

static void announce(struct change *x, const char *event, const struct roster_daemon *d, const char *text) {
  if (x->region)
    x->event = event;
  else
    controller_announce(x->controller, event, d, text);
}

// Returns true if repeating an existing cut changes its timer. `peer` is NULL for an isolation.
static bool changes_timer(const struct change *x, const struct roster_daemon *d, const struct roster_daemon *peer) {
  return x->for_ms || x->controller->cut_is_timed(d, peer);
}

static void note_disturbed(struct arena *a, struct change *x, struct roster_daemon *d) {
  for (size_t i = 0; i < x->disturbed.n; i++)
    if (!strcmp(x->disturbed.items[i]->set, d->set)) return;
  daemon_list_add(a, &x->disturbed, d);
}

// Waits for the disturbed sets if the request asks for that, and appends the reply with the outcome of the last one, or
// of each one for a region.
static bool finish(struct operation *op, const struct change *x, const bson_t *request, const char *text,
                   bson_t *reply) {
  const struct controller *c = x->controller;
  struct election outcome = {0};
  struct disturbance change = {.since_us = x->begun_us, .for_ms = x->for_ms};
  bool waits = doc_bool(request, "wait", false);
  daemon_list_append(op->arena, &x->changed, "names", reply);
  if (x->region) {
    if (x->event) region_announce(c, x->event, x->region, text);
    struct set_outcomes all = set_outcomes_settle(op, c, &x->disturbed, change, waits);
    set_outcomes_append(op->arena, &all, text, reply);
    return true;
  }
  for (size_t i = 0; i < x->disturbed.n; i++) c->settle(op, c, x->disturbed.items[i], change, waits ? &outcome : NULL);
  election_append(op->arena, &outcome, text, reply);
  return true;
}

static const char *subject(struct arena *a, const struct daemon_list *list) {
  return arena_printf(a, "%s %s", daemon_list_text(a, list), list->n == 1 ? "is" : "are");
}

static void add_missing(struct arena *a, struct daemon_list *list, const struct daemon_list *more) {
  for (size_t i = 0; i < more->n; i++)
    if (!daemon_list_has(list, more->items[i])) daemon_list_add(a, list, more->items[i]);
}

// --- clients ---

static const char *clients_text(struct arena *a, const struct daemon_list *daemons, const char *from,
                                const bson_t *request, bool cut) {
  const char *application = client_cut_application(from);
  const char *clients = *application ? arena_printf(a, "the application '%s'", application) : "all clients";
  if (!cut) return arena_printf(a, "%s no longer cut from %s", subject(a, daemons), *application ? clients : "clients");
  return arena_printf(a, "%s cut from %s%s. %s", subject(a, daemons), clients,
                      fault_time_phrase(a, doc_i64(request, "for", 0)),
                      doc_bool(request, "close", false) ? "The connections are closed" : "Requests get no reply");
}

// Sends a client cut or its repair to the daemons. Sets *result even if it fails.
[[nodiscard]] static bool send_client_cut(struct operation *op, struct change *x, const struct daemon_list *to,
                                          const char *from, const bson_t *request, bool cut,
                                          struct broadcast_result *result, struct error *err) {
  bson_t *command = ARENA_BCON(op->arena, "_shardletCutClients", BCON_UTF8(from), "cut", BCON_BOOL(cut), "close",
                               BCON_BOOL(doc_bool(request, "close", false)), "forMs", BCON_INT64(x->for_ms));
  bool ok = broadcast_fault(op, to, command, !cut, result, err);
  for (size_t i = 0; i < result->done.n; i++) {
    struct daemon_list one = {&result->done.items[i], 1};
    announce(x, cut ? "partitioned" : "reconnected", one.items[0], clients_text(op->arena, &one, from, request, cut));
  }
  return ok;
}

// Either text may be NULL.
static const char *join_lines(struct arena *a, const char *first, const char *second) {
  if (first && second) return arena_printf(a, "%s\n%s", first, second);
  return first ? first : second;
}

// Returns a remark if a client cut names members that applications normally reach through a router, and otherwise NULL.
static const char *router_remark(const struct roster *r, const struct daemon_list *targets) {
  for (size_t i = 0; i < targets->n; i++)
    if (targets->items[i]->is_router) return NULL;
  if (!roster_set(r, ROUTER_SET).n) return NULL;
  return "This affects only direct connections. To cut off the clients of the routers, use the target mongos.";
}

// Changes the cuts from all clients that `from` lists, and adds their descriptions to *text.
[[nodiscard]] static bool change_clients(struct operation *op, struct change *x, const struct daemon_list *near,
                                         const bson_t *request, bool cut, const char **text, struct error *err) {
  struct arena *a = op->arena;
  const char *from, *remark = NULL;
  struct broadcast_result result;
  for (struct array_reader peers = array_at(request, "from"); array_next_str(&peers, &from);) {
    if (!client_cut_application(from)) continue;
    if (!send_client_cut(op, x, near, from, request, cut, &result, err)) return fault_fail_partly(a, &x->changed, err);
    add_missing(a, &x->changed, &result.done);
    if (result.done.n)
      *text = join_lines(a, *text, clients_text(a, &result.done, from, request, cut));
    else
      (void)error_set(err, ERR_BadValue, "%s has no cut from %s.", doc_str(request, "what", ""), from);
    remark = cut ? router_remark(x->controller->roster, near) : result.later;
  }
  *text = join_lines(a, *text, remark);
  return true;
}

// --- single links ---

struct link_changes {
  const struct change *change;
  struct roster_daemon *near;
  struct daemon_list peers;
  bool cut;
  struct error *errors; // one for each peer, with the code 0 after a success
};

static void change_link(struct operation *op, size_t i, void *changes) {
  const struct link_changes *l = changes;
  if (l->change->controller->set_link(op, l->near, l->peers.items[i], l->cut, l->change->for_ms, &l->errors[i]))
    l->errors[i].code = 0;
}

// Changes the links between a daemon and its peers. Sets *line to a description, or to NULL if no link has changed.
[[nodiscard]] static bool change_links(struct operation *op, struct change *x, struct roster_daemon *d,
                                       const struct daemon_list *peers, bool cut, const char **line,
                                       struct error *err) {
  const struct controller *c = x->controller;
  struct arena *a = op->arena;
  struct daemon_list changed = {0};
  *line = NULL;
  struct link_changes links = {x, d, .cut = cut, .errors = arena_zalloc(a, (peers->n + 1) * sizeof *links.errors)};
  for (struct roster_daemon **peer = peers->items; peer < peers->items + peers->n; peer++)
    if (*peer != d && (c->roster->is_cut(d, *peer) != cut || (cut && changes_timer(x, d, *peer))))
      daemon_list_add(a, &links.peers, *peer);
  // A region has many links. If they changed one by one, the first timers could end before the last link is cut.
  if (x->region) op_parallel(op, links.peers.n, change_link, &links);
  for (size_t i = 0; i < links.peers.n; i++) {
    struct roster_daemon *peer = links.peers.items[i];
    if (!x->region) change_link(op, i, &links);
    if (links.errors[i].code) {
      (void)error_set(err, links.errors[i].code, "%s", links.errors[i].message);
      if (err->code == ERR_HostUnreachable && !d->responds && !peer->responds) continue;
      if (changed.n || x->region) daemon_list_add(a, &x->changed, d);
      return fault_fail_partly(a, &x->changed, err);
    }
    daemon_list_add(a, &changed, peer);
    // Only the links within a replica set can cause an election.
    if (!d->is_router && !strcmp(d->set, peer->set)) note_disturbed(a, x, d);
  }
  if (!changed.n) return true;
  *line = arena_printf(a, cut ? "%s is cut from %s" : "%s can reach %s again", d->name, daemon_list_text(a, &changed));
  *line = arena_printf(a, "%s%s", *line, fault_time_phrase(a, x->for_ms));
  announce(x, cut ? "partitioned" : "reconnected", d, *line);
  return true;
}

static const char *with_remaining_cuts(const struct roster *r, const char *text) {
  size_t ends = 0;
  for (size_t i = 0; i < r->all.n; i++) ends += roster_cut_from(r, r->all.items[i]).n;
  if (!ends) return text;
  return arena_printf(r->arena, "%s, but %zu other %s still cut", text, ends / 2, ends == 2 ? "link is" : "links are");
}

// Adds the daemons that one element of `from` names.
[[nodiscard]] static bool select_peers(const struct roster *r, const char *from, struct daemon_list *far,
                                       struct error *err) {
  struct daemon_list found;
  if (!target_select(r, from, &found, err)) {
    if (target_set_of_role(r->arena, from)) return false;
    return error_set(err, err->code, "%s For an application, specify app:%s, or clients for all applications.",
                     arena_strdup(r->arena, err->message), from);
  }
  add_missing(r->arena, far, &found);
  return true;
}

// Returns a target as it appears inside a sentence. A role is replaced by its daemon, which may lose that role.
static const char *target_text(const struct roster *r, const char *what) {
  struct daemon_list found;
  if (target_region(what)) return arena_printf(r->arena, "region %s", target_region(what));
  return target_set_of_role(r->arena, what) && target_select(r, what, &found, &(struct error){}) ? found.items[0]->name
                                                                                                 : what;
}

static const char *peers_text(const struct roster *r, const bson_t *request) {
  struct bson_array names = {.bson = arena_bson(r->arena)};
  const char *from;
  for (struct array_reader peers = array_at(request, "from"); array_next_str(&peers, &from);)
    if (!client_cut_application(from)) bson_array_add_str(&names, target_text(r, from));
  return names.n ? list_text(r->arena, names.bson) : "the other daemons";
}

// Changes the links of a request that names a region on either side, and describes them in one sentence.
[[nodiscard]] static bool change_region_links(struct operation *op, struct change *x, const struct daemon_list *near,
                                              const struct daemon_list *far, const bson_t *request, bool cut,
                                              const char **text, struct error *err) {
  struct arena *a = op->arena;
  const struct roster *r = x->controller->roster;
  const char *what = doc_str(request, "what", ""), *region = target_region(what), *peers = peers_text(r, request),
             *line;
  const char *name = region ? arena_printf(a, "Region %s", region) : target_text(r, what);
  struct daemon_list outside = {};
  for (size_t i = 0; i < far->n; i++) {
    struct roster_daemon *d = far->items[i];
    bool is_gone = cut && d->retired && !d->responds && !d->silent;
    if (!is_gone && !(region && daemon_is_in_region(d, region))) daemon_list_add(a, &outside, d);
  }
  if (region && !outside.n)
    return error_set(err, ERR_BadValue, "%s contains %s, and the links inside a region stay as they are.", name,
                     doc_has(request, "from") ? peers : "all daemons");
  // This is the result if nothing changes, unless a link is skipped with another error.
  (void)error_set(err, ERR_BadValue, "%s is %s cut from %s.", name, cut ? "already" : "not", peers);
  for (size_t i = 0; i < near->n; i++) {
    struct roster_daemon *d = near->items[i];
    if (cut && d->retired && !d->responds && !d->silent) continue;
    if (!change_links(op, x, d, &outside, cut, &line, err)) return false;
    if (line) daemon_list_add(a, &x->changed, d);
  }
  if (!x->changed.n) return true;
  *text = cut ? arena_printf(a, "%s is cut from %s%s", name, peers, fault_time_phrase(a, x->for_ms))
              : with_remaining_cuts(r, arena_printf(a, "%s can reach %s again", name, peers));
  return true;
}

// Changes the links to all daemons that `from` lists. Sets *text to a description if a link has changed.
[[nodiscard]] static bool change_peers(struct operation *op, struct change *x, const struct daemon_list *near,
                                       const bson_t *request, bool cut, const char **text, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf lines = {0};
  const struct roster *r = x->controller->roster;
  const char *what = doc_str(request, "what", NULL), *from, *line;
  struct daemon_list far = {0};
  for (struct array_reader peers = array_at(request, "from"); array_next_str(&peers, &from);) {
    if (client_cut_application(from)) continue;
    if (!what)
      return error_set(err, ERR_BadValue, "Two targets are required, as in 'shardlet %s %s'.", cut ? "cut" : "join",
                       roster_set(r, ROUTER_SET).n ? "mongos --from cfg" : "TARGET --from TARGET");
    if (!select_peers(r, from, &far, err)) return false;
    if (!x->region) x->region = target_region(from);
    // This is the result if nothing changes, unless a link is skipped with another error.
    (void)error_set(err, ERR_BadValue, "%s is %s cut from %s.", what, cut ? "already" : "not", from);
  }
  if (x->region && !doc_has(request, "from") && !target_select(r, NULL, &far, err)) return false;
  if (x->region && far.n) return change_region_links(op, x, near, &far, request, cut, text, err);
  if (near->n == 1 && far.n == 1 && near->items[0] == far.items[0])
    return error_set(err, ERR_BadValue, "Both targets are %s. Specify two different daemons.", near->items[0]->name);
  for (size_t i = 0; i < near->n; i++) {
    if (!change_links(op, x, near->items[i], &far, cut, &line, err)) return false;
    if (!line) continue;
    buf_printf(&lines, "%s%s", lines.len ? "\n" : "", line);
    daemon_list_add(op->arena, &x->changed, near->items[i]);
  }
  if (lines.len) *text = arena_strdup(op->arena, cut ? buf_str(&lines) : with_remaining_cuts(r, buf_str(&lines)));
  return true;
}

// Runs a request that has `from`, or that cuts a region. If nothing changes, its two steps leave the reason in `err`.
[[nodiscard]] static bool change_partition(struct operation *op, struct change *x, const bson_t *request, bool cut,
                                           bson_t *reply, struct error *err) {
  const char *what = doc_str(request, "what", NULL), *text = NULL;
  struct daemon_list near;
  if (!target_select(x->controller->roster, what, &near, err) || !change_peers(op, x, &near, request, cut, &text, err))
    return false;
  if (!what && cut) return error_set(err, ERR_BadValue, "The target to cut is missing. Examples are mongos and rs0.");
  if (!change_clients(op, x, &near, request, cut, &text, err) || (!text && what)) return false;
  return finish(op, x, request, text ? text : "There was nothing to do.", reply);
}

// --- whole daemons ---

[[nodiscard]] static bool isolate(struct operation *op, struct change *x, struct roster_daemon *d, bool isolated,
                                  struct error *err) {
  if (!x->controller->isolate(op, d, isolated, x->for_ms, err)) return false;
  const char *effect =
      isolated ? "is cut off the network. It keeps running, but cannot communicate" : "is on the network again";
  announce(x, isolated ? "cut" : "joined", d, arena_printf(op->arena, "%s %s", d->name, effect));
  if (!d->retired) note_disturbed(op->arena, x, d);
  return true;
}

bool request_cut(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                 struct error *err) {
  struct arena *a = op->arena;
  struct change x = {.controller = c, .begun_us = clock_mono_us(), .for_ms = doc_i64(request, "for", 0)};
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  x.region = target_region(what);
  if (doc_has(request, "from") || x.region) return change_partition(op, &x, request, true, reply, err);
  if (!what) return target_fail_missing(c->roster, "cut", err);
  if (!target_select(c->roster, what, &asked, err)) return false;
  // This is the result if nothing changes, unless a daemon is skipped with another error.
  (void)error_set(err, ERR_BadValue, "%s already cut off", subject(a, &asked));
  for (size_t i = 0; i < asked.n; i++) {
    struct roster_daemon *d = asked.items[i];
    if (d->isolated && !changes_timer(&x, d, NULL)) continue;
    if (isolate(op, &x, d, true, err))
      daemon_list_add(a, &x.changed, d);
    else if (err->code != ERR_HostUnreachable)
      return fault_fail_partly(a, &x.changed, err);
  }
  return x.changed.n &&
         finish(op, &x, request,
                arena_printf(a, "%s cut off the network%s", subject(a, &x.changed), fault_time_phrase(a, x.for_ms)),
                reply);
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

[[nodiscard]] static bool fail_not_cut(struct arena *a, const struct daemon_list *asked, struct error *err) {
  for (size_t i = 0; i < asked->n; i++) {
    const struct roster_daemon *d = asked->items[i];
    if (!d->responds && !d->retired)
      return error_set(err, ERR_HostUnreachable,
                       "%s is %s. The command join repairs only the cuts of the command cut, and found none.", d->name,
                       daemon_status_name(d->state));
  }
  return error_set(err, ERR_BadValue, "%s not cut off", subject(a, asked));
}

// Repairs the links and the isolation of the daemons. Sets *text to a description, or to NULL if nothing has changed.
[[nodiscard]] static bool join_daemons(struct operation *op, struct change *x, const struct daemon_list *asked,
                                       const char **text, struct error *err) {
  struct arena *a = op->arena;
  const struct roster *r = x->controller->roster;
  const char *line;
  bool any_link = false;
  for (size_t i = 0; i < asked->n; i++) {
    struct roster_daemon *d = asked->items[i];
    struct daemon_list peers = roster_cut_from(r, d);
    if (!change_links(op, x, d, &peers, false, &line, err) || (d->isolated && !isolate(op, x, d, false, err)))
      return false;
    if (line || d->isolated) daemon_list_add(a, &x->changed, d);
    if (line && daemon_votes(d)) note_disturbed(a, x, d); // the reply names the set's primary in any case
    any_link |= line != NULL;
  }
  const char *names = x->region ? arena_printf(a, "region %s", x->region) : daemon_list_text(a, &x->changed);
  if (any_link)
    *text = with_remaining_cuts(r, arena_printf(a, "The links of %s are repaired", names));
  else
    *text = x->changed.n ? arena_printf(a, "%s on the network again", subject(a, &x->changed)) : NULL;
  return true;
}

static bool has_isolated(const struct roster *r) {
  for (size_t i = 0; i < r->all.n; i++)
    if (r->all.items[i]->isolated) return true;
  return false;
}

bool request_join(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                  struct error *err) {
  struct arena *a = op->arena;
  struct change x = {.controller = c, .begun_us = clock_mono_us()};
  const char *what = doc_str(request, "what", NULL), *text;
  struct daemon_list asked;
  struct broadcast_result clients;
  struct error ignored; // a daemon that is down or allows no faults has no client cuts
  x.region = target_region(what);
  if (doc_has(request, "from")) return change_partition(op, &x, request, false, reply, err);
  if (!what && !has_isolated(c->roster)) x.region = region_of_cuts(c->roster);
  if (!target_select(c->roster, what, &asked, err)) return false;
  sort_by_cuts(c->roster, &asked);
  if (!join_daemons(op, &x, &asked, &text, err)) return false;
  (void)send_client_cut(op, &x, &asked, ALL_CLIENTS, request, false, &clients, &ignored);
  if (clients.done.n) text = join_lines(a, clients_text(a, &clients.done, ALL_CLIENTS, request, false), text);
  add_missing(a, &x.changed, &clients.done);
  bson_t *join = doc_of_str(a, "_shardletNetwork", "join");
  if (!c->keeps_cuts) text = join_lines(a, repair_later(op, &asked, join), text);
  if (!text) text = clients.later;
  if (!text && x.region) return error_set(err, ERR_BadValue, "Region %s is not cut off.", x.region);
  if (!text && what) return fail_not_cut(a, &asked, err);
  return finish(op, &x, request, text ? text : "There was nothing to do.", reply);
}
