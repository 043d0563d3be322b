#include "deploy/cli/test/outage/daemon_files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/invariant.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/workload/outage_files.h"
#include "deploy/cli/text.h"

struct daemon_files {
  struct arena *arena;
  int order_fd, events_fd;
  struct buf unread; // the start of an event that was not read whole
};

struct daemon_files *daemon_files_open(struct arena *a, const char *run, struct error *err) {
  struct daemon_files *f = arena_zalloc(a, sizeof *f);
  f->arena = a;
  f->order_fd = open(arena_printf(a, "%s/" OUTAGE_ORDER_FILE, run), O_RDWR | O_CLOEXEC);
  f->events_fd = open(arena_printf(a, "%s/" OUTAGE_EVENTS_FILE, run), O_RDONLY | O_CLOEXEC);
  if (f->order_fd >= 0 && f->events_fd >= 0) return f;
  (void)error_set(err, ERR_OperationFailed, "shardlet test: cannot open the daemons' files in %s: %s.", run,
                  strerror(errno));
  daemon_files_close(f);
  return NULL;
}

void daemon_files_close(struct daemon_files *f) {
  if (f->order_fd >= 0) (void)close(f->order_fd);
  if (f->events_fd >= 0) (void)close(f->events_fd);
  buf_free(&f->unread);
}

static bool is_setup_command(const char *name) {
  return STRING_IS_ONE_OF(name, "create", "createIndexes", "collMod", "dropIndexes", "listCollections", "listIndexes");
}

// Returns NULL if there are too many kinds, which can happen because each daemon has its own limit.
static struct work *work_of(struct arena *a, struct outage_history *h, const bson_t *event) {
  int64_t id = doc_i64(event, "work", 0);
  for (size_t i = 0; i < h->n_works; i++)
    if (h->works[i].id == id) return &h->works[i];
  if (h->n_works == MAX_KINDS_OF_WORK) return NULL;
  const char *ns = doc_str(event, "ns", ""), *fields = doc_str(event, "fields", "");
  const char *name = arena_printf(a, "%s on %s%s%s", doc_str(event, "method", ""), ns, *fields ? " by " : "", fields);
  h->works = arena_grow(a, h->works, h->n_works, &h->works_cap, sizeof *h->works);
  struct work *w = &h->works[h->n_works++];
  *w = (struct work){.id = id,
                     .name = text_plain(a, name),
                     .ns = text_plain(a, arena_strdup(a, ns)),
                     .is_cursor = doc_bool(event, "cursor", false),
                     .is_setup = is_setup_command(doc_str(event, "method", ""))};
  return w;
}

static void add_event(struct arena *a, struct outage_history *h, const bson_t *event) {
  int64_t at_ms = doc_i64(event, "at", 0);
  if (!h->connected_ms) h->connected_ms = at_ms;
  struct work *w = doc_has(event, "work") ? work_of(a, h, event) : NULL;
  if (!w) return;
  if (!w->source && doc_has(event, "file"))
    w->source =
        text_plain(a, arena_printf(a, "%s:%lld", doc_str(event, "file", ""), (long long)doc_i64(event, "line", 0)));
  w->events = arena_grow(a, w->events, w->n_events, &w->events_cap, sizeof *w->events);
  // Two daemons may write their events in the wrong order.
  size_t i = w->n_events++;
  for (; i > 0 && w->events[i - 1].at_ms > at_ms; i--) w->events[i] = w->events[i - 1];
  w->events[i] = (struct work_event){at_ms, (int32_t)doc_i64(event, "code", 0), doc_bool(event, "resumes", false)};
}

static void add_whole_events(struct daemon_files *f, struct outage_history *h) {
  size_t at = 0;
  for (uint32_t len; f->unread.len - at >= sizeof len; at += len) {
    bson_t event;
    memcpy(&len, f->unread.data + at, sizeof len);
    len = BSON_UINT32_FROM_LE(len);
    if (len > f->unread.len - at || !bson_init_static(&event, f->unread.data + at, len)) break;
    add_event(f->arena, h, &event);
  }
  memmove(f->unread.data, f->unread.data + at, f->unread.len - at);
  f->unread.len -= at;
}

void daemon_files_read(struct daemon_files *f, struct outage_history *h) {
  char chunk[16384];
  struct outage_order order;
  for (ssize_t n; (n = read(f->events_fd, chunk, sizeof chunk)) > 0;) {
    buf_add(&f->unread, chunk, (size_t)n);
    add_whole_events(f, h);
  }
  if (h->n_rounds && pread(f->order_fd, &order, sizeof order, 0) == sizeof order)
    h->rounds[h->n_rounds - 1].began_ms = order.began_ms;
}

bool daemon_files_order(struct daemon_files *f, struct outage_history *h, size_t work, struct error *err) {
  INVARIANT(h->n_rounds < MAX_OUTAGES && work < h->n_works);
  struct outage_order order = {
      .work = h->works[work].id, .expires_ms = h->now_ms + h->times.aim_ms, .duration_ms = h->times.outage_ms};
  h->rounds[h->n_rounds++] = (struct outage_round){.work = work, .ordered_ms = h->now_ms};
  return pwrite(f->order_fd, &order, sizeof order, 0) == sizeof order ||
         error_set(err, ERR_OperationFailed, "shardlet test: cannot order an outage: %s.", strerror(errno));
}
