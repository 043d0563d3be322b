// The state with which a router, or a member of a plain replica set, follows an application's requests. README.md in this
// folder describes the design.
#ifndef SHARDLET_WORKLOAD_TESTING_TRACKER_H
#define SHARDLET_WORKLOAD_TESTING_TRACKER_H

#include "common/tools/tracker/records.h"
#include "common/tools/tracker/requests.h"
#include "common/tools/tracker/settings.h"

enum { RETRY_SLOTS = 1024, CLIENT_SLOTS = 256 };

struct known_client {
  uint64_t connection;
  const bson_t *metadata; // belongs to the connection
  const char *app_name;   // points into the metadata; NULL if there is none
  bool is_application;
};

struct peer_reply {
  const char *name;
  const bson_t *reply; // NULL if the daemon did not answer
};

// The daemon that owns the tracker.
struct tracker_host {
  struct loop *loop;
  const char *host_port;
  unsigned fault_kinds;                                     // the result of fault_kinds_of_topology()
  const struct error *lost_reply;                           // the error of a write that was applied
  void (*kill_cursor)(const struct request *r, int64_t id); // Does not yield.
  // Returns whether the request's transaction is open. Does not yield.
  bool (*transaction_is_open)(const struct request *r);
  // Aborts the open transaction that the request would commit, and releases its locks. May yield.
  void (*abort_transaction)(struct request *r);
  // Runs a command in this process on behalf of the request. May yield.
  bool (*run_command)(const struct request *r, const char *db, const bson_t *body, bson_t *reply);

  // The remaining functions are NULL on a member.
  // Sends an admin command to the other routers. Returns false if they cannot be listed. Yields.
  bool (*call_routers)(const struct request *r, const bson_t *body, struct peer_reply **replies, size_t *n);
  const bson_t *(*find_view)(const void *request, const char *ns); // as in statements_of_request()
  // Shows an injected fault in the live view. `detail` may be NULL. Does not yield.
  void (*show_fault)(const struct request *r, const char *action, const char *target, const char *detail);
};

struct tracker {
  struct tracker_host host;
  char id[48]; // distinguishes this process from all others of the run
  struct testing_settings settings;
  struct arena *settings_memory;
  struct injector *injector;        // injector.h
  struct outage *outage;            // outage.h; NULL without --outage
  struct failed_operations *errors; // failed_operations.h; NULL without --errors

  struct records *records; // records.h; shardletReport replaces it when it clears the records
  int64_t clears;          // the number of those replacements
  bool has_recorded;       // recording has been on at some time, even before the last of them
  struct buf shape;        // scratch space, valid until the next yield
  struct {
    uint8_t session[16];
    int64_t number;
  } last_writes[RETRY_SLOTS];                // the last retryable write of recent sessions
  struct known_client clients[CLIENT_SLOTS]; // a cache by connection id (requests.c)

  struct site_reader *sites;
  struct map *retry_until;  // group of a spared victim -> int64_t, monotonic milliseconds (sparing.c)
  struct map *attempts;     // session id -> struct attempt (attempts.h)
  struct map *last_changes; // namespace -> struct last_change (attempts_state.c)
};

// The tracker of this process, or NULL. Only tracker_new() and tracker_free() change it.
extern struct tracker *process_tracker;

struct tracker *tracker_new(const struct tracker_host *host); // The process must not have a tracker yet.
void tracker_free(struct tracker *t);                         // The daemon's requests must have ended.
// Notes a request before it waits for the other statements of its transaction. Does not yield.
void tracker_arrive(const struct request *r);
// Counts a finished request of an application if recording has been turned off. Does not yield.
void tracker_note_unrecorded(const struct request *r);

// Returns microseconds since 1970. The report compares the times of several daemons, so they cannot be monotonic.
static inline int64_t tracker_wall_us(void) {
  struct timeval now;
  (void)bson_gettimeofday(&now);
  return (int64_t)now.tv_sec * 1000000 + now.tv_usec;
}

static inline bool tracker_is_router(const struct tracker *t) {
  return t->host.call_routers != NULL;
}

// Calls host.call_routers(). On a member, it succeeds without replies and does not yield.
static inline bool tracker_call_routers(const struct request *r, const bson_t *body, struct peer_reply **replies,
                                        size_t *n) {
  *n = 0;
  return !process_tracker->host.call_routers || process_tracker->host.call_routers(r, body, replies, n);
}

#endif
