#include "common/net/server/connection_faults.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/net/loop/loop_internal.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/control.h"
#include "common/net/server/client_cuts.h"
#include "common/net/server/cut.h"
#include "common/net/server/last_reply.h"

// Returns the appName of a handshake, or "" if there is none.
static const char *application_of(const bson_t *first_request) {
  bson_t client, application;
  bool named = doc_doc(first_request, "client", &client) && doc_doc(&client, "application", &application);
  return named ? doc_str(&application, "name", "") : "";
}

bool connection_passes_cut(struct connection *c, const bson_t *request) {
  if (!c->announced && !c->closing && !strcmp(application_of(request), CONTROL_APPLICATION)) {
    c->control = true;
    cut_set_exempt(c->server->loop, &c->tcp, true);
  }
  return c->control || !c->server->loop->cut;
}

bool connection_passes_client_cuts(struct connection *c, const bson_t *first_request) {
  const char *name = application_of(first_request);
  if (c->control || !c->from_application) return true;
  c->application = bson_strdup(strlen(name) <= MAX_APPLICATION_BYTES ? name : "");
  enum client_cut_mode mode = client_cuts_mode(c->application);
  c->silenced = mode == CLIENTS_SILENCED;
  return mode != CLIENTS_CLOSED;
}

static bool has_input(const struct connection *c) {
  return c->early.len || c->frame.bytes.len;
}

void connection_apply_client_cuts(struct connection *c) {
  if (!c->application || c->postpones_cuts) return;
  enum client_cut_mode mode = client_cuts_mode(c->application);
  if (mode == CLIENTS_CLOSED) {
    connection_abort(c, ERR_ClientDisconnect);
  } else if (c->silenced != (mode == CLIENTS_SILENCED)) {
    c->silenced = !c->silenced;
    c->has_backlog = c->silenced || c->op || has_input(c);
    event_signal(&c->resumed);
    connection_proceed(c);
  }
}

bool connection_outlasts_silence(struct connection *c) {
  while (c->silenced && !c->gone && !c->ending) event_await(c->op, &c->resumed);
  return !c->silenced;
}

void connection_postpone_cuts(struct connection *c) {
  c->postpones_cuts = true;
  if (!c->closing) cut_set_exempt(c->server->loop, &c->tcp, true);
}

void connection_signal_after_reply(struct connection *c, int signal) {
  c->signal_after_reply = signal;
}

static void apply_postponed_faults(struct connection *c) {
  if (c->signal_after_reply) (void)kill(getpid(), c->signal_after_reply);
  c->signal_after_reply = 0;
  c->postpones_cuts = false;
  if (c->control || c->closing) return;
  cut_set_exempt(c->server->loop, &c->tcp, false);
  c->ending |= c->server->loop->cut;
  connection_apply_client_cuts(c);
}

void connection_faults_after_request(struct connection *c) {
  if (c->postpones_cuts) apply_postponed_faults(c);
  if (c->has_backlog) c->has_backlog = c->silenced || has_input(c);
}
