#include "common/net/remote/unreached.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/net/loop/loop_internal.h"

enum { MIN_FAILURE_MS = 1000 }; // a single failed probe can result from an old connection

void monitored_host_add(struct loop *l, struct monitored_host *m) {
  m->next = l->monitored;
  m->link = &l->monitored;
  if (m->next) m->next->link = &m->next;
  l->monitored = m;
}

void monitored_host_remove(struct monitored_host *m) {
  *m->link = m->next;
  if (m->next) m->next->link = m->link;
}

static int64_t failing_ms(struct loop *l, const struct monitored_host *m) {
  return *m->down_since_ms ? loop_now_ms(l) - *m->down_since_ms : 0;
}

bool host_is_unreached(struct loop *l, const char *host) {
  for (const struct monitored_host *m = l->monitored; m; m = m->next)
    if (!strcmp(m->host, host) && failing_ms(l, m) >= MIN_FAILURE_MS) return true;
  return false;
}

void unreached_append(struct loop *l, bson_t *reply) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct bson_array hosts = {.bson = arena_bson(a)}, times = {.bson = arena_bson(a)};
  for (const struct monitored_host *m = l->monitored; m; m = m->next) {
    if (failing_ms(l, m) < MIN_FAILURE_MS) continue;
    bson_array_add_str(&hosts, m->host);
    bson_array_add_value(&times, value_int64(failing_ms(l, m)));
  }
  if (hosts.n) BCON_APPEND(reply, "unreached", BCON_ARRAY(hosts.bson), "unreachedMs", BCON_ARRAY(times.bson));
}
