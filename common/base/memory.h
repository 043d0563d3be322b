// Heap memory: allocation that cannot fail, and the memory limit of a command.
//
// Each command has an account. Arenas, buffers, growing BSON documents and compiled regular expressions allocate with
// memory_resize(), which charges the account of the running command. Freeing a block credits the account that paid for
// it, on any fiber or thread.
//
// An allocation that exceeds the limit still succeeds, because its caller cannot handle a failure. It marks the
// account, and the command fails at its next memory_check(). Yields and work budgets perform that check. A loop that
// can allocate much more than the size of its input must spend from a budget or call memory_check() itself.
//
// An account does not cover the request itself, SQLite's caches, or memory inside ICU and S2. Each getMore has its own.
#ifndef SHARDLET_BASE_MEMORY_H
#define SHARDLET_BASE_MEMORY_H

#include <stddef.h>
#include <stdint.h>

struct error;

// Logs a fatal line and ends the process. Every failed allocation ends here. `bytes` is 0 if the size is unknown.
void memory_exhausted(size_t bytes) __attribute__((noreturn, cold));
// Formats a string that the caller releases with free(). Never returns NULL.
char *string_new(const char *fmt, ...) __attribute__((format(printf, 1, 2), returns_nonnull));

// Allocates (`old` is NULL) or resizes a block like realloc(), and charges the current account. Never returns NULL.
void *memory_resize(void *old, size_t size) __attribute__((returns_nonnull));
// Frees a block of memory_resize() or malloc(). NULL is allowed. Calling free() instead leaves the account charged.
void memory_free(void *block);
// Makes libbson allocate with memory_resize(). Call it before the process starts a second thread.
void memory_count_bson(void);

// Announces that commands are about to make a few temporary copies of this size. The allocator then keeps that much
// free memory, instead of returning it to the system after each command and faulting it in again for the next one.
// Only the event loop's thread may call it.
void memory_expect_copies(size_t bytes);

// The server parameter commandMemoryLimitMB. A change applies to the commands that start afterwards.
extern int64_t memory_command_limit_mb;

struct memory_account;
// Opens an account with the current limit. Returns NULL, which means no limit, if all accounts are in use.
struct memory_account *memory_account_open(void);
// Closes an account that no thread uses any more. Its remaining blocks stay valid. NULL is allowed.
void memory_account_close(struct memory_account *account);
// Selects the account that this thread charges, and returns the previous one. NULL selects none.
struct memory_account *memory_charge_to(struct memory_account *account);

// Fails with ExceededMemoryLimit if the current account has exceeded its limit at any time. `err` may be NULL.
[[nodiscard]] bool memory_check(struct error *err);

// Returns the bytes that the process may use: the machine's memory, or the limit of its control group if that is lower.
uint64_t memory_of_process(void);

#endif
