#include "common/service/control/controller.h"

void controller_announce(const struct controller *c, const char *event, const struct roster_daemon *d,
                         const char *text) {
  if (c->announce) c->announce(c, event, d, text);
}

const char *with_silent_daemons(struct arena *a, const char *text, const struct daemon_list *asked) {
  struct daemon_list silent = {0};
  for (size_t i = 0; i < asked->n; i++)
    if (asked->items[i]->silent) daemon_list_add(a, &silent, asked->items[i]);
  if (!silent.n) return text;
  return arena_printf(
      a, "%s did not respond. A paused daemon keeps its faults, so repeat this command after it resumes.\n%s",
      daemon_list_text(a, &silent), text);
}
