// The calls to which the waits of realisticFailures apply.
#include "common/net/remote/realistic.h"
#include "common/net/loop/operation_internal.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/client_call.h"
#include "tests/unit/tables.h"

static const struct call {
  const char *db;
  bool is_default_mode, is_background, is_nested, holds_claim;
  bool is_for_client;
} calls[] = {
    {"shop", .is_for_client = true},
    {"config", .is_for_client = true},
    {"shop", .is_nested = true, .is_for_client = true},
    {"config", .is_nested = true},
    {"shop", .is_default_mode = true},
    {"shop", .is_background = true},
    {"shop", .holds_claim = true},
};
static const struct call *call;
static struct request request;
static struct operation parent, child = {.parent = &parent};

REPLACE(operation_serves_client, bool, const struct operation *op) {
  return !call->is_background;
}

REPLACE(operation_request, struct request *, const struct operation *op) {
  return op == &parent ? &request : NULL;
}

static bool holds_claim(const struct router *rt, const struct operation *op) {
  return call->holds_claim && op == &child;
}

static void work_that_blocks_other_requests_does_not_wait_like_a_client(void **state) {
  struct router router = {.hooks = &(struct router_hooks){.holds_claim = holds_claim}};
  for (call = calls; call < calls + ROWS(calls); call++) {
    realistic_failures = !call->is_default_mode;
    request = (struct request){.daemon = &router, .db = call->db, .conn = call->is_nested ? NULL : (void *)&router};
    assert_int_equal(call_is_for_client(&child), call->is_for_client);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(work_that_blocks_other_requests_does_not_wait_like_a_client)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
