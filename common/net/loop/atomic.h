// Run-time checks of the yield rule in loop.h.
#ifndef SHARDLET_NET_ATOMIC_H
#define SHARDLET_NET_ATOMIC_H

#include <stdint.h>

struct loop;

// Declares that the rest of the enclosing block, including the functions that it calls, does not yield. If the fiber
// yields there, the process logs the name of the function that opened the section and aborts. Sections may be nested,
// and may be used outside fibers. fiber_breathe() is allowed inside a section, because it runs no other fiber.
#define ATOMIC_SECTION()                                                                                               \
  const char *const outer_atomic_section __attribute__((cleanup(atomic_section_end), unused)) =                        \
      atomic_section_begin(__func__)

// Aborts if the calling thread is inside an atomic section. Every primitive that yields calls this function.
void atomic_section_forbid(void);

// Returns a number, never 0, that changes whenever the loop resumes a fiber. A fiber that reads the same number twice
// has not yielded in between. Use it where the check and the action are in different functions.
uint64_t loop_step(const struct loop *l);

// Implement ATOMIC_SECTION().
const char *atomic_section_begin(const char *function);
void atomic_section_end(const char *const *outer);

#endif
