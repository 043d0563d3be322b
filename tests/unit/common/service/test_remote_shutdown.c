// A call that is still running when its daemon shuts down must not use the daemon's state.
#include "tests/unit/common/service/server_fixture.h"

struct daemon_state {
  struct fixture fixture;
  bool stopped;
  int commands;
};

static void add_gossip(void *ctx, bson_t *body) {
  struct daemon_state *d = ctx;
  EXPECT(!d->stopped);
  d->commands++;
}

static void stop_daemon(struct operation *op, void *arg) {
  struct daemon_state *d = arg;
  remotes_close(d->fixture.remotes);
  d->stopped = true;
}

// The second call takes an idle connection, and it lets the other fiber run before it sends its command.
static void call_during_shutdown(struct operation *op, void *unused) {
  struct daemon_state d = {0};
  struct error err = {0};
  const bson_t *reply;
  setup(&d.fixture, op);
  remotes_set_gossip(d.fixture.remotes, NULL, add_gossip, &d);
  EXPECT(call(&d.fixture, op, BCON_NEW("ping", BCON_INT32(1)), &reply, &err) && d.commands > 0);
  (void)operation_start(op->loop, "shutdown", stop_daemon, &d);
  EXPECT(!call(&d.fixture, op, BCON_NEW("ping", BCON_INT32(1)), &reply, &err));
  EXPECT(err.code == ERR_InterruptedAtShutdown);
  teardown(&d.fixture, op);
}

static void test_no_gossip_after_close(void **state) {
  in_loop(call_during_shutdown, NULL);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_gossip_after_close)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
