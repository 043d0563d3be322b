// Tells a tool that a fault is about to close the applications' connections, so that it can see which requests fail.
#ifndef SHARDLET_FAULTS_CLOSING_NOTICE_H
#define SHARDLET_FAULTS_CLOSING_NOTICE_H

#include "common/net/loop/operation.h"

struct closing_notice {
  const char *application; // "" for all applications
  bool is_crash;           // the process ends too
};

enum { CLOSING_NOTICE_MS = 1000 };

// Sets the hook, which may yield for less than CLOSING_NOTICE_MS. NULL removes it.
typedef void closing_observer(struct operation *op, struct closing_notice notice);
void closing_notice_observe(closing_observer *fn);

// Calls the hook if there is one, and may then yield. The caller must inject the fault next, because the connections
// may get no further replies.
void closing_notice_give(struct operation *op, struct closing_notice notice);

#endif
