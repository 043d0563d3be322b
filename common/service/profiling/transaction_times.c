// Describes transactions for currentOp and the log. See transaction_times.h.
#include "common/service/profiling/transaction_times.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/profiling/client.h"
#include "common/net/server/server.h"

void transaction_times_begin(struct transaction_times *t) {
  *t = (struct transaction_times){.began_us = clock_mono_us(), .began_wall_ms = clock_wall_ms()};
}

void transaction_times_use(struct transaction_times *t, const struct request *r) {
  t->since_us = clock_mono_us();
  if (!r->conn) return;
  // Only the first statement sets the name of the application.
  const char *application = t->connection ? NULL : client_application(r);
  if (application && strlen(application) < sizeof t->application)
    (void)snprintf(t->application, sizeof t->application, "%s", application);
  t->connection = connection_id(r->conn);
  (void)snprintf(t->client, sizeof t->client, "%s", connection_remote(r->conn));
}

void transaction_times_rest(struct transaction_times *t) {
  if (t->since_us) t->active_us += clock_mono_us() - t->since_us;
  t->since_us = 0;
}

int64_t transaction_times_open_us(const struct transaction_times *t) {
  return clock_mono_us() - t->began_us;
}

int64_t transaction_times_active_us(const struct transaction_times *t) {
  return t->active_us + (t->since_us ? clock_mono_us() - t->since_us : 0);
}

void transaction_append_parameters(bson_t *doc, const char *name, int64_t txn_number, const bson_t *read_concern) {
  bson_t *parameters = DOC_BEGIN(doc, name);
  BSON_APPEND_INT64(parameters, "txnNumber", txn_number);
  BSON_APPEND_BOOL(parameters, "autocommit", false);
  if (read_concern) BSON_APPEND_DOCUMENT(parameters, "readConcern", read_concern);
  bson_append_document_end(doc, parameters);
}

void transaction_append_wall_time(bson_t *doc, const char *name, int64_t wall_ms) {
  time_t seconds = (time_t)(wall_ms / 1000);
  struct tm tm;
  char text[32], whole[48];
  (void)gmtime_r(&seconds, &tm);
  (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &tm);
  (void)snprintf(whole, sizeof whole, "%s.%03d+00:00", text, (int)(wall_ms % 1000));
  BSON_APPEND_UTF8(doc, name, whole);
}

void transaction_times_append(const struct transaction_times *t, bson_t *doc) {
  int64_t open = transaction_times_open_us(t), active = transaction_times_active_us(t);
  transaction_append_wall_time(doc, "startWallClockTime", t->began_wall_ms);
  BSON_APPEND_INT64(doc, "timeOpenMicros", open);
  BSON_APPEND_INT64(doc, "timeActiveMicros", active);
  BSON_APPEND_INT64(doc, "timeInactiveMicros", open - active);
}

void transaction_append_idle(bson_t *array, uint32_t *n, const char *host, const struct transaction_times *t,
                             const bson_t *lsid, const bson_t *transaction) {
  struct bson_array rows = {.bson = array, .n = (*n)++};
  bson_t *doc = BSON_ARRAY_BEGIN_DOC(&rows);
  BSON_APPEND_UTF8(doc, "type", "idleSession");
  BSON_APPEND_UTF8(doc, "host", host);
  BSON_APPEND_UTF8(doc, "desc", "inactive transaction");
  BSON_APPEND_UTF8(doc, "client", t->client);
  BSON_APPEND_INT64(doc, "connectionId", (int64_t)t->connection);
  if (t->application[0]) BSON_APPEND_UTF8(doc, "appName", t->application);
  BSON_APPEND_DOCUMENT(doc, "lsid", lsid);
  BSON_APPEND_DOCUMENT(doc, "transaction", transaction);
  BSON_APPEND_BOOL(doc, "waitingForLock", false);
  BSON_APPEND_BOOL(doc, "active", false);
  bson_array_end_doc(&rows, doc);
}
