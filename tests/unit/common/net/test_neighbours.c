// Which clients of a container count as its neighbours.
#include "tests/unit/common/net/net_test.h"

#include <arpa/inet.h>

#include "common/net/server/neighbours.h"

static void add_route(FILE *routes, const char *destination, const char *gateway, const char *mask) {
  (void)fprintf(routes, "eth0\t%08X\t%08X\t0001\t0\t0\t100\t%08X\t0\t0\t0\n", inet_addr(destination),
                inet_addr(gateway), inet_addr(mask));
}

static void only_attached_hosts_are_neighbours(void **state) {
  static const struct {
    const char *client, *description;
    bool expected;
  } cases[] = {
      {"172.18.0.3", "another container", true},
      {"172.19.4.3", "a container on the second network", true},
      {"172.18.0.1", "the gateway", false},
      {"172.18.0.2", "the container's own address", false},
      {"127.0.0.1", "loopback", false},
      {"192.168.65.1", "an address outside the networks", false},
      {"10.1.2.3", "a client behind a router", false},
      {"172.19.0.9", "that router", false},
  };
  FILE *routes = fmemopen(NULL, 1024, "w+");
  assert_non_null(routes);
  (void)fputs("Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT\n", routes);
  add_route(routes, "0.0.0.0", "172.18.0.1", "0.0.0.0");
  add_route(routes, "0.0.0.0", "0.0.0.0", "0.0.0.0"); // a tunnel's default route
  add_route(routes, "172.18.0.0", "0.0.0.0", "255.255.0.0");
  add_route(routes, "172.19.0.0", "0.0.0.0", "255.255.0.0");
  add_route(routes, "10.0.0.0", "172.19.0.9", "255.0.0.0");
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct in_addr client = {inet_addr(cases[i].client)}, server = {inet_addr("172.18.0.2")};
    assert_int_equal(fseek(routes, 0, SEEK_SET), 0);
    if (client_is_neighbour(routes, client, server) != cases[i].expected) fail_msg("%s", cases[i].description);
  }
  (void)fclose(routes);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(only_attached_hosts_are_neighbours)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
