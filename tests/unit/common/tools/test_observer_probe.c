// An observer distinguishes a daemon that does not reply from a daemon that cannot be reached.
#include <netdb.h>
#include <netinet/in.h>
#include <semaphore.h>
#include <unistd.h>

#include "common/service/faults/daemon_names.h"
#include "common/tools/observer/observer.h"
#include "tests/unit/common/net/net_test.h"

static sem_t lookup_may_finish;

// Replaces the resolver of the C library, so the test contacts no name server.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **out) {
  if (!strcmp(name, "slow.localhost")) (void)sem_wait(&lookup_may_finish);
  return EAI_NONAME;
}

static bool call(struct operation *op, void *ctx, const char *id, bool is_router, const struct remote_command *command,
                 const bson_t **reply, struct error *err) {
  return control_call(op, id, is_router, command, reply, err);
}

static bool fails_as(struct operation *op, const char *host, enum daemon_status expected) {
  struct observer o = {.call = call};
  enum daemon_status failure = DAEMON_UNKNOWN;
  return !observer_probe(op, &o, host, false, probe_command(op->arena, "ping"), &failure) && failure == expected;
}

static void probe_names(struct operation *op, void *arg) {
  EXPECT(fails_as(op, "unknown.localhost:1", DAEMON_UNREACHABLE));
  EXPECT(fails_as(op, "slow.localhost:1", DAEMON_UNREACHABLE));
  (void)sem_post(&lookup_may_finish);
}

static void test_failed_lookup(void **state) {
  assert_int_equal(sem_init(&lookup_may_finish, 0, 0), 0);
  in_loop(probe_names, NULL);
}

static void probe_port(struct operation *op, void *arg) {
  int fd = *(int *)arg;
  struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t len = sizeof at;
  EXPECT(!bind(fd, (struct sockaddr *)&at, len) && !getsockname(fd, (struct sockaddr *)&at, &len));
  const char *host = arena_printf(op->arena, "127.0.0.1:%d", ntohs(at.sin_port));
  EXPECT(fails_as(op, host, DAEMON_UNREACHABLE));
  EXPECT(!listen(fd, 8));
  EXPECT(fails_as(op, host, DAEMON_UNRESPONSIVE));
}

static void test_closed_and_silent_port(void **state) {
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  in_loop(probe_port, &fd);
  if (fd >= 0) (void)close(fd);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_failed_lookup),
                                     cmocka_unit_test(test_closed_and_silent_port)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
