// A command in a thread of its own.
#include "tests/integration/pending.h"

#include <stdlib.h>

#include "tests/integration/moves.h"

static void *run(void *arg) {
  struct pending *p = arg;
  mongoc_client_t *c = client_of(p->through);
  bson_t reply;
  p->code = command(c, p->db, &reply, "%s", p->json) ? 0 : reply_i64(&reply, "code");
  p->n = reply_i64(&reply, "n");
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return NULL;
}

void pending_start(struct pending *p, const struct process *through, const char *db, const char *json) {
  *p = (struct pending){.through = through, .db = db, .json = json};
  if (pthread_create(&p->thread, NULL, run, p) != 0) abort();
}

void pending_start_until(struct pending *p, const struct process *through, const char *json, const struct process *at,
                         const char *point) {
  int64_t before = point_set(at, point, "alwaysOn");
  pending_start(p, through, "admin", json);
  point_wait(at, point, before);
}

int64_t pending_join(struct pending *p) {
  (void)pthread_join(p->thread, NULL);
  return p->code;
}
