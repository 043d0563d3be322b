// See cursor_session.h.
#include "common/service/cursors/cursor_session.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/service/profiling/client.h"

// The distance of an error's code from the first one. The codes for transactions follow those for sessions.
enum mismatch { CURSOR_HAS_NONE, REQUEST_HAS_NONE, OTHER, MISMATCHES };

// `own` and `given` name the cursor's and the request's session or transaction, and one of them may be NULL.
[[nodiscard]] static bool reject(int64_t id, const char *noun, const char *own, const char *given, int first,
                                 struct error *err) {
  int code = first + (!own ? CURSOR_HAS_NONE : !given ? REQUEST_HAS_NONE : OTHER);
  if (!own)
    return error_set(err, code, "Cannot run getMore on cursor %" PRId64 ", which was not created in a %s, in %s %s", id,
                     noun, noun, given);
  return error_set(err, code, "Cannot run getMore on cursor %" PRId64 ", which was created in %s %s, %s %s %s", id,
                   noun, own, given ? "in" : "outside", given ? noun : "that", given ? given : noun);
}

static const char *session_text(struct arena *a, const uint8_t *lsid) {
  char text[37];
  if (!lsid) return NULL;
  uuid_text(lsid, text);
  return arena_strdup(a, text);
}

static const char *transaction_text(struct arena *a, int64_t number) {
  return number < 0 ? NULL : arena_printf(a, "%" PRId64, number);
}

bool cursor_session_check(const struct cursor_session *c, const struct request *r, int64_t txn_number,
                          enum session_errors first, struct error *err) {
  struct arena *a = r->op->arena;
  const uint8_t *lsid = r->has_lsid ? r->lsid : NULL;
  bool same_session = c->lsid && lsid ? memcmp(c->lsid, lsid, sizeof r->lsid) == 0 : c->lsid == lsid;
  // A daemon's own reads need not repeat the session.
  if (!same_session && !client_is_daemon(r))
    return reject(c->cursor_id, "session", session_text(a, c->lsid), session_text(a, lsid), (int)first, err);
  return c->txn_number == txn_number || reject(c->cursor_id, "transaction", transaction_text(a, c->txn_number),
                                               transaction_text(a, txn_number), (int)first + MISMATCHES, err);
}
