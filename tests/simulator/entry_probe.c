// Shows the driver each log entry that a member applies. The linker directs the daemons' calls of store_apply_long()
// here (see simulator.mk).
#include "common/store/change.h"
#include "common/store/store.h"
#include "tests/simulator/kernel/control.h"

__typeof__(store_apply_long) __real_store_apply_long, __wrap_store_apply_long;

void __wrap_store_apply_long(struct store *s, uint64_t index, const bson_t *entry, void (*pause)(void *ctx),
                             void *ctx) {
  moment_report(&(struct moment){.kind = MOMENT_ENTRY,
                                 .machine = machine_current(),
                                 .data = (const char *)bson_get_data(entry),
                                 .length = entry->len,
                                 .index = index,
                                 .time = entry_ts(entry)});
  __real_store_apply_long(s, index, entry, pause, ctx);
}
