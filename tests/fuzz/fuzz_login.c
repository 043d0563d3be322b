// What strangers and users send to access control: SCRAM's messages, a line each, of which none proves a random key;
// and as a document, privileges, restrictions and commands for the rules.
#include <stdlib.h>
#include <string.h>

#include "common/auth/restrictions.h"
#include "common/auth/rules/rules.h"
#include "common/base/clock.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/service/requests/request.h"
#include "common/net/security/scram.h"
#include "common/tools/control/fault_command.h"

static void converse(struct arena *a, char *lines) {
  struct scram server = {.arena = a}, client = {.arena = a};
  struct scram_keys keys;
  const char *first = strsep(&lines, "\n"), *second = lines ? lines : "";
  scram_keys_init(&keys, SCRAM_SHA_256);
  random_bytes(keys.stored, sizeof keys.stored);
  (void)scram_prepare(a, SCRAM_SHA_256, "", first, NULL);
  if (scram_server_begin(&server, first) && scram_server_challenge(&server, &keys) &&
      scram_server_verify(&server, &keys, arena_printf(a, "c=biws,r=%s,p=%s", server.nonce, second)))
    abort();
  (void)scram_client_begin(&client, "user");
  if (scram_client_prove(&client, &keys, arena_printf(a, "r=%s%s", client.nonce, first)) &&
      scram_client_verify(&client, &keys, second))
    abort();
}

static const bson_t **no_cursor(void *daemon, int64_t id, struct arena **memory) {
  return NULL;
}

static void judge(struct arena *a, const bson_t *body) {
  struct operation op = {.arena = a};
  struct message m = {.opcode = OP_MSG};
  struct command command = {.name = doc_first_key(body)};
  struct request r = {.op = &op, .command = &command, .user = &(struct user_name){"u", "a"}};
  struct user user = {.id = "a.u", .doc = arena_bson(a), .privileges = privileges_new(a)};
  struct auth_hooks hooks = {.cursor_claim = no_cursor, .fault_controls_process = fault_controls_process};
  struct error err;
  doc_view(&m.body, bson_get_data(body), body->len);
  if (!request_parse(&r, &m, "a", &err) || !strcmp(r.name, "killOp")) return; // which looks into a loop
  privileges_grant(user.privileges, "a.", "find update collMod createCollection createRole grantRole");
  struct map *rules = rules_new();
  struct check c = {.r = &r,
                    .body = r.body,
                    .user = &user,
                    .claim = arena_bson(a),
                    .arena = a,
                    .hooks = &hooks,
                    .rules = rules,
                    .err = &err};
  err.code = 0;
  if (!rule_check(&c, rule_of(rules, &command)) && !err.code) abort();
  map_free(rules, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  converse(a, arena_strndup(a, (const char *)data, size));
  if (!doc_validate(data, size, NULL)) return 0;
  const bson_t *doc = arena_bson_copy(a, data, size);
  struct sockaddr_storage address = {.ss_family = AF_INET};
  struct privileges *p = privileges_new(a);
  if (privileges_parse(NULL, p, doc, NULL)) privileges_append(NULL, p, arena_bson(a), "privileges");
  (void)restrictions_met(doc, &address, &address);
  (void)scram_payload(a, doc);
  judge(a, doc);
  return 0;
}
