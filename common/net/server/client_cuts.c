#include "common/net/server/client_cuts.h"

#include <string.h>

#include "common/base/invariant.h"

enum { MAX_CUTS = 64 };

static struct client_cut cuts[MAX_CUTS];
static size_t n_cuts;
static void (*observer)(void *ctx);
static void *observer_ctx;
static const char *withheld;

static const struct client_cut *find(const char *application) {
  for (size_t i = 0; i < n_cuts; i++)
    if (!strcmp(cuts[i].application, application)) return &cuts[i];
  return NULL;
}

bool client_cuts_set(const char *application, enum client_cut_mode mode, struct error *err) {
  INVARIANT(strlen(application) <= MAX_APPLICATION_BYTES);
  const struct client_cut *former = find(application);
  struct client_cut cut = {.mode = mode};
  bson_strncpy(cut.application, application, sizeof cut.application);
  if (former) cuts[former - cuts] = cuts[--n_cuts];
  bool fits = mode == CLIENTS_CONNECTED || n_cuts < MAX_CUTS;
  if (mode != CLIENTS_CONNECTED && fits) cuts[n_cuts++] = cut;
  if (observer) observer(observer_ctx);
  return fits || error_set(err, ERR_BadValue, "A daemon can be cut from at most %d applications.", MAX_CUTS);
}

void client_cuts_withhold(const char *application) {
  withheld = application;
  if (observer) observer(observer_ctx);
  withheld = NULL;
}

bool client_cuts_withholds(const char *application) {
  return withheld && (!*withheld || !strcmp(withheld, application));
}

const struct client_cut *client_cuts_list(size_t *n) {
  *n = n_cuts;
  return cuts;
}

enum client_cut_mode client_cuts_mode(const char *application) {
  const struct client_cut *cut = find(application);
  if (!cut) cut = find("");
  return cut ? cut->mode : CLIENTS_CONNECTED;
}

void client_cuts_observe(void (*on_change)(void *ctx), void *ctx) {
  observer = on_change;
  observer_ctx = ctx;
}
