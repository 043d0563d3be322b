// Fibers and the loop: order, tokens, posting from threads, many stacks.
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/loop_internal.h"
#include "net_test.h"

struct trail {
  struct loop *loop;
  char text[64];
  struct fiber *waiting;
};

static void add(struct trail *t, char c) {
  size_t n = strlen(t->text);
  if (n + 1 < sizeof t->text) t->text[n] = c;
}

static void say_a(void *arg) {
  add(arg, 'a');
}

static void say_b(void *arg) {
  add(arg, 'b');
}

static void park_and_say(void *arg) {
  struct trail *t = arg;
  t->waiting = fiber_current(t->loop);
  add(t, '(');
  fiber_park(t->loop);
  add(t, ')');
}

static void order(struct operation *op, void *arg) {
  struct trail t = {.loop = op->loop};
  struct error err;
  loop_defer(op->loop, say_b, &t);
  (void)fiber_start(op->loop, "p", park_and_say, &t);
  (void)fiber_start(op->loop, "a", say_a, &t);
  add(&t, '0');
  EXPECT(op_yield(op, &err));
  add(&t, '1');
  fiber_ready(t.waiting);
  add(&t, '2'); // making a fiber ready does not run it
  EXPECT(op_yield(op, &err));
  EXPECT(!strcmp(t.text, "0(ab12)"));
}

static void test_order(void **state) {
  in_loop(order, NULL);
}

static void write_in_company(void *arg) {
  struct trail *t = arg;
  add(t, '<');
  fiber_join_writers(t->loop);
  add(t, '>');
}

static void work_a_millisecond(void *arg) {
  for (int64_t until = clock_mono_us() + 1000; clock_mono_us() < until;) continue;
  add(arg, 'm');
}

static void writers(struct operation *op, void *arg) {
  struct trail t = {.loop = op->loop};
  struct error err;
  write_in_company(&t); // alone
  (void)fiber_start(op->loop, "w", write_in_company, &t);
  (void)fiber_start(op->loop, "a", say_a, &t);
  EXPECT(op_yield(op, &err));
  // Who was put aside by the system for that long writes at once.
  EXPECT(!strcmp(t.text, "<><a>") || !strcmp(t.text, "<><>a"));

  t = (struct trail){.loop = op->loop};
  (void)fiber_start(op->loop, "w", write_in_company, &t);
  for (int i = 0; i < 3; i++) (void)fiber_start(op->loop, "m", work_a_millisecond, &t);
  EXPECT(op_yield(op, &err));
  EXPECT(!strcmp(t.text, "<m>mm") || !strcmp(t.text, "<>mmm"));
}

static void test_writers_wait_a_moment_at_most(void **state) {
  in_loop(writers, NULL);
}

static void yield_and_say(void *arg) {
  struct trail *t = arg;
  fiber_yield(t->loop);
  add(t, 'y');
}

static void long_work_and_writers(struct operation *op, void *arg) {
  struct trail t = {.loop = op->loop};
  struct error err;
  (void)fiber_start(op->loop, "y", yield_and_say, &t);
  EXPECT(op_yield(op, &err)); // this one goes on first, the other is ready then
  write_in_company(&t);
  EXPECT(op_yield(op, &err));
  EXPECT(!strcmp(t.text, "<>y"));
}

static void test_writers_go_before_long_work(void **state) {
  in_loop(long_work_and_writers, NULL);
}

static void token(struct operation *op, void *arg) {
  fiber_ready(fiber_current(op->loop)); // before it parks: remembered once
  fiber_park(op->loop);
  EXPECT(fiber_current(op->loop) == op->fiber);
}

static void test_token(void **state) {
  in_loop(token, NULL);
}

static void deep(int depth, volatile char *sum) {
  volatile char here[1000];
  here[depth % 1000] = (char)depth;
  if (depth > 0) deep(depth - 1, sum);
  *sum = (char)(*sum + here[depth % 1000]);
}

static void use_stack(void *arg) {
  volatile char sum = 0;
  deep(180, &sum);
  ++*(int *)arg;
}

static void many(struct operation *op, void *arg) {
  struct error err;
  int done = 0;
  for (int round = 0; round < 3; round++) {
    for (int i = 0; i < 500; i++) (void)fiber_start(op->loop, "deep", use_stack, &done);
    EXPECT(op_yield(op, &err));
  }
  EXPECT(done == 1500);
  EXPECT(loop_fibers(op->loop) == 1);
}

static void test_many_stacks(void **state) {
  in_loop(many, NULL);
}

struct poster {
  struct loop *loop;
  struct event seen;
  int count; // of the loop's thread
};

static void count_one(void *arg) {
  struct poster *p = arg;
  p->count++;
  event_signal(&p->seen);
}

static void post_from_thread(void *arg) {
  struct poster *p = arg;
  for (int i = 0; i < 1000; i++) loop_post(p->loop, count_one, p);
}

static void posting(struct operation *op, void *arg) {
  struct poster p = {.loop = op->loop};
  struct error err;
  uv_thread_t threads[2];
  for (int i = 0; i < 2; i++) EXPECT(uv_thread_create(&threads[i], post_from_thread, &p) == 0);
  while (p.count < 2000) {
    if (!event_wait(op, &p.seen, &err)) break;
  }
  for (int i = 0; i < 2; i++) (void)uv_thread_join(&threads[i]);
  EXPECT(p.count == 2000);
}

static void test_post(void **state) {
  in_loop(posting, NULL);
}

struct pair {
  struct fiber *left, *right;
  struct loop *loop;
  int turns;
};

static void right_side(void *arg) {
  struct pair *p = arg;
  while (p->turns > 0) {
    fiber_ready(p->left);
    fiber_park(p->loop);
  }
  fiber_ready(p->left);
}

static void switching(struct operation *op, void *arg) {
  struct pair p = {.left = op->fiber, .loop = op->loop, .turns = 100000};
  p.right = fiber_start(op->loop, "right", right_side, &p);
  int64_t from = clock_mono_us();
  fiber_park(op->loop);
  while (p.turns-- > 0) {
    fiber_ready(p.right);
    fiber_park(op->loop);
  }
  print_message("two fibers waking each other: %.0f ns a round trip\n", (double)(clock_mono_us() - from) / 100.0);
}

static void test_switch_cost(void **state) {
  in_loop(switching, NULL);
}

static void sleep_after_section(struct operation *op, void *arg) {
  uint64_t step = loop_step(op->loop);
  {
    ATOMIC_SECTION();
    fiber_breathe(op->loop);
  }
  EXPECT(op_sleep(op, 1, NULL));
  EXPECT(loop_step(op->loop) != step);
}

static void nested_section(void) {
  ATOMIC_SECTION();
}

static void sleep_in_section(struct operation *op, void *arg) {
  ATOMIC_SECTION();
  nested_section();
  (void)op_sleep(op, 1, NULL);
}

static void test_yield_in_atomic_section_aborts(void **state) {
  in_loop(sleep_after_section, NULL);
  pid_t child = fork();
  if (!child) {
    (void)signal(SIGABRT, SIG_DFL);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    in_loop(sleep_in_section, NULL);
    _exit(0);
  }
  int status;
  assert_int_equal(waitpid(child, &status, 0), child);
  assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_order),
      cmocka_unit_test(test_token),
      cmocka_unit_test(test_many_stacks),
      cmocka_unit_test(test_post),
      cmocka_unit_test(test_yield_in_atomic_section_aborts),
      cmocka_unit_test(test_switch_cost),
      cmocka_unit_test(test_writers_wait_a_moment_at_most),
      cmocka_unit_test(test_writers_go_before_long_work),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
