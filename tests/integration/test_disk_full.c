// A disk that fills while a member writes, on a small file system of its own: writes are refused with OutOfDiskSpace
// before it is full, reads go on, freed space makes writes work again; a member that is killed meanwhile starts again;
// nothing that was acknowledged is lost. The rest of a cluster goes on, and a log says what it lacks. Where mounting is
// not permitted, the test says so and is skipped.
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "tests/integration/raw.h"
#include "tests/integration/sets.h"

enum { DISK_MIB = 260, BALLAST_MIB = 48, PAD = 100000, MAX_DOCS = 4000, OUT_OF_DISK_SPACE = 14031 };

struct run {
  struct process member;
  char folder[256];
  const char *db;
  int next, acknowledged; // inserts; one after the other, so that all below are there
};

static bool disk_make(struct run *r) {
  char options[40];
  folder_make(r->folder);
  (void)snprintf(options, sizeof options, "size=%dm", DISK_MIB);
  if (mount("shardlet-test", r->folder, "tmpfs", 0, options) == 0) return true;
  print_message("skipped: a file system of its own cannot be mounted here: %s\n", strerror(errno));
  folder_remove(r->folder);
  return false;
}

static void disk_remove(struct run *r) {
  assert_int_equal(umount2(r->folder, MNT_DETACH), 0);
  folder_remove(r->folder);
}

static uint64_t disk_free(const struct run *r) {
  struct statvfs v;
  assert_int_equal(statvfs(r->folder, &v), 0);
  return (uint64_t)v.f_bavail * v.f_frsize;
}

// A file that takes away so much of the disk, or all there is: also what the member gives back meanwhile.
static void ballast_add(const struct run *r, const char *name, size_t bytes) {
  static const char block[1 << 16];
  char path[300];
  (void)snprintf(path, sizeof path, "%s/%s", r->folder, name);
  int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  assert_true(fd >= 0);
  ssize_t n = 0;
  while (bytes && (n = write(fd, block, bytes < sizeof block ? bytes : sizeof block)) > 0) bytes -= (size_t)n;
  assert_true(n > 0 || errno == ENOSPC);
  (void)close(fd);
}

// All but what the writes need that are under way.
static void ballast_most(const struct run *r) {
  uint64_t left = disk_free(r);
  if (left > 1 << 20) ballast_add(r, "most", left - (1 << 20));
}

static void ballast_remove(const struct run *r, const char *name) {
  char path[300];
  (void)snprintf(path, sizeof path, "%s/%s", r->folder, name);
  assert_int_equal(unlink(path), 0);
}

// One document; the error's code, 0 = acknowledged, -1 = the connection broke.
static int insert_one(struct run *r, mongoc_client_t *c) {
  static char pad[PAD];
  memset(pad, 'x', sizeof pad - 1);
  mongoc_collection_t *coll = mongoc_client_get_collection(c, r->db, "kept");
  bson_t *doc = BCON_NEW("_id", BCON_INT32(r->next), "pad", BCON_UTF8(pad));
  bson_error_t why = {0};
  bool ok = mongoc_collection_insert_one(coll, doc, NULL, NULL, &why);
  bson_destroy(doc);
  mongoc_collection_destroy(coll);
  if (ok) r->acknowledged = ++r->next;
  return ok ? 0 : why.domain == MONGOC_ERROR_SERVER || why.domain == MONGOC_ERROR_COMMAND ? (int)why.code : -1;
}

static void check_all(struct run *r, mongoc_client_t *c) {
  int64_t n = count_documents(c, r->db, "kept", "{}");
  assert_true(n >= r->acknowledged && n <= r->next + 1);
  assert_int_equal(count_documents(c, r->db, "kept", "{\"_id\": 0}"), 1);
}

static void restart(struct run *r, mongoc_client_t **c) {
  mongoc_client_destroy(*c);
  process_start(&r->member);
  *c = client_of(&r->member);
  check_all(r, *c);
}

static void fill(struct run *r, mongoc_client_t *c) {
  int code = 0;
  while (code == 0 && r->next < MAX_DOCS) code = insert_one(r, c);
  assert_int_equal(code, OUT_OF_DISK_SPACE);
  assert_true(disk_free(r) > 0);
}

// No byte is left: the member lives on as a reader, and can be ended.
static void fill_to_the_last_byte(struct run *r, mongoc_client_t **c) {
  ballast_add(r, "all", SIZE_MAX);
  wait_ms(1500); // commits that are due
  assert_true(process_runs(&r->member));
  process_signal(&r->member, SIGTERM);
  (void)process_await_exit(&r->member); // its last writes may fail
  ballast_remove(r, "all");
  restart(r, c);
}

static void a_disk_fills(const char *program, const char *db) {
  struct run r = {.db = db};
  if (!disk_make(&r)) skip();
  ballast_add(&r, "ballast", (uint64_t)BALLAST_MIB << 20);
  member_start(&r.member, r.folder, program, "rs", "");
  mongoc_client_t *c = client_of(&r.member);
  fill(&r, c);
  check_all(&r, c);
  (void)process_end(&r.member, SIGKILL);
  restart(&r, &c); // while it is as full as that
  fill_to_the_last_byte(&r, &c);
  int before = r.acknowledged;
  ballast_remove(&r, "ballast");
  WAIT_UNTIL(insert_one(&r, c) == 0); // the member checks its disk periodically
  check_all(&r, c);
  print_message("%s: %d documents of %d bytes until the disk was full, then %d more\n", program, before, PAD,
                r.acknowledged - before);
  mongoc_client_destroy(c);
  assert_int_equal(process_end(&r.member, SIGTERM), 0);
  disk_remove(&r);
}

static void a_shards_disk_fills(void **state) {
  a_disk_fills("shardd", "test");
}

static void a_config_servers_disk_fills(void **state) {
  a_disk_fills("configsvr", "config");
}

static void *make_room_soon(void *run) {
  wait_ms(2000);
  ballast_remove(run, "most");
  return NULL;
}

// A start cannot put its writes off: the first one writes megabytes of its log, a later one the indexes of the WALs.
static void a_write_waits_for_room(void **state) {
  struct run r = {0};
  pthread_t thread;
  if (!disk_make(&r)) skip();
  for (int start = 0; start < 2; start++) {
    ballast_add(&r, "most", disk_free(&r) - (start ? 16 << 10 : 1 << 20));
    assert_int_equal(pthread_create(&thread, NULL, make_room_soon, &r), 0);
    if (start)
      process_start(&r.member);
    else
      member_start(&r.member, r.folder, "shardd", "rs", "");
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(process_end(&r.member, SIGTERM), 0);
  }
  disk_remove(&r);
}

// --- in a cluster ---

// Starts the daemon anew with its data and its log on the small disk.
static void move_to_disk(struct process *p, const struct run *r, void (*start)(struct process *p)) {
  char move[700];
  assert_int_equal(process_end(p, SIGTERM), 0);
  (void)snprintf(move, sizeof move, "mv '%s/%s'* '%s'", p->folder, p->name, r->folder);
  assert_int_equal(system(move), 0);
  (void)snprintf(p->folder, sizeof p->folder, "%s", r->folder);
  start(p);
}

static void await_code(struct raw *c, int code, const char *db, const char *json) {
  WAIT_UNTIL(raw_code(c, db, "%s", json) == code);
}

static void a_full_member_is_read_and_goes_on(void **state) {
  static const char insert[] = "{'insert':'c','documents':[{}]}";
  struct run r = {0};
  if (!disk_make(&r)) skip();
  member_start(&r.member, r.folder, "shardd", "rs", "");
  struct raw c = raw_dial(&r.member);
  assert_int_equal(raw_code(&c, "test", insert), 0);
  ballast_most(&r);
  await_code(&c, OUT_OF_DISK_SPACE, "admin", "{'fsync':1}");
  ballast_add(&r, "all", SIZE_MAX);
  assert_int_equal(raw_code(&c, "test", insert), OUT_OF_DISK_SPACE);
  assert_int_equal(raw_code(&c, "test", "{'create':'other'}"), OUT_OF_DISK_SPACE);
  assert_int_equal(raw_code(&c, "test", "{'find':'c','readConcern':{'level':'majority'}}"), 0);
  ballast_remove(&r, "most");
  await_code(&c, 0, "test", insert);
  assert_int_equal(raw_count(&c, "test", "c", "{}"), 2);
  raw_close(&c);
  assert_int_equal(process_end(&r.member, SIGTERM), 0);
  disk_remove(&r);
}

// Resizes the file system, which takes effect at once.
static void leave_bytes(const struct run *r, unsigned long bytes) {
  struct statvfs v;
  char options[40];
  assert_int_equal(statvfs(r->folder, &v), 0);
  (void)snprintf(options, sizeof options, "size=%lu", (unsigned long)((v.f_blocks - v.f_bfree) * v.f_frsize) + bytes);
  assert_int_equal(mount(NULL, r->folder, NULL, MS_REMOUNT, options), 0);
}

// The member measures the free space at most every 10 ms, and the disk fills within that time.
static void fsync_fails_on_a_disk_that_has_just_filled(void **state) {
  static const char insert[] = "{'insert':'c','documents':[{}]}";
  struct run r = {0};
  if (!disk_make(&r)) skip();
  member_start(&r.member, r.folder, "shardd", "rs", "");
  struct raw c = raw_dial(&r.member);
  for (int i = 0; i < 10; i++) {
    assert_int_equal(raw_code(&c, "test", insert), 0);
    leave_bytes(&r, 1 << 20);
    assert_int_equal(raw_code(&c, "admin", "{'fsync':1}"), OUT_OF_DISK_SPACE);
    assert_int_equal(raw_code(&c, "test", "{'create':'other'}"), OUT_OF_DISK_SPACE);
    leave_bytes(&r, 100 << 20);
    wait_ms(20);
  }
  raw_close(&c);
  assert_int_equal(process_end(&r.member, SIGTERM), 0);
  disk_remove(&r);
}

static void leave_inodes(const struct run *r, unsigned long n) {
  struct statvfs v;
  char options[40];
  assert_int_equal(statvfs(r->folder, &v), 0);
  (void)snprintf(options, sizeof options, "nr_inodes=%lu", (unsigned long)(v.f_files - v.f_ffree) + n);
  assert_int_equal(mount(NULL, r->folder, NULL, MS_REMOUNT, options), 0);
}

static void *add_inodes_slowly(void *run) {
  for (int i = 0; i < 12; i++) {
    wait_ms(120);
    leave_inodes(run, i < 11 ? 1 : 1000);
  }
  return NULL;
}

static void a_disk_has_no_inodes(void **state) {
  static const char insert[] = "{'insert':'c','documents':[{}]}";
  struct run r = {0};
  pthread_t thread;
  if (!disk_make(&r)) skip();
  member_start(&r.member, r.folder, "shardd", "rs", "");
  struct raw c = raw_dial(&r.member);
  assert_int_equal(raw_code(&c, "test", insert), 0);
  leave_inodes(&r, 20);
  wait_ms(20);
  assert_int_equal(raw_code(&c, "test", insert), OUT_OF_DISK_SPACE);
  leave_inodes(&r, 1000);
  await_code(&c, 0, "test", insert);
  raw_close(&c);
  assert_int_equal(process_end(&r.member, SIGTERM), 0);

  leave_inodes(&r, 0); // a start has to create the WALs and their indexes
  assert_int_equal(pthread_create(&thread, NULL, add_inodes_slowly, &r), 0);
  process_start(&r.member);
  assert_int_equal(pthread_join(thread, NULL), 0);
  c = raw_dial(&r.member);
  assert_int_equal(raw_count(&c, "test", "c", "{}"), 2);
  raw_close(&c);
  assert_int_equal(process_end(&r.member, SIGTERM), 0);
  disk_remove(&r);
}

// Inserts 14 MB in the transaction of a session. Returns the code of the first error, or 0.
static int insert_in_transaction(struct raw *c, char session) {
  int code = 0;
  for (int i = 0; i < 14 && !code; i++)
    code =
        raw_code(c, "test",
                 "{'insert':'c','documents':[{'pad':'%1000000d'}],'txnNumber':{'$numberLong':'1'},'autocommit':false,%s"
                 "'lsid':{'id':{'$binary':{'base64':'%cAAAAAAAQACAAAAAAAAAAA==','subType':'04'}}}}",
                 i, i ? "" : "'startTransaction':true,", session);
  return code;
}

static void open_transactions_share_the_free_space(void **state) {
  struct run r = {0};
  if (!disk_make(&r)) skip();
  member_start(&r.member, r.folder, "shardd", "rs", "");
  struct raw c = raw_dial(&r.member);
  assert_int_equal(raw_code(&c, "test", "{'create':'c'}"), 0);
  ballast_add(&r, "ballast", disk_free(&r) - (100 << 20)); // a transaction needs five times its size
  assert_int_equal(insert_in_transaction(&c, 'A'), 0);
  assert_int_equal(insert_in_transaction(&c, 'B'), OUT_OF_DISK_SPACE);
  raw_close(&c);
  assert_int_equal(process_end(&r.member, SIGTERM), 0);
  disk_remove(&r);
}

static void the_rest_of_a_cluster_goes_on(void **state) {
  static const char to_full[] = "{'insert':'c','documents':[{'k':1}]}",
                    move[] = "{'moveChunk':'test.c','find':{'k':-1},'to':'sh2'}";
  static const char retryable[] = "{'insert':'c','documents':[{'_id':1}],'txnNumber':{'$numberLong':'1'},"
                                  "'lsid':{'id':{'$uuid':'00000000-0000-4000-8000-000000000001'}}}";
  enum { INCOMPLETE_TRANSACTION_HISTORY = 217 };
  struct run r = {0};
  struct cluster cluster;
  if (!disk_make(&r)) skip();
  cluster_start(&cluster, 2, 1, "");
  move_to_disk(&cluster.shards[1], &r, process_start);
  move_to_disk(&cluster.config, &r, process_start);
  struct raw c = raw_dial(&cluster.routers[0]);
  assert_int_equal(raw_code(&c, "admin", "{'enableSharding':'test','primaryShard':'sh1'}"), 0);
  assert_int_equal(raw_code(&c, "admin", "{'shardCollection':'test.c','key':{'k':1}}"), 0);
  assert_int_equal(raw_code(&c, "admin", "{'moveRange':'test.c','min':{'k':0},'toShard':'sh2'}"), 0);
  assert_int_equal(raw_code(&c, "test", "{'insert':'c','documents':[{'k':2},{'k':-2}]}"), 0);
  assert_int_equal(raw_code(&c, "admin", "{'enableSharding':'moved','primaryShard':'sh2'}"), 0);
  assert_int_equal(raw_code(&c, "moved", "{'create':'c'}"), 0);
  assert_int_equal(raw_code(&c, "admin", "{'moveCollection':'moved.c','toShard':'sh1'}"), 0);
  assert_int_equal(raw_code(&c, "moved", retryable), 0);
  ballast_add(&r, "ballast", disk_free(&r) - (16 << 20));
  await_code(&c, OUT_OF_DISK_SPACE, "test", to_full);
  assert_int_equal(raw_code(&c, "admin", "{'flushRouterConfig':1}"), 0);
  assert_int_equal(raw_code(&c, "test", "{'insert':'c','documents':[{'k':-3}]}"), 0);
  bson_t reply;
  assert_false(raw_command(&c, "admin", &reply, move));
  assert_non_null(strstr(doc_str(&reply, "errmsg", ""), "free in the file system"));
  bson_destroy(&reply);
  assert_int_equal(raw_count(&c, "test", "c", "{'k':{'$ne':1}}"), 3);
  assert_int_equal(raw_code(&c, "test", "{'drop':'c'}"), 0); // which is how room is made
  // The full shard takes over the name, and it knows that the insert was executed.
  assert_int_equal(raw_code(&c, "moved", "{'drop':'c'}"), 0);
  ballast_remove(&r, "ballast");
  await_code(&c, INCOMPLETE_TRANSACTION_HISTORY, "moved", retryable);
  assert_int_equal(raw_count(&c, "moved", "c", "{}"), 0);
  raw_close(&c);
  cluster_stop(&cluster);
  disk_remove(&r);
}

// Starts a set and returns its third member, which is a secondary on the small disk.
static struct process *start_set_with_small_disk(struct set *s, const struct run *r) {
  set_start(s);
  set_await_all(s);
  struct process *full = &s->members[2];
  move_to_disk(full, r, process_launch);
  set_await_all(s);
  if (set_primary(s) == full) (void)set_step_down_primary(s);
  return full;
}

// A primary counts on the space of another member only when that member has answered a ping. The first ping can be lost
// while the members connect, and the next one follows after two seconds.
static void await_second_ping(void) {
  wait_ms(3000);
}

static void a_set_goes_on_without_a_member(void **state) {
  struct run r = {.db = "test"};
  struct set s;
  if (!disk_make(&r)) skip();
  struct process *full = start_set_with_small_disk(&s, &r);
  mongoc_client_t *c = set_client(&s);
  await_second_ping();
  ballast_add(&r, "all", SIZE_MAX);
  while (r.next < 150) assert_int_equal(insert_one(&r, c), 0); // more than the files that it has can take
  assert_true(process_runs(full));
  ballast_remove(&r, "all");
  struct raw its = raw_dial(full);
  await_code(&its, 0, "admin", "{'replSetStepUp':1}");
  assert_int_equal(raw_count(&its, "test", "kept", "{}"), r.acknowledged);

  ballast_most(&r); // now a primary's
  WAIT_WHILE(set_primary(&s) == full) {
    ballast_most(&r);
  }
  ballast_remove(&r, "most");
  raw_close(&its);
  set_await_all(&s);
  check_all(&r, c);
  mongoc_client_destroy(c);
  set_stop(&s);
  disk_remove(&r);
}

static void leave_little_space(const struct run *r) {
  ballast_add(r, "ballast", disk_free(r) - (40 << 20));
}

// Checks that the member stays primary in one term for longer than two takeovers would need.
static void assert_keeps_role(struct process *primary, bool lacks_space) {
  struct raw c = raw_dial(primary);
  bson_t before, after;
  assert_true(raw_command(&c, "admin", &before, "{'replSetGetStatus':1}"));
  wait_ms(2500);
  assert_true(raw_command(&c, "admin", &after, "{'replSetGetStatus':1}"));
  assert_int_equal(doc_i64(&after, "myState", 0), 1);
  assert_int_equal(doc_i64(&after, "term", 0), doc_i64(&before, "term", -1));
  assert_int_equal(doc_has(&after, "lowDiskSpace"), lacks_space);
  bson_destroy(&before);
  bson_destroy(&after);
  raw_close(&c);
}

static void the_role_follows_the_space(void **state) {
  static const char insert[] = "{'insert':'c','documents':[{}]}";
  struct run own = {0}, shared = {0};
  struct set s;
  if (!disk_make(&own) || !disk_make(&shared)) skip();
  struct process *preferred = start_set_with_small_disk(&s, &own);
  const struct process first = s.members[0];
  for (int i = 0; i < 2; i++) {
    move_to_disk(&s.members[i], &shared, process_launch);
    set_await_all(&s);
  }
  struct raw c = raw_dial(set_primary(&s));
  assert_int_equal(
      raw_code(&c, "admin",
               "{'replSetReconfig':{'_id':'rs','version':1,'members':[{'_id':0,'host':'127.0.0.1:%d'},"
               "{'_id':1,'host':'127.0.0.1:%d'},{'_id':2,'host':'127.0.0.1:%d','priority':2}]},'force':true}",
               s.members[0].port, s.members[1].port, preferred->port),
      0);
  raw_close(&c);
  WAIT_UNTIL(set_primary(&s) == preferred);

  await_second_ping();
  leave_little_space(&own);
  WAIT_UNTIL(set_primary(&s) != preferred);
  struct process *successor = set_primary(&s);
  c = raw_dial(successor);
  assert_int_equal(raw_code(&c, "test", insert), 0);
  assert_keeps_role(successor, false);

  leave_little_space(&shared);
  assert_keeps_role(successor, true);
  assert_int_equal(raw_code(&c, "test", insert), OUT_OF_DISK_SPACE);
  assert_int_equal(raw_code(&c, "test", "{'findAndModify':'c','query':{'_id':0},'remove':true}"), 0);
  assert_int_equal(raw_code(&c, "test", "{'delete':'c','deletes':[{'q':{},'limit':0}]}"), 0);
  assert_int_equal(raw_count(&c, "test", "c", "{}"), 0);
  assert_int_equal(raw_code(&c, "test", "{'drop':'c'}"), 0);
  raw_close(&c);

  ballast_remove(&own, "ballast");
  WAIT_UNTIL(set_primary(&s) == preferred);
  memcpy(s.members[0].folder, first.folder, sizeof first.folder); // set_stop() removes this folder
  set_stop(&s);
  disk_remove(&own);
  disk_remove(&shared);
}

// Forces a configuration of the first `n` members, in which the third member has `votes` and no priority.
static void reconfigure(struct set *s, struct raw *primary, int n, int votes) {
  char third[100] = "";
  if (n == 3)
    (void)snprintf(third, sizeof third, ",{'_id':2,'host':'127.0.0.1:%d','priority':0,'votes':%d}", s->members[2].port,
                   votes);
  assert_int_equal(
      raw_code(primary, "admin",
               "{'replSetReconfig':{'_id':'rs','version':1,'members':[{'_id':0,'host':'127.0.0.1:%d'},{'_id':1,"
               "'host':'127.0.0.1:%d'}%s]},'force':true,'maxTimeMS':40000}",
               s->members[0].port, s->members[1].port, third),
      0);
}

static void a_full_member_blocks_no_reconfiguration(void **state) {
  struct run r = {.db = "test"};
  struct set s;
  if (!disk_make(&r)) skip();
  (void)start_set_with_small_disk(&s, &r);
  struct raw primary = raw_dial(set_primary(&s));
  reconfigure(&s, &primary, 3, 0);
  mongoc_client_t *c = set_client(&s);
  ballast_add(&r, "all", SIZE_MAX);
  while (r.next < 150) assert_int_equal(insert_one(&r, c), 0);
  reconfigure(&s, &primary, 3, 1); // The member cannot catch up, so it cannot get its vote.
  reconfigure(&s, &primary, 2, 0);
  ballast_remove(&r, "all");
  raw_close(&primary);
  mongoc_client_destroy(c);
  set_stop(&s);
  disk_remove(&r);
}

// Each is logged.
static void connect_often(const struct process *p) {
  for (int i = 0; i < 400; i++) {
    struct raw c = raw_dial(p);
    assert_int_equal(raw_code(&c, "test", i % 100 ? "{'ping':1}" : "{'insert':'c','documents':[{}]}"), 0);
    raw_close(&c);
  }
}

static void a_routers_log_has_no_room(void **state) {
  struct run r = {0};
  struct cluster cluster;
  if (!disk_make(&r)) skip();
  cluster_start(&cluster, 1, 1, "");
  move_to_disk(&cluster.routers[0], &r, process_start);
  ballast_add(&r, "all", SIZE_MAX);
  connect_often(&cluster.routers[0]);
  ballast_remove(&r, "all");
  cluster_stop(&cluster);
  char path[300], *line = NULL;
  size_t room = 0;
  int64_t lost = 0;
  (void)snprintf(path, sizeof path, "%s/mongos0.log", r.folder);
  FILE *log = fopen(path, "r");
  while (getline(&line, &room, log) > 0) {
    static const char head[] = "{\"t\":{\"$date", count[] = "\"lines\":";
    if (strstr(line, head) != line || strstr(line + 1, head) || !strstr(line, "}\n")) fail_msg("torn: %s", line);
    if (strstr(line, strerror(ENOSPC))) lost += atoi(strstr(line, count) + strlen(count));
  }
  assert_true(lost > 100);
  free(line);
  (void)fclose(log);
  disk_remove(&r);
}

int main(void) {
  mongoc_init();
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(a_shards_disk_fills),
      cmocka_unit_test(a_config_servers_disk_fills),
      cmocka_unit_test(the_rest_of_a_cluster_goes_on),
      cmocka_unit_test(a_set_goes_on_without_a_member),
      cmocka_unit_test(the_role_follows_the_space),
      cmocka_unit_test(a_routers_log_has_no_room),
      cmocka_unit_test(a_full_member_is_read_and_goes_on),
      cmocka_unit_test(a_write_waits_for_room),
      cmocka_unit_test(fsync_fails_on_a_disk_that_has_just_filled),
      cmocka_unit_test(a_full_member_blocks_no_reconfiguration),
      cmocka_unit_test(a_disk_has_no_inodes),
      cmocka_unit_test(open_transactions_share_the_free_space),
  };
  int failed = cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
