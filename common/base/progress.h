// Reports that long work on this thread is advancing, so that another process can tell a slow start from a hang.
//
// The loops of the work call progress_tick(), and need not know the observer. On a thread without an observer, all
// functions do nothing. No function yields.
#ifndef SHARDLET_BASE_PROGRESS_H
#define SHARDLET_BASE_PROGRESS_H

#include <stdint.h>

// Sets this thread's observer, or removes it if `report` is NULL. While the work advances, `report` is called about once
// a second with a phrase such as "opening its data files".
void progress_observe(void (*report)(void *ctx, const char *work), void *ctx);

// Reports that a small piece of work, such as reading a page, is complete.
void progress_tick(void);

// Names the work until progress_end(), and reports it at once. The phrase is copied.
void progress_begin(const char *work);
// Works like progress_tick(), and sets the share of the named work that is complete.
void progress_count(int64_t done, int64_t total);
void progress_end(void);

#endif
