#include "common/tools/tracker/tracker.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/base/invariant.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/failed_operations.h"
#include "common/tools/tracker/injector.h"
#include "common/tools/tracker/outage.h"

struct tracker *process_tracker;

static void note_empty_retry(struct tracker *t, const uint8_t lsid[16]) {
  aborted_note_retry(&t->injector->aborted, lsid);
  attempts_note_empty_retry(t, lsid);
}

struct tracker *tracker_new(const struct tracker_host *host) {
  INVARIANT(process_tracker == NULL);
  struct tracker *t = process_tracker = object_new(sizeof *t);
  bson_t defaults = BSON_INITIALIZER;
  t->host = *host;
  (void)snprintf(t->id, sizeof t->id, "%ld-%lld", (long)getpid(), (long long)loop_now_ms(host->loop));
  t->records = records_new();
  t->injector = injector_new();
  t->outage = outage_new();
  t->errors = failed_operations_new();
  t->retry_until = map_new();
  t->attempts = map_new();
  t->last_changes = map_new();
  t->sites = site_reader_new(t, note_empty_retry);
  testing_settings_apply(t, &defaults);
  return t;
}

void tracker_free(struct tracker *t) {
  injector_free(t->injector);
  outage_free(t->outage);
  failed_operations_free(t->errors);
  records_free(t->records);
  map_free(t->retry_until, free);
  map_free(t->attempts, attempt_free);
  map_free(t->last_changes, free);
  site_reader_free(t->sites);
  buf_free(&t->shape);
  arena_free(t->settings_memory);
  free(t);
  process_tracker = NULL;
}

void tracker_arrive(const struct request *r) {
  struct tracker *t = process_tracker;
  if ((!t->settings.record && bson_empty(t->settings.chaos)) || r->conn == NULL) return;
  sites_read(t->sites);
  (void)origin_of(r); // binds the line of a hook to this connection
  if (r->autocommit_given && testing_is_application(r)) attempts_arrive(r);
}

// A report begins when recording is first turned on, so the requests before that are no gap in it.
void tracker_note_unrecorded(const struct request *r) {
  struct tracker *t = process_tracker;
  if (t->has_recorded && !t->settings.record && testing_is_application(r)) t->records->unrecorded++;
}
