// Timeout errors that name a condition. See wait_reason.h.
#include "common/net/loop/wait_reason.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/net/loop/operation_internal.h"

static bool is_timeout(int32_t code) {
  return code == ERR_MaxTimeMSExpired || code == ERR_ExceededTimeLimit || code == ERR_NetworkTimeout;
}

bool wait_failed(struct operation *op, struct error *err, const char *condition, ...) {
  if (!err || !is_timeout(err->code)) return false;
  if (!strstr(err->message, WAIT_REASON_PREFIX)) {
    struct error plain = *err;
    char text[sizeof plain.message];
    va_list args;
    va_start(args, condition);
    (void)vsnprintf(text, sizeof text, condition, args);
    va_end(args);
    (void)error_set(err, plain.code, "%s" WAIT_REASON_PREFIX "%s", plain.message, text);
    err->unresolved = plain.unresolved;
    err->extra = plain.extra;
  }
  return wait_failed_elsewhere(op, err);
}

bool wait_failed_elsewhere(struct operation *op, const struct error *err) {
  const char *reason = err && is_timeout(err->code) ? strstr(err->message, WAIT_REASON_PREFIX) : NULL;
  for (; reason && op && op->deadline_ms <= loop_now_ms(op->loop); op = op->parent)
    operation_keep_wait_reason(op, reason);
  return false;
}
