// Starting sets of several members, and taking their primaries away. See sets.h.
#include "tests/integration/sets.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "tests/integration/moves.h"

enum { STEP_DOWN_S = 5 };

// --- who is primary ---

static bool is_up(struct set *s, struct process *p) {
  return !s->stopped[p - s->members] && process_runs(p);
}

struct process *set_other_primary(struct set *s, const struct process *earlier) {
  WAIT_WHILE(true, "%s has no primary.", s->name) {
    for (int i = 0; i < s->n; i++) {
      struct process *p = &s->members[i];
      if (p != earlier && is_up(s, p) && process_role(p) == PROCESS_WRITABLE) return p;
    }
  }
}

struct process *set_primary(struct set *s) {
  return set_other_primary(s, NULL);
}

static struct process *nth_follower(struct set *s, int nth) {
  const struct process *primary = set_primary(s);
  for (struct process *p = s->members; p < s->members + s->n; p++)
    if (p != primary && is_up(s, p) && nth-- == 0) return p;
  fail_msg("Too few members of %s are running.", s->name);
  return NULL;
}

struct process *set_secondary(struct set *s, int nth) {
  WAIT_WHILE(true, "A member of %s does not become a secondary.", s->name) {
    struct process *p = nth_follower(s, nth);
    if (process_role(p) == PROCESS_SECONDARY) return p;
  }
}

void set_await_service(struct set *s) {
  for (struct process *p = s->members; p < s->members + s->n; p++)
    if (is_up(s, p)) process_await_service(p);
}

static bool is_no_primary(const bson_t *reply) {
  static const int codes[] = {10107, 11602, 13435, 13436, 189}; // NotWritablePrimary ... PrimarySteppedDown
  int64_t code = reply_i64(reply, "code");
  for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
    if (code == codes[i]) return true;
  return false;
}

void set_must_answer(struct set *s, const char *db, bson_t *reply, const char *json) {
  WAIT_WHILE(true, "No primary of %s accepts %s", s->name, json) {
    mongoc_client_t *c = client_of(set_primary(s));
    bool ok = command(c, db, reply, "%s", json);
    mongoc_client_destroy(c);
    if (ok) return;
    char *text = bson_as_relaxed_extended_json(reply, NULL);
    if (!is_no_primary(reply)) fail_msg("%s: %s", json, text);
    bson_free(text);
    bson_destroy(reply);
  }
}

// --- taking it away ---

struct process *set_kill_primary(struct set *s) {
  struct process *was = set_primary(s);
  (void)process_end(was, SIGKILL);
  (void)set_primary(s);
  return was;
}

struct process *set_step_down_primary(struct set *s) {
  struct process *was = set_primary(s);
  mongoc_client_t *c = client_of(was);
  must(c, "admin", "{'replSetStepDown':%d,'force':true}", STEP_DOWN_S);
  mongoc_client_destroy(c);
  (void)set_other_primary(s, was);
  return was;
}

void set_pause(struct set *s, struct process *member, bool pause) {
  process_signal(member, pause ? SIGSTOP : SIGCONT);
  s->stopped[member - s->members] = pause;
}

void set_kill_all(struct set *const *sets, int n) {
  for (int i = 0; i < n; i++)
    for (int k = 0; k < sets[i]->n; k++) process_signal(&sets[i]->members[k], SIGKILL);
  for (int i = 0; i < n; i++)
    for (int k = 0; k < sets[i]->n; k++) (void)process_end(&sets[i]->members[k], SIGKILL);
}

void set_restart_all(struct set *s) {
  for (int i = 0; i < s->n; i++) {
    if (!process_runs(&s->members[i])) process_launch(&s->members[i]);
  }
  set_await_service(s);
}

mongoc_client_t *set_client(struct set *s) {
  char uri[200];
  (void)snprintf(uri, sizeof uri, "mongodb://127.0.0.1:%d/?replicaSet=%s&serverSelectionTryOnce=false",
                 set_primary(s)->port, s->name);
  mongoc_client_t *c = mongoc_client_new(uri);
  assert_non_null(c);
  (void)mongoc_client_set_error_api(c, MONGOC_ERROR_API_VERSION_2);
  return c;
}

void set_await_all(struct set *s) {
  bool all = false;
  WAIT_WHILE(!all, "A member of %s does not catch up.", s->name) {
    bson_t reply;
    set_must_answer(s, "test", &reply, "{'insert':'marks','documents':[{}],'writeConcern':{'w':3,'wtimeout':5000}}");
    all = !bson_has_field(&reply, "writeConcernError");
    bson_destroy(&reply);
  }
}

// --- starting ---

static void hosts_of(const struct set *s, char *out, size_t size) {
  size_t n = 0;
  for (int i = 0; i < s->n; i++)
    n += (size_t)snprintf(out + n, size - n, "%s127.0.0.1:%d", i ? "," : "", s->members[i].port);
}

static void set_launch(struct set *s, const char *folder, const char *program, const char *name, int n,
                       const char *more) {
  *s = (struct set){.n = n};
  (void)snprintf(s->name, sizeof s->name, "%s", name);
  for (int i = 0; i < n; i++) {
    struct process *p = &s->members[i];
    *p = (struct process){.program = program, .port = free_port()};
    (void)snprintf(p->name, sizeof p->name, "%s-%d", name, i);
    (void)snprintf(p->folder, sizeof p->folder, "%s", folder);
    (void)snprintf(p->arguments, sizeof p->arguments, "--replSet %s %s", name, more);
    process_launch(p);
  }
}

static void set_initiate(const struct set *s, int election_ms) {
  char members[400] = "";
  size_t n = 0;
  for (int i = 0; i < s->n; i++) {
    process_await_reply(&s->members[i]);
    n += (size_t)snprintf(members + n, sizeof members - n, "%s{'_id':%d,'host':'127.0.0.1:%d'}", i ? "," : "", i,
                          s->members[i].port);
  }
  mongoc_client_t *c = client_of(&s->members[0]);
  const char *role = !strcmp(s->members[0].program, "configsvr") ? "'configsvr':true," : "";
  must(c, "admin", "{'replSetInitiate':{'_id':'%s',%s'members':[%s],'settings':{'electionTimeoutMillis':%d}}}", s->name,
       role, members, election_ms);
  mongoc_client_destroy(c);
}

void set_start(struct set *s) {
  char folder[256];
  folder_make(folder);
  set_launch(s, folder, "shardd", "rs", SET_MAX_MEMBERS, "");
  set_initiate(s, SHORT_ELECTION_MS);
  set_await_service(s);
}

static void start_router(struct set_cluster *c, int i, const char *configdb, const char *shards) {
  struct process *p = &c->routers[i];
  *p = (struct process){.program = "mongos", .port = free_port()};
  (void)snprintf(p->name, sizeof p->name, "mongos%d", i);
  (void)snprintf(p->folder, sizeof p->folder, "%s", c->folder);
  (void)snprintf(p->arguments, sizeof p->arguments, "--configdb cfg/%s --addShards %s", configdb, shards);
  process_start(p);
}

void set_cluster_start(struct set_cluster *c, int members, const char *shard_arguments) {
  char hosts[128], shards[300];
  size_t n = 0;
  *c = (struct set_cluster){0};
  folder_make(c->folder);
  set_launch(&c->config, c->folder, "configsvr", "cfg", members, "");
  for (int i = 0; i < SET_SHARDS; i++)
    set_launch(&c->shards[i], c->folder, "shardd", i ? "sh2" : "sh1", members, shard_arguments);
  set_initiate(&c->config, ELECTION_TIMEOUT_MS);
  for (int i = 0; i < SET_SHARDS; i++) {
    set_initiate(&c->shards[i], ELECTION_TIMEOUT_MS);
    hosts_of(&c->shards[i], hosts, sizeof hosts);
    n += (size_t)snprintf(shards + n, sizeof shards - n, "%s%s/%s", i ? ";" : "", c->shards[i].name, hosts);
  }
  set_await_service(&c->config);
  for (int i = 0; i < SET_SHARDS; i++) set_await_service(&c->shards[i]);
  hosts_of(&c->config, hosts, sizeof hosts);
  for (int i = 0; i < SET_ROUTERS; i++) start_router(c, i, hosts, shards);
}

void set_cluster_wait_settled(struct set_cluster *c, mongoc_client_t *router) {
  WAIT_UNTIL(moves_settled(router, set_primary(&c->shards[0]), set_primary(&c->shards[1])),
             "documents of migrations are left on the shards");
}

// --- election timeouts ---

static void append_settings(bson_t *to, const bson_t *config, int election_ms) {
  bson_t old, settings;
  assert_true(doc_doc(config, "settings", &old));
  BSON_APPEND_DOCUMENT_BEGIN(to, "settings", &settings);
  bson_copy_to_excluding_noinit(&old, &settings, "electionTimeoutMillis", NULL);
  BSON_APPEND_INT32(&settings, "electionTimeoutMillis", election_ms);
  bson_append_document_end(to, &settings);
}

// An election or an earlier reconfiguration can make this fail.
static bool try_election_timeout(struct set *s, int ms) {
  bson_t reply, old, config, request = BSON_INITIALIZER;
  mongoc_client_t *c = client_of(set_primary(s));
  must_answer(c, "admin", &reply, "{'replSetGetConfig':1}");
  assert_true(doc_doc(&reply, "config", &old));
  BSON_APPEND_DOCUMENT_BEGIN(&request, "replSetReconfig", &config);
  bson_copy_to_excluding_noinit(&old, &config, "version", "term", "settings", NULL);
  BSON_APPEND_INT32(&config, "version", (int32_t)reply_i64(&old, "version") + 1);
  append_settings(&config, &old, ms);
  bson_append_document_end(&request, &config);
  bool ok = mongoc_client_command_simple(c, "admin", &request, NULL, NULL, NULL);
  bson_destroy(&request);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return ok;
}

static int64_t election_timeout_of(const struct process *p) {
  mongoc_client_t *c = client_of(p);
  bson_t reply;
  (void)command(c, "admin", &reply, "{'replSetGetConfig':1}");
  int64_t ms = reply_i64(&reply, "config.settings.electionTimeoutMillis");
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return ms;
}

void set_election_timeout(struct set *s, int ms) {
  WAIT_UNTIL(try_election_timeout(s, ms));
  for (int i = 0; i < s->n; i++) {
    WAIT_UNTIL(election_timeout_of(&s->members[i]) == ms);
    // A killed member starts with the configuration in its files, which can be behind the Raft log.
    mongoc_client_t *c = client_of(&s->members[i]);
    WAIT_UNTIL(command(c, "admin", NULL, "{'fsync':1}"));
    mongoc_client_destroy(c);
  }
}

int set_cluster_shorten_elections(void **state) {
  struct set_cluster *c = *state;
  set_election_timeout(&c->config, SHORT_ELECTION_MS);
  for (int i = 0; i < SET_SHARDS; i++) set_election_timeout(&c->shards[i], SHORT_ELECTION_MS);
  return 0;
}

static void restore(struct set *s) {
  for (int i = 0; i < s->n; i++)
    if (s->stopped[i]) set_pause(s, &s->members[i], false);
  set_restart_all(s);
  if (election_timeout_of(set_primary(s)) != ELECTION_TIMEOUT_MS) set_election_timeout(s, ELECTION_TIMEOUT_MS);
}

int set_cluster_restore(void **state) {
  struct set_cluster *c = *state;
  restore(&c->config);
  for (int i = 0; i < SET_SHARDS; i++) restore(&c->shards[i]);
  return 0;
}

// --- ending ---

// The members stop together, because each primary in turn would otherwise spend time on transferring its leadership.
static void end_set(struct set *s) {
  for (int i = 0; i < s->n; i++)
    if (process_runs(&s->members[i])) process_signal(&s->members[i], SIGTERM);
  for (int i = 0; i < s->n; i++) (void)process_end(&s->members[i], 0);
}

void set_stop(struct set *s) {
  end_set(s);
  folder_remove(s->members[0].folder);
}

void set_cluster_stop(struct set_cluster *c) {
  for (int i = 0; i < SET_ROUTERS; i++) (void)process_end(&c->routers[i], SIGTERM);
  for (int i = 0; i < SET_SHARDS; i++) end_set(&c->shards[i]);
  end_set(&c->config);
  folder_remove(c->folder);
}

int set_cluster_teardown(void **state) {
  if (*state) set_cluster_stop(*state); // else it did not start
  return 0;
}
