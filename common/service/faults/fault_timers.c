#include "common/service/faults/fault_timers.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"

// A timer belongs to its operation, which frees it.
struct timer {
  struct fault_key key;
  struct operation *op;
  fault_expiry *expire;
  int64_t due_ms;     // on the clock of clock_mono_ms()
  int64_t ends_at_ms; // on the clock of clock_wall_ms()
  struct timer *next;
};

static struct timer *timers;
static bool stopped;

static bool keys_equal(struct fault_key a, struct fault_key b) {
  return a.owner == b.owner && !strcmp(a.fault, b.fault) && !strcmp(a.from ? a.from : "", b.from ? b.from : "");
}

// Returns the pointer to the timer, or to the end of the list if there is no such timer.
static struct timer **find(struct fault_key key) {
  struct timer **at = &timers;
  while (*at && !keys_equal((*at)->key, key)) at = &(*at)->next;
  return at;
}

static void run_timer(struct operation *op, void *arg) {
  struct timer *t = arg;
  struct error ignored;
  int64_t left_ms;
  while ((left_ms = t->due_ms - clock_mono_ms()) > 0 && op_sleep(op, left_ms, &ignored)) continue;
  struct timer **at = find(t->key);
  if (*at == t) *at = t->next;
  if (!op->killed && t->expire) t->expire(op, t->key);
  bson_free((char *)t->key.from);
  bson_free(t);
}

void fault_timer_cancel(struct fault_key key) {
  struct timer **at = find(key);
  if (!*at) return;
  operation_kill((*at)->op, ERR_CallbackCanceled);
  *at = (*at)->next;
}

void fault_timer_set(struct loop *l, struct fault_key key, int64_t ms, fault_expiry *expire) {
  fault_timer_cancel(key);
  if (!ms || stopped) return;
  struct timer *t = bson_malloc(sizeof *t);
  key.from = bson_strdup(key.from);
  *t = (struct timer){.key = key, .expire = expire, .due_ms = clock_mono_ms() + ms, .ends_at_ms = clock_wall_ms() + ms};
  t->op = operation_start(l, "faultTimer", run_timer, t);
  *find(key) = t;
}

int64_t fault_timer_remaining(struct fault_key key) {
  const struct timer *t = *find(key);
  if (!t) return 0;
  int64_t left_ms = t->due_ms - clock_mono_ms();
  return BSON_MAX(left_ms, 1);
}

void fault_timers_append(struct arena *a, const void *owner, const bson_t *reported, bson_t *out) {
  struct bson_array rows = {.bson = arena_bson(a)};
  for (const struct timer *t = timers; t; t = t->next) {
    if (t->key.owner != owner) continue;
    bson_t *row = ARENA_BCON(a, "fault", BCON_UTF8(t->key.fault));
    if (t->key.from) BSON_APPEND_UTF8(row, "from", t->key.from);
    BSON_APPEND_INT64(row, "endsAtMs", t->ends_at_ms);
    bson_array_add(&rows, row);
  }
  if (reported) {
    bson_t row;
    for (struct array_reader r = array_at(reported, "timers"); array_next_doc(&r, &row);) bson_array_add(&rows, &row);
  }
  if (rows.n) BSON_APPEND_ARRAY(out, "timers", rows.bson);
}

void fault_timers_stop(void) {
  stopped = true;
  while (timers) fault_timer_cancel(timers->key);
}
