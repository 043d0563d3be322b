#include "deploy/cli/cluster/region_layout.h"

#include <stdio.h>

#include "common/service/regions.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/member_region.h"

enum { TAGS_MS = 10000, LOOK_AGAIN_MS = 20 };

// A configuration file can give the regions as a list.
static const char *given_list(struct arena *a, const struct options *o) {
  size_t n;
  const char *const *parts = options_list(o, "regions", &n), *list = nullptr;
  for (size_t i = 0; i < n; i++) list = list ? arena_printf(a, "%s,%s", list, parts[i]) : parts[i];
  return list;
}

bool region_layout_read(struct arena *a, const struct options *o, struct settings *s, struct error *err) {
  const char *given = given_list(a, o), *place = given ? "--regions" : arena_printf(a, "%s/" REGIONS_FILE, s->shown);
  s->former_regions = s->first ? nullptr : file_text(a, arena_printf(a, "%s/" REGIONS_FILE, s->data));
  s->regions = given ? given : s->former_regions;
  struct error cause;
  if (!s->regions) return true;
  if (!regions_check_names(a, s->regions, &cause)) return error_set(err, cause.code, "%s: %s", place, cause.message);
  return regions_check_size(s->regions, (size_t)s->members, &cause) ||
         error_set(err, cause.code, "%s: %s Raise --members, or list fewer regions.", place, cause.message);
}

bool region_layout_keep(struct arena *a, const struct settings *s, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {};
  if (s->regions) buf_printf(&text, "%s\n", s->regions);
  return settings_file_update(a, REGIONS_FILE, &text, err);
}

static bool gets_tag(const struct roster_daemon *d) {
  return !d->is_router && !d->external && !d->retired && !d->member.arbiter;
}

// Returns true if a primary has still to move a member. A member's own reply shows whether its tag has reached it.
static bool awaits_tags(const struct roster *r, const struct settings *s) {
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    if (gets_tag(d) && d->responds && election_primary(r, d->set) &&
        regions_deal_again(r->arena, s->former_regions, s->regions, member_position(d->source),
                           doc_str(d->faults, REGION_FIELD, nullptr)))
      return true;
  }
  return false;
}

void region_layout_await(struct operation *op, struct fleet *f) {
  const struct settings *s = &f->settings;
  if (s->first || !s->regions || (s->former_regions && !strcmp(s->former_regions, s->regions))) return;
  int64_t until_ms = loop_now_ms(op->loop) + TAGS_MS;
  const struct roster *r;
  do r = fleet_look(op, f, nullptr);
  while (awaits_tags(r, s) && loop_now_ms(op->loop) < until_ms && op_sleep(op, LOOK_AGAIN_MS, nullptr));
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    const char *dealt = gets_tag(d) ? member_dealt_region(op->arena, d->source) : nullptr;
    if (dealt && !daemon_is_in_region(d, dealt))
      (void)fprintf(stderr, "Warning: %s has not moved to the region %s. Change its tag with rs.reconfig().\n", d->name,
                    dealt);
  }
}
