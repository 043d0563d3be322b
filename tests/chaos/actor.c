// See actor.h.
#include "tests/chaos/actor.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "tests/chaos/client.h"

enum {
  SOCKET_TIMEOUT_MS = 45000,
  RESOLVE_MS = 60000,
  RETRY_PAUSE_MS = 40,
  PERMANENT_ERRORS = 5, // attempts that fail with an error which no fault explains
  OP_MSG = 2013,
  HEADER_WORDS = 5, // length, request id, response to, opcode, flags
};

void actor_init(struct actor *a, struct run *run, const char *role, int id) {
  *a = (struct actor){.run = run, .id = id, .arena = arena_new()};
  for (int i = 0; i < MAX_MEMBERS; i++) a->sockets[i] = -1;
  (void)snprintf(a->name, sizeof a->name, "%s %d", role, id);
  a->rng = rng_stream(run->seed, a->name);
  a->session.id = rng_next(&a->rng);
}

static void disconnect(struct actor *a, int router) {
  if (a->sockets[router] >= 0) (void)close(a->sockets[router]);
  a->sockets[router] = -1;
}

void actor_free(struct actor *a) {
  for (int i = 0; i < MAX_MEMBERS; i++) disconnect(a, i);
  arena_free(a->arena);
}

void actor_switch_router(struct actor *a) {
  a->router = (a->router + 1) % fleet_entries(&a->run->fleet);
}

const char *actor_join(struct actor *a, const char *list, const char *item) {
  return *list ? TEXT(a, "%s,%s", list, item) : item;
}

// --- the wire protocol ---

static bool connect_router(struct actor *a) {
  if (a->sockets[a->router] >= 0) return true;
  struct sockaddr_in to = {.sin_family = AF_INET,
                           .sin_port = htons((uint16_t)fleet_entry(&a->run->fleet, a->router)->process.port),
                           .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  long ms = a->timeout_ms ? a->timeout_ms : SOCKET_TIMEOUT_MS;
  struct timeval timeout = {.tv_sec = ms / 1000, .tv_usec = ms % 1000 * 1000};
  int fd = a->sockets[a->router] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  return fd >= 0 && !setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) &&
         !setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) &&
         !connect(fd, (struct sockaddr *)&to, sizeof to);
}

static bool receive(int fd, void *to, size_t n) {
  return recv(fd, to, n, MSG_WAITALL) == (ssize_t)n;
}

// Returns NULL after a network failure.
static const bson_t *exchange(struct actor *a, const bson_t *body) {
  if (!connect_router(a)) return NULL;
  int fd = a->sockets[a->router];
  struct buf message __attribute__((cleanup(buf_cleanup))) = {0};
  uint32_t header[HEADER_WORDS] = {(uint32_t)sizeof header + 1 + body->len, 1, 0, OP_MSG, 0};
  for (int i = 0; i < HEADER_WORDS; i++) buf_add_u32le(&message, header[i]);
  buf_add_byte(&message, 0);
  buf_add(&message, bson_get_data(body), body->len);
  if (send(fd, message.data, message.len, MSG_NOSIGNAL) != (ssize_t)message.len) return NULL;
  if (!receive(fd, header, sizeof header)) return NULL;
  size_t rest = BSON_UINT32_FROM_LE(header[0]) - sizeof header;
  uint8_t *section = arena_alloc(a->arena, rest);
  return receive(fd, section, rest) ? arena_bson_view(a->arena, section + 1, rest - 1) : NULL;
}

static void append_cluster_time(const struct actor *a, bson_t *body) {
  static const uint8_t unsigned_hash[20] = {0};
  if (!a->cluster_time) return;
  BCON_APPEND(body, "$clusterTime", "{", "clusterTime",
              BCON_TIMESTAMP((int32_t)(a->cluster_time >> 32), (int32_t)a->cluster_time), "signature", "{", "hash",
              BCON_BIN(BSON_SUBTYPE_BINARY, unsigned_hash, sizeof unsigned_hash), "keyId", BCON_INT64(0), "}", "}");
}

static void advance(uint64_t *time, const bson_t *reply, const char *path) {
  bson_iter_t it;
  if (find_path(reply, path, &it) && iter_timestamp(&it) > *time) *time = iter_timestamp(&it);
}

// Writes a line of events.log. The replies to successful reads are left out, because they are long.
static void trace(struct actor *a, const char *db, const char *command, const bson_t *reply, int64_t began_ms) {
  bson_t shown;
  bson_init(&shown);
  bson_copy_to_excluding_noinit(reply, &shown, "$clusterTime", "cursor", "value", "electionId", "opTime", NULL);
  if (reply_code(reply) || strncmp(command, "'getMore'", strlen("'getMore'")) != 0) {
    report_event(&a->run->report, "%s, router %d, %lld ms, code %d: %s %.700s -> %.600s", a->name, a->router,
                 (long long)(now_ms() - began_ms), reply_code(reply), db, command, doc_text(a->arena, &shown));
  }
  bson_destroy(&shown);
}

const bson_t *actor_call(struct actor *a, const char *db, const char *command) {
  int64_t began_ms = now_ms();
  bson_t *body = json("{%s}", command);
  BSON_APPEND_UTF8(body, "$db", db);
  append_cluster_time(a, body);
  const bson_t *reply = exchange(a, body);
  bson_destroy(body);
  if (!reply) {
    disconnect(a, a->router);
    bson_t *failure = arena_bson(a->arena);
    BCON_APPEND(failure, "ok", BCON_INT32(0), "code", BCON_INT32(ERR_HostUnreachable), "errmsg", "no reply");
    reply = failure;
  }
  advance(&a->operation_time, reply, "operationTime");
  advance(&a->cluster_time, reply, "$clusterTime.clusterTime");
  trace(a, db, command, reply, began_ms);
  return reply;
}

// --- retries and cursors ---

static bool is_transient(int code) {
  return error_is_retriable(code) || error_is_stale(code) || code == ERR_FailedToSatisfyReadPreference ||
         code == ERR_WriteConcernFailed || code == ERR_LockTimeout;
}

const bson_t *actor_call_until_known(struct actor *a, const char *db, const char *command, int expected_code) {
  int64_t end = now_ms() + RESOLVE_MS;
  for (int permanent = 0; permanent < PERMANENT_ERRORS && now_ms() < end;) {
    const bson_t *reply = actor_call(a, db, command);
    int code = reply_code(reply);
    if ((!code || code == expected_code) && !doc_has(reply, "writeConcernError")) return reply;
    permanent += !is_transient(code);
    actor_switch_router(a);
    wait_ms(RETRY_PAUSE_MS);
  }
  return NULL;
}

void actor_take_batch(struct actor *a, const bson_t *reply, struct documents *out) {
  bson_iter_t batch, it;
  if (!find_path(reply, "cursor.firstBatch", &batch) && !find_path(reply, "cursor.nextBatch", &batch)) return;
  for (bool ok = bson_iter_recurse(&batch, &it); ok && bson_iter_next(&it);) {
    bson_t doc;
    iter_doc(&doc, &it);
    out->list = arena_grow(a->arena, out->list, out->n, &out->cap, sizeof(const bson_t *));
    out->list[out->n++] = arena_bson_view(a->arena, bson_get_data(&doc), doc.len);
  }
}

int actor_read(struct actor *a, const char *db, const char *command, struct documents *out) {
  *out = (struct documents){0};
  for (;;) {
    const bson_t *reply = actor_call(a, db, command);
    bson_iter_t ns;
    if (reply_code(reply)) return reply_code(reply);
    actor_take_batch(a, reply, out);
    int64_t id = reply_i64(reply, "cursor.id");
    if (!id || !find_path(reply, "cursor.ns", &ns)) return 0;
    if (a->cursor_pause_ms) wait_ms(a->cursor_pause_ms);
    command = TEXT(a, "'getMore':{'$numberLong':'%lld'},'collection':'%s','batchSize':100", (long long)id,
                   strchr(bson_iter_utf8(&ns, NULL), '.') + 1);
  }
}

// --- parts of commands and replies ---

const char *session_next(struct actor *a, struct session *s) {
  return TEXT(a, "'lsid':{'id':{'$uuid':'00000000-0000-4000-8000-%012llx'}},'txnNumber':{'$numberLong':'%lld'}",
              (unsigned long long)(s->id >> 16), (long long)++s->txn_number);
}

const char *timestamp_json(struct actor *a, uint64_t time) {
  return TEXT(a, "{'$timestamp':{'t':%u,'i':%u}}", (unsigned)(time >> 32), (unsigned)time);
}

const char *actor_read_concern(struct actor *a, const char *level) {
  return TEXT(a, "'readConcern':{'level':'%s','afterClusterTime':%s}", level, timestamp_json(a, a->operation_time));
}

const char *actor_majority_read_concern(struct actor *a) {
  return w1_writes_can_be_lost ? actor_read_concern(a, "majority") : "'readConcern':{'level':'majority'}";
}

bool find_path(const bson_t *doc, const char *path, bson_iter_t *out) {
  bson_iter_t it;
  return bson_iter_init(&it, doc) && bson_iter_find_descendant(&it, path, out);
}

const char *json_at(struct actor *a, const bson_t *doc, const char *path) {
  static const char before[] = "{ \"v\" : ", after[] = " }";
  bson_iter_t it;
  if (!find_path(doc, path, &it)) return NULL;
  bson_t *wrapper = arena_bson(a->arena);
  doc_append_iter(wrapper, "v", &it);
  size_t len;
  char *whole = bson_as_relaxed_extended_json(wrapper, &len);
  const char *value = arena_strndup(a->arena, whole + strlen(before), len - strlen(before) - strlen(after));
  bson_free(whole);
  return value;
}

int reply_code(const bson_t *reply) {
  static const char *const paths[] = {"code", "writeErrors.0.code", "writeConcernError.code"};
  for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
    if (reply_i64(reply, paths[i]) > 0) return (int)reply_i64(reply, paths[i]);
  return doc_bool(reply, "ok", false) ? 0 : ERR_InternalError;
}
