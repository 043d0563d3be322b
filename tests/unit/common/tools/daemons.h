// Two trackers that stand for the daemons of a run, and the requests of an application that has a hook.
#ifndef SHARDLET_TESTS_UNIT_DAEMONS_H
#define SHARDLET_TESTS_UNIT_DAEMONS_H

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/net/loop/operation_internal.h"
#include "common/net/server/connection.h"
#include "common/service/requests/request.h"
#include "common/workload/test_run.h"
#include "common/tools/tracker/sites.h"
#include "common/tools/tracker/tracker.h"
#include "tests/unit/tables.h"

// These macros are hooks' lines from the flags on, as sites.h describes them.
#define APP "0 \t1:f app.js"
#define TEST "0 \t1:f app.test.js"
#define BEGIN(number) ",'startTransaction':true" WITHIN(number)
#define WITHIN(number) ",'autocommit':false" RETRYABLE(number)
#define RETRYABLE(number) ",'txnNumber':{'$numberLong':'" #number "'}"
#define COMMIT(number) "'commitTransaction':1" WITHIN(number)
#define CURSOR "'cursor':{'id':{'$numberLong':'7'}}"
#define GET_MORE "'getMore':{'$numberLong':'7'},'collection':'c'"
#define WATCH(options) "'aggregate':'c','pipeline':[{'$changeStream':{" options "}}]"
#define INSERT "'insert':'c','documents':[{},{}]"
#define FIND "'find':'c'"

static struct tracker *daemons[2];
static int hook_files[2], killed_cursors, aborted_transactions;
static struct operation *operation;

static inline void kill_cursor(const struct request *r, int64_t id) {
  killed_cursors++;
}

static inline bool transaction_is_open(const struct request *r) {
  return true;
}

static inline void abort_transaction(struct request *r) {
  aborted_transactions++;
}

static inline bool call_routers(const struct request *r, const bson_t *body, struct peer_reply **replies, size_t *n) {
  return true;
}

static inline void stop_daemons(void) {
  if (!operation) return;
  struct loop *loop = operation->loop;
  for (size_t i = 0; i < ROWS(daemons); i++) {
    tracker_free(daemons[i]);
    (void)close(hook_files[i]);
  }
  operation_end(operation);
  operation = NULL;
  loop_free(loop);
}

// Replaces the earlier daemons. `spares` has the elements of that setting.
static inline void start_daemons(bool are_routers, const char *spares) {
  stop_daemons();
  operation = operation_new(loop_new(), memory, "test");
  (void)setenv(RUN_VARIABLE, scratch_folder, 1);
  for (size_t i = 0; i < ROWS(daemons); i++) {
    process_tracker = NULL;
    daemons[i] = tracker_new(&(struct tracker_host){.loop = operation->loop,
                                                    .host_port = i ? "host:1" : "host:0",
                                                    .kill_cursor = kill_cursor,
                                                    .transaction_is_open = transaction_is_open,
                                                    .abort_transaction = abort_transaction,
                                                    .call_routers = are_routers ? call_routers : NULL});
    daemons[i]->id[0] = (char)('a' + i);
    testing_settings_apply(daemons[i], JSON("{'record':true,'spares':[%s]}", spares));
    hook_files[i] = open(TEXT("%s/%zu.sites", scratch_folder, i), O_WRONLY | O_CLOEXEC);
  }
  killed_cursors = aborted_transactions = 0;
}

struct sender {
  size_t program, connection, session, daemon; // each program has its own connections and sessions
  const char *db;                              // NULL means "shop"
};

// Returns a request, and selects its daemon. `hook` has one or two lines, or is "".
static inline struct request *request_from(struct sender s, const char *fields, const char *hook) {
  static int32_t last_id;
  static struct request r;
  static struct message message;
  static struct connection connection;
  static struct command command;
  const bson_t *body = JSON("{%s,'lsid':{'id':{'$uuid':'%08zu-%04zu-4000-8000-000000000000'}},'$db':'%s'}", fields,
                            s.program, s.session, s.db ? s.db : "shop");
  const char *name = arena_strndup(memory, fields + 1, strcspn(fields + 1, "'"));
  struct error err;
  process_tracker = daemons[s.daemon];
  message = (struct message){.opcode = OP_MSG, .request_id = ++last_id};
  assert_true(bson_init_static(&message.body, bson_get_data(body), body->len));
  connection = (struct connection){.id = 10 * s.program + s.connection + 1,
                                   .remote = "client:9",
                                   .client = (bson_t *)JSON("{'application':{'name':'%zu'}}", s.program)};
  command = (struct command){.name = name,
                             .definition = command_definition_of(name),
                             .flags = strstr(name, "Transaction") ? CMD_ENDS_TRANSACTION : 0};
  r = (struct request){.op = operation, .conn = &connection};
  if (!request_parse(&r, &message, NULL, &err)) fail_msg("Cannot parse %s", fields);
  r.command = &command;
  for (char *rest = arena_strdup(memory, hook); rest && *rest;)
    (void)dprintf(hook_files[s.daemon], "9 %d %s\n", last_id, strsep(&rest, "\n"));
  sites_read(process_tracker->sites);
  return &r;
}

#endif
