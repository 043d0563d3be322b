#include "deploy/cli/cluster/cut_links.h"

#include "common/net/remote/links.h"

bool members_are_cut(const struct member *a, const struct member *b) {
  const struct fleet *f = a->set->fleet;
  return f->n_cut_links && !a->external && !b->external && link_row_get(&f->links[a - f->members], (uint16_t)b->port);
}

bool member_has_cuts(const struct member *m) {
  const struct fleet *f = m->set->fleet;
  for (size_t i = 0; f->n_cut_links && i < f->n; i++)
    if (members_are_cut(m, &f->members[i])) return true;
  return false;
}

void members_set_cut(const struct member *a, const struct member *b, bool cut) {
  struct fleet *f = a->set->fleet;
  if (members_are_cut(a, b) == cut) return;
  link_row_set(&f->links[a - f->members], (uint16_t)b->port, cut);
  link_row_set(&f->links[b - f->members], (uint16_t)a->port, cut);
  f->n_cut_links = cut ? f->n_cut_links + 1 : f->n_cut_links - 1;
}
