// The threads of a round: which workloads there are, and through which routers.
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/client.h"
#include "tests/chaos/rounds.h"

struct role {
  const char *name;
  void (*turn)(struct worker *w);
  void (*end)(struct worker *w);
  int threads;
  int pause_ms; // between turns
};

static const struct role roles[] = {
    {"register", registers_turn, NULL, 4, 2},
    {"set", sets_turn, sets_end_turn, 2, 4},
    {"list", lists_turn, NULL, 2, 2},
    {"counter", counters_turn, NULL, 2, 3},
    {"counter stream", streams_turn, streams_end, 1, 0},
    {"sequence", sequence_turn, NULL, 4, 8},
    {"queue", queue_turn, NULL, 4, 20},
    {"bank", bank_turn, NULL, 1, 3},
    {"session", session_turn, session_end, 1, 3},
    {"set scan", sets_scan_turn, NULL, 1, 0},
    {"chunks", chunks_turn, NULL, 1, 0},
    {"transaction transfer", transfers_turn, NULL, 2, 3},
    {"transaction append", appends_turn, NULL, 3, 3},
    {"transaction transfer stream", transfer_stream_turn, transfer_stream_end, 1, 0},
    {"transaction transfer read", transfers_read_turn, NULL, 1, 20},
};

static const struct role *role_of(const struct worker *w) {
  for (size_t i = 0; i < sizeof roles / sizeof *roles; i++)
    if (!strcmp(roles[i].name, w->name)) return &roles[i];
  return NULL;
}

static bool is_selected(const struct run *run, const char *name) {
  for (const char *text = run->only; text && *text; text += *text == ',') {
    size_t n = strcspn(text, ",");
    if (memmem(name, strlen(name), text, n)) return true;
    text += n;
  }
  return !run->only;
}

bool run_uses(const struct run *run, const char *load) {
  if (!strcmp(load, "transfer") || !strcmp(load, "ledger")) return is_selected(run, "transaction transfer");
  return is_selected(run, strcmp(load, "append") != 0 ? load : "transaction append");
}

static void *work(void *arg) {
  struct worker *w = arg;
  const struct role *role = role_of(w);
  while (!atomic_load(&w->run->stop)) {
    w->turn(w);
    rounds_pause(role->pause_ms);
  }
  if (role->end) role->end(w);
  return NULL;
}

void workers_start(struct workers *ws, struct run *run) {
  for (size_t i = 0; i < sizeof roles / sizeof *roles; i++) {
    if (roles[i].turn == chunks_turn ? !fleet_is_sharded(&run->fleet) : !is_selected(run, roles[i].name)) continue;
    for (int k = 0; k < roles[i].threads && ws->n < MAX_WORKERS; k++) {
      struct worker *w = &ws->list[ws->n];
      char user[60];
      (void)snprintf(user, sizeof user, "%s %d", roles[i].name, k);
      *w = (struct worker){.run = run, .name = roles[i].name, .id = ws->n, .turn = roles[i].turn};
      w->rng = rng_stream(run->seed, user);
      // A third knows the first router only, a third the second one, the rest both.
      w->client = fleet_router_client(&run->fleet, ws->n % 3 + 1);
      if (pthread_create(&w->thread, NULL, work, w) == 0) ws->n++;
    }
  }
}

void workers_stop(struct workers *ws) {
  for (int i = 0; i < ws->n; i++) {
    (void)pthread_join(ws->list[i].thread, NULL);
    if (ws->list[i].session) mongoc_client_session_destroy(ws->list[i].session);
    mongoc_client_destroy(ws->list[i].client);
  }
  ws->n = 0;
}
