// Starting, watching and ending daemons for the integration tests.
#include "tests/support/harness.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "tests/support/children.h"
#include "tests/support/evidence.h"

enum { MAX_ARGUMENTS = 300 };

static void run_daemon(struct process *p, const char *out) {
  char program[300], port[16], log[320], dbpath[320], rest[sizeof p->arguments];
  char *argv[MAX_ARGUMENTS + 1];
  int n = 0;
  (void)snprintf(program, sizeof program, "%s/%s", test_bin(), p->program);
  (void)snprintf(port, sizeof port, "%d", p->port);
  (void)snprintf(log, sizeof log, "%s/%s.log", p->folder, p->name);
  (void)snprintf(dbpath, sizeof dbpath, "%s/%s", p->folder, p->name);
  argv[n++] = program;
  argv[n++] = (char *)"--port";
  argv[n++] = port;
  argv[n++] = (char *)"--logpath";
  argv[n++] = log;
  argv[n++] = (char *)"--logappend";
  if (strcmp(p->program, "mongos") != 0) {
    argv[n++] = (char *)"--dbpath";
    argv[n++] = dbpath;
    (void)mkdir(dbpath, 0700);
  }
  (void)snprintf(rest, sizeof rest, "%s", p->arguments);
  char *save;
  for (char *w = strtok_r(rest, " ", &save); w && n < MAX_ARGUMENTS; w = strtok_r(NULL, " ", &save)) argv[n++] = w;
  argv[n] = NULL;
  int fd = open(out, O_WRONLY | O_CREAT | O_APPEND, 0600);
  (void)dup2(fd, STDOUT_FILENO);
  (void)dup2(fd, STDERR_FILENO);
  (void)execv(program, argv);
  _exit(127);
}

bool process_runs(struct process *p) {
  if (p->pid && !child_runs(p->pid)) p->pid = 0;
  return p->pid != 0;
}

static bool port_open(int port) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  bool ok = connect(fd, (struct sockaddr *)&address, sizeof address) == 0;
  (void)close(fd);
  return ok;
}

enum process_role process_role(const struct process *p) {
  if (!port_open(p->port)) return PROCESS_UNREADY;
  mongoc_client_t *c = client_of(p);
  bson_t reply;
  (void)command(c, "admin", &reply, "{'hello':1}");
  bool follows = doc_bool(&reply, "secondary", false) && doc_has(&reply, "primary");
  enum process_role role = doc_bool(&reply, "isWritablePrimary", false) ? PROCESS_WRITABLE
                           : follows                                    ? PROCESS_SECONDARY
                                                                        : PROCESS_UNREADY;
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return role;
}

void process_launch(struct process *p) {
  char out[320];
  assert_int_equal(p->pid, 0);
  evidence_note_daemon(p->folder, p->name);
  (void)snprintf(out, sizeof out, "%s/%s.out", p->folder, p->name);
  p->pid = child_fork(p->name, out);
  if (p->pid == 0) run_daemon(p, out);
}

void process_await_reply(const struct process *p) {
  WAIT_UNTIL(port_open(p->port), "%s does not listen.", p->name);
  mongoc_client_t *c = client_of(p);
  WAIT_UNTIL(command(c, "admin", NULL, "{'ping':1}"), "%s does not reply.", p->name);
  mongoc_client_destroy(c);
}

void process_await_service(const struct process *p) {
  WAIT_UNTIL(process_role(p) != PROCESS_UNREADY, "%s does not serve.", p->name);
}

void process_start(struct process *p) {
  process_launch(p);
  process_await_service(p);
}

static bool has_handler(pid_t pid, int signal) {
  char line[256];
  unsigned long long caught = 0;
  (void)snprintf(line, sizeof line, "/proc/%d/status", (int)pid);
  FILE *f = fopen(line, "re");
  if (!f) return false;
  while (fgets(line, sizeof line, f) && sscanf(line, "SigCgt: %llx", &caught) != 1) continue;
  (void)fclose(f);
  return caught >> (signal - 1) & 1;
}

void process_signal(struct process *p, int signal) {
  // A daemon that has only just been launched would die of the signal instead of shutting down.
  if (signal == SIGTERM || signal == SIGINT) WAIT_UNTIL(!child_runs(p->pid) || has_handler(p->pid, signal));
  child_signal(p->pid, signal);
}

int process_end(struct process *p, int signal) {
  if (!p->pid) return 0;
  process_signal(p, signal);
  int status = child_end(p->pid, 0);
  p->pid = 0;
  return status;
}

int process_await_exit(struct process *p) {
  child_expect_exit(p->pid);
  int status = child_wait(p->pid);
  p->pid = 0;
  return WEXITSTATUS(status);
}

int64_t process_await_operation(const struct process *p, const char *filter) {
  mongoc_client_t *c = client_of(p);
  int64_t opid = -1;
  WAIT_WHILE(opid < 0, "%s runs no operation with %s.", p->name, filter) {
    bson_t reply;
    must_answer(c, "admin", &reply,
                "{'aggregate':1,'cursor':{},'pipeline':[{'$currentOp':{'localOps':true}},{'$match':{%s}}]}", filter);
    opid = reply_i64(&reply, "cursor.firstBatch.0.opid");
    bson_destroy(&reply);
  }
  mongoc_client_destroy(c);
  return opid;
}

void member_start(struct process *p, const char *folder, const char *program, const char *set, const char *more) {
  *p = (struct process){.program = program, .port = free_port()};
  (void)snprintf(p->name, sizeof p->name, "%s", set);
  (void)snprintf(p->folder, sizeof p->folder, "%s", folder);
  (void)snprintf(p->arguments, sizeof p->arguments, "--replSet %s --initiate 127.0.0.1:%d %s", set, p->port, more);
  process_start(p);
}

void cluster_start(struct cluster *c, int shards, int routers, const char *shard_arguments) {
  *c = (struct cluster){.n_shards = shards, .n_routers = routers};
  folder_make(c->folder);
  member_start(&c->config, c->folder, "configsvr", "cfg", "");
  char add[300] = "";
  for (int i = 0; i < shards; i++) {
    char set[8];
    (void)snprintf(set, sizeof set, "sh%d", i + 1);
    member_start(&c->shards[i], c->folder, "shardd", set, shard_arguments);
    size_t n = strlen(add);
    (void)snprintf(add + n, sizeof add - n, "%s%s/127.0.0.1:%d", n ? ";" : "", set, c->shards[i].port);
  }
  for (int i = 0; i < routers; i++) {
    struct process *p = &c->routers[i];
    *p = (struct process){.program = "mongos", .port = free_port()};
    (void)snprintf(p->name, sizeof p->name, "mongos%d", i);
    (void)snprintf(p->folder, sizeof p->folder, "%s", c->folder);
    (void)snprintf(p->arguments, sizeof p->arguments, "--configdb cfg/127.0.0.1:%d --addShards %s", c->config.port,
                   add);
    process_start(p);
  }
}

void cluster_stop(struct cluster *c) {
  for (int i = 0; i < c->n_routers; i++) (void)process_end(&c->routers[i], SIGTERM);
  for (int i = 0; i < c->n_shards; i++) (void)process_end(&c->shards[i], SIGTERM);
  (void)process_end(&c->config, SIGTERM);
  folder_remove(c->folder);
}

mongoc_client_t *client_of(const struct process *p) {
  char uri[200];
  (void)snprintf(uri, sizeof uri,
                 "mongodb://127.0.0.1:%d/?serverSelectionTimeoutMS=30000&connectTimeoutMS=10000&appname=test%s",
                 p->port, strcmp(p->program, "mongos") != 0 ? "&directConnection=true" : "");
  mongoc_init(); // newer drivers do not initialize themselves, and further calls do nothing
  mongoc_client_t *c = mongoc_client_new(uri);
  assert_non_null(c);
  (void)mongoc_client_set_error_api(c, MONGOC_ERROR_API_VERSION_2);
  return c;
}

static bson_t *parse(const char *fmt, va_list ap) {
  char *text = NULL;
  assert_true(vasprintf(&text, fmt, ap) >= 0);
  for (char *at = text; *at; at++) {
    if (*at == '\'') *at = '"';
  }
  bson_error_t why;
  bson_t *doc = bson_new_from_json((const uint8_t *)text, -1, &why);
  if (!doc) fail_msg("%s: %s", text, why.message);
  free(text);
  return doc;
}

static bool run_command(mongoc_client_t *c, const char *db, bson_t *reply, const char *fmt, va_list ap,
                        bson_error_t *why) {
  bson_t *doc = parse(fmt, ap);
  bool ok = mongoc_client_command_simple(c, db, doc, NULL, reply, why);
  if (reply) evidence_note_reply(reply);
  bson_destroy(doc);
  return ok;
}

bool command(mongoc_client_t *c, const char *db, bson_t *reply, const char *fmt, ...) {
  va_list ap;
  bson_error_t why;
  va_start(ap, fmt);
  bool ok = run_command(c, db, reply, fmt, ap, &why);
  va_end(ap);
  return ok;
}

static void refuse(const char *fmt, const bson_error_t *why, const bson_t *reply) {
  char *text = bson_as_relaxed_extended_json(reply, NULL);
  fail_msg("%s: %s %s", fmt, why->message, text);
}

void must(mongoc_client_t *c, const char *db, const char *fmt, ...) {
  va_list ap;
  bson_error_t why = {0};
  bson_t reply;
  va_start(ap, fmt);
  bool ok = run_command(c, db, &reply, fmt, ap, &why);
  va_end(ap);
  bson_iter_t it;
  if (!ok || bson_iter_init_find(&it, &reply, "writeErrors")) refuse(fmt, &why, &reply);
  bson_destroy(&reply);
}

void must_answer(mongoc_client_t *c, const char *db, bson_t *reply, const char *fmt, ...) {
  va_list ap;
  bson_error_t why = {0};
  va_start(ap, fmt);
  bool ok = run_command(c, db, reply, fmt, ap, &why);
  va_end(ap);
  if (!ok) refuse(fmt, &why, reply);
}

int must_fail(mongoc_client_t *c, const char *db, const char *fmt, ...) {
  va_list ap;
  bson_error_t why = {0};
  bson_t reply;
  va_start(ap, fmt);
  bool ok = run_command(c, db, &reply, fmt, ap, &why);
  va_end(ap);
  int64_t in_batch = reply_i64(&reply, "writeErrors.0.code");
  if (ok && in_batch < 0) fail_msg("%s: succeeded", fmt);
  bson_destroy(&reply);
  return ok ? (int)in_batch : (int)why.code;
}

int64_t reply_i64(const bson_t *reply, const char *dotted_path) {
  bson_iter_t it, found;
  if (!bson_iter_init(&it, reply) || !bson_iter_find_descendant(&it, dotted_path, &found)) return -1;
  return bson_iter_as_int64(&found);
}

uint64_t content_hash(mongoc_client_t *c, const char *db, const char *coll, const char *options_json, int64_t *n) {
  mongoc_collection_t *from = mongoc_client_get_collection(c, db, coll);
  mongoc_read_prefs_t *prefs = mongoc_read_prefs_new(MONGOC_READ_SECONDARY_PREFERRED);
  bson_t filter = BSON_INITIALIZER, *opts = bson_new_from_json((const uint8_t *)options_json, -1, NULL);
  const bson_t *doc;
  bson_error_t why;
  uint64_t h = FNV1A_64_BASIS;
  mongoc_cursor_t *cursor = mongoc_collection_find_with_opts(from, &filter, opts, prefs);
  *n = 0;
  for (; mongoc_cursor_next(cursor, &doc); ++*n) h = fnv1a_64(h, bson_get_data(doc), doc->len);
  if (mongoc_cursor_error(cursor, &why)) fail_msg("%s.%s: %s", db, coll, why.message);
  mongoc_cursor_destroy(cursor);
  bson_destroy(opts);
  mongoc_read_prefs_destroy(prefs);
  mongoc_collection_destroy(from);
  return h;
}

int64_t count_documents(mongoc_client_t *c, const char *db, const char *coll, const char *filter_json) {
  bson_error_t why;
  bson_t *filter = bson_new_from_json((const uint8_t *)filter_json, -1, &why);
  assert_non_null(filter);
  mongoc_collection_t *collection = mongoc_client_get_collection(c, db, coll);
  int64_t n = mongoc_collection_count_documents(collection, filter, NULL, NULL, NULL, &why);
  if (n < 0) print_error("count: %s\n", why.message);
  mongoc_collection_destroy(collection);
  bson_destroy(filter);
  return n;
}
