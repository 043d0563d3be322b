// Accounts of heap memory. See memory.h.
//
// A charged block carries the tag of its account in its last eight usable bytes. A trailer, unlike a header, keeps the
// block compatible with malloc() and free(), which libbson's callers mix with bson_malloc() and bson_free(). A tag is
// never reused, so a block that outlives its command credits no account.
#include "common/base/memory.h"

#include <malloc.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/budget.h"
#include "common/base/cgroup.h"
#include "common/base/clock.h"
#include "common/base/error.h"
#include "common/base/memory_shares.h"

enum {
  ACCOUNTS = 1 << 16,
  OPEN_ATTEMPTS = 64,
  SMALLEST_CHARGED = 256, // bytes; a smaller block belongs to a struct in an arena, which is charged
  EXIT_OUT_OF_MEMORY = 14,
  SMALL_CONTAINER_BYTES = 1 << 30,
  FIRST_LOOK_BYTES = 8 << 20, // see also memory_accumulates()
  LOOK_EVERY_BYTES = 1 << 20,
  ALWAYS_ADMITTED_BYTES = 512 << 10,
  RESERVE_DIVISOR = 6, // this part of a small container remains for programs, cached files and the kernel
};

struct memory_account {
  _Atomic uint64_t tag; // 0 if the account is closed; tag % ACCOUNTS is its position
  _Atomic int64_t bytes;
  int64_t limit;
  _Atomic int64_t next_look; // the size at which the account next checks the free memory of its container
  atomic_bool exceeded, container_full;
};

int64_t memory_command_limit_mb = 512;

static struct memory_account accounts[ACCOUNTS];
static thread_local struct memory_account *current;

void memory_exhausted(size_t bytes) {
  // The logger allocates, so the line is written directly.
  (void)fprintf(stderr, "out of memory (%zu bytes wanted)\n", bytes);
  _Exit(EXIT_OUT_OF_MEMORY);
}

char *string_new(const char *fmt, ...) {
  char *text;
  va_list ap;
  va_start(ap, fmt);
  int n = vasprintf(&text, fmt, ap);
  va_end(ap);
  if (n < 0) memory_exhausted(0);
  return text;
}

// --- accounts ---

// Returns the bytes that commands must leave free in the container, or 0 if their own limits suffice.
static uint64_t container_reserve(void) {
  static _Atomic uint64_t limit;
  if (!limit) limit = cgroup_memory_bytes();
  return limit < SMALL_CONTAINER_BYTES ? limit / RESERVE_DIVISOR : 0;
}

// Concurrent commands and the other daemons of a container share its memory, so the limit of one command cannot keep
// the kernel from killing a daemon. `untouched` is the size of a new block, which the kernel has not counted yet.
static bool container_has_room(size_t untouched) {
  uint64_t needed = container_reserve() + untouched;
  return cgroup_free_bytes() >= needed || (malloc_trim(0) && cgroup_free_bytes() >= needed);
}

bool memory_admits(size_t bytes, unsigned copies, struct error *err) {
  if (bytes <= ALWAYS_ADMITTED_BYTES || !container_reserve() || container_has_room(bytes * copies)) return true;
  return error_set(
      err, ERR_ExceededMemoryLimit,
      "Processing %zu bytes at once needs more memory than is free in the container of %llu MB. Use smaller "
      "documents or batches, or raise the container's memory limit",
      bytes, (unsigned long long)(cgroup_memory_bytes() >> 20));
}

struct memory_account *memory_account_open(void) {
  // Tags start at a random number, so that data at the end of an untagged block cannot pass for a tag.
  static thread_local uint64_t serial;
  static thread_local size_t position; // the position of the last account, which is usually free again and in the cache
  if (!serial) serial = random_u64();
  for (int i = 0; i < OPEN_ATTEMPTS; i++) {
    struct memory_account *a = &accounts[position];
    uint64_t closed = 0, tag = (++serial * ACCOUNTS + position) | UINT64_C(1) << 63;
    if (atomic_compare_exchange_strong(&a->tag, &closed, tag)) {
      atomic_store_explicit(&a->bytes, 0, memory_order_relaxed);
      atomic_store_explicit(&a->exceeded, false, memory_order_relaxed);
      atomic_store_explicit(&a->container_full, false, memory_order_relaxed);
      atomic_store_explicit(&a->next_look, container_reserve() ? FIRST_LOOK_BYTES : INT64_MAX, memory_order_relaxed);
      a->limit = memory_command_limit_mb << 20;
      return a;
    }
    position = (i < OPEN_ATTEMPTS / 2 ? position + 1 : (size_t)random_u64()) % ACCOUNTS;
  }
  return NULL;
}

void memory_accumulates(void) {
  if (current && atomic_load_explicit(&current->next_look, memory_order_relaxed) == FIRST_LOOK_BYTES)
    current->next_look = LOOK_EVERY_BYTES;
}

void memory_account_close(struct memory_account *account) {
  if (account) atomic_store_explicit(&account->tag, 0, memory_order_release);
}

struct memory_account *memory_charge_to(struct memory_account *account) {
  struct memory_account *previous = current;
  current = account;
  budget_debt = 0;
  return previous;
}

bool memory_check(struct error *err) {
  if (!current || !atomic_load_explicit(&current->exceeded, memory_order_relaxed)) return true;
  if (current->container_full)
    return error_set(err, ERR_ExceededMemoryLimit,
                     "The command needs more memory than is free in the container of %llu MB. Reduce the amount of "
                     "data that it processes at once, or raise the container's memory limit",
                     (unsigned long long)(cgroup_memory_bytes() >> 20));
  return error_set(err, ERR_ExceededMemoryLimit,
                   "The command exceeded its memory limit of %lld MB. Reduce the amount of data that it processes at "
                   "once, or raise the server parameter commandMemoryLimitMB",
                   (long long)(current->limit >> 20));
}

// --- blocks ---

static void *trailer_of(void *block, size_t usable) {
  __asm__("" : "+r"(block)); // _FORTIFY_SOURCE would reject an access beyond the requested size
  return (char *)block + usable - sizeof(uint64_t);
}

static void charge(void *block) {
  size_t usable = malloc_usable_size(block);
  uint64_t tag = atomic_load_explicit(&current->tag, memory_order_relaxed);
  memcpy(trailer_of(block, usable), &tag, sizeof tag);
  int64_t before = atomic_fetch_add_explicit(&current->bytes, (int64_t)usable, memory_order_relaxed);
  int64_t after = before + (int64_t)usable;
  if (after <= current->limit) {
    if (after < atomic_load_explicit(&current->next_look, memory_order_relaxed)) return;
    current->next_look = after + LOOK_EVERY_BYTES;
    // A command may copy a block before its next check, and a large block can exceed the reserve.
    if (container_has_room(2 * usable)) return;
    current->container_full = true;
  }
  atomic_store_explicit(&current->exceeded, true, memory_order_relaxed);
  budget_owe(BUDGET_ROUND);
}

static void credit(void *block) {
  size_t usable = block ? malloc_usable_size(block) : 0;
  if (usable < SMALLEST_CHARGED) return;
  uint64_t tag;
  memcpy(&tag, trailer_of(block, usable), sizeof tag);
  struct memory_account *a = &accounts[tag % ACCOUNTS];
  if (!tag || atomic_load_explicit(&a->tag, memory_order_relaxed) != tag) return;
  memset(trailer_of(block, usable), 0, sizeof tag);
  atomic_fetch_sub_explicit(&a->bytes, (int64_t)usable, memory_order_relaxed);
}

void *memory_resize(void *old, size_t size) {
  bool charged = current && size >= SMALLEST_CHARGED;
  credit(old);
  void *block = realloc(old, charged ? size + sizeof(uint64_t) : size ? size : 1);
  if (!block) memory_exhausted(size);
  if (charged) charge(block);
  return block;
}

void memory_free(void *block) {
  credit(block);
  free(block);
}

// --- libbson ---

static void *allocate(size_t size) {
  return memory_resize(NULL, size);
}

static void *allocate_zeroed(size_t n, size_t size) {
  return memset(memory_resize(NULL, n * size), 0, n * size);
}

// libbson allocates only its fixed-size structs in this way, so they are not charged.
static void *allocate_aligned(size_t alignment, size_t size) {
  void *block;
  if (posix_memalign(&block, alignment < sizeof(void *) ? sizeof(void *) : alignment, size) != 0)
    memory_exhausted(size);
  return block;
}

void memory_count_bson(void) {
  bson_mem_vtable_t functions = {.malloc = allocate,
                                 .calloc = allocate_zeroed,
                                 .realloc = memory_resize,
                                 .free = memory_free,
                                 .aligned_alloc = allocate_aligned};
  bson_mem_set_vtable(&functions);
}

// --- the memory of the process ---

uint64_t memory_of_process(void) {
  uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE), group = cgroup_memory_bytes();
  return group < machine ? group : machine;
}

// When glibc frees a block that it has mapped separately, it raises its mmap threshold to the block's size and its trim
// threshold to twice that (mallopt(3)). Setting the thresholds directly would end this adaptation for larger blocks.
void memory_expect_copies(size_t bytes) {
  enum { COPIES = 4, LEAST_BYTES = 128 << 10, MOST_BYTES = 8 << 20 };
  static size_t announced = LEAST_BYTES;
  size_t wanted = bytes < MOST_BYTES / COPIES ? COPIES * bytes : MOST_BYTES;
  if (wanted <= announced) return;
  announced = wanted;
  void *volatile block = malloc(wanted); // may be NULL
  free(block);
}
