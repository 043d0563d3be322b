// POSIX threads on top of the scheduler. Each object's state lies in the memory of its pthread type, and zero is its
// initial value, as with the static initializers.
#include "tests/simulator/kernel/kernel.h"

#include <pthread.h>

struct mutex { // always recursive; also serves as a read-write lock
  struct sim_thread *owner;
  int depth, waiters;
};

struct condition {
  clockid_t clock;
  int waiters;
};

enum once { ONCE_NEW, ONCE_RUNNING, ONCE_DONE };
enum { LOCKS_PER_STEP = 16 };

// --- threads ---

int libc_pthread_create(struct sim_thread **thread, const void *attributes, void *(*routine)(void *), void *arg) {
  *thread = thread_new(current_process, routine, arg);
  return 0;
}

int libc_pthread_join(struct sim_thread *thread, void **result) {
  while (!thread->ended) (void)address_wait(thread, FOREVER);
  if (result) *result = thread->result;
  return 0;
}

struct sim_thread *libc_pthread_self(void) {
  return current_thread;
}

int libc_sched_yield(void) {
  thread_sleep(10 * MICROSECOND);
  return 0;
}

int libc_pthread_once(int *once, void (*routine)(void)) {
  while (*once == ONCE_RUNNING) (void)address_wait(once, FOREVER);
  if (*once == ONCE_DONE) return 0;
  *once = ONCE_RUNNING;
  routine();
  *once = ONCE_DONE;
  address_wake(once, true);
  return 0;
}

// Keys are numbered across all processes, because a key may be stored in the variables that the daemons share.
int libc_pthread_key_create(pthread_key_t *key, void (*destructor)(void *)) {
  static pthread_key_t count;
  if (count == MAX_THREAD_KEYS) run_fail("there are too many thread-specific keys");
  *key = count++;
  return 0;
}

void *libc_pthread_getspecific(pthread_key_t key) {
  return current_thread->keys[key];
}

int libc_pthread_setspecific(pthread_key_t key, void *value) {
  current_thread->keys[key] = value;
  return 0;
}

// --- mutexes ---

int libc_pthread_mutex_init(struct mutex *m, const void *attributes) {
  *m = (struct mutex){0};
  return 0;
}

int libc_pthread_mutex_trylock(struct mutex *m) {
  if (m->owner && m->owner != current_thread) return EBUSY;
  m->owner = current_thread;
  m->depth++;
  return 0;
}

int libc_pthread_mutex_lock(struct mutex *m) {
  if (random_one_in(LOCKS_PER_STEP)) thread_work();
  while (libc_pthread_mutex_trylock(m) != 0) {
    m->waiters++;
    (void)address_wait(m, FOREVER);
    m->waiters--;
  }
  return 0;
}

int libc_pthread_mutex_unlock(struct mutex *m) {
  if (m->owner != current_thread) run_fail("%s unlocks a mutex that it does not hold", current_process->machine->name);
  if (--m->depth) return 0;
  m->owner = NULL;
  if (m->waiters) address_wake(m, false);
  return 0;
}

LIBC_ALIAS(pthread_rwlock_init, pthread_mutex_init);
LIBC_ALIAS(pthread_rwlock_rdlock, pthread_mutex_lock);
LIBC_ALIAS(pthread_rwlock_wrlock, pthread_mutex_lock);
LIBC_ALIAS(pthread_rwlock_unlock, pthread_mutex_unlock);

// --- condition variables ---

int libc_pthread_cond_init(struct condition *c, const pthread_condattr_t *attributes) {
  *c = (struct condition){.clock = CLOCK_REALTIME};
  return attributes ? pthread_condattr_getclock(attributes, &c->clock) : 0;
}

int libc_pthread_cond_timedwait(struct condition *c, struct mutex *m, const struct timespec *deadline) {
  (void)libc_pthread_mutex_unlock(m);
  c->waiters++;
  bool woken = address_wait(c, deadline ? clock_deadline(c->clock, deadline) : FOREVER);
  c->waiters--;
  (void)libc_pthread_mutex_lock(m);
  return woken ? 0 : ETIMEDOUT;
}

int libc_pthread_cond_wait(struct condition *c, struct mutex *m) {
  return libc_pthread_cond_timedwait(c, m, NULL);
}

int libc_pthread_cond_signal(struct condition *c) {
  if (c->waiters) address_wake(c, false);
  return 0;
}

int libc_pthread_cond_broadcast(struct condition *c) {
  if (c->waiters) address_wake(c, true);
  return 0;
}

// --- semaphores ---

int libc_sem_init(unsigned *count, int shared, unsigned value) {
  *count = value;
  return 0;
}

int libc_sem_post(unsigned *count) {
  ++*count;
  address_wake(count, false);
  return 0;
}

int libc_sem_wait(unsigned *count) {
  while (!*count) (void)address_wait(count, FOREVER);
  --*count;
  return 0;
}
