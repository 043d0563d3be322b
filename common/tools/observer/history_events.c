#include "common/tools/observer/history_events.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/bson/record_ring.h"

enum {
  WALL_TOLERANCE_MS = 1000,
  SAME_CLOCK_MS = 100, // two machines' monotonic clocks practically never agree this closely
};

double history_time_ms(int64_t mono_us) {
  static double origin_ms;
  double current_ms = (double)(clock_wall_ms() - clock_mono_ms());
  if (fabs(current_ms - origin_ms) > WALL_TOLERANCE_MS) origin_ms = current_ms;
  return origin_ms + record_ms(mono_us);
}

struct history_fetch history_fetch_since(int64_t sent_us) {
  return (struct history_fetch){record_ms(sent_us), record_ms(clock_mono_us()), history_time_ms(0)};
}

void history_append_request(const struct history_cursor *cursor, bson_t *request) {
  BSON_APPEND_UTF8(request, "run", cursor->run);
  BSON_APPEND_INT64(request, "after", cursor->after);
}

// The daemon has read its clock between the two times of the fetch. If that contradicts the earlier fetches, the clocks
// have drifted or a machine was suspended.
static void narrow_bounds(struct history_cursor *c, const bson_t *reply, struct history_fetch fetch) {
  const char *run = doc_str(reply, "run", "");
  double mono_ms = doc_double(reply, "mono", 0), least = fetch.sent_ms - mono_ms, most = fetch.received_ms - mono_ms;
  bool is_new = strcmp(run, c->run) != 0;
  if (is_new) {
    (void)snprintf(c->run, sizeof c->run, "%s", run);
    c->after = 0;
  }
  bool agrees = !is_new && least <= c->most_ahead_ms && most >= c->least_ahead_ms;
  c->least_ahead_ms = agrees ? fmax(c->least_ahead_ms, least) : least;
  c->most_ahead_ms = agrees ? fmin(c->most_ahead_ms, most) : most;
}

static void append_records(struct history_cursor *cursor, const bson_t *reply, double offset_ms, bson_t *event) {
  bson_t record;
  struct bson_array list = BSON_ARRAY_BEGIN(event, "records");
  for (struct array_reader all = array_at(reply, "records"); array_next_doc(&all, &record);) {
    cursor->after = doc_i64(&record, "n", 0);
    bson_t *copy = BSON_ARRAY_BEGIN_DOC(&list);
    (void)bson_concat(copy, &record);
    BSON_APPEND_DOUBLE(copy, "time", doc_double(&record, "mono", 0) + offset_ms);
    bson_array_end_doc(&list, copy);
  }
  bson_array_end(event, &list);
}

bool history_take_reply(struct history_cursor *cursor, const bson_t *reply, struct history_fetch fetch, bson_t *event) {
  bson_t records;
  narrow_bounds(cursor, reply, fetch);
  double least = cursor->least_ahead_ms, most = cursor->most_ahead_ms;
  // The processes of one machine share their clock, also in containers.
  bool may_share_clock = least <= 0 && most >= 0;
  double ahead_ms = may_share_clock ? 0 : (least + most) / 2, offset_ms = fetch.origin_ms + ahead_ms;
  double error_ms = may_share_clock && most - least < SAME_CLOCK_MS ? 0 : fmax(ahead_ms - least, most - ahead_ms);
  BCON_APPEND(event, "run", BCON_UTF8(cursor->run), "time", BCON_DOUBLE(doc_double(reply, "mono", 0) + offset_ms));
  if (!doc_doc(reply, "records", &records) || bson_empty(&records)) return false;
  BCON_APPEND(event, "offset", BCON_DOUBLE(offset_ms), "error", BCON_DOUBLE(error_ms));
  if (doc_bool(reply, "gap", false)) BSON_APPEND_BOOL(event, "gap", true);
  append_records(cursor, reply, offset_ms, event);
  return true;
}
