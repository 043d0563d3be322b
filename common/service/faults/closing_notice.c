#include "common/service/faults/closing_notice.h"

static closing_observer *observer;

void closing_notice_observe(closing_observer *fn) {
  observer = fn;
}

void closing_notice_give(struct operation *op, struct closing_notice notice) {
  if (observer) observer(op, notice);
}
