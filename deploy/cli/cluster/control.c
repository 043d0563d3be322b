// Each client of the control socket has its own fiber, which handles its requests one at a time.
#include "deploy/cli/cluster/control.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/bson/doc.h"
#include "deploy/cli/cluster/actions.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/router_requests.h"

enum { MAX_LINE = 64 * 1024, READ_BYTES = 4096, HANG_UP_POLL_MS = 1000 };

struct client {
  uv_pipe_t pipe;
  struct fleet *fleet;
  struct client *next, *prev;
  struct buf in;
  struct event changed; // input has arrived, or a line has been written
  char scratch[READ_BYTES];
  size_t writing;   // the number of lines that are not yet written
  bool input_ended; // the client sends no more, but it may still read
  bool gone, watches;
};

struct output {
  uv_write_t write;
  struct client *client;
  struct buf line;
};

static void on_written(uv_write_t *write, int status) {
  struct output *o = write->data;
  o->client->writing--;
  o->client->gone |= status != 0;
  event_signal(&o->client->changed);
  buf_free(&o->line);
  free(o);
}

static void send_line(struct client *c, const char *json) {
  if (c->gone) return;
  struct output *o = object_new(sizeof *o);
  o->write.data = o;
  o->client = c;
  c->writing++;
  buf_printf(&o->line, "%s\n", json);
  uv_buf_t bytes = uv_buf_init((char *)o->line.data, (unsigned)o->line.len);
  int rc = uv_write(&o->write, (uv_stream_t *)&c->pipe, &bytes, 1, on_written);
  if (rc) on_written(&o->write, rc);
}

void control_tell(struct fleet *f, const char *line) {
  for (struct client *c = f->clients; c; c = c->next) {
    if (c->watches) send_line(c, line);
  }
}

// A Unix socket reports POLLHUP only if the client has closed both directions.
static bool has_hung_up(const struct client *c) {
  struct pollfd p = {0};
  return uv_fileno((const uv_handle_t *)&c->pipe, &p.fd) != 0 || poll(&p, 1, 0) > 0;
}

struct deletion {
  struct client *client;
  const bson_t *request;
  bson_t *fields;
  struct error *err;
  bool ok;
};

static void delete_or_supervise(struct operation *op, size_t branch, void *ctx) {
  enum { POLL_MS = 20 };
  struct deletion *d = ctx;
  struct error ignored;
  bool timed_out;
  if (branch == 0)
    d->ok = router_request_run(op, d->client->fleet, d->request, d->fields, d->err);
  else
    while (!has_hung_up(d->client) &&
           (event_wait_for(op, &d->client->changed, POLL_MS, &timed_out, &ignored) || timed_out))
      continue;
  op_end_siblings(op);
}

// Cancels `reset` and `expire` if the client hangs up, because they could otherwise delete the documents of a later test.
[[nodiscard]] static bool run_router_request(struct operation *op, struct client *c, const bson_t *request,
                                             bson_t *fields, struct error *err) {
  const char *name = doc_str(request, "do", "");
  if (strcmp(name, "reset") != 0 && strcmp(name, "expire") != 0)
    return router_request_run(op, c->fleet, request, fields, err);
  struct deletion d = {c, request, fields, err};
  op_parallel(op, 2, delete_or_supervise, &d);
  return d.ok;
}

// Ignoring the target of these requests would stop or delete more than the client intends.
[[nodiscard]] static bool check_no_target(const bson_t *request, struct error *err) {
  const char *name = doc_str(request, "do", "");
  bool affects_all = !strcmp(name, "down") || !strcmp(name, "reset") || !strcmp(name, "expire");
  return !affects_all || !*doc_str(request, "what", "") ||
         error_set(err, ERR_BadValue, "'%s' applies to the whole cluster, so it has no option 'what'.", name);
}

static void answer(struct operation *op, struct client *c, const char *line) {
  struct error err = {0};
  bson_error_t bad;
  bson_t reply = BSON_INITIALIZER, fields = BSON_INITIALIZER,
         *request = bson_new_from_json((const uint8_t *)line, -1, &bad);
  bool ok = request || error_set(&err, ERR_FailedToParse, "The request is not a JSON object: %s", bad.message),
       ends = false;
  ok = ok && check_no_target(request, &err);
  if (ok && !strcmp(doc_str(request, "do", ""), "watch"))
    c->watches = true;
  else if (ok && !strcmp(doc_str(request, "do", ""), "down"))
    ends = true;
  else if (ok && !c->fleet->routers && !topology_check_plain_request(doc_str(request, "do", ""), &err))
    ok = false;
  else if (ok && router_command_for(op->arena, request))
    ok = run_router_request(op, c, request, &fields, &err);
  else if (ok)
    ok = action_run(op, c->fleet, request, &fields, &err);
  bson_append_bool(&reply, "ok", -1, ok);
  if (ok)
    (void)bson_concat(&reply, &fields);
  else
    bson_append_utf8(&reply, "text", -1, err.message, -1);
  char *json = bson_as_relaxed_extended_json(&reply, NULL);
  send_line(c, json);
  bson_free(json);
  bson_destroy(&reply);
  bson_destroy(&fields);
  bson_destroy(request);
  if (ends) c->fleet->stop(c->fleet);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *to) {
  struct client *c = handle->data;
  *to = uv_buf_init(c->scratch, sizeof c->scratch);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *from) {
  struct client *c = stream->data;
  if (n > 0) buf_add(&c->in, from->base, (size_t)n);
  if (n < 0) c->input_ended = true;
  if (n < 0 || c->in.len > MAX_LINE) (void)uv_read_stop(stream);
  event_signal(&c->changed);
}

// Returns the next line in the operation's arena, or NULL at the end of the input or if the line is too long. The last
// line needs no line ending.
static const char *next_line(struct operation *op, struct client *c) {
  struct error ignored;
  const uint8_t *end;
  while (!(end = c->in.len ? memchr(c->in.data, '\n', c->in.len) : NULL)) {
    if (c->in.len > MAX_LINE) {
      send_line(c, "{ \"ok\" : false, \"text\" : \"The request is longer than 64 KiB.\" }");
      c->watches = false;
      return NULL;
    }
    if (c->gone || (c->input_ended && !c->in.len)) return NULL;
    if (c->input_ended) {
      buf_add(&c->in, "\n", 1);
      continue;
    }
    (void)uv_read_start((uv_stream_t *)&c->pipe, on_alloc, on_read); // a full buffer may have stopped it
    if (!event_wait(op, &c->changed, &ignored)) return NULL;
  }
  size_t n = (size_t)(end - c->in.data);
  const char *line = arena_strndup(op->arena, (const char *)c->in.data, n);
  memmove(c->in.data, end + 1, c->in.len - n - 1);
  c->in.len -= n + 1;
  return line;
}

// Programs such as socat and nc close their sending side after the request, and then read the reply.
static void finish_output(struct operation *op, struct client *c) {
  struct error ignored;
  bool timed_out;
  while (!c->gone && (c->writing || c->watches) && !has_hung_up(c) &&
         (event_wait_for(op, &c->changed, HANG_UP_POLL_MS, &timed_out, &ignored) || timed_out))
    continue;
}

static void on_closed(uv_handle_t *handle) {
  struct client *c = handle->data;
  buf_free(&c->in);
  free(c);
}

static void serve(struct operation *op, void *arg) {
  struct client *c = arg;
  const char *line;
  while ((line = next_line(op, c))) {
    answer(op, c, line);
    arena_reset(op->arena);
  }
  finish_output(op, c);
  if (c->next) c->next->prev = c->prev;
  if (c->prev)
    c->prev->next = c->next;
  else
    c->fleet->clients = c->next;
  uv_close((uv_handle_t *)&c->pipe, on_closed);
}

static void on_connection(uv_stream_t *server, int status) {
  struct fleet *f = server->data;
  if (status < 0) return;
  struct client *c = object_new(sizeof *c);
  c->fleet = f;
  (void)uv_pipe_init(loop_uv(f->loop), &c->pipe, 0);
  c->pipe.data = c;
  c->next = f->clients;
  if (c->next) c->next->prev = c;
  f->clients = c;
  c->gone = uv_accept(server, (uv_stream_t *)&c->pipe) != 0;
  (void)operation_start(f->loop, "control", serve, c);
}

void control_listen(struct fleet *f) {
  f->control = arena_zalloc(f->arena, sizeof *f->control);
  (void)unlink("control.sock"); // a launcher that was killed may have left it
  (void)uv_pipe_init(loop_uv(f->loop), f->control, 0);
  f->control->data = f;
  // The socket bypasses access control, so it must be private. chmod() fails for a socket on virtiofs, through which
  // container engines on macOS share the host's directories.
  mode_t former_mask = umask(S_IXUSR | S_IRWXG | S_IRWXO);
  int rc = uv_pipe_bind(f->control, "control.sock");
  (void)umask(former_mask);
  // If the backlog of a Unix socket is full, a connection without blocking fails instead of waiting.
  if (!rc) rc = uv_listen((uv_stream_t *)f->control, SOMAXCONN, on_connection);
  if (rc)
    (void)fprintf(stderr, "Cannot create a socket in %s: %s. Commands such as 'shardlet status' will not work.\n",
                  f->settings.shown, uv_strerror(rc));
}

void control_close(struct fleet *f) {
  uv_close((uv_handle_t *)f->control, NULL); // which removes the file
}
