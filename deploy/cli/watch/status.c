// `shardlet status`. If the cluster has no launcher, the states are those that a router observes.
#include <stdio.h>
#include <string.h>

#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/commands.h"
#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"

struct status {
  struct feed feed;
  struct error err;
  bool ok;
};

static void fetch(struct operation *op, void *ctx) {
  struct status *s = ctx;
  s->ok = feed_open(op, &s->feed, &s->err);
}

static const bson_t *sets_without_primary(struct arena *a, const struct picture *p) {
  bson_t *sets = arena_bson(a);
  for (size_t i = 0; i < p->n; i++)
    if (picture_starts_set(p, i) && !picture_primary(p, p->daemons[i]->set)) list_append(a, sets, p->daemons[i]->set);
  return sets;
}

static void print_json(struct arena *a, const struct feed *f, bool healthy) {
  bson_t *status = arena_bson(a), *members = arena_bson(a);
  for (size_t i = 0, n = 0; i < f->picture->n; i++) {
    const struct daemon_state *d = f->picture->daemons[i];
    if (d->removed) continue;
    bson_t *member = arena_bson(a);
    BCON_APPEND(member, "name", BCON_UTF8(d->name), "set", BCON_UTF8(d->set), "host", BCON_UTF8(d->host), "state",
                BCON_UTF8(d->state));
    if (d->term) BSON_APPEND_INT64(member, "term", d->term);
    if (d->cut_from) BSON_APPEND_ARRAY(member, "cutFrom", d->cut_from);
    const char *index = arena_printf(a, "%zu", n++);
    BSON_APPEND_DOCUMENT(members, index, member);
  }
  BCON_APPEND(status, "ok", BCON_BOOL(true), "uri", BCON_UTF8(arena_printf(a, "mongodb://%s/", f->host)), "members",
              BCON_ARRAY(members), "healthy", BCON_BOOL(healthy));
  output_json(status);
}

static void print_table(struct arena *a, const struct feed *f, const bson_t *without_primary) {
  const struct picture *p = f->picture;
  int name_width = 0, set_width = 0;
  for (size_t i = 0; i < p->n; i++) {
    name_width = BSON_MAX(name_width, (int)strlen(p->daemons[i]->name));
    set_width = BSON_MAX(set_width, (int)strlen(p->daemons[i]->set));
  }
  (void)printf("The cluster as %s sees it:\n\n", text_plain(a, picture_name(p, f->router, f->host)));
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (d->removed) continue;
    const char *row =
        arena_printf(a, "  %-*s  %-12s  %-*s  %s", name_width, d->name, d->state, set_width, d->set, d->host);
    if (d->cut_from) row = arena_printf(a, "%s  cut from %s", row, list_text(a, d->cut_from));
    (void)puts(text_plain(a, row));
  }
  if (!bson_empty(without_primary))
    (void)printf("\nThere is no primary in %s.\n", text_plain(a, list_text(a, without_primary)));
}

int command_status(const char *name, struct command_line *line) {
  if (!locate_bypasses_launcher(line)) return ask_status(name, line);
  struct status s = {.feed = {.arena = line->arena, .ctx = &s}};
  if (locate_routers(line, &s.feed.uri, &s.err)) feed_run(&s.feed, fetch);
  if (!s.ok) return print_error(&s.err);
  const bson_t *without_primary = sets_without_primary(line->arena, s.feed.picture);
  if (options_has(line->options, "json"))
    print_json(line->arena, &s.feed, bson_empty(without_primary));
  else
    print_table(line->arena, &s.feed, without_primary);
  return bson_empty(without_primary) ? 0 : 1;
}
