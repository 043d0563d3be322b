// `shardlet watch` and `shardlet status` leave a router that is on the smaller side of a partition.
#include "common/net/loop/operation_internal.h"
#include "deploy/cli/watch/feed.h"
#include "tests/unit/tables.h"

// Each letter describes a router of the URI. It reaches the whole set (w), reaches a minority (m), or is silent (-).
static const char *routers;
static int64_t now_ms;
static struct feed feed;

REPLACE(loop_now_ms, int64_t, const struct loop *l) {
  return now_ms;
}

REPLACE(op_sleep, bool, struct operation *op, int64_t ms, struct error *err) {
  now_ms += ms;
  return true;
}

REPLACE(control_remotes, struct remotes *, struct loop *l) {
  return NULL;
}

REPLACE(remotes_forget, void, struct remotes *r, const char *host) {}

REPLACE(uri_check_set, bool, struct operation *op, struct remotes *r, const struct uri *uri, const char *host,
        int64_t timeout_ms, struct error *err) {
  if (routers[*host - '0'] != '-') return true;
  now_ms += timeout_ms;
  return error_set(err, ERR_NetworkTimeout, "The router is silent.");
}

// A router lists only itself, so the URI is the only source of the others.
REPLACE(remote_call, bool, struct operation *op, struct remotes *r, const char *host,
        const struct remote_command *command, const bson_t **reply, struct error *err) {
  const char *text =
      TEXT("{'type':'router_states','routers':[{'router':'%s','host':'%s','role':'router'}]}\n", host, host);
  for (int i = 0; i < 3; i++)
    text = TEXT("%s{'type':'member','host':'m%d','name':'m%d','set':'sh1','role':'%s'}\n", text, i, i,
                i < 2 && routers[*host - '0'] == 'm' ? "unresponsive"
                : i                                  ? "secondary"
                                                     : "primary");
  char *events = TEXT("%s{'type':'roster','hosts':['m0','m1','m2']}\n", text);
  for (char *c = events; (c = strchr(c, '\''));) *c = '"';
  bson_t *result = arena_bson(memory);
  BSON_APPEND_UTF8(result, "router", host);
  BSON_APPEND_BINARY(result, "events", BSON_SUBTYPE_BINARY, (const uint8_t *)events, (uint32_t)strlen(events));
  *reply = result;
  return true;
}

REPLACE(call_with_login, bool, struct operation *op, struct remotes *r, const struct uri *uri, const char *host,
        const struct remote_command *command, const bson_t **reply, struct error *err) {
  return replaced_remote_call(op, r, host, command, reply, err);
}

static struct operation *open_feed(const char *letters) {
  static const char *hosts[] = {"0", "1", "2"};
  static struct operation op;
  routers = letters;
  op.arena = memory;
  feed = (struct feed){.arena = memory, .uri = {.hosts = hosts, .n_hosts = ROWS(hosts)}};
  feed_init(&feed, NULL);
  assert_true(feed_open(&op, &feed, &(struct error){0}));
  return &op;
}

static void a_search_finds_the_better_router_at_any_position(void **state) {
  static const char *const rows[] = {"www", "wm-", "mww", "mmw", "m-w", "-mw", "mmm", "m--"};
  for (size_t i = 0; i < 2 * ROWS(rows); i++) {
    struct operation *op = open_feed(rows[i / 2]);
    size_t best = strchr(routers, 'w') ? strcspn(routers, "w") : 0;
    assert_int_equal(i % 2 ? feed_improve(op, &feed) : feed_find_primaries(op, &feed), best > 0);
    assert_int_equal(*feed.host - '0', best);
  }
}

static void each_new_partition_starts_a_search_at_once(void **state) {
  static const char *const partitions[] = {"mwm", "mmw", "wmm", "mwm"};
  struct operation *op = open_feed("www");
  for (size_t i = 0; i < ROWS(partitions); i++) {
    routers = partitions[i];
    assert_true(feed_poll(op, &feed, &(struct error){0}) && feed_improve(op, &feed));
    assert_int_equal(routers[*feed.host - '0'], 'w');
  }
}

static void a_hurried_search_is_followed_by_one_patient_search(void **state) {
  static const struct {
    bool hurries;
    int64_t pause_ms, duration_ms;
  } steps[] = {{true, 0, 1000}, {true, 0, 0}, {false, 0, 5000}, {false, 0, 0}, {true, 600000, 0}, {false, 0, 5000}};
  struct operation *op = open_feed("m--");
  for (size_t i = 0; i < ROWS(steps); i++) {
    int64_t began_ms = now_ms += steps[i].pause_ms;
    feed.hurries = steps[i].hurries;
    assert_false(feed_improve(op, &feed));
    assert_int_equal(now_ms - began_ms, steps[i].duration_ms);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(a_search_finds_the_better_router_at_any_position),
      cmocka_unit_test(each_new_partition_starts_a_search_at_once),
      cmocka_unit_test(a_hurried_search_is_followed_by_one_patient_search),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
