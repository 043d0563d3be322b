// The binary heap under random insertions, removals and replacements.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "common/base/heap.h"
#include "tests/support/environment.h"

enum { IDS = 100, KEYS = 20, ABSENT = -1 };

struct item {
  int id, key;
};

static int index_of[IDS];

static bool precedes(const void *a, const void *b, const void *direction) {
  return (((const struct item *)a)->key - ((const struct item *)b)->key) * *(const int *)direction < 0;
}

static void note_index(void *element, size_t at) {
  index_of[((struct item *)element)->id] = (int)at;
}

static void no_element_precedes_its_parent(void **state) {
  for (int direction = -1; direction <= 1; direction += 2) {
    const struct heap_type type = {sizeof(struct item), precedes, &direction, note_index};
    struct item heap[IDS];
    size_t n = 0, expected = 0;
    unsigned seed = (unsigned)test_seed();
    for (int id = 0; id < IDS; id++) index_of[id] = ABSENT;
    for (int step = 0; step < 20000; step++) {
      struct item item = {rand_r(&seed) % IDS, rand_r(&seed) % KEYS};
      if (index_of[item.id] == ABSENT) {
        heap_push(type, heap, &n, &item);
        expected++;
      } else if (step % 3) {
        heap_remove(type, heap, &n, (size_t)index_of[item.id]);
        index_of[item.id] = ABSENT;
        expected--;
      } else {
        heap_sift_down(type, heap, n, 0, &(struct item){heap[0].id, item.key});
      }
      assert_int_equal(n, expected);
      for (size_t i = 0; i < n; i++) {
        assert_int_equal(index_of[heap[i].id], i);
        assert_false(i && precedes(&heap[i], &heap[(i - 1) / 2], &direction));
      }
    }
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(no_element_precedes_its_parent)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
