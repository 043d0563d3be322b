// A browser comes to the port of a daemon: its connection is given away with all that it has sent.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "server_fixture.h"

static const char request[] = "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";

struct browser {
  int given; // the socket; 0 = none yet
  struct event came;
};

static void take(void *ctx, int socket) {
  struct browser *b = ctx;
  b->given = socket;
  event_signal(&b->came);
}

static int connect_to(const struct fixture *f) {
  struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons((uint16_t)server_port(f->server))};
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  int fd = socket(AF_INET, SOCK_STREAM, 0);
  EXPECT(connect(fd, (struct sockaddr *)&to, sizeof to) == 0); // the kernel accepts it
  return fd;
}

static void browsers(struct operation *op, void *arg) {
  struct fixture f;
  struct browser b = {0};
  struct error err;
  const bson_t *reply;
  char text[256], answer[8];
  bool timed_out;
  setup(&f, op);
  server_on_http(f.server, take, &b);
  int fd = connect_to(&f);
  EXPECT(write(fd, request, sizeof request - 1) == (ssize_t)sizeof request - 1);
  while (!b.given) EXPECT(event_wait_for(op, &b.came, 10000, &timed_out, &err));
  EXPECT(read(b.given, text, sizeof text) == (ssize_t)sizeof request - 1 && !memcmp(text, request, sizeof request - 1));
  // It is alive on both sides, though the server has closed its own descriptor.
  EXPECT(write(b.given, "hello", 5) == 5 && read(fd, answer, sizeof answer) == 5 && !memcmp(answer, "hello", 5));
  close(b.given);
  close(fd);
  b.given = 0;
  EXPECT(call(&f, op, BCON_NEW("ping", BCON_INT32(1)), &reply, &err) && !b.given); // a driver stays
  teardown(&f, op);
}

static void test_browsers(void **state) {
  in_loop(browsers, NULL);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_browsers)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
