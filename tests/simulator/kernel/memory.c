// The heap and the stacks of the simulated processes.
//
// The kernel knows the owner of each block, so it can free the memory of a killed process. Block sizes do not depend on
// the real heap, which matters because the daemons count them. A freed block is overwritten, so that a use after free
// is likely to fail.
#include <malloc.h>
#include <stdckdint.h>
#include <sys/mman.h>

#include "tests/simulator/kernel/kernel.h"

#define REGION_BYTES ((size_t)8 << 30)

enum {
  STEPS = 4, // size classes between two powers of two
  CLASSES = 40 * STEPS,
  SMALL_BYTES = 64 * 1024,
  POISON = 0xdb,
  POISONED_BYTES = 1024,
  IN_USE = 0x600db10c,
  GUARD_BYTES = 64 * 1024,
};

struct block { // precedes the caller's bytes
  struct block *next, **link;
  char *start; // an aligned block's header lies after its start
  uint32_t size_class, state;
};

static char *region, *small_end, *large_end; // small blocks fill the first half of the region
static void *free_blocks[CLASSES];
static struct mapping *free_stacks;

// --- the heap ---

static size_t class_bytes(uint32_t size_class) {
  return (size_t)(STEPS + size_class % STEPS) << (size_class / STEPS + 4);
}

static uint32_t class_of(size_t bytes) {
  if (bytes <= class_bytes(0)) return 0;
  uint32_t shift = (uint32_t)(61 - __builtin_clzll(bytes - 1));
  return (shift - 4) * STEPS + (uint32_t)((bytes - 1) >> shift) - STEPS + 1;
}

static bool is_simulated(const void *data) {
  return region && (uintptr_t)data - (uintptr_t)region < REGION_BYTES;
}

static char *take_fresh(size_t bytes) {
  if (!region) {
    region = mmap(NULL, REGION_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (region == MAP_FAILED) run_fail("the simulated heap cannot be mapped");
    small_end = region;
    large_end = region + REGION_BYTES / 2;
    (void)madvise(region, REGION_BYTES / 2, MADV_HUGEPAGE);
  }
  char **end = bytes <= SMALL_BYTES ? &small_end : &large_end, *start = *end;
  if (bytes > (size_t)(region + (end == &small_end ? REGION_BYTES / 2 : REGION_BYTES) - start))
    run_fail("%s has exhausted the simulated heap", current_process->machine->name);
  *end += bytes;
  return start;
}

static void *allocate(size_t size, size_t alignment, bool zeroed) {
  if (size > REGION_BYTES) return NULL;
  size_t padding = alignment > 16 ? alignment - 16 : 0;
  uint32_t size_class = class_of(sizeof(struct block) + padding + size);
  char *start = free_blocks[size_class];
  bool reused = start != NULL;
  if (reused)
    free_blocks[size_class] = *(void **)start;
  else
    start = take_fresh(class_bytes(size_class));
  char *data = start + sizeof(struct block);
  data += padding ? -(uintptr_t)data % alignment : 0;
  struct block *b = (struct block *)data - 1, **first = &current_process->blocks;
  *b = (struct block){.next = *first, .link = first, .start = start, .size_class = size_class, .state = IN_USE};
  if (b->next) b->next->link = &b->next;
  *first = b;
  return zeroed && reused ? memset(data, 0, size) : data;
}

static void release(struct block *b) {
  char *start = b->start;
  *b->link = b->next;
  if (b->next) b->next->link = b->link;
  b->state = 0;
  *(void **)start = free_blocks[b->size_class];
  free_blocks[b->size_class] = start;
}

static struct block *block_of(void *data) {
  struct block *b = (struct block *)data - 1;
  if (b->state != IN_USE) run_fail("%s uses a block that is not allocated", current_process->machine->name);
  return b;
}

// Functions such as strdup() return blocks of the real heap.
size_t libc_malloc_usable_size(void *data) {
  if (!is_simulated(data)) return malloc_usable_size(data);
  const struct block *b = block_of(data);
  return (size_t)(b->start + class_bytes(b->size_class) - (char *)data);
}

void libc_free(void *data) {
  if (!is_simulated(data)) return free(data);
  size_t size = libc_malloc_usable_size(data);
  memset(data, POISON, size < POISONED_BYTES ? size : POISONED_BYTES);
  release(block_of(data));
}

void *libc_malloc(size_t size) {
  return allocate(size, 0, false);
}

void *libc_calloc(size_t count, size_t size) {
  return ckd_mul(&size, count, size) ? NULL : allocate(size, 0, true);
}

void *libc_aligned_alloc(size_t alignment, size_t size) {
  return allocate(size, alignment, false);
}

int libc_posix_memalign(void **data, size_t alignment, size_t size) {
  *data = allocate(size, alignment, false);
  return *data ? 0 : ENOMEM;
}

void *libc_realloc(void *data, size_t size) {
  size_t old = data ? libc_malloc_usable_size(data) : 0;
  if (data && size <= old && size >= old / 2) return data;
  void *moved = allocate(size, 0, false);
  if (!moved || !data) return moved;
  memcpy(moved, data, size < old ? size : old);
  libc_free(data);
  return moved;
}

// --- stacks ---

// Stacks are never unmapped, because a process that exits still runs on one, and because mapping is slow.
struct mapping *stack_take(struct sim_process *p, size_t size) {
  struct mapping **link = &free_stacks;
  while (*link && (*link)->size != size) link = &(*link)->next;
  struct mapping *m = *link;
  if (m) {
    *link = m->next;
  } else {
    char *guard = mmap(NULL, GUARD_BYTES + size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (guard == MAP_FAILED || mprotect(guard + GUARD_BYTES, size, PROT_READ | PROT_WRITE) != 0)
      run_fail("a stack cannot be mapped");
    m = kernel_allocate(sizeof *m);
    *m = (struct mapping){.start = guard + GUARD_BYTES, .size = size};
  }
  m->next = p->stacks;
  return p->stacks = m;
}

static struct mapping **stack_link(struct sim_process *p, const void *start) {
  struct mapping **link = &p->stacks;
  while (*link && (*link)->start != start) link = &(*link)->next;
  return link;
}

void stack_return(struct sim_process *p, const void *start) {
  struct mapping **link = stack_link(p, start), *m = *link;
  *link = m->next;
  m->next = free_stacks;
  free_stacks = m;
}

void memory_release(struct sim_process *p) {
  while (p->blocks) release(p->blocks);
  while (p->stacks) stack_return(p, p->stacks->start);
}

// --- mappings ---

void *libc_mmap(void *hint, size_t size, int protection, int flags, int fd, off_t offset) {
  if (!(flags & MAP_ANONYMOUS)) return file_map(fd, size, offset);
  if (flags & MAP_STACK) return stack_take(current_process, size)->start;
  return mmap(hint, size, protection, flags, fd, offset);
}
LIBC_ALIAS(mmap64, mmap);

int libc_munmap(void *start, size_t size) {
  if (!*stack_link(current_process, start)) return file_is_mapping(start) ? 0 : munmap(start, size);
  stack_return(current_process, start);
  return 0;
}

// A simulated stack has a guard already.
int libc_mprotect(void *start, size_t size, int protection) {
  return *stack_link(current_process, start) ? 0 : mprotect(start, size, protection);
}
