#include "common/tools/control/fault_command.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc_array.h"
#include "common/net/server/advertised.h"
#include "common/net/server/last_reply.h"
#include "common/tools/control/command_note.h"
#include "common/tools/control/daemon_controller.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/control/process_advice.h"
#include "common/tools/control/requests.h"
#include "common/service/faults/faults.h"

// A client can name a member by the address in its reply to hello, which the launcher does not know.
static bson_t *with_configured_targets(const struct request *r, const bson_t *fields) {
  struct arena *a = r->op->arena;
  struct bson_array peers = {.bson = arena_bson(a)};
  bson_t *request = arena_bson(a);
  const char *what = doc_str(fields, "what", NULL), *peer;
  bson_copy_to_excluding_noinit(fields, request, "what", "from", NULL);
  if (what) BCON_APPEND(request, "what", BCON_UTF8(advertised_to_configured(a, r->conn, what)));
  for (struct array_reader from = array_at(fields, "from"); array_next_str(&from, &peer);)
    bson_array_add_str(&peers, advertised_to_configured(a, r->conn, peer));
  if (peers.n) BSON_APPEND_ARRAY(request, "from", peers.bson);
  return request;
}

static void signal_this_process(int signal) {
  if (signal) (void)kill(getpid(), signal);
}

// The launcher keeps the cuts of its cluster, so it must be the controller.
[[nodiscard]] static bool forward_to_launcher(struct request *r, bson_t *request, bson_t *reply, struct error *err) {
  if (!faults_are_allowed())
    return error_set(err, ERR_IllegalOperation,
                     "Faults are turned off for clients, because the cluster was started with enableTestCommands=0. "
                     "The shardlet command still injects them if you omit --uri.");
  BSON_APPEND_UTF8(request, "do", r->coll);
  if (r->conn) BSON_APPEND_INT64(request, FORWARDER_FIELD, getpid());
  char *json = bson_as_relaxed_extended_json(request, NULL);
  const bson_t *result = json ? launcher_ask(r->op, json, FAULT_MAX_MS) : NULL;
  bson_free(json);
  if (!result) return op_check(r->op, err) && error_set(err, ERR_OperationFailed, "The launcher does not respond.");
  if (!doc_bool(result, "ok", false)) return error_set(err, ERR_OperationFailed, "%s", doc_str(result, "text", ""));
  if (r->conn) connection_call_after_reply(r->conn, signal_this_process, (int)doc_i64(result, OWN_SIGNAL_FIELD, 0));
  bson_copy_to_excluding_noinit(result, reply, "ok", OWN_SIGNAL_FIELD, NULL);
  return true;
}

bool fault_controls_process(const char *name) {
  return is_process_command(name) &&
         (launcher_there() || (strcmp(name, "continue") != 0 && strcmp(name, "revive") != 0));
}

bool fault_command_run(struct request *r, seed_finder *find_seeds, bson_t *reply, struct error *err) {
  struct discovery_seeds seeds;
  if (!r->coll || !(fault_request_find(r->coll) || is_process_command(r->coll)))
    return error_set(err, ERR_BadValue,
                     "%s takes 'kill', 'revive', 'pause', 'continue', 'cut', 'join', 'delay', 'lag', 'stall', 'hold', "
                     "'release', 'step-down' or 'restart'.",
                     r->name);
  bson_t *fields = DOC_WITHOUT(r->op->arena, r->body, r->name);
  bson_t *request = fault_options_read(r->op->arena, r->coll, fields, err);
  if (!request) return false;
  command_words_copy(r->body, request);
  r->waited = true;
  if (r->conn) connection_postpone_cuts(r->conn);
  if (launcher_there()) return forward_to_launcher(r, with_configured_targets(r, request), reply, err);
  return find_seeds(r, &seeds, err) && daemon_controller_command(r, &seeds, request, reply, err);
}
