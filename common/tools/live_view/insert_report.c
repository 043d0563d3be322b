#include "common/tools/live_view/insert_report.h"

#include "common/base/clock.h"
#include "common/tools/observer/history_events.h"

static int64_t duration_us(const struct timed_insert *insert) {
  return insert->acknowledged_us - insert->sent_us;
}

void insert_report_add(struct insert_report *r, struct timed_insert insert) {
  insert.acknowledged_us = clock_mono_us();
  if (duration_us(&insert) >= duration_us(&r->longest)) r->longest = insert;
  r->latest = insert;
}

void insert_report_publish(struct insert_report *r, struct web *w, const char *set) {
  const struct timed_insert *insert = &r->longest;
  if (!insert->acknowledged_us) return;
  bson_t *fields =
      BCON_NEW("set", BCON_UTF8(set), "longest", "{", "sentAt", BCON_DOUBLE(history_time_ms(insert->sent_us)), "ms",
               BCON_DOUBLE((double)duration_us(insert) / 1000), "attempts", BCON_INT32(insert->attempts), "errors",
               BCON_INT32(insert->errors), "}");
  web_publish(w, "writer_set", fields);
  bson_destroy(fields);
  *r = (struct insert_report){.latest = r->latest};
}

void insert_report_publish_check(struct web *w, const char *set, int64_t through_us, int64_t lost) {
  bson_t *fields =
      BCON_NEW("set", BCON_UTF8(set), "through", BCON_DOUBLE(history_time_ms(through_us)), "lost", BCON_INT64(lost));
  web_publish(w, "writer_checked", fields);
  bson_destroy(fields);
}
