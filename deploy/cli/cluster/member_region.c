#include "deploy/cli/cluster/member_region.h"

#include "common/service/regions.h"

size_t member_position(const struct member *m) {
  return (size_t)(m - fleet_next(m->set->fleet, nullptr, m->set));
}

const char *member_dealt_region(struct arena *a, const struct member *m) {
  return regions_deal(a, m->set->fleet->settings.regions, member_position(m));
}

const char *member_region(struct arena *a, const struct member *m) {
  if (m->removed || m->set->removed) return nullptr;
  if (!m->set->config) return member_dealt_region(a, m);
  return region_in_config(m->set->config, m->configured_as ? m->configured_as : m->host);
}
