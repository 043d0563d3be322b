// Runs an operation under a hold, so that a page can advance it one step at a time. One fiber runs the operation, and
// another one reports the hold and passes the page's requests on.
//
// The hold applies to the whole cluster, so it can catch another client's operation instead.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/tools/live_view/internal.h"
#include "mongos/tools/live_view/key_json.h"

enum { POLL_MS = 200, ASK_MS = 3000 };

struct walker {
  struct view *view;
  const struct walk *walk;
  const bson_t *steps; // their names and descriptions
  bool finished;
  const char *outcome;
  struct arena *arena; // outlives both fibers
  char step[32];       // the step that was reported last; "" while the operation runs
};

static void tell(const struct walker *w) {
  struct view *v = w->view;
  struct buf *to = journal_event(v->journal, "walk");
  buf_printf(to, ",\"kind\":\"%s\",\"ns\":\"" VIEW_ORDERS "\",\"from\":", w->walk->kind);
  json_text(to, w->walk->from);
  buf_printf(to, ",\"to\":");
  json_text(to, w->walk->to);
  if (w->walk->min) {
    buf_printf(to, ",\"min\":");
    json_key(to, w->arena, w->walk->min);
    buf_printf(to, ",\"max\":");
    json_key(to, w->arena, w->walk->max);
  }
  buf_printf(to, ",\"steps\":");
  json_doc(to, w->steps);
  buf_printf(to, ",\"step\":");
  json_text(to, w->step);
  buf_printf(to, ",\"outcome\":");
  json_text(to, w->outcome);
  journal_end(v->journal);
  web_news(v->web);
}

static void tell_step(struct walker *w, const char *step) {
  if (!strcmp(w->step, step)) return;
  (void)bson_strncpy(w->step, step, sizeof w->step);
  tell(w);
}

static bool release(struct operation *op, struct view *v) {
  struct error err;
  return demo_command(op, v, "admin", NULL, &err, "{'shardletRelease':1}");
}

// Releases the hold if the last page closes, because a held operation can block the collection.
static void steer(struct operation *op, struct walker *w) {
  struct view *v = w->view;
  struct error err;
  while (!w->finished) {
    const bson_t *reply;
    view_deadline(op, ASK_MS);
    if (v->walk_request == WALK_FINISH || !view_has_page(v)) {
      tell_step(w, "");
      if (release(op, v)) return;
    } else if (v->walk_request == WALK_NEXT) {
      v->walk_request = WALK_STAY;
      tell_step(w, "");
      // If this fails, the next round shows the same step again.
      (void)demo_command(op, v, "admin", NULL, &err, "{'shardletRelease':1,'next':true}");
    } else if (demo_command(op, v, "admin", &reply, &err, "{'shardletHold':1}")) {
      tell_step(w, strcmp(doc_str(reply, "state", ""), "held") ? "" : doc_str(reply, "step", ""));
    }
    (void)view_pause(op, v, POLL_MS);
    if (op->killed) return;
  }
}

static void run_branch(struct operation *op, size_t i, void *ctx) {
  struct walker *w = ctx;
  if (i == 0) {
    struct arena *shared = op->arena; // view_pause() resets the arena, which the branches share with their parent
    op->arena = arena_new();
    steer(op, w);
    arena_free(op->arena);
    op->arena = shared;
    return;
  }
  w->outcome = arena_strdup(w->arena, w->walk->run(op, w->view, w->walk));
  w->finished = true;
}

bool walk_run(struct operation *op, struct view *v, const struct walk *walk, struct error *err) {
  const bson_t *reply;
  bson_t kinds, steps;
  if (!demo_command(op, v, "admin", &reply, err, "{'shardletHold':1}")) return false;
  const char *state = doc_str(reply, "state", "");
  if (strcmp(state, "none") != 0 && strcmp(state, "finished") != 0)
    return error_set(err, ERR_ConflictingOperationInProgress, "The cluster already has a hold. Release it first.");
  if (!doc_doc(reply, "steps", &kinds) || !doc_doc(&kinds, walk->kind, &steps))
    return error_set(err, ERR_InternalError, "shardletHold lists no steps for a %s.", walk->kind);
  struct walker w = {.view = v, .walk = walk, .steps = &steps, .arena = op->arena};
  bool ok = demo_command(op, v, "admin", NULL, err, "{'shardletHold':'%s','step':'1'}", walk->kind);
  if (ok) {
    v->walk_request = WALK_STAY;
    tell(&w);
    op_parallel(op, 2, run_branch, &w);
  }
  (void)release(op, v);
  w.step[0] = 0;
  if (ok) tell(&w);
  return ok;
}
