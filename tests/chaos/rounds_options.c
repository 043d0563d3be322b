// The options that all fault-injection programs have. See rounds.h.
#include <stdlib.h>

#include "tests/chaos/rounds.h"

bool rounds_option(struct rounds *r, int option, const char *argument) {
  switch (option) {
  case 's': r->seconds = (int)strtol(argument, NULL, 10); return true;
  case 'n': r->seed = strtoull(argument, NULL, 10); return true;
  case 'S': r->plan.shards = (int)strtol(argument, NULL, 10); return true;
  case 'm': r->plan.members = r->plan.config_members = (int)strtol(argument, NULL, 10); return true;
  case 't': r->plan.tuned_percent = (int)strtol(argument, NULL, 10); return true;
  case 'f': r->folder = argument; return true;
  case 'k': r->keep = true; return true;
  default: return false;
  }
}

static bool members_possible(int n) {
  return n >= 1 && n <= MAX_MEMBERS;
}

bool rounds_possible(const struct rounds *r) {
  const struct fleet_plan *p = &r->plan;
  return r->seconds > 0 && r->round > 0 && r->round >= r->least && p->shards >= 1 && p->shards < MAX_SETS &&
         members_possible(p->members) && members_possible(p->config_members) &&
         p->config_members + p->shards * p->members + FLEET_ROUTERS <= MAX_DAEMONS;
}
